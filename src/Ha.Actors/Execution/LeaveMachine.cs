using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>A request to shut down the daemon.</summary>
/// <param name="KeepsResources">True for a daemon restart, which leaves the resources running. Otherwise they are moved
/// away first.</param>
/// <param name="Timeout">How long the shutdown may wait while no operation is in progress.</param>
/// <param name="At">The time of the request, on the actors' monotonic clock.</param>
public sealed record LeaveRequest(bool KeepsResources, TimeSpan Timeout, TimeSpan At);

/// <summary>The inputs from which the next shutdown step is chosen.</summary>
/// <param name="View">The committed state on this node.</param>
/// <param name="LocalCib">The private CIB of a node that is stopping resources on its own; otherwise null.</param>
/// <param name="IsBusy">True if an operation other than a monitor is running, a result is not committed yet, or alerts
/// are being sent.</param>
/// <param name="BusyAt">The last time at which any operation was in progress, on the monotonic clock.</param>
/// <param name="Now">The current time on the monotonic clock.</param>
/// <param name="Seconds">The cluster time in Unix seconds.</param>
public sealed record LeaveInputs(
    ReplicaView View, Cib? LocalCib, bool IsBusy, TimeSpan BusyAt, TimeSpan Now, long Seconds)
{
    /// <summary>True if this shutdown has taken a <see cref="LeaveStep.ProbeAgain"/> step.</summary>
    public bool HasProbedAgain { get; init; }

    /// <summary>True if this shutdown has taken a <see cref="LeaveStep.AnnounceRestart"/> step.</summary>
    public bool HasAnnounced { get; init; }

    /// <summary>True if the node report of this incarnation, which deletes the history, is not committed yet.</summary>
    public bool IsJoining { get; init; }

    /// <summary>True if this node has a watchdog that does not allow for a slow restart yet.</summary>
    public bool HasShortWatchdog { get; init; }
}

/// <summary>The next step of a shutdown.</summary>
public closed record LeaveStep
{
    /// <summary>Wait for an operation, a commit or an epoch.</summary>
    public sealed record Wait : LeaveStep;

    /// <summary>Set the shutdown attribute, so that the coordinator moves this node's resources away.</summary>
    public sealed record RequestShutdown : LeaveStep;

    /// <summary>Publish a <see cref="DaemonGraceReport"/>, so that the other nodes wait for a slow restart.</summary>
    public sealed record AnnounceRestart(string Report) : LeaveStep;

    /// <summary>Put the node in maintenance mode until its next daemon joins.</summary>
    public sealed record EnterMaintenance : LeaveStep;

    /// <summary>Delete the history of an unmanaged resource on this node, so that the scheduler probes it.</summary>
    public sealed record ProbeAgain(string ResourceId) : LeaveStep;

    /// <summary>Stop the resources locally, because there is no epoch in which they could be moved.</summary>
    public sealed record StopLocally : LeaveStep;

    /// <summary>Stop accepting operations, and propose a <c>LeaveNode</c> change. It records that this node has shut
    /// down cleanly and runs no resources.</summary>
    public sealed record ProposeLeave : LeaveStep;

    /// <summary>Exit the daemon.</summary>
    /// <param name="IsClean">True if the shutdown completed as requested.</param>
    /// <param name="Text">A message about resources that are left running; empty if there are none.</param>
    public sealed record End(bool IsClean, string Text) : LeaveStep
    {
        /// <summary>True if only unmanaged resources are left and no other node relies on this host's watchdog. The
        /// administrator wants them to keep running, so the watchdog must not reset the host.</summary>
        public bool MayDisarm { get; init; }
    }
}

