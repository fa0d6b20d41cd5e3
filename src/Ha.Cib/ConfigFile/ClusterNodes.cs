using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Completes a new configuration with the nodes of the running cluster. A file can add attributes to nodes,
/// but with a <see cref="MemberList"/> it cannot add or remove a node or change a vote.</summary>
/// <param name="Committed">The cluster's current configuration.</param>
/// <param name="Members">The committed member list or, if there is none, the engine's node list.</param>
/// <param name="IsCommitted">False for the engine's node list. The nodes of a file that names any are then taken as
/// written, which is how a node is added to or removed from a corosync cluster.</param>
public sealed record ClusterNodes(Configuration Committed, MemberList Members, bool IsCommitted)
{
    /// <summary>Returns the nodes of a cluster that has a committed member list; otherwise null.</summary>
    public static ClusterNodes? Of(Configuration committed) =>
        MemberList.Of(committed) is { } members ? new ClusterNodes(committed, members, IsCommitted: true) : null;

    /// <summary>Returns the member list or, with corosync, the configured nodes. Use this for a file that names no
    /// nodes, because it does not know a node that has just been added to corosync.</summary>
    public static ClusterNodes OfConfigured(Configuration committed) =>
        Of(committed) ?? new ClusterNodes(committed, new MemberList(0, 0, []), IsCommitted: false);

    /// <summary>Returns the change with its configuration completed, if it sets one and the cluster has a member list.
    /// Nodes that are no longer members, as in an old revision or a backup, are left out.</summary>
    public static CibChange Complete(Configuration committed, CibChange change) =>
        change is CibChange.SetConfiguration set && Of(committed) is { } nodes
            ? set with { Configuration = nodes.Complete(set.Configuration) }
            : change;

    /// <summary>Reports the nodes of a file that are not in the cluster, and votes that a file cannot change.</summary>
    public void Check(Configuration file, DiagnosticList diagnostics)
    {
        foreach (var node in file.Nodes.Where(node => node.Kind == NodeKind.Member))
        {
            var at = new Position(node.Origin.File ?? "", node.Origin.Line, node.Origin.Column);
            if (!IsKnown(node.Name))
            {
                diagnostics.Error(
                    "HA2047", at,
                    $"'{node.Name}' is not a node of this cluster; the nodes are {string.Join(", ", Members.Members.Select(member => member.Name))}",
                    IsCommitted
                        ? $"correct the name, or add the node first with 'ha node add {node.Name}=ADDRESS'"
                        : "correct the name, or first add the node to the member list in /etc/ha/nodes.conf (or to corosync.conf if you use corosync)");
            }
            else if (IsCommitted && node.Votes != 1 && VotesOf(node) != node.Votes
                && Members.Find(node.Name)?.WantedVotes != node.Votes)
            {
                diagnostics.Error(
                    "HA2048", at, $"the file sets votes = {node.Votes} for '{node.Name}', but that node's vote count in the running cluster is {VotesOf(node)}",
                    $"applying a file cannot change votes. Remove the setting, or first change the votes with 'ha node add {node.Name} --votes {node.Votes}' (this also works for an existing node)");
            }
        }
    }

    /// <summary>Returns the configuration with exactly the cluster's nodes and their votes.</summary>
    public Configuration Complete(Configuration file)
    {
        if (!IsCommitted && !file.Nodes.IsEmpty)
        {
            return file with { Nodes = WithIds(file.Nodes) };
        }

        var listed = file.Nodes.Where(node => node.Kind != NodeKind.Member || IsKnown(node.Name)).ToList();
        var current = Committed.Nodes.Any(node => node.Kind == NodeKind.Member)
            ? Committed.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Name)
            : Members.Members.Where(member => !member.IsLearner).Select(member => member.Name);

        // Agents reach a node without addresses by its name. A cluster that already runs that way keeps doing so.
        var hasAddresses = listed.Count == 0 || Committed.Nodes.IsEmpty
            || listed.Concat(Committed.Nodes).Any(node => !node.Addresses.IsEmpty);
        var nodes = listed
            .Concat(current.Where(name => !listed.Exists(node => node.Name == name))
                .Select(name => new Node { Name = name, Id = name }))
            .Select(node => node.Kind != NodeKind.Member ? node : node with
            {
                Votes = VotesOf(node),
                Addresses = hasAddresses && node.Addresses.IsEmpty ? AddressesOf(node.Name) : node.Addresses,
            })
            .Select(node => Members.Find(node.Name) is { IsWitness: true } && !Witnesses.IsMarked(node)
                ? Witnesses.Mark(node) : node);
        return file with { Nodes = WithIds(nodes.ToValueList()) };
    }

    /// <summary>Like <see cref="Complete(Configuration)"/>, for an old revision or a backup. The addresses and IDs that
    /// it has stored may have changed since, so the present ones replace them.</summary>
    public Configuration CompleteOld(Configuration old) => Complete(old with
    {
        Nodes = old.Nodes.Select(node => node.Kind != NodeKind.Member ? node : node with
        {
            Addresses = Configured(node.Name)?.Addresses ?? [],
            Id = Configured(node.Name)?.Id ?? node.Name,
        }).ToValueList(),
    });

    private bool IsKnown(string name) => Members.Find(name) is not null || Configured(name) is not null;

    private Node? Configured(string name) => Committed.Nodes.FirstOrDefault(node => node.Name == name);

    // The first configuration may set the votes of the founding members. After that only the cluster changes them.
    private int VotesOf(Node node) =>
        Configured(node.Name)?.Votes
        ?? (Committed.Nodes.Any(other => other.Kind == NodeKind.Member)
            || Members.Find(node.Name) is not { IsLearner: false } member ? 0
            : node.Votes != 1 ? node.Votes
            : member.Votes);

    private ValueList<string> AddressesOf(string name) =>
        Members.Find(name) is { Addresses.IsEmpty: false } member ? member.Addresses : Configured(name)?.Addresses
            ?? [];

    // A node without an explicit ID has its name as its ID. It gets its current ID or the engine's, unless that is
    // taken.
    private ValueList<Node> WithIds(ValueList<Node> nodes)
    {
        var taken = nodes.Select(node => node.Id).ToHashSet(StringComparer.Ordinal);
        return nodes.Select(node => node.Id == node.Name
            && (Configured(node.Name)?.Id ?? Members.Find(node.Name)?.Id.ToString(
                CultureInfo.InvariantCulture)) is { } id
            && taken.Add(id) ? node with { Id = id } : node).ToValueList();
    }
}
