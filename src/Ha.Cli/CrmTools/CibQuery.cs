using System.Text;
using System.Xml;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api;

namespace Ha.Cli.CrmTools;

/// <summary>Implements cibadmin --query: returns the CIB as Pacemaker XML, or the parts that an XPath expression
/// selects. The functions have no side effects. Based on cibadmin(8) and on how agents call it.</summary>
internal static class CibQuery
{
    /// <summary>The maximum number of navigation steps in one XPath evaluation. It is 100 times what a search for one
    /// attribute needs in a CIB status with 10,000 operations.</summary>
    public const long MaxSteps = 50_000_000;

    private const int LongestPath = 4096;

    /// <summary>Runs the query.</summary>
    /// <param name="options">The command-line options.</param>
    /// <param name="text">The CIB XML.</param>
    public static ToolStep Run(ToolOptions options, string text)
    {
        var path = options["xpath"] ?? (options["scope"] is { } scope && scope != "all" ? $"//{scope}" : null);
        return path is null && !options.Has("no-children")
            ? new ToolStep.Print(text.TrimEnd())
            : options.Has("node-path") || options.Has("no-children")
            ? Places(text, path ?? "/cib", options.Has("node-path"))
            : Find(text, path!);
    }

    /// <summary>Returns the XML that an XPath expression selects, within a step limit.</summary>
    internal static ToolStep Find(string text, string path, long mostSteps = MaxSteps) => Within(path, () =>
    {
        using var reader = XmlReader.Create(new StringReader(text));
        var document = new BoundedNavigator(
            new XPathDocument(reader).CreateNavigator(), new BoundedNavigator.Budget(mostSteps));
        var found = document.Evaluate(path) as XPathNodeIterator;
        var elements = new List<string>();
        while (found is not null && found.MoveNext())
        {
            // If the match is an attribute, print the element that contains it.
            var one = found.Current!.Clone();
            if (one.NodeType == XPathNodeType.Attribute)
            {
                one.MoveToParent();
            }

            elements.Add(one.OuterXml);
        }

        return elements switch
        {
            [] => new ToolStep.Fail(ExitCode.NoSuchObject, "No such device or address: nothing is found"),
            [var one] => new ToolStep.Print(one),
            _ => new ToolStep.Print(
                new StringBuilder("<xpath-query>\n").AppendJoin('\n', elements).Append("\n</xpath-query>").ToString()),
        };
    });

    private static ToolStep Places(string text, string path, bool asPaths) => Within(path, () =>
    {
        var lines = CibEdit.Find(XElement.Parse(text), path, MaxSteps)
            .Select(one => asPaths ? CibEdit.PathOf(one) : new XElement(one.Name, one.Attributes()).ToString())
            .ToList();
        return lines.Count == 0
            ? new ToolStep.Fail(ExitCode.NoSuchObject, "No such device or address: nothing is found")
            : new ToolStep.Print(string.Join('\n', lines));
    });

    private static ToolStep Within(string path, Func<ToolStep> find)
    {
        if (path.Length > LongestPath)
        {
            return new ToolStep.Fail(ExitCode.Usage, $"an XPath expression has at most {LongestPath} letters");
        }

        try
        {
            return find();
        }
        catch (XPathException e)
        {
            return new ToolStep.Fail(ExitCode.Usage, $"this XPath expression cannot be answered: {e.Message}");
        }
    }
}
