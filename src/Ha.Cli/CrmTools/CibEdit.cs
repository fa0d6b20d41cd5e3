using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api;

namespace Ha.Cli.CrmTools;

/// <summary>What cibadmin does to a document: each operation changes the elements in place, or says why not. Source:
/// cibadmin(8), and what Pacemaker 2.1 answers.</summary>
internal static class CibEdit
{
    /// <summary>Nesting of elements in a fragment; a CIB needs 12.</summary>
    private const int MaxDepth = 64;

    private static readonly string[] s_sections =
    [
        "crm_config", "nodes", "resources", "constraints", "fencing-topology", "op_defaults", "rsc_defaults", "tags",
        "alerts", "acls",
    ];

    /// <summary>Reads a document or a fragment that anybody may have written.</summary>
    /// <returns>False, with the reason, for what is no XML, or names files.</returns>
    public static bool TryRead(string text, out XElement? element, out string error)
    {
        try
        {
            using (var reader = XmlReader.Create(new StringReader(text)))
            {
                while (reader.Read())
                {
                    if (reader.Depth > MaxDepth)
                    {
                        element = null;
                        error = string.Create(CultureInfo.InvariantCulture, $"it is deeper than {MaxDepth} elements");
                        return false;
                    }
                }
            }

            element = XElement.Parse(text);
            error = "";
            return true;
        }
        catch (XmlException e)
        {
            element = null;
            error = e.Message;
            return false;
        }
    }

    /// <summary>The element of a section; null for one that no configuration has. What may be there, and is not, is
    /// made.</summary>
    public static XElement? Section(XElement cib, string? scope)
    {
        if (scope is null or "" or "all" or "cib")
        {
            return cib;
        }

        var configuration = cib.Element("configuration");
        if (scope is "configuration" or "status")
        {
            return cib.Element(scope);
        }

        if (configuration is null || !s_sections.Contains(scope))
        {
            return null;
        }

        if (configuration.Element(scope) is not { } found)
        {
            configuration.Add(found = new XElement(scope));
        }

        return found;
    }

    /// <summary>-C: adds an element, or what is in it where it is the section itself.</summary>
    public static ToolStep.Fail? Create(XElement parent, XElement given)
    {
        if (parent.Name == "cib")
        {
            return NotFound();
        }

        foreach (var element in given.Name == parent.Name ? given.Elements().ToList() : [given])
        {
            if (Same(parent.Elements(), element) is not null)
            {
                return new ToolStep.Fail(
                    ExitCode.Exists, $"Call failed: File exists: there is a {Shown(element)} already; -M changes it");
            }

            parent.Add(element);
        }

        return null;
    }

    /// <summary>-M: puts attributes and children into the element that has this name and id.</summary>
    public static ToolStep.Fail? Modify(XElement scope, XElement given, bool mayCreate)
    {
        if (Find(scope, given) is { } found)
        {
            Merge(found, given);
            return null;
        }

        return mayCreate ? Create(scope, given) : NotFound(given);
    }

    /// <summary>-R: puts an element in the place of the one that has this name and id.</summary>
    public static ToolStep.Fail? Replace(XElement scope, XElement given)
    {
        if (Find(scope, given) is not { } found)
        {
            return NotFound(given);
        }

        if (found.Parent is null)
        {
            found.ReplaceAll(given.Attributes(), given.Nodes());
        }
        else
        {
            found.ReplaceWith(given);
        }

        return null;
    }

    /// <summary>-D: takes out the first element that has this name and all these attributes. None is no mistake.
    /// </summary>
    public static void Delete(XElement scope, XElement given) =>
        scope.Descendants(given.Name).FirstOrDefault(element => given.Attributes()
            .All(attribute => element.Attribute(attribute.Name)?.Value == attribute.Value))?.Remove();

    /// <summary>The elements that an expression finds.</summary>
    /// <exception cref="XPathException">It is none, or takes too many steps.</exception>
    public static List<XElement> Find(XElement cib, string path, long mostSteps)
    {
        var document = cib.Document ?? new XDocument(cib);
        var found = new BoundedNavigator(document.CreateNavigator(), new BoundedNavigator.Budget(mostSteps))
            .Evaluate(path) as XPathNodeIterator;
        var elements = new List<XElement>();
        while (found is not null && found.MoveNext())
        {
            if (found.Current?.UnderlyingObject is XElement element)
            {
                elements.Add(element);
            }
        }

        return elements;
    }

    /// <summary>Where an element is, as an expression that finds it again.</summary>
    public static string PathOf(XElement element) => string.Concat(element.AncestorsAndSelf().Reverse()
        .Select(one => one.Parent is null ? $"/{one.Name}" : StepTo(one)));

    /// <summary>The last step of such an expression.</summary>
    public static string StepTo(XElement child) =>
        IdOf(child) is { } id ? $"/{child.Name}[@id='{id}']" : $"/{child.Name}";

    /// <summary>Attributes are set; children are changed where they have the same name and id, else added.</summary>
    public static void Merge(XElement into, XElement given)
    {
        foreach (var attribute in given.Attributes())
        {
            into.SetAttributeValue(attribute.Name, attribute.Value);
        }

        foreach (var child in given.Elements())
        {
            if (Same(into.Elements(), child) is { } same)
            {
                Merge(same, child);
            }
            else
            {
                into.Add(child);
            }
        }
    }

    /// <summary>The refusal for what is not there.</summary>
    public static ToolStep.Fail NotFound(XElement? given = null) => new(
        ExitCode.NoSuchObject, given is null
            ? "Call failed: No such device or address: name the section with -o, such as -o constraints"
            : $"Call failed: No such device or address: there is no {Shown(given)}");

    /// <summary>Among these the one with the same name and id; without an id by its name alone.</summary>
    public static XElement? Same(IEnumerable<XElement> among, XElement given) =>
        among.FirstOrDefault(element => element.Name == given.Name && IdOf(element) == IdOf(given));

    private static XElement? Find(XElement scope, XElement given) =>
        IdOf(given) is null
            ? scope.DescendantsAndSelf(given.Name).FirstOrDefault()
            : Same(scope.DescendantsAndSelf(), given);

    private static string? IdOf(XElement element) => element.Attribute("id")?.Value;

    private static string Shown(XElement element) =>
        IdOf(element) is { } id ? $"<{element.Name} id=\"{id}\">" : $"<{element.Name}>";
}
