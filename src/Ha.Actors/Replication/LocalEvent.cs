using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Something that this node observed or did, and that is not in the replicated log, usually because the node
/// had no quorum. Events and alerts are otherwise derived from the log, and would be missing during an
/// outage.</summary>
public closed record LocalEvent
{
    /// <summary>This node was in an active epoch and has now been without one for longer than a normal membership
    /// change takes. Reported once per outage.</summary>
    /// <param name="Reason">The explanation to show to the user.</param>
    public sealed record QuorumLost(string Reason) : LocalEvent;

    /// <summary>This node is in an active epoch again after <see cref="QuorumLost"/>.</summary>
    public sealed record QuorumRegained : LocalEvent;

    /// <summary>A member of this node's last epoch is unreachable, and no new epoch can record that. Reported once per
    /// node and outage, after <see cref="QuorumLost"/>.</summary>
    public sealed record NodeLost(string Node) : LocalEvent;

    /// <summary>Fencing ended, and its result will not be in the log. Repeated failures for one target are reported
    /// once per outage.</summary>
    public sealed record FencingEnded(FencingRecord Record) : LocalEvent;

    /// <summary>An operation ended while this node had no active epoch: a stop or demote that no-quorum-policy
    /// demanded, or a failed monitor.</summary>
    public sealed record OperationEnded(CibChange.RecordResult Result) : LocalEvent;

    /// <summary>A problem with a peer began, or ended if <paramref name="IsOver"/> is true.</summary>
    public sealed record PeerProblemChanged(PeerProblem Problem, bool IsOver) : LocalEvent;
}
