using System.Text;
using System.Xml;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api;

namespace Ha.Cli.CrmTools;

/// <summary>cibadmin, to look: the information base as Pacemaker's XML, or what an XPath expression finds in it. Pure.
/// Source: cibadmin(8), and the forms in which agents call it.</summary>
internal static class CibQuery
{
    /// <summary>A hundred times what looking for one attribute in a state of 10,000 operations takes.</summary>
    public const long MostSteps = 50_000_000;

    private const int LongestPath = 4096;

    /// <summary>The answer.</summary>
    /// <param name="options">As given.</param>
    /// <param name="text">The document.</param>
    public static ToolStep Ask(ToolOptions options, string text)
    {
        var path = options["xpath"] ?? (options["scope"] is { } scope && scope != "all" ? $"//{scope}" : null);
        return path is null && !options.Has("no-children")
            ? new ToolStep.Say(text.TrimEnd())
            : options.Has("node-path") || options.Has("no-children")
            ? Places(text, path ?? "/cib", options.Has("node-path"))
            : Find(text, path!);
    }

    /// <summary>What an expression finds in a text, within a number of steps.</summary>
    internal static ToolStep Find(string text, string path, long mostSteps = MostSteps) => Within(path, () =>
    {
        using var reader = XmlReader.Create(new StringReader(text));
        var document = new BoundedNavigator(
            new XPathDocument(reader).CreateNavigator(), new BoundedNavigator.Budget(mostSteps));
        var found = document.Evaluate(path) as XPathNodeIterator;
        var elements = new List<string>();
        while (found is not null && found.MoveNext())
        {
            // Of an attribute the element is shown that has it.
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
            [var one] => new ToolStep.Say(one),
            _ => new ToolStep.Say(
                new StringBuilder("<xpath-query>\n").AppendJoin('\n', elements).Append("\n</xpath-query>").ToString()),
        };
    });

    private static ToolStep Places(string text, string path, bool asPaths) => Within(path, () =>
    {
        var lines = CibEdit.Find(XElement.Parse(text), path, MostSteps)
            .Select(one => asPaths ? CibEdit.PathOf(one) : new XElement(one.Name, one.Attributes()).ToString())
            .ToList();
        return lines.Count == 0
            ? new ToolStep.Fail(ExitCode.NoSuchObject, "No such device or address: nothing is found")
            : new ToolStep.Say(string.Join('\n', lines));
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
