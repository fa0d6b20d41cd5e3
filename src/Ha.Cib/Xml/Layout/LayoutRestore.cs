using System.Xml.Linq;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>Rearranges a generated configuration as a layout says. The generated elements and values decide wherever
/// the two disagree.</summary>
/// <param name="hidesOwnSettings">True to leave out the <see cref="OwnSettings"/> that the layout lacks.</param>
internal sealed class LayoutRestore(bool hidesOwnSettings)
{
    // The elements that the layout lacks. Their IDs give way to the written ones.
    private readonly HashSet<XElement> _added = [];

    /// <summary>Returns the rearranged configuration. It changes <paramref name="generated"/>.</summary>
    public XElement Of(LayoutElement layout, XElement generated)
    {
        var configuration = Build(layout, generated, generated);
        var ids = MakeIdsUnique(configuration);

        // The schema refuses a permission for an element that does not exist.
        configuration.Descendants("acl_permission")
            .Where(one => one.Attribute("reference") is { } reference && !ids.Contains(reference.Value)).Remove();
        return configuration;
    }

    private XElement Build(LayoutElement layout, XElement? generated, XElement owner)
    {
        if (generated is not null)
        {
            LayoutMatching.Reshape(layout, generated);
            owner = LayoutMatching.IsSet(layout.Name) ? owner : generated;
        }

        var result = WithAttributes(layout, generated);
        var children = layout.Children.Zip(LayoutMatching.Counterparts(layout.Children, generated)).ToList();
        var places = (generated?.Elements() ?? []).Index().ToDictionary(one => one.Item, one => one.Index);
        var inGeneratedOrder = children.OrderBy(one => one.Second is null ? int.MaxValue : places[one.Second]).ToList();
        var isReordered = IsReordered(inGeneratedOrder.Where(one => one.Second is not null).Select(one => one.First));
        var built = new Dictionary<XElement, XElement>();
        foreach (var (child, found) in isReordered ? inGeneratedOrder : children)
        {
            if (found is null)
            {
                result.Add(WithoutCounterpart(child, owner));
                continue;
            }

            result.Add(built[found] = Build(child, found, owner));
        }

        // The written indexes can have gaps, so they cannot be mixed with generated ones.
        if (layout.Name == "fencing-topology" && (isReordered || built.Count < Math.Max(places.Count, children.Count)))
        {
            built.ToList().ForEach(level => level.Value.SetAttributeValue("index", level.Key.Attribute("index")?.Value));
        }

        AddMissing(result, generated?.Elements() ?? [], built);
        return result;
    }

    private static XElement WithAttributes(LayoutElement layout, XElement? generated)
    {
        var result = new XElement(layout.Name);
        foreach (var (name, written, validFor) in layout.Attributes)
        {
            var own = generated?.Attribute(name)?.Value;
            result.SetAttributeValue(name, written is not null && (name == "id" || own == validFor) ? written : own);
        }

        result.Add(generated?.Attributes().Where(one => !layout.Has(one.Name.LocalName)));
        return result;
    }

    private XElement? WithoutCounterpart(LayoutElement layout, XElement owner)
    {
        if (layout.Place == LayoutElement.NoCounterpart)
        {
            var isConfigured = layout.Name == "nvpair" && LayoutMatching.HasPair(owner, layout.Key);
            return isConfigured ? null : Build(layout, null, owner);
        }

        var rest = LayoutMatching.IsOptionalContainer(layout.Name) ? Build(layout, null, owner) : null;
        return rest is { HasElements: true } ? rest : null;
    }

    private static bool HasNoOrder(string name) => name is "nvpair" or "op" or "node";

    // The argument lists the written elements in the order of their generated counterparts.
    private static bool IsReordered(IEnumerable<LayoutElement> elements) => elements
        .Where(one => !HasNoOrder(one.Name)).GroupBy(one => one.Name, one => one.Place)
        .Any(places => places.Zip(places.Skip(1))
            .Any(pair => pair.First == LayoutElement.NoCounterpart || pair.First > pair.Second));

    // Each element goes to the position that it has among the generated siblings of its name.
    private void AddMissing(XElement result, IEnumerable<XElement> generated, Dictionary<XElement, XElement> built)
    {
        var lastByName = new Dictionary<XName, XElement>();
        XElement? last = null;
        foreach (var child in generated)
        {
            if (!built.TryGetValue(child, out var shown) && (shown = Copy(child)) is not null)
            {
                Insert(result, shown, lastByName.GetValueOrDefault(child.Name), last);
            }

            if (shown is not null)
            {
                last = lastByName[child.Name] = shown;
            }
        }
    }

    private static void Insert(XElement parent, XElement child, XElement? previousOfName, XElement? previous)
    {
        if (HasNoOrder(child.Name.LocalName))
        {
            parent.Add(child);
        }
        else if (previousOfName is null && parent.Element(child.Name) is { } next)
        {
            next.AddBeforeSelf(child);
        }
        else if ((previousOfName ?? previous) is { } sibling)
        {
            sibling.AddAfterSelf(child);
        }
        else
        {
            parent.AddFirst(child);
        }
    }

    private XElement? Copy(XElement generated)
    {
        if (hidesOwnSettings && OwnSettings.Includes(generated))
        {
            return null;
        }

        var copy = new XElement(generated.Name, generated.Attributes(), generated.Elements().Select(Copy));
        _added.Add(copy);
        return copy.HasElements || !LayoutMatching.IsOptionalContainer(copy.Name.LocalName) ? copy : null;
    }

    private HashSet<string> MakeIdsUnique(XElement configuration)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        var byPrecedence = configuration.Descendants().Where(one => !LayoutMatching.IsReference(one.Name.LocalName))
            .OrderBy(one => CibOutput.IsNamedByUser(one.Name.LocalName) ? 0 : _added.Contains(one) ? 2 : 1);
        foreach (var id in byPrecedence.Attributes("id"))
        {
            var wanted = id.Value;
            for (var number = 2; !ids.Add(id.Value); number++)
            {
                id.Value = $"{wanted}-{number}";
            }
        }

        return ids;
    }
}
