using System.Xml.Linq;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>The settings that only HaCluster has. Configuration management that was written for Pacemaker does not know
/// them.</summary>
internal static class OwnSettings
{
    public static IReadOnlyList<string> Options { get; } =
        OptionKeys.NamesOf(OptionSupport.Own, OptionSupport.OwnUntilUndo);

    public static IReadOnlyList<string> Meta { get; } =
    [
        "flapping-window", "keep-retrying", "min-healthy-time", "protected", "accept-local-state", "check",
        "same-files", "limit-memory", "limit-tasks",
    ];

    /// <summary>True for a generated element that is such a setting. Pairs in a template or with a rule do not count,
    /// because <see cref="Import.UnseenValues"/> does not keep them.</summary>
    public static bool Includes(XElement element)
    {
        if (element.Name == "alert")
        {
            return At(element, "path").StartsWith(Alert.BuiltInPrefix, StringComparison.Ordinal);
        }

        if (element.Name != "nvpair" || element.Parent!.Element("rule") is not null)
        {
            return false;
        }

        return (element.Parent.Parent!.Name.LocalName, element.Parent.Name.LocalName) switch
        {
            ("crm_config", _) => Options.Contains(At(element, "name")),
            ("rsc_defaults" or "primitive" or "group" or "clone", "meta_attributes") => Meta.Contains(At(element, "name")),
            _ => AreReservationKeys(element),
        };
    }

    /// <summary>True for the pair in which <see cref="Import.ImportedKeys"/> stores the keys of fence_scsi.</summary>
    public static bool AreReservationKeys(XElement pair) => At(pair, "name") == "pcmk_host_map"
        && pair.Parent?.Parent is { Name.LocalName: "primitive" } device
        && At(device, "type") == StorageFencing.ScsiAgent;

    private static string At(XElement element, string name) => element.Attribute(name)?.Value ?? "";
}
