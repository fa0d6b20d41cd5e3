using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>Completes every configuration that a client sends with the cluster's nodes, so that no client can define a
/// second quorum.</summary>
internal static class NodeCompletion
{
    /// <summary>Returns the committed members or else the engine's nodes; null if neither is known.</summary>
    public static ClusterNodes? NodesOf(ReplicaView view) => ClusterNodes.Of(view.Cib.Configuration)
        ?? (view.EngineNodes.IsEmpty || view.EngineNodes.Any(node => node.Name.Length == 0) ? null : new ClusterNodes(
            view.Cib.Configuration,
            new MemberList(0, 0, view.EngineNodes.Select(
                node => new ClusterMember(node.NodeId, node.Name, node.Votes, [])).ToValueList()),
            IsCommitted: false));

    /// <summary>Completes a change that sets the configuration, and returns any other change as it is.</summary>
    /// <returns>The change, and the reason for rejecting it or null.</returns>
    public static (CibChange Change, string? Error) Of(ReplicaView view, CibChange change)
    {
        if (change is not CibChange.SetConfiguration set || NodesOf(view) is not { } nodes || IsRemoval(nodes, set))
        {
            return (change, null);
        }

        var diagnostics = new DiagnosticList();
        nodes.Check(set.Configuration, diagnostics);

        // The nodes were read from this revision. Without the condition, the change could undo a concurrent promotion.
        var completed = set with
        {
            Configuration = nodes.Complete(set.Configuration),
            ExpectedRevision = set.ExpectedRevision ?? (nodes.IsCommitted ? view.Cib.Revision : null),
        };
        return (completed, diagnostics.HasErrors ? diagnostics.Items[0].ToString() : null);
    }

    // True for the change with which ha node remove takes out a configured node that is not a member.
    private static bool IsRemoval(ClusterNodes nodes, CibChange.SetConfiguration set) =>
        set.ExpectedRevision is not null
        && set.Reason.StartsWith(MemberRequestRules.RemovalPrefix, StringComparison.Ordinal)
        && set.Configuration.Nodes.Select(node => (node.Name, node.Votes))
            .Where(node => nodes.Members.Find(node.Name) is not null)
            .SequenceEqual(nodes.Committed.Nodes.Select(node => (node.Name, node.Votes))
                .Where(node => nodes.Members.Find(node.Name) is not null))
        && set.Configuration.Nodes.All(node => nodes.Committed.Nodes.Any(known => known.Name == node.Name));
}
