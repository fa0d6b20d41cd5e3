using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Keeps the reservation keys of an imported cluster. Under Pacemaker, <c>fence_scsi</c> derives them from
/// corosync's configuration and ignores <c>pcmk_host_map</c>. With other keys, the nodes would have to stop their
/// resources and register again.</summary>
internal static class ImportedKeys
{
    private const string HostMapName = "pcmk_host_map";

    /// <summary>Returns the configuration with the keys in each <c>fence_scsi</c> device's host map.</summary>
    /// <param name="configuration">The imported configuration.</param>
    /// <param name="original">Pacemaker's configuration, whose members are corosync's nodes.</param>
    /// <param name="notes">Receives what the user must verify.</param>
    public static Configuration AddTo(Configuration configuration, Configuration original, ImportNotes notes)
    {
        // pcs and crmsh write corosync's node list in the order of the node IDs.
        var members = original.Nodes.Where(node => node.Kind == NodeKind.Member)
            .OrderBy(node => long.TryParse(node.Id, CultureInfo.InvariantCulture, out var id) ? id : 0)
            .Select(node => node.Name).ToList();
        return configuration with
        {
            Resources = configuration.Resources.Select(resource =>
                resource is Primitive { IsFencingDevice: true, Agent.Type: StorageFencing.ScsiAgent } device
                && device.Parameters.EffectiveValue("key") is null or ""
                    ? WithKeys(device, configuration.ClusterName, members, notes) : resource).ToValueList(),
        };
    }

    private static Primitive WithKeys(Primitive device, string? cluster, List<string> members, ImportNotes notes)
    {
        var isHashed = device.Parameters.EffectiveValue("key_value") == "hash";
        var keys = members.Index().Where(node => DeviceTargets.Contains(device, node.Item))
            .Select(node => HostMap.Write(node.Item, isHashed
                ? StorageFencing.KeyByName(cluster, node.Item) : StorageFencing.KeyByPosition(cluster, node.Index)))
            .ToList();
        if (keys.Count == 0)
        {
            return device;
        }

        notes.Add(
            "HA4125", device.Origin,
            $"'{device.Id}': the import computed each node's SCSI reservation key from the cluster's name and its nodes, as fence_scsi does, "
                + "and wrote the keys to this device's target-map setting. Fencing works only if these are the keys that the nodes use",
            "before you apply the converted file, compare each node's key with /run/cluster.key on that node, and correct target-map if they differ");
        var sets = device.Parameters
            .Select(set => set with { Values = set.Values.Where(pair => pair.Name != HostMapName).ToValueList() })
            .ToValueList();
        var map = new NameValue(HostMapName, string.Join(';', keys), device.Origin);
        var plain = $"{device.Id}-params";
        return device with
        {
            Parameters = sets.Any(set => set.Id == plain)
                ? sets.Select(set => set.Id == plain ? set with { Values = set.Values.Add(map) } : set).ToValueList()
                : [AttributeSet.Of(plain, [map]), .. sets],
        };
    }
}
