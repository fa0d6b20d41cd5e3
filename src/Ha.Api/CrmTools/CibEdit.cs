using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using System.Xml.XPath;

namespace Ha.Api.CrmTools;

/// <summary>The IDs that a caller has chosen for a name-value pair and for its set; null to generate one.</summary>
internal readonly record struct PairIds(string? Set, string? Pair)
{
    public static PairIds Of(ToolOptions options) => new(options["set-name"], options["id"]);
}

/// <summary>The XML edit operations of cibadmin. Each changes the document in place or returns an error. Based on
/// cibadmin(8) and on the responses of Pacemaker 2.1.</summary>
internal static class CibEdit
{
    /// <summary>The maximum nesting depth of elements. A real CIB is about 12 levels deep.</summary>
    private const int MaxDepth = 64;

    private static readonly string[] s_sections =
    [
        "crm_config", "nodes", "resources", "constraints", "fencing-topology", "op_defaults", "rsc_defaults", "tags",
        "alerts", "acls",
    ];

    /// <summary>Parses an untrusted XML document or fragment.</summary>
    /// <returns>False, with the reason, if it is not well-formed, has a DTD, or is nested too deeply.</returns>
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
                        error = string.Create(CultureInfo.InvariantCulture, $"the XML elements are nested more than {MaxDepth} levels deep");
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

