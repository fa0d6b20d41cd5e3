using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Databases;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Health;

/// <summary>Decides the answers to load balancers' health checks, from the committed state and what this node has
/// done or observed since.</summary>
/// <remarks>The paths are /active, /promoted and /unpromoted, followed by a resource. The others are
/// Patroni's names; for a built-in database, /replica also requires that the replica may serve reads. The resource may
/// be left out if the cluster has exactly one promotable clone.</remarks>
internal static class HealthChecks
{
    /// <summary>The resource has the role on this node.</summary>
    public const int Yes = 200;

    /// <summary>The path or the resource does not exist.</summary>
    public const int Unknown = 404;

    /// <summary>The resource does not have the role, or this node cannot be sure of it.</summary>
    public const int No = 503;

    private static readonly string[] s_kinds =
    [
        "active", "promoted", "unpromoted", "primary", "replica", "sync", "async", "synchronous", "asynchronous",
        "read-write", "read-only", "leader", "standby-leader",
    ];

    /// <summary>Returns the HTTP status for a path.</summary>
    /// <param name="lag">The highest lag that a replica may have, as a duration or a size.</param>
    public static int StatusOf(ReplicaView view, LocalFacts local, string path, string? lag = null)
    {
        var (cib, self) = (view.Cib, view.Self);
        var words = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (words is not [var kind, ..] || !s_kinds.Contains(kind) || words.Length > 2)
        {
            return Unknown;
        }

        if (!CanRelyOnCib(view, local))
        {
            return No;
        }

        if (Find(cib.Configuration, words.ElementAtOrDefault(1)) is not { } resource)
        {
            return Unknown;
        }

        var roles = ResourceTree.Of(resource).OfType<Primitive>()
            .Select(one => HasChangedLocally(local, one.Id) ? Activity.Unknown : ActivityOf(cib, self, one.Id))
            .ToList();
        var database = DatabaseView.Find(cib, resource.Id);
        var isPromoted = roles.TrueForAll(role => role == Activity.Promoted);
        var isUnpromoted = roles.TrueForAll(role => role == Activity.Started);
        bool IsReplica() =>
            isUnpromoted && (database is null || (database.IsReadable(self) && IsWithin(database, self, lag)));
        bool IsSynchronous() => database?.Servers().Any(server => server.Node == self && server.Synchronous) == true;
        var isServing = roles.Count > 0 && kind switch
        {
            "active" => roles.TrueForAll(role => role is Activity.Started or Activity.Promoted),
            "promoted" or "leader" => isPromoted,
            "primary" or "read-write" => isPromoted && database is not { IsStandbySite: true },
            "standby-leader" => isPromoted && database is { IsStandbySite: true },
            "unpromoted" => isUnpromoted,
            "read-only" => isPromoted || IsReplica(),
            "sync" or "synchronous" => IsReplica() && IsSynchronous(),
            "async" or "asynchronous" => IsReplica() && !IsSynchronous(),
            _ => IsReplica(),
        };
        return isServing ? Yes : No;
    }

    // As in Patroni, a number is in bytes and kB is 1024 of them. A limit that cannot be read admits no replica.
    private static bool IsWithin(DatabaseView database, string self, string? limit)
    {
        if (limit is null)
        {
            return true;
        }

        // Patroni's units are all powers of two, as K, M and G alone are here.
        var (attribute, most) = limit != "0" && HoconUnits.Duration(limit) is { } time
            ? (DatabaseNames.Lag, time.TotalSeconds)
            : (DatabaseNames.LagBytes,
                HoconUnits.TrySize(limit.TrimEnd('B', 'b'), out var bytes).Length == 0 ? bytes : -1);
        return long.TryParse(database.Published(self, attribute), null, out var lag) && lag <= most;
    }

    // A node without quorum keeps its roles until it gives them up itself, because no other node takes them over before
    // it has fenced this one. A daemon that has never had quorum has only the state from before its start.
    private static bool CanRelyOnCib(ReplicaView view, LocalFacts local) =>
        view.IsActive || (local.WasActive && !LocalStopRules.MayOthersTakeOver(view.Cib, view.Hosts));

    private static bool HasChangedLocally(LocalFacts local, string id) =>
        local.StopsBegun.Contains(id) || local.ResultOf(id) is not null;

    private static Resource? Find(Configuration configuration, string? id) => id is not null
        ? configuration.Resources.SelectMany(ResourceTree.Of).FirstOrDefault(resource => resource.Id == id)
        : configuration.Resources.OfType<Clone>().Where(clone => clone.Meta.SelectMany(set => set.Values)
            .Any(pair => pair.Name == "promotable" && BooleanText.IsTrue(pair.Value))).ToList() is [var only] ? only : null;

    // A pending stop or demotion makes the activity unknown, so clients are sent elsewhere before the agent runs.
    private static Activity ActivityOf(Cib cib, string self, string id) => cib.Status.Find(self)?.History
        .Where(history => InstanceId.ResourceOf(history.ResourceId) == id)
        .Select(history => HasFailed(history) ? Activity.Unknown : ActivityChecks.Of(history))
        .DefaultIfEmpty(Activity.Stopped).Max() ?? Activity.Stopped;

    private static bool HasFailed(ResourceHistory history) => history.Entries
        .Where(entry => entry.Status != OperationStatus.Pending && !entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal))
        .MaxBy(entry => entry.CallId) is { Interval.Ticks: > 0 } monitor
        && (monitor.Status != OperationStatus.Done
            || monitor.ExitCode is not (OcfExit.Ok or OcfExit.RunningPromoted or OcfExit.Degraded
                or OcfExit.DegradedPromoted));
}
