using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>Finds the generated elements that correspond to written ones.</summary>
internal static class LayoutMatching
{
    private static readonly string[] s_levelKeys =
        ["target", "target-pattern", "target-attribute", "target-value", "devices"];

    public static bool IsSet(string name) =>
        name is "cluster_property_set" or "meta_attributes" or "instance_attributes" or "utilization";

    /// <summary>True for an element that means nothing while it is empty.</summary>
    public static bool IsOptionalContainer(string name) => IsSet(name)
        || name is "operations" or "rsc_defaults" or "op_defaults" or "fencing-topology" or "tags" or "alerts";

    /// <summary>True for an element whose attribute <c>id</c> is no XML ID of its own.</summary>
    public static bool IsReference(string name) =>
        name is "resource_ref" or "obj_ref" or "role" or "acl_target" or "node";

    /// <summary>Returns what identifies an element among its siblings of the same name, in both forms. Siblings with
    /// equal keys correspond in their order.</summary>
    public static string KeyOf(XElement element)
    {
        string At(string name) => element.Attribute(name)?.Value ?? "";
        return element.Name.LocalName switch
        {
            "nvpair" when element.Parent?.Name == "cluster_property_set" => OptionNames.ToPacemaker3(At("name")),
            "nvpair" or "attribute" => PropertyCatalog.CurrentName(At("name")),
            "op" => $"{At("name")} {CibOutput.Show(IntervalText.TryParse(At("interval"), out var every) ? every : default)}",
            "node" => At("uname"),
            "recipient" => EmbeddedSecrets.HostOnly(SecretChecks.Masked("value", At("value"))),
            "fencing-level" => string.Join('|', s_levelKeys.Select(At)).ToLowerInvariant(),
            "rule" or "expression" or "date_expression" or "rsc_expression" or "op_expression" or "date_spec"
                or "duration" or "resource_set" or "operations" => "",
            _ => At("id"),
        };
    }

    /// <summary>Returns the generated child for each written one, or null where there is none.</summary>
    public static XElement?[] Counterparts(LayoutElement[] written, XElement? generated)
    {
        var children = generated?.Elements().ToList() ?? [];
        var byKey = children.GroupBy(one => (one.Name.LocalName, KeyOf(one)))
            .ToDictionary(same => same.Key, same => new Queue<XElement>(same));
        var found = Array.ConvertAll(written, one =>
            byKey.TryGetValue((one.Name, one.Key), out var same) && same.TryDequeue(out var next) ? next : null);

        // The first set of each kind loses its ID in the configuration, unless it has a rule or a score.
        var free = children.Where(one => IsSet(one.Name.LocalName)).DistinctBy(one => one.Name)
            .Where(one => one.Element("rule") is null && one.Attribute("score") is null && !found.Contains(one))
            .ToList();
        MatchSets(written, found, free, SharesName);
        MatchSets(written, found, free, static (_, _) => true);
        return found;
    }

    /// <summary>True if any set of the generated element has a pair with this key.</summary>
    public static bool HasPair(XElement owner, string key) =>
        owner.Elements().Elements("nvpair").Any(pair => KeyOf(pair) == key);

    /// <summary>Changes a generated element in place, if a value of it was written in another, equivalent
    /// form.</summary>
    public static void Reshape(LayoutElement written, XElement generated)
    {
        if (written.Name == "op")
        {
            MoveAttributesToSets(written, generated);
        }
        else if (written.Name == "rsc_order" && written.Has("score") && !written.Has("kind"))
        {
            ReplaceKindWithScore(generated);
        }
        else if (ResourceXml.IsResource(written.Name) && written.Has("description"))
        {
            MoveDescriptionToAttribute(generated);
        }
    }

    private static void MatchSets(
        LayoutElement[] written, XElement?[] found, List<XElement> free, Func<LayoutElement, XElement, bool> fits)
    {
        foreach (var (index, set) in written.Index().Where(one => found[one.Index] is null && IsPlainSet(one.Item)))
        {
            found[index] = free.Find(one => one.Name == set.Name && fits(set, one));
            free.RemoveAll(one => one == found[index]);
        }
    }

    private static bool IsPlainSet(LayoutElement element) =>
        IsSet(element.Name) && element.Children.All(child => child.Name != "rule");

    private static bool SharesName(LayoutElement written, XElement generated) =>
        written.Children.Select(pair => pair.Key).Intersect(generated.Elements().Select(KeyOf)).Any();

    private static void MoveAttributesToSets(LayoutElement written, XElement operation)
    {
        foreach (var set in written.Children.Where(IsPlainSet))
        {
            var moved = operation.Attributes()
                .IntersectBy(set.Children.Select(pair => pair.Key), one => one.Name.LocalName)
                .Where(one => !written.Has(one.Name.LocalName)).ToList();
            if (moved.Count > 0 && operation.Element(set.Name) is null)
            {
                operation.Add(new XElement(set.Name, new XAttribute("id", set.Key)));
            }

            operation.Element(set.Name)?.Add(moved.Select(one => new XElement(
                "nvpair", new XAttribute("name", one.Name.LocalName), new XAttribute("value", one.Value))));
            moved.Remove();
        }
    }

    private static void ReplaceKindWithScore(XElement order)
    {
        var kind = order.Attribute("kind")?.Value;
        if (kind != "Serialize")
        {
            order.SetAttributeValue("kind", null);
            order.SetAttributeValue("score", kind == "Optional" ? "0" : "INFINITY");
        }
    }

    private static void MoveDescriptionToAttribute(XElement resource)
    {
        var pairs = resource.Elements("meta_attributes").Where(set => set.Element("rule") is null).Elements()
            .Where(pair => KeyOf(pair) == "description").ToList();
        if (pairs is [var only])
        {
            resource.SetAttributeValue("description", only.Attribute("value")?.Value);
            (only.Parent!.Elements().Count() == 1 ? only.Parent : only).Remove();
        }
    }
}