    /// <summary>Returns the CIB element that a --scope name refers to; null for an unknown name. If the name is a valid
    /// configuration section that the CIB lacks, the section is created empty.</summary>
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
            found.AddAnnotation(new CreatedSection());
        }

        return found;
    }

    /// <summary>Removes the sections that <see cref="Section"/> has created and that are still empty.</summary>
    public static void RemoveUnusedSections(XElement cib) => cib.Elements("configuration").Elements()
        .Where(one => !one.HasElements && one.Annotation<CreatedSection>() is not null).Remove();

    /// <summary>Sets a name in an element's attribute sets of one kind, or deletes it if the value is null. A set with
    /// a rule is changed only if the caller names it.</summary>
    public static void SetPair(XElement owner, string kind, string name, string? value, PairIds ids)
    {
        var plain = owner.Elements(kind).Where(one => one.Element("rule") is null).ToList();
        var set = ids.Set is null ? plain.FirstOrDefault()
            : owner.Elements(kind).FirstOrDefault(one => IdOf(one) == ids.Set);
        (set?.Element("rule") is null ? plain : [set]).Elements("nvpair")
            .Where(pair => pair.Attribute("name")?.Value == name).Remove();
        if (value is null)
        {
            return;
        }

        if (set is null)
        {
            set = new XElement(kind, new XAttribute("id", ids.Set ?? $"{IdOf(owner) ?? owner.Name}-{kind}"));
            if (plain.Count > 0)
            {
                plain[^1].AddAfterSelf(set);
            }
            else
            {
                owner.AddFirst(set);
            }
        }

        set.Add(new XElement(
            "nvpair", new XAttribute("id", ids.Pair ?? $"{IdOf(set)}-{name}"), new XAttribute("name", name),
            new XAttribute("value", value)));
    }

    /// <summary>Implements -C: adds the element to the parent. If the element is the section itself, adds its
    /// children.</summary>
    public static ToolOutcome.Fail? Create(XElement parent, XElement given)
    {
        if (parent.Name == "cib")
        {
            return NotFound();
        }

        foreach (var element in given.Name == parent.Name ? given.Elements().ToList() : [given])
        {
            if (FindMatch(parent.Elements(), element) is not null)
            {
                return new ToolOutcome.Fail(
                    ExitCode.Exists, $"Call failed: File exists. {Shown(element)} is already in the CIB. Use -M to modify it.");
            }

            parent.Add(element);
        }

        return null;
    }

    /// <summary>Implements -M: merges attributes and children into the element with the same name and ID.</summary>
    public static ToolOutcome.Fail? Modify(XElement scope, XElement given, bool mayCreate)
    {
        if (Find(scope, given) is { } found)
        {
            Merge(found, given);
            return null;
        }

        return mayCreate ? Create(scope, given) : NotFound(given);
    }

    /// <summary>Implements -R: replaces the element with the same name and ID.</summary>
    public static ToolOutcome.Fail? Replace(XElement scope, XElement given)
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

    /// <summary>Implements -D: removes the first element that has the given name and all the given attributes. Finding
    /// no match is not an error.</summary>
    public static void Delete(XElement scope, XElement given) =>
        scope.Descendants(given.Name).FirstOrDefault(element => given.Attributes()
            .All(attribute => element.Attribute(attribute.Name)?.Value == attribute.Value))?.Remove();

    /// <summary>Returns the elements that an XPath expression selects. An attribute stands for its element.</summary>
    /// <exception cref="XPathException">The expression is invalid or takes too many steps.</exception>
    public static List<XElement> Find(XElement cib, string path, long maxSteps)
    {
        var document = cib.Document ?? new XDocument(cib);
        var found = new BoundedNavigator(document.CreateNavigator(), new BoundedNavigator.Budget(maxSteps))
            .Evaluate(path) as XPathNodeIterator;
        var elements = new List<XElement>();
        while (found is not null && found.MoveNext())
        {
            var match = found.Current?.UnderlyingObject;
            if (((match as XAttribute)?.Parent ?? match) is XElement element && elements.LastOrDefault() != element)
            {
                elements.Add(element);
            }
        }

        return elements;
    }

    /// <summary>Returns an absolute XPath that selects the element.</summary>
    public static string PathOf(XElement element) => string.Concat(element.AncestorsAndSelf().Reverse()
        .Select(one => one.Parent is null ? $"/{one.Name}" : StepTo(one)));

    /// <summary>Returns the XPath step that selects the element from its parent.</summary>
    public static string StepTo(XElement child) =>
        IdOf(child) is { } id ? $"/{child.Name}[@id='{id}']" : $"/{child.Name}";

    /// <summary>Copies the attributes, merges the children that have the same name and ID, and adds the other
    /// children.</summary>
    public static void Merge(XElement into, XElement given)
    {
        foreach (var attribute in given.Attributes())
        {
            into.SetAttributeValue(attribute.Name, attribute.Value);
        }

        foreach (var child in given.Elements())
        {
            if (FindMatch(into.Elements(), child) is { } same)
            {
                Merge(same, child);
            }
            else
            {
                into.Add(child);
            }
        }
    }

    /// <summary>Returns the error for a missing element or section.</summary>
    public static ToolOutcome.Fail NotFound(XElement? given = null) => new(
        ExitCode.NoSuchObject, given is null
            ? "Call failed: No such device or address. Cannot tell where in the CIB the XML belongs. Specify the section with -o, such as '-o constraints'."
            : $"Call failed: No such device or address. {Shown(given)} is not in the CIB.");

    /// <summary>Returns the candidate with the same name and ID as <paramref name="given"/>. Elements without an ID
    /// match by name.</summary>
    public static XElement? FindMatch(IEnumerable<XElement> among, XElement given) =>
        among.FirstOrDefault(element => element.Name == given.Name && IdOf(element) == IdOf(given));

    private static XElement? Find(XElement scope, XElement given) =>
        IdOf(given) is null
            ? scope.DescendantsAndSelf(given.Name).FirstOrDefault()
            : FindMatch(scope.DescendantsAndSelf(), given);

    public static string? IdOf(XElement element) => element.Attribute("id")?.Value;

    public static (long Admin, long Epoch) VersionOf(XElement cib)
    {
        long Number(string name) => long.TryParse(cib.Attribute(name)?.Value, out var number) ? number : 0;
        return (Number("admin_epoch"), Number("epoch"));
    }

    private static string Shown(XElement element) =>
        IdOf(element) is { } id ? $"<{element.Name} id=\"{id}\">" : $"<{element.Name}>";

    private sealed class CreatedSection;
}
