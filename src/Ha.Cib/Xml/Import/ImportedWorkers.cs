using System.Globalization;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Converts Pacemaker's remote nodes to workers: members without a vote. A remote node is defined by its
/// connection resource, whose ID is the node's name.</summary>
internal static class ImportedWorkers
{
    /// <summary>Returns the configuration with a member in place of each remote node.</summary>
    public static Configuration Convert(Configuration imported, ImportNotes notes)
    {
        var nodes = imported.Nodes.ToList();
        var lastId = nodes.Where(node => node.Kind == NodeKind.Member)
            .Select(node => long.TryParse(node.Id, CultureInfo.InvariantCulture, out var id) ? id : 0).Append(0).Max();
        foreach (var connection in imported.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Select(one => imported.Templates.FirstOrDefault(from => from.Id == one.TemplateId)?.Complete(one) ?? one)
            .Where(one => SupportChecks.IsRemoteConnection(one.Agent)))
        {
            var name = connection.Id;
            var listed = nodes.Find(node => node.Name == name);
            if (listed is { Kind: NodeKind.Member })
            {
                continue;
            }

            nodes.RemoveAll(node => node.Name == name);
            nodes.Add((listed ?? new Node { Name = name, Id = name, Origin = connection.Origin }) with
            {
                Id = (++lastId).ToString(CultureInfo.InvariantCulture),
                Kind = NodeKind.Member,
                Votes = 0,
            });
            var address = connection.Parameters.EffectiveValue("server") ?? name;
            notes.Add(
                "HA4128", connection.Origin,
                $"the remote node '{name}' is imported as a non-voting cluster member (votes = 0), and its connection resource is not imported. Rules that test #kind now treat this node as a cluster node",
                $"install ha on {name} in place of pacemaker-remote, then run 'ha node add {name}={address} --votes 0' (if you use corosync, add the host to corosync.conf with 'quorum_votes: 0' instead)");
        }

        return imported with { Nodes = nodes.ToValueList() };
    }

    /// <summary>Removes the <c>fence_compute</c> devices that were not imported from the fencing levels. OpenStack
    /// adds one to the level of each remote node. It only notifies Nova, so the level is complete without it.</summary>
    public static Configuration WithoutLostNotifiers(Configuration imported, ImportedNames names, ImportNotes notes)
    {
        var lost = imported.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Where(one => one.Agent?.Type == "fence_compute" && !names.IsDevice(one.Id)).Select(one => one.Id).ToList();
        foreach (var level in imported.FencingLevels.Where(level => level.Devices.Any(lost.Contains)))
        {
            notes.Add(
                "HA4104", level.Origin,
                $"fencing level '{level.Id}' no longer notifies OpenStack, because its fence_compute device is not imported. Instances of a fenced compute node are therefore not evacuated automatically");
        }

        return imported with
        {
            FencingLevels = imported.FencingLevels
                .Select(level => level with { Devices = level.Devices.Where(id => !lost.Contains(id)).ToValueList() })
                .ToValueList(),
        };
    }
}