/// <summary>Chooses the steps of a clean shutdown. Pure functions.</summary>
/// <remarks>
/// <para>A node records its clean shutdown with a <c>LeaveNode</c> change, which it proposes only when all its
/// resources are known to be stopped. Other nodes then start those resources without fencing it, so a premature
/// <c>LeaveNode</c> would run a resource twice.</para>
/// <para>A resource whose stop failed, or that has not been probed yet, counts as running. Unmanaged resources
/// that are recorded as stopped are probed again, because an administrator may have started them by hand.</para>
/// <para>The shutdown attribute is set only after every resource has been probed. A node that disappears with that
/// attribute is fenced only if its history shows a running resource, so the history must be complete by then.</para>
/// <para>If the timeout expires, the daemon exits without <c>LeaveNode</c>. The node is then unclean, and its resources
/// start elsewhere only after it is fenced or the daemon has returned. The timeout counts only idle time, so a slow
/// stop does not cause fencing.</para>
/// <para>A daemon restart, or a shutdown with only unmanaged resources left, also exits without <c>LeaveNode</c>,
/// because the resources keep running. So do those that an unmanaged resource depends on. The node enters maintenance
/// mode for them, because it would otherwise be fenced.</para>
/// <para>The daemon waits for a fencing that it is executing. Otherwise the agent's result would be lost, and the agent
/// could reset a node that has rejoined.</para>
/// <para>Without an epoch, the node waits briefly and then stops its resources on its own. Otherwise the last nodes of
/// a cluster could not shut down after losing quorum.</para>
/// </remarks>
public static class LeaveMachine
{
    /// <summary>The transient node attribute that requests a shutdown.</summary>
    public const string Attribute = "shutdown";

    /// <summary>How long a restarting daemon waits for running operations. Longer operations continue without it, and
    /// the next incarnation collects their results.</summary>
    private static readonly TimeSpan s_restartGrace = TimeSpan.FromSeconds(3);

    /// <summary>How long a shutdown waits for a new epoch before it stops the resources locally. Short gaps between
    /// epochs are normal.</summary>
    private static readonly TimeSpan s_epochGrace = TimeSpan.FromSeconds(5);

    /// <summary>Returns the next step of the shutdown.</summary>
    public static LeaveStep Next(LeaveRequest request, LeaveInputs inputs)
    {
        var view = inputs.View;
        var isFencing = IsFencing(request, inputs);
        if (request.KeepsResources)
        {
            return NextOfRestart(request, inputs, isFencing);
        }

        var cib = inputs.LocalCib ?? view.Cib;
        var remaining = Remaining(cib, view.Self);
        var managed = remaining.Where(id => !MaintenanceRules.IsUnmanaged(cib, id, view.Self)).ToList();
        if (inputs.IsBusy || (isFencing && managed.Count == 0))
        {
            return new LeaveStep.Wait();
        }

        var isTimeOver = inputs.Now - Latest(request.At, inputs.BusyAt) >= request.Timeout;
        if (view.IsActive && inputs.LocalCib is null && !isTimeOver
            && (AwaitsFirstProbes(inputs) ? new LeaveStep.Wait() : ProbeOfUnmanaged(request, inputs)) is { } probe)
        {
            return probe;
        }

        // Only unmanaged resources are left. They keep running, and the next incarnation of the daemon takes them over.
        // Unless the shutdown is recorded or the whole cluster is in maintenance mode, the exit would count as a crash.
        if (managed.Count == 0 && remaining.Count > 0)
        {
            var mayAct = view.IsActive && !isTimeOver
                && !cib.Configuration.IsInMaintenance;
            return mayAct && !IsShutdownRequested(view) ? new LeaveStep.RequestShutdown()
                : mayAct && IsVoteNeeded(view, inputs.Seconds) ? new LeaveStep.Wait()
                : EndWithUnmanaged(view, Names(remaining), isTimeOver);
        }

        if (isTimeOver)
        {
            return new LeaveStep.End(
                IsClean: false,
                (managed.Count > 0 ? $"The shutdown of ha timed out. These resources may still be running here: {Names(managed)}."
                    : "The shutdown of ha timed out. This node has no record of a resource that still runs here, but the cluster did not confirm that this node has left.")
                + " The other nodes cannot take over this node's resources until this node is fenced or ha is started here again.");
        }

        if (inputs.LocalCib is not null && managed.Count == 0)
        {
            return view.IsActive ? new LeaveStep.ProposeLeave() : new LeaveStep.End(IsClean: true, "");
        }

        return view.Epoch switch
        {
            EpochState.Inactive inactive when inputs.LocalCib is null
                && inputs.Now - Latest(request.At, inactive.Since) >= s_epochGrace => new LeaveStep.StopLocally(),
            EpochState.Inactive => new LeaveStep.Wait(),
            _ when inputs.LocalCib is not null => new LeaveStep.Wait(),
            _ when !IsShutdownRequested(view) => new LeaveStep.RequestShutdown(),
            _ when managed.Count < remaining.Count && IsBlockedByUnmanaged(view, inputs.Seconds) =>
                new LeaveStep.EnterMaintenance(),
            _ when managed.Count > 0 || HasMoreToDo(view.Cib, view.Self, inputs.Seconds) => new LeaveStep.Wait(),
            _ => new LeaveStep.ProposeLeave(),
        };
    }

