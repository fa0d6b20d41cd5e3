using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Api.CrmTools;

/// <summary>Turns a runtime override into a revision. What administrators set with pcs, crmsh or the tools in /usr/sbin
/// is configuration. As an override, it would be missing from <c>ha config show</c>, and would defeat the
/// file.</summary>
internal static class ConfiguredValues
{
    private const string Capacity = CibChange.CapacityPrefix;

    /// <summary>Returns the edit that replaces the change; null for state, and for names that no file
    /// accepts.</summary>
    public static ToolOutcome? InsteadOf(CibChange change, ToolContext context, PairIds ids)
    {
        ToolOutcome Set(string section, string key, string owner, string kind, string name, string? value) =>
            CibUpdate.SetValue(
                context,
                cib => CibEdit.Section(cib, section)!.Descendants().First(one => one.Attribute(key)?.Value == owner),
                IsCapacity(name) ? "utilization" : kind, IsCapacity(name) ? name[Capacity.Length..] : name, value,
                ids);

        return ImportedState.IsState(change) ? null : change switch
        {
            CibChange.SetAttribute { IsPermanent: true } set
                when context.Cib.Configuration.Nodes.Any(node => node.Name == set.Node) =>
                Set("nodes", "uname", set.Node, "instance_attributes", set.Name, set.Value),
            CibChange.SetMeta set when IsCapacity(set.Name) || PropertyCatalog.Meta.Any(one => one.Name == set.Name) =>
                Set("resources", "id", CibXmlWriter.IdOf(set.ResourceId), "meta_attributes", set.Name, set.Value),
            CibChange.SetProperty set when PropertyCatalog.Cluster.Any(one => one.Name == set.Name) =>
                CibUpdate.SetValue(
                    context, cib => CibEdit.Section(cib, "crm_config")!, "cluster_property_set",
                    OptionNames.ToPacemaker21(set.Name), set.Value, ids),
            _ => null,
        };
    }

    private static bool IsCapacity(string name) => name.StartsWith(Capacity, StringComparison.Ordinal);
}
