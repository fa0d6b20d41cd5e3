using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>A live migration in progress, from migrate_to until the stop on the source.</summary>
/// <param name="Source">The source node.</param>
/// <param name="History">The resource's history on the source.</param>
/// <param name="Departure">The migrate_to, which is pending, has succeeded or has failed.</param>
internal sealed record OpenMigration(NodeState Source, ResourceHistory History, HistoryEntry Departure)
{
    public string ResourceId => History.ResourceId;

    public string Target => Departure.MigrateTarget!;

    public bool HasFailed => Departure.Status is not (OperationStatus.Pending or OperationStatus.Done);
}

/// <summary>Prepares the histories of live migrations for the scheduler.</summary>
/// <remarks>
/// <para>A migration without failures is presented as complete except for the stop on the source. The resource then
/// counts as active on the target, and <c>Migrations.TryComplete</c> schedules the steps that are left. No change of
/// the configuration can therefore interrupt it.</para>
/// <para>The coordinator deletes the resource's history on the target before migrate_to begins. If the source is then
/// fenced or its daemon restarts, all records of the migration are lost, but the target is probed before the resource
/// starts anywhere. <see cref="LiveHolds"/> delays that probe until the source can no longer send.</para>
/// </remarks>
internal static class LiveMigrations
{
    private const string AssumedId = "assumed";

    /// <summary>Returns the open migrations.</summary>
    public static List<OpenMigration> Of(IEnumerable<NodeState> nodes)
    {
        var open = new List<OpenMigration>();
        foreach (var state in nodes)
        {
            foreach (var history in state.History)
            {
                HistoryEntry? departure = null;
                foreach (var entry in history.Entries)
                {
                    if (entry is { Operation: OperationName.MigrateTo, MigrateTarget: not null }
                        && !IsSuperseded(history, entry) && departure?.Status != OperationStatus.Pending)
                    {
                        departure = entry;
                    }
                }

                if (departure is not null)
                {
                    open.Add(new OpenMigration(state, history, departure));
                }
            }
        }

        return open;
    }

    /// <summary>True if the node's history has a migrate_from that has not really finished.</summary>
    public static bool IsArrivalAssumed(NodeState? state, string resourceId) =>
        HistoryOf(state, resourceId)?.Entries is [{ Id: AssumedId, Operation: OperationName.MigrateFrom }];

    /// <summary>Returns the CIB as it will be when the migrations without failures have finished.</summary>
    public static Cib AsFinished(Cib cib)
    {
        var nodes = cib.Status.Nodes.ToList();
        if (Of(nodes).Count == 0)
        {
            return cib;
        }

        Prepare(nodes);
        foreach (var migration in Of(nodes).Where(one => one.Departure.CallId == int.MaxValue))
        {
            var stop = migration.Departure with
            {
                Id = AssumedId, Operation = OperationName.Stop, MigrateSource = null, MigrateTarget = null,
            };
            var source = nodes.FindIndex(state => state.Name == migration.Source.Name);
            nodes[source] = With(nodes[source], migration.History with { Entries = [stop] });
        }

        return cib with { Status = cib.Status with { Nodes = nodes.ToValueList() } };
    }

    /// <summary>Rewrites the nodes' histories in place.</summary>
    public static void Prepare(List<NodeState> nodes)
    {
        for (var index = 0; index < nodes.Count; index++)
        {
            foreach (var history in nodes[index].History)
            {
                if (HasSupersededMigration(history))
                {
                    nodes[index] = With(nodes[index], WithoutSuperseded(history));
                }
            }
        }

        foreach (var migration in Of(nodes))
        {
            var source = nodes.FindIndex(state => state.Name == migration.Source.Name);
            var target = nodes.FindIndex(state => state.Name == migration.Target);
            if (target >= 0 && IsUp(nodes[source]) && IsUp(nodes[target]))
            {
                (nodes[source], nodes[target]) = Prepared(migration, nodes[source], nodes[target]);
            }
        }
    }

