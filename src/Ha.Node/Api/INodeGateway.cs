using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.History;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Node.Api;

/// <summary>What the interface may see and do of the running node: the only door between the two.</summary>
internal interface INodeGateway
{
    /// <summary>The latest committed state.</summary>
    ReplicaView View { get; }

    /// <summary>Completes at the next committed change or change of the epoch.</summary>
    Task NextChange(CancellationToken cancel);

    /// <summary>Puts a change into the cluster's log, and waits for what became of it.</summary>
    Task<ChangeOutcome> Propose(CibChange change, string principal, TimeSpan deadline, CancellationToken cancel);

    /// <summary>What a resource's processes on this host use; null where it has none, or nobody knows them.</summary>
    ResourceUsage? UsageOf(string resource);

    /// <summary>The latest events with a number above <paramref name="after"/>, oldest first: those in memory.</summary>
    IReadOnlyList<EventReply> EventsAfter(long after);

    /// <summary>Looks into the node's history.</summary>
    /// <param name="stream">One of <see cref="Ha.Node.Events.PastStreams"/>.</param>
    /// <param name="query">What is wanted.</param>
    /// <param name="cancel">Ends the waiting.</param>
    Task<HistoryAnswer> Past(string stream, HistoryQuery query, CancellationToken cancel);
}
