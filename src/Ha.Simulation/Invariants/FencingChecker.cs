using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Simulation.Invariants;

/// <summary>Checks that fencing has a reason, never targets a healthy member, is not repeated needlessly and starts
/// promptly (invariants S6 and L11).</summary>
internal sealed class FencingChecker(SimulatedCluster cluster) : Checker(cluster)
{
    private static readonly TimeSpan s_longestDispatch = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_bootMargin = TimeSpan.FromSeconds(1.2);

    private static readonly TimeSpan s_longestReport = TimeSpan.FromSeconds(6);

    private readonly HashSet<string> _wanted = new(StringComparer.Ordinal);

    private readonly Dictionary<(string By, string Target), TimeSpan> _mayWaitUntil = [];
    private readonly Dictionary<(string By, int Program, string Target), TimeSpan> _inFlight = [];
    private readonly Dictionary<(string By, string Target), TimeSpan> _due = [];
    private readonly List<(TimeSpan At, string Target)> _splitKills = [];
    private readonly Dictionary<(string By, string Target), string?> _asked = [];
    private readonly HashSet<(string By, int Program, string Request, string Device)> _done = [];

    // For each fencing request, true if it began while FencingFaults.IgnoresCancellation was set. The device then cuts
    // the power even if the requesting node has died.
    private readonly Dictionary<(string By, string Target), bool> _ignoresCancellation = [];
    private TimeSpan? _splitAt;

