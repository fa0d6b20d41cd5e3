using System.Text;
using System.Xml;
using System.Xml.Linq;
using System.Xml.XPath;

namespace Ha.Api.CrmTools;

/// <summary>Implements cibadmin --query: returns the CIB as Pacemaker XML, or the parts that an XPath expression
/// selects. The functions have no side effects. Based on cibadmin(8) and on how agents call it.</summary>
internal static class CibQuery
{
    /// <summary>The maximum number of navigation steps in one XPath evaluation. It is 100 times what a search for one
    /// attribute needs in a CIB status with 10,000 operations.</summary>
    public const long MaxSteps = 50_000_000;

    private const int MaxPathLength = 4096;

    /// <summary>Runs the query.</summary>
    /// <param name="options">The command-line options.</param>
    /// <param name="text">The CIB XML.</param>
    public static ToolOutcome Run(ToolOptions options, string text)
    {
        var path = options["xpath"] ?? (options["scope"] is { } scope && scope != "all" ? $"//{scope}" : null);
        return path is null && !options.Has("no-children")
            ? new ToolOutcome.Print(text.TrimEnd())
            : options.Has("node-path") || options.Has("no-children")
            ? ListMatches(text, path ?? "/cib", options.Has("node-path"))
            : Find(text, path!);
    }

    /// <summary>Returns the XML that an XPath expression selects, within a step limit.</summary>
    internal static ToolOutcome Find(string text, string path, long maxSteps = MaxSteps) =>
        WithXPathErrorHandling(path, () =>
    {
        using var reader = XmlReader.Create(new StringReader(text));
        var document = new BoundedNavigator(
            new XPathDocument(reader).CreateNavigator(), new BoundedNavigator.Budget(maxSteps));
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
            [] => new ToolOutcome.Fail(ExitCode.NoSuchObject, "No such device or address. No element matches the XPath expression."),
            [var one] => new ToolOutcome.Print(one),
            _ => new ToolOutcome.Print(
                new StringBuilder("<xpath-query>\n").AppendJoin('\n', elements).Append("\n</xpath-query>").ToString()),
        };
    });

    private static ToolOutcome ListMatches(string text, string path, bool asPaths) => WithXPathErrorHandling(path, () =>
    {
        var lines = CibEdit.Find(XElement.Parse(text), path, MaxSteps)
            .Select(one => asPaths ? CibEdit.PathOf(one) : new XElement(one.Name, one.Attributes()).ToString())
            .ToList();
        return lines.Count == 0
            ? new ToolOutcome.Fail(ExitCode.NoSuchObject, "No such device or address. No element matches the XPath expression.")
            : new ToolOutcome.Print(string.Join('\n', lines));
    });

    private static ToolOutcome WithXPathErrorHandling(string path, Func<ToolOutcome> find)
    {
        if (path.Length > MaxPathLength)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, $"The XPath expression is longer than {MaxPathLength} characters.");
        }

        try
        {
            return find();
        }
        catch (XPathException e)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, $"Cannot evaluate the XPath expression: {e.Message}");
        }
    }
}
