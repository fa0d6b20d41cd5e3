using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Daemon.Api;

/// <summary>The interface through which API handlers, metrics and built-in agents access the running node.</summary>
internal interface INodeGateway
{
    /// <summary>The latest committed state.</summary>
    ReplicaView View { get; }

    /// <summary>Runs the command lines of clients.</summary>
    ICommandLines Commands { get; }

    /// <summary>The cluster time in Unix seconds. The times in the CIB are on this clock, which does not follow a step
    /// of the host's wall clock.</summary>
    long ClusterSeconds => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>This host's clock minus the cluster clock, for <see cref="HostTime"/>.</summary>
    long HostOffsetSeconds => InformationBase.Records.ClockCorrection.Of(View.Cib.Configuration);

    /// <summary>What this daemon has observed outside the log.</summary>
    LocalFacts Local => LocalFacts.None;

    /// <summary>The latest revision that this daemon has seen, without its content.</summary>
    PastRevision? LastRevision => null;

    /// <summary>Carries out requests for the cluster's hosts; null if the node supports none.</summary>
    Hosts.HostService? HostService => null;

    /// <summary>Checks a file's parameters against this node's agents, and adds their default monitors.</summary>
    Task<ClusterFile> CheckAgents(ClusterFile file, CancellationToken cancel) => Task.FromResult(file);

    /// <summary>Asks every online node what it finds wrong with a new configuration.</summary>
    Task<IReadOnlyList<HostReport>> InspectHosts(Configuration next, CancellationToken cancel) =>
        HostService?.Inspect(next, cancel) ?? Task.FromResult<IReadOnlyList<HostReport>>([]);

    /// <summary>Completes at the next committed change or epoch change.</summary>
    Task NextChange(CancellationToken cancel);

    /// <summary>Proposes a change to the replicated log and waits for the outcome.</summary>
    Task<ChangeOutcome> Propose(CibChange change, string principal, TimeSpan deadline, CancellationToken cancel);

    /// <summary>Returns the CPU and memory usage of a resource's local processes, or null if it has none or they are
    /// not tracked.</summary>
    ResourceUsage? UsageOf(string resource);

    /// <summary>Returns the in-memory events numbered above <paramref name="after"/>, oldest first.</summary>
    IReadOnlyList<EventReply> EventsAfter(long after);

    /// <summary>Queries the node's history.</summary>
    /// <param name="stream">The kind of record to query: one of the constants in
    /// <see cref="Events.HistoryStreams"/>.</param>
    /// <param name="query">The query.</param>
    /// <param name="cancel">Cancels the query.</param>
    Task<HistoryAnswer> QueryHistory(string stream, HistoryQuery query, CancellationToken cancel);
}