    /// <summary>The number of times that a fence device has cut a host's power.</summary>
    public int Kills { get; private set; }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        foreach (var change in moved.Changes.Where(change => change.Refusal.Length == 0))
        {
            if (change.Change is not CibChange.RequestFencing { Record: var record })
            {
                continue;
            }

            if (_wanted.Add(record.Id))
            {
                CheckRequest(record, before, moved.Changes.TakeWhile(earlier => earlier != change), moved.View);
            }

            // With a single device there is no fencing delay, so the executing node must start at once unless it is
            // already fencing this target.
            if (record.Executor == host.Name && moved.View.IsActive && record.Target != host.Name
                && record.CompletedAt == 0
                && !_inFlight.ContainsKey((host.Name, host.Incarnation, record.Target)))
            {
                var incarnation = host.Incarnation;
                _due[(host.Name, record.Target)] = Now;
                Cluster.Scheduler.After(s_longestDispatch, () => CheckDispatch(host, incarnation, record));
            }
        }
    }

    public override void FencingBegins(SimulatedHost by, FenceRequest request)
    {
        _due.Remove((by.Name, request.Target));
        _ignoresCancellation[(by.Name, request.Target)] = Cluster.FencingFaults.IgnoresCancellation;
        var isAsked = by.View is { } view && (
            view.Cib.Status.Fencing.Any(record =>
                record.Target == request.Target && record.State == FencingState.Pending)
            || view.Epoch is EpochState.Inactive { IsQuorate: true });
        Cluster.Evaluated("S6");
        if (!isAsked && by.ViewUpdatedAt != Now)
        {
            Violate("S6", $"{by.Name} fences {request.Target} without a fencing request");
        }

        var asked = by.View is not { IsActive: true } ? null : by.View.Cib.Status.Fencing.FirstOrDefault(record =>
            record.Target == request.Target && record.State == FencingState.Pending && record.Executor == by.Name)?.Id;
        if (asked is not null && _done.Contains((by.Name, by.Incarnation, asked, request.DeviceId)))
        {
            Violate("S6", $"{by.Name} fences {request.Target} again for {asked}, which was already completed");
        }

        _asked[(by.Name, request.Target)] = asked;
        var key = (by.Name, by.Incarnation, request.Target);
        if (!_inFlight.TryAdd(key, Now))
        {
            Violate("S6", $"{by.Name} fences {request.Target} twice at the same time");
        }

        if (by.Name == request.Target)
        {
            Violate("S6", $"{by.Name} fences itself through a fence device");
        }
    }

    public override void FencingEnds(SimulatedHost by, int incarnation, FenceRequest request, FenceResult result)
    {
        // Removing a key completes no request, because the wait for the watchdog follows.
        if (result.Succeeded && !Fakes.SimulatedReservations.IsUsedBy(request)
            && _asked.GetValueOrDefault((by.Name, request.Target)) is { } asked)
        {
            _done.Add((by.Name, incarnation, asked, request.DeviceId));
        }

        // The agent outlived its request. The fencer then lets the target boot before it fences it again.
        if (by.View?.Cib.Status.Fencing.Any(record => record.Target == request.Target
            && record.State == FencingState.Pending && record.Executor == by.Name) is false)
        {
            // The device of an agent that was ended may act until its timeout.
            var effectWithin = result.Succeeded ? result.Took : request.Timeout;
            _mayWaitUntil[(by.Name, request.Target)] = Now + by.View.DetectionTime + effectWithin + s_bootMargin;
        }

        _inFlight.Remove((by.Name, incarnation, request.Target));
    }

    public override void DaemonEnded(SimulatedHost host)
    {
        foreach (var key in _inFlight.Keys.Where(key => key.By == host.Name).ToList())
        {
            _inFlight.Remove(key);
        }
    }

    // After a single partition of two healthy hosts, at most one of them may be fenced.
    public override void PowerCut(string by, SimulatedHost target, FenceRequest request)
    {
        Kills++;
        if (_splitAt is null || Cluster.Hosts.Count() != 2 || _ignoresCancellation.GetValueOrDefault((by, target.Name)))
        {
            return;
        }

        _splitKills.Add((Now, target.Name));
        if (_splitKills.Select(kill => kill.Target).Distinct(StringComparer.Ordinal).Count() > 1
            && _splitKills[^1].At - _splitKills[0].At < TimeSpan.FromSeconds(4))
        {
            Violate("S6", "both hosts were fenced after one network partition");
        }
    }

    public override void FaultInjected(Ha.Simulation.Faults.Fault fault)
    {
        _splitAt = fault.Kind == Ha.Simulation.Faults.FaultKind.Split ? Now : null;
        _splitKills.Clear();
    }

    private void CheckDispatch(SimulatedHost host, int incarnation, FencingRecord record)
    {
        var isStillWanted = host.Incarnation == incarnation
            && host is { Daemon.IsPaused: false, View: { IsActive: true } view }
            && host.InterruptedAt < Now - s_longestDispatch
            && view.Cib.Status.Fencing.Any(known => known.Id == record.Id && known.State == FencingState.Pending
                && known.Executor == host.Name);
        if (isStillWanted && host.View!.Cib.Status.Find(record.Target) is { IsMember: true, IsProcessUp: false } target
            && record.RequestedAt < target.ProcessSince
            && _due.TryGetValue((host.Name, record.Target), out var knownAt)
            && (knownAt > host.InterruptedAt ? knownAt : host.InterruptedAt) + s_longestReport > Now)
        {
            // The target's daemon has restarted and rejoined, and its status report will cancel the fencing request, so
            // check again later. If no epoch could form without the target, this can happen long after the node that
            // executes the fencing came back.
            Cluster.Scheduler.After(s_longestReport, () => CheckDispatch(host, incarnation, record));
            return;
        }

        Cluster.Evaluated("L11");

        // Without a fence device no agent is started, because the target's watchdog does the fencing. A device that
        // must first report the target as on switches nothing until it has.
        if (_due.Remove((host.Name, record.Target)) && isStillWanted
            && Now > _mayWaitUntil.GetValueOrDefault((host.Name, record.Target))
            && WrongDeviceRules.AttemptsFor(host.View!.Cib.Configuration, record.Target)
                .TakeWhile(attempt => attempt.MustBeOn.IsEmpty)
                .Any(attempt => !attempt.Devices.Any(FencingDevices.IsWatchdog)))
        {
            Violate("L11", $"{host.Name} did not start fencing {record.Target} within {s_longestDispatch.TotalMilliseconds:0} ms of the request");
        }
    }

    private void CheckRequest(
        FencingRecord record, ReplicaView? before, IEnumerable<CommittedChange> earlier, ReplicaView view)
    {
        if (record.Reason.Length == 0 || record.Origin.Length == 0)
        {
            Violate("S6", $"fencing of {record.Target} was requested without a reason");
        }

        // The coordinator may have based its request on the CIB before this update. The request is therefore wrong only
        // if the target was healthy before the update, at the request, and after the update. One update can contain a
        // failure, the request and a cleanup.
        var atRequest = before is null ? null
            : earlier.Aggregate(before.Cib, (cib, committed) => CibChanges.Apply(cib, committed.Change).Cib);
        var states = new[] { before?.Cib, atRequest, view.Cib }.OfType<Cib>()
            .Select(cib => cib.Status.Find(record.Target)).ToList();
        var isClean = before is not null && states.All(state =>
            state is { IsMember: true, IsProcessUp: true, Join: "member" } && !HasFailed(state));
        if (isClean && record.Origin.StartsWith('n') && view.Epoch is EpochState.Active active
            && active.Members.Contains(record.Target))
        {
            Violate("S6", $"fencing of {record.Target}, a healthy member, was requested: {record.Reason}");
        }
    }

    private static bool HasFailed(NodeState state) => state.History.Any(history => history.Entries.Any(entry =>
        entry.Status is not (OperationStatus.Done or OperationStatus.Pending)));
}