    private static (NodeState Source, NodeState Target) Prepared(
        OpenMigration migration, NodeState source, NodeState target)
    {
        var departure = migration.Departure;
        var known = HistoryOf(target, migration.ResourceId);
        if (migration.HasFailed)
        {
            // Restore the fact that the resource was stopped on the target before, so that both nodes count as active.
            var probe = departure with
            {
                Id = AssumedId, Operation = OperationName.Monitor, Status = OperationStatus.Done,
                ExitCode = OcfExit.NotRunning, OnNode = target.Name, CallId = 0, TransitionKey = "0:0:7:T0",
            };
            return (source, known?.Entries.Any(entry => entry.Status != OperationStatus.Pending) is true ? target
                : With(target, migration.History with { Entries = (known?.Entries ?? []).Add(probe) }));
        }

        // Probes are ignored: they may have run before the resource arrived.
        var later = (known?.Entries ?? [])
            .Where(entry => IsRoleChange(entry) && HistoryOrder.IsNewer(entry, departure, isSameNode: false)).ToList();
        if (later.Exists(entry => entry is not
            { Operation: OperationName.MigrateFrom, Status: OperationStatus.Pending or OperationStatus.Done }))
        {
            return (source, target);
        }

        var done = departure with { Status = OperationStatus.Done, ExitCode = 0, CallId = int.MaxValue };
        var started = StartedWith.EntryOf(migration.History);
        var arrival = done with
        {
            Id = AssumedId, Operation = OperationName.MigrateFrom, OnNode = target.Name, Digest = started?.Digest,
            RestartDigest = started?.RestartDigest, ForceRestart = started?.ForceRestart,
        };
        return (
            With(source, migration.History with { Entries = started is null ? [done] : [started, done] }),
            later.Exists(entry => entry.Status == OperationStatus.Done) ? target
                : With(target, migration.History with { Entries = [arrival] }));
    }

    private static bool IsUp(NodeState state) => state is { IsMember: true, IsProcessUp: true };

    private static bool IsMigration(HistoryEntry entry) =>
        entry.Operation is OperationName.MigrateTo or OperationName.MigrateFrom;

    private static bool IsRoleChange(HistoryEntry entry) =>
        IsMigration(entry) || entry.Operation is OperationName.Start or OperationName.Stop;

    private static bool HasSupersededMigration(ResourceHistory history)
    {
        foreach (var entry in history.Entries)
        {
            if (IsMigration(entry) && IsSuperseded(history, entry))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsFinishedProbe(HistoryEntry entry) =>
        entry is { Operation: OperationName.Monitor, Interval.Ticks: 0, Status: not OperationStatus.Pending };

    // A migrate_from stays in force during the next migrate_to, because it records how the resource was started.
    // A probe at the end of maintenance mode replaces the stop that ended a migration, so it supersedes that too.
    private static bool IsSuperseded(ResourceHistory history, HistoryEntry entry) =>
        entry.Status != OperationStatus.Pending && history.Entries.Any(other =>
            other.CallId > entry.CallId && (IsRoleChange(other) || IsFinishedProbe(other))
            && (other.Operation != OperationName.MigrateTo || entry.Operation == OperationName.MigrateTo));

    // A failure still counts, but no longer says anything about the other node.
    private static ResourceHistory WithoutSuperseded(ResourceHistory history) => history with
    {
        Entries = history.Entries
            .Where(
                entry => !IsMigration(entry) || entry.Status != OperationStatus.Done || !IsSuperseded(history, entry))
            .Select(entry => IsMigration(entry) && IsSuperseded(history, entry)
                ? entry with { MigrateSource = null, MigrateTarget = null } : entry)
            .ToValueList(),
    };

    private static ResourceHistory? HistoryOf(NodeState? state, string resourceId) =>
        state?.History.FirstOrDefault(history => history.ResourceId == resourceId);

    private static NodeState With(NodeState state, ResourceHistory history) => state with
    {
        History = state.History.Where(other => other.ResourceId != history.ResourceId).Append(history)
            .OrderBy(other => other.ResourceId, StringComparer.Ordinal).ToValueList(),
    };
}