    /// <summary>Returns true if a daemon whose epoch ended while it proposed <c>LeaveNode</c> should wait for the next
    /// one. That happens when several nodes shut down together.</summary>
    /// <remarks>It needs a majority, because the change may have been committed, and half of the votes may be
    /// continuing without this node.</remarks>
    public static bool MayStillRecordLeave(ReplicaView view, TimeSpan now) =>
        view.Epoch is EpochState.Inactive { IsQuorate: true } inactive
        && view.Cib.Status.Find(view.Self) is not { Join: "down" }
        && now - inactive.Since < EngineTiming.Scale(2 * s_epochGrace, view.DetectionTime)
        && view.Cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member)
            .Sum(node => view.LinkMembers.Contains(node.Name) ? node.Votes : -node.Votes) > 0;

    // Returns null once the restart is announced, or if it cannot be. A gap between two epochs is waited out.
    private static LeaveStep? Announcement(LeaveRequest request, LeaveInputs inputs)
    {
        var view = inputs.View;
        if (inputs.HasAnnounced)
        {
            return null;
        }

        if (!view.IsActive)
        {
            return inputs.Now - request.At < s_restartGrace && MayStillRecordLeave(view, inputs.Now)
                ? new LeaveStep.Wait() : null;
        }

        return new LeaveStep.AnnounceRestart(
            DaemonGraceReport.TextOf(EngineTiming.RestartGrace(view.DetectionTime), isRestart: true)!);
    }

    // A node that cannot write cannot announce its restart. It is fenced unless its peers learn that its stops ended.
    private static bool IsHandingOver(LeaveInputs inputs) => inputs.LocalCib is not null
        && inputs.View.Unwritable.Contains(inputs.View.Self) && inputs.Now - inputs.BusyAt < s_restartGrace;

    private static bool DelaysRestart(LeaveRequest request, LeaveInputs inputs) =>
        IsMigrating(request, inputs) || (inputs.IsBusy && inputs.Now - request.At < s_restartGrace);

    private static LeaveStep NextOfRestart(LeaveRequest request, LeaveInputs inputs, bool isFencing)
    {
        if (Announcement(request, inputs) is { } announcement)
        {
            return announcement;
        }

        if (isFencing || IsHandingOver(inputs) || DelaysRestart(request, inputs) || AwaitsWatchdog(request, inputs))
        {
            return new LeaveStep.Wait();
        }

        var view = inputs.View;
        return new LeaveStep.End(IsClean: true, "")
        {
            MayDisarm = MaintenanceRules.IsNodeInMaintenance(view.Cib, view.Self)
                && WatchdogPromise.Of(view.Cib.Status.Find(view.Self)) is null,
        };
    }

    // The watchdog is extended only after the announcement and a longer promise have been committed.
    private static bool AwaitsWatchdog(LeaveRequest request, LeaveInputs inputs) =>
        inputs is { HasShortWatchdog: true, HasAnnounced: true, IsJoining: false, View.IsActive: true }
        && inputs.Now - request.At < s_epochGrace;

    // A new daemon would not know of a live migration from this node, and would skip its remaining steps.
    private static bool IsMigrating(LeaveRequest request, LeaveInputs inputs) => inputs.View.IsActive
        && inputs.Now - Latest(request.At, inputs.BusyAt) < s_restartGrace
        && (inputs.View.Cib.Status.Find(inputs.View.Self)?.History ?? []).Any(history => history.Entries
            .Where(entry => entry.Interval == TimeSpan.Zero)
            .MaxBy(entry => (entry.Status == OperationStatus.Pending, entry.CallId))
            is { Operation: OperationName.MigrateTo });

    private static bool AwaitsFirstProbes(LeaveInputs inputs)
    {
        var (cib, self) = (inputs.View.Cib, inputs.View.Self);
        return inputs.IsJoining || (!IsShutdownRequested(inputs.View)
            && PolicyEngine.Plan(cib, inputs.Seconds, withReasons: false).Graph.Actions.Any(action =>
                action is { Task: OperationName.Monitor, Interval.Ticks: 0, Agent.IsFencing: false }
                && action.Node == self));
    }

    // Returns null once every unmanaged resource is known to be active here, or has been probed since the request.
    private static LeaveStep? ProbeOfUnmanaged(LeaveRequest request, LeaveInputs inputs)
    {
        var (cib, self) = (inputs.View.Cib, inputs.View.Self);
        var requestedAt = inputs.Seconds - (long)(inputs.Now - request.At).TotalSeconds - 1;
        var unmanaged = (cib.Status.Find(self)?.History ?? [])
            .Where(one => !one.Agent.IsFencing && MaintenanceRules.IsUnmanaged(cib, one.ResourceId, self)).ToList();
        if (unmanaged.Find(history => ActivityChecks.Of(history) == Activity.Stopped
            && history.Entries.All(entry => entry.LastChange < requestedAt)) is { } stale)
        {
            return new LeaveStep.ProbeAgain(stale.ResourceId);
        }

        return unmanaged.Exists(history => history.Entries.Any(entry =>
                entry is { Operation: OperationName.Monitor, Interval.Ticks: 0, Status: OperationStatus.Pending }))
            || (inputs.HasProbedAgain && PolicyEngine.Plan(cib, inputs.Seconds, withReasons: false).Graph.Actions.Any(
                action => action is { Task: OperationName.Monitor, Interval.Ticks: 0 } && action.Node == self))
            ? new LeaveStep.Wait() : null;
    }

    // Without LeaveNode, the other nodes have no quorum after this daemon exits unless they have a majority. The
    // resources that have left this node must be running again by then.
    private static bool IsVoteNeeded(ReplicaView view, long seconds) =>
        view.Cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member)
            .Sum(node => node.Name != view.Self && view.LinkMembers.Contains(node.Name) ? node.Votes : -node.Votes) <= 0
        && PolicyEngine.Plan(view.Cib, seconds) is var plan
        && (plan.Resources.Any(resource => resource.InFlight is not null)
            || plan.Graph.Ready().Any(action => action.Kind == ActionKind.Operation && action.Node != view.Self));

    // Ignores later requests, so that the retries of a failing device do not prolong the shutdown. The agent of a
    // canceled request counts too, because only this daemon keeps resources away from its target.
    private static bool IsFencing(LeaveRequest request, LeaveInputs inputs)
    {
        var (view, waited) = (inputs.View, inputs.Now - request.At);
        return view.IsActive && waited < request.Timeout && (view.Cib.Status.Fencing.Any(record =>
            record.State == FencingState.Pending && record.Executor == view.Self && record.Target != view.Self
            && record.RequestedAt <= inputs.Seconds - (long)waited.TotalSeconds)
            || LateFencing.Of(view.Cib.Status.Find(view.Self)).Any(late => late.IsImminent && late.SucceededAt == 0));
    }

    // Nothing has failed on this node and nothing is left to do, so only the unmanaged resources can prevent the
    // remaining stops.
    private static bool IsBlockedByUnmanaged(ReplicaView view, long seconds) =>
        PolicyEngine.Plan(view.Cib, seconds) is { IsSettled: true } plan && !plan.Nodes.Any(node => node.IsUnclean)
        && plan.Resources.All(resource => resource.InFlight is null && !resource.FailedOn.Contains(view.Self));

    // In maintenance mode, the node withdraws its watchdog promise within a second. Wait for that, because a watchdog
    // that other nodes rely on must stay armed.
    private static LeaveStep EndWithUnmanaged(ReplicaView view, string names, bool isTimeOver)
    {
        var text = $"The ha daemon is stopping. These resources are unmanaged and keep running here: {names}.";
        return WatchdogPromise.Of(view.Cib.Status.Find(view.Self)) is null
            ? new LeaveStep.End(IsClean: true, text) { MayDisarm = true }
            : view.IsActive && !isTimeOver
            ? MaintenanceRules.IsNodeInMaintenance(view.Cib, view.Self)
                ? new LeaveStep.Wait() : new LeaveStep.EnterMaintenance()
            : new LeaveStep.End(
                IsClean: true,
                $"{text} However, the watchdog stays armed for fencing, and will reset this host unless ha is started again within watchdog-timeout (set in node.conf). "
                + "Next time, run 'ha pause' before stopping ha, because maintenance mode lets ha disarm the watchdog.");
    }

    /// <summary>Returns the resources that may be running on a node, according to its own history.</summary>
    public static IReadOnlyList<string> Remaining(Cib cib, string node) =>
        cib.Status.Find(node) is { } state ? [.. ActivityChecks.PossiblyRunning(state)] : [];

    /// <summary>Returns true if a resource that was started on a node has no result in its history, because a daemon
    /// restart or a cleanup has deleted that. Such a resource is probably running, but is not among the
    /// <see cref="Remaining"/> ones.</summary>
    public static bool HasUnprobed(Cib cib, string node, StartedDefinitions started) => started.All().Exists(
        one => cib.Status.Find(node)?.HistoryOf(one.Key) is not { } history
            || history.Entries.All(entry => entry.Status == OperationStatus.Pending));

    /// <summary>Returns true if a node that is stopping on its own is certain to run nothing: every resource has been
    /// probed and is stopped.</summary>
    public static bool IsKnownEmpty(Cib localCib, string node, long seconds) =>
        Remaining(localCib, node).Count == 0 && !HasMoreToDo(localCib, node, seconds);

    // Returns true if this node's shutdown attribute is set in the committed CIB. Joining as a new incarnation clears
    // the attribute, so the daemon must set it after it has joined.
    private static bool IsShutdownRequested(ReplicaView view) => view.Cib.Status.Find(view.Self) is { } state
        && state.Attributes.SelectMany(set => set.Values).Any(pair => pair.Name == Attribute && pair.Value is not (null or "0"));

    // Returns true if the node has not joined or still has operations planned. A resource that has not been probed may
    // be running, and must be probed and stopped first.
    private static bool HasMoreToDo(Cib cib, string node, long seconds) =>
        cib.Status.Find(node) is not { Join: "member" }
        || PolicyEngine.Plan(cib, seconds, withReasons: false).Graph.Actions.Any(action =>
            action is { Kind: ActionKind.Operation, Agent.IsFencing: false } && action.Node == node);

    private static TimeSpan Latest(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static string Names(IReadOnlyCollection<string> ids) => string.Join(", ", ids.Order(StringComparer.Ordinal));
}
