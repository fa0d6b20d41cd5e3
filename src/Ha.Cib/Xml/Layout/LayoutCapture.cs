using System.Xml.Linq;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>Derives a layout from a written configuration and the one that we generate for it. It keeps only what
/// cannot change the meaning of the generated XML.</summary>
internal static class LayoutCapture
{
    /// <summary>Returns the layout. It changes <paramref name="generated"/>.</summary>
    public static LayoutElement Of(XElement written, XElement generated) =>
        WithoutValues(InFull(written), generated, generated, place: 0);

    // The import replaces an id-ref with a copy of its target, and a master with a promotable clone.
    private static LayoutElement InFull(XElement written) => new(
        written.Name == "master" ? "clone" : written.Name.LocalName, LayoutMatching.KeyOf(written),
        LayoutElement.NoCounterpart,
        [.. written.Attributes().Where(one => CibLayout.IsName(one.Name.ToString()))
            .Select(one => new LayoutValue(one.Name.LocalName, one.Value))],
        [.. written.Elements().Where(one => one.Attribute("id-ref") is null).Select(InFull)]);

    private static LayoutElement WithoutValues(LayoutElement written, XElement generated, XElement owner, int place)
    {
        LayoutMatching.Reshape(written, generated);
        owner = LayoutMatching.IsSet(written.Name) ? owner : generated;
        var places = generated.Elements().Index().ToDictionary(one => one.Item, one => one.Index);
        var children = written.Children.Zip(
            LayoutMatching.Counterparts(written.Children, generated),
            (child, found) => found is not null ? WithoutValues(child, found, owner, places[found])
                : HasNoEffect(child, written, owner) ? Kept(child, owner) : null);
        return written with
        {
            Place = place,
            Attributes = [.. written.Attributes.Select(one => ValueOf(written, one, generated))],
            Children = [.. children.OfType<LayoutElement>()],
        };
    }

    // The import stores a pair unless it is switched off, has its default, or is unknown. It may rename a parameter.
    // ACLs become options.
    private static bool HasNoEffect(LayoutElement element, LayoutElement parent, XElement owner) => element.Name switch
    {
        "nvpair" => parent.Name != "instance_attributes" || !ResourceXml.IsResource(owner.Name.LocalName),
        "acls" => true,
        "op" => !ResourceReader.Actions.Contains(element.Key.Split(' ')[0]),
        _ => LayoutMatching.IsOptionalContainer(element.Name),
    };

    private static LayoutElement? Kept(LayoutElement element, XElement owner)
    {
        if (element.Name == "nvpair" && (IsSecret(element) || LayoutMatching.HasPair(owner, element.Key)))
        {
            return null;
        }

        var children = element.Children.Where(child => !LayoutMatching.IsOptionalContainer(element.Name)
            || child.Name == "rule" || HasNoEffect(child, element, owner));
        return element with { Children = [.. children.Select(child => Kept(child, owner)).OfType<LayoutElement>()] };
    }

    private static bool IsSecret(LayoutElement pair) => pair.Attributes.Any(one =>
        one is { Name: "value", Written: { } value } && SecretChecks.Masked(pair.Key, value) != value);

    private static LayoutValue ValueOf(LayoutElement element, LayoutValue value, XElement generated)
    {
        var (written, own) = (value.Written!, generated.Attribute(value.Name)?.Value);
        if (value.Name == "id" && !LayoutMatching.IsReference(element.Name))
        {
            return value;
        }

        var isOtherSpelling = own is null ? ChangesNothing(element.Name, value.Name, written)
            : own != written && !IsSecret(element) && MeansTheSame(generated, value.Name, written, own);
        return isOtherSpelling ? value with { Generated = own } : new LayoutValue(value.Name);
    }

    private static bool ChangesNothing(string element, string attribute, string value) => (element, attribute) switch
    {
        (_, "description") => SecretChecks.Masked(attribute, value) == value,
        ("op", _) => SecretChecks.Masked(attribute, value) == value
            && PropertyCatalog.Operation.All(known => known.Name != attribute),
        ("rule", "boolean-op") => value == "and",
        ("node", "type") => value is "member" or "normal",
        (_, "score") => LayoutMatching.IsSet(element) && value == "0",
        _ => false,
    };

    private static bool MeansTheSame(XElement generated, string attribute, string written, string own) =>
        (generated.Name.LocalName, attribute) switch
        {
            ("node", _) => false,
            ("nvpair", "name") or ("fencing-level", "index") => true,
            ("nvpair", "value") when OwnSettings.AreReservationKeys(generated) => true,
            ("rsc_order", "score") => Score.TryParse(written, out var score) && (score == Score.Zero) == (own == "0"),
            _ => AreSpellings(written.Trim(), own),
        };

    private static bool AreSpellings(string one, string other) =>
        CibOutput.CurrentRole(one).Equals(other, StringComparison.OrdinalIgnoreCase)
        || (one, other) is ("fence", "suicide")
        || (BooleanText.Parse(one) is { } flag && flag == BooleanText.Parse(other))
        || (Score.TryParse(one, out var score) && Score.TryParse(other, out var otherScore) && score == otherScore)
        || (IntervalText.TryParse(one, out var length) && IntervalText.TryParse(other, out var otherLength)
            && length == otherLength);
}
