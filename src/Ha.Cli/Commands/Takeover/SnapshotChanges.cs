using System.Xml.Linq;
using Ha.Api.CrmTools;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Finds the changes of Pacemaker's configuration that a handover would lose.</summary>
internal static class SnapshotChanges
{
    private static readonly (string Name, Func<Configuration, object> Of)[] s_sections =
    [
        ("cluster options", one => one.Properties), ("nodes", one => one.Nodes), ("resources", one => one.Resources),
        ("constraints", one => one.Constraints),
    ];

    /// <summary>Returns the names of the sections in which the stored CIB differs from the snapshot.</summary>
    public static IReadOnlyList<string> Between(string snapshot, string stored)
    {
        var (before, after) = (Compared(snapshot), Compared(stored));
        if (before == after || CibEdit.VersionOf(XElement.Parse(stored)) == CibEdit.VersionOf(XElement.Parse(snapshot)))
        {
            return [];
        }

        var changed = s_sections.Where(section => !section.Of(before).Equals(section.Of(after)));
        return [.. changed.Select(section => section.Name).DefaultIfEmpty("defaults, alerts, tags or fencing levels")];
    }

    // When the DC stops first, the next one records its own version, and that sbd has ended.
    private static Configuration Compared(string cib)
    {
        var root = XElement.Parse(cib);
        root.Descendants("crm_config").Descendants("nvpair")
            .Where(pair => CibImport.IsSetByPacemaker(pair.Attribute("name")?.Value ?? "")).Remove();
        return PacemakerTools.Parse(root.ToString()).Configuration;
    }
}
