using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Rehearsal;

/// <summary>One failure simulation for <c>ha rehearse</c>: runs a user's configuration on a simulated cluster with the
/// production daemon code, injects one fault schedule and measures the outages.</summary>
public sealed class RehearsalRun
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_longestBaseline = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan s_deadDevice = TimeSpan.FromSeconds(20);

    private readonly RehearsalSubject _subject;
    private readonly RehearsalSchedule _schedule;
    private readonly RehearsalRecorder _recorder;
    private readonly SimulatedCluster _cluster;
    private readonly HashSet<string> _slow = new(StringComparer.Ordinal);
    private readonly HashSet<string> _dead = new(StringComparer.Ordinal);
    private HashSet<string> _expected = new(StringComparer.Ordinal);
    private TimeSpan _lostPowerAt;
    private int _underWay;
    private int _requests;
    private int _fenced;

    /// <summary>Prepares a run with the fault schedule of the seed.</summary>
    public RehearsalRun(RehearsalSubject subject, int seed)
    {
        _subject = subject;
        _schedule = RehearsalSchedule.Of(subject, seed);
        var knobs = Knobs.Default with { Engine = new EngineFaults { DetectionTime = subject.DetectionTime } };
        _cluster = new SimulatedCluster(seed, subject.Hosts, knobs, subject.Votes, isQuick: true)
        {
            BootTime = (TimeSpan.FromSeconds(40), TimeSpan.FromSeconds(70)),
            WatchdogTimeout = WatchdogPromise.IsUsable(subject.Configuration) ? subject.WatchdogTimeout : null,
        };
        _cluster.Store = new SimulatedObjectStore(_cluster);
        var device = TimeSpan.FromSeconds(1 + (3 * _cluster.Streams.Of("devices").NextDouble()));
        _cluster.DeviceFaults = request => Faults(request, device);
        foreach (var host in _cluster.Hosts)
        {
            host.AgentFaults = new AgentFaults { MaxDuration = subject.OperationTime };
        }

        _recorder = new RehearsalRecorder(_cluster, subject);
    }

    /// <summary>Returns the last events of the run as text, with one line per event and one column per node.</summary>
    public string RenderTimeline(int lines) => _cluster.Timeline.Render(_subject.Hosts, lines);

    /// <summary>The state of each node and resource over time, for timeline charts.</summary>
    public ValueList<RehearsalSpan> Spans => _recorder.Spans;

    /// <summary>The virtual time at which the fault was injected.</summary>
    public TimeSpan FaultAt { get; private set; }

    /// <summary>Boots the cluster, injects the fault and runs until the cluster has recovered or the time limit has
    /// passed.</summary>
    public RehearsalOutcome Run()
    {
        using var shared = SharedWork.Begin();
        Begin();
        FaultAt = _cluster.Scheduler.Now + _schedule.At;
        RunFor(_schedule.At);
        _recorder.CountsFrom = FaultAt;
        _cluster.Record("", $"fault: {_schedule.Describe()}");
        Inject();
        var timeout = _subject.RecoveryTimeout + _schedule.Gap + _schedule.Length;
        var until = _cluster.Scheduler.Now + timeout;
        while ((!IsOver() || _underWay > 0) && _cluster.World.Violation.Length == 0)
        {
            RunFor(s_step);
            if ((_cluster.Scheduler.Now >= until || IsHopeless()) && _underWay == 0)
            {
                break;
            }
        }

        var outcome = Outcome();
        _cluster.Dispose();
        return outcome;
    }

    private void Begin()
    {
        foreach (var host in _subject.Hosts)
        {
            _cluster.Boot(host);
        }

        RunWhile(() => !_cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active active }
            && active.Members.Count == _subject.Hosts.Count), s_longestBaseline);
        _cluster.Propose(_subject.Hosts[0], "configuration", new CibChange.SetConfiguration(
            _subject.Configuration, "", null, ""));
        var all = _subject.Resources.Select(resource => resource.Name).ToHashSet(StringComparer.Ordinal);
        void Settle() => RunWhile(
            () => !_recorder.AllRun(all) || _cluster.Scheduler.Now - _recorder.ChangedAt < s_quiet, s_longestBaseline);
        Settle();
        if (!_subject.Drained.IsEmpty || _subject.Placement.Count > 0)
        {
            _subject.Drained.ToList().ForEach(node => SetStandby(node, "on"));
            foreach (var (service, node) in _subject.Placement)
            {
                var first = _cluster[_subject.Hosts[0]];
                _cluster.Propose(first.Name, $"ask-{_requests++}", new CibChange.RequestMove(service, node, "", first.Seconds));
            }

            RunFor(s_quiet);
            Settle();
        }

        _expected = _recorder.Running;
    }

    private void RunFor(TimeSpan length) => _cluster.Scheduler.RunFor(length);

    private void RunWhile(Func<bool> isNotYet, TimeSpan limit)
    {
        var until = _cluster.Scheduler.Now + limit;
        while (isNotYet() && _cluster.Scheduler.Now < until)
        {
            RunFor(s_step);
        }
    }

    // True if all expected resources run, nothing has changed for a while, and every node that has a power supply has
    // rejoined. A node that has not noticed a loss yet may still lose quorum.
    private bool IsOver() => _recorder.AllRun(_expected) && _cluster.Scheduler.Now - _recorder.ChangedAt >= s_quiet
        && _cluster.Hosts.All(host => host.Truth.IsPowered
            ? host.View?.Epoch is EpochState.Active active && !active.Members.Any(_cluster.WithoutPowerSupply.Contains)
            : _cluster.WithoutPowerSupply.Contains(host.Name));

    // True if so many nodes have lost their power supply that quorum is impossible, and the rest have had time to stop
    // their resources.
    private bool IsHopeless() => _subject.Hosts.Count > 2
        && VotesOf(
            [.. _cluster.Hosts.Where(host => !_cluster.WithoutPowerSupply.Contains(host.Name))]) < _subject.Quorum
        && _cluster.Hosts.All(host => !host.Truth.IsPowered || host.View is not { IsActive: true })
        && _cluster.Scheduler.Now - new[] { _recorder.ChangedAt, _lostPowerAt }.Max()
            > _subject.DetectionTime + _subject.LongestStop;

    private void Inject()
    {
        switch (_schedule.Fault)
        {
            case RehearsalFault.LoseNode:
                LosePower(_schedule.Nodes[0]);
                ScheduleFaultStep(_schedule.Length, () => RestorePower(_schedule.Nodes[0]));
                break;
            case RehearsalFault.LoseTwo:
                LosePower(_schedule.Nodes[0]);
                ScheduleFaultStep(_schedule.Gap, () => LosePower(_schedule.Nodes[^1]));
                break;
            case RehearsalFault.Split:
                _cluster.Network.Split([.. _subject.Hosts.Select(host => _schedule.Nodes.Contains(host) ? 1 : 0)]);
                ScheduleFaultStep(_schedule.Length, () => _cluster.Network.Split([.. _subject.Hosts.Select(_ => 0)]));
                break;
            case RehearsalFault.SlowFencing:
                _subject.Devices.ToList().ForEach(device => _slow.Add(device.Id));
                _cluster.PowerOff(_schedule.Nodes[0]);
                break;
            case RehearsalFault.FencingDeviceDead:
                _dead.Add(_schedule.Device);
                var target = _schedule.Nodes.FirstOrDefault(node => FencingDevices
                    .Attempts(_subject.Configuration, node).Any(attempt => attempt.Any(device =>
                        device.Id == _schedule.Device)));
                ScheduleFaultStep(_schedule.Gap, () => _cluster.PowerOff(target ?? _schedule.Nodes[0]));
                break;
            case RehearsalFault.AgentHangs:
                Hang();
                break;
            case RehearsalFault.ResourceDies:
                FailResource();
                break;
            case RehearsalFault.RollingRestart:
                _underWay++;
                Restart(0);
                break;
            case RehearsalFault.NodeCrashes:
                _cluster.PowerOff(_schedule.Nodes[0]);
                break;
            default:
                _cluster.KillDaemon(_schedule.Nodes[0]);
                ScheduleFaultStep(_schedule.Length, () => _cluster.StartDaemon(_schedule.Nodes[0]));
                break;
        }
    }

    private void LosePower(string node)
    {
        _lostPowerAt = _cluster.Scheduler.Now;
        _cluster.WithoutPowerSupply.Add(node);
        _cluster.PowerOff(node);
    }

    private void RestorePower(string node)
    {
        _cluster.WithoutPowerSupply.Remove(node);
        _cluster.Boot(node);
    }

    private void Hang()
    {
        var hanging = (ValueList<string>)[$"{_schedule.Action} {_schedule.Resource}"];
        ChangeAgentFaults(faults => faults with { Hanging = hanging });
        if (_schedule.Action != OperationName.Monitor)
        {
            FailResource();
        }

        ScheduleFaultStep(_schedule.Length, () => ChangeAgentFaults(faults => faults with { Hanging = [] }));
    }

    private void ChangeAgentFaults(Func<AgentFaults, AgentFaults> change)
    {
        foreach (var host in _cluster.Hosts)
        {
            host.AgentFaults = change(host.AgentFaults);
        }
    }

    // Makes the resource fail, normally by crashing it. If the scenario is a hanging stop, the resource must keep
    // running, so its monitor fails instead.
    private void FailResource()
    {
        foreach (var host in _cluster.World.Hosts)
        {
            var name = host.Running.FirstOrDefault(name => InstanceId.ResourceOf(name) == _schedule.Resource);
            if (name is null)
            {
                continue;
            }

            if (_schedule.Action == OperationName.Stop)
            {
                _cluster[host.Name].AgentFaults =
                    _cluster[host.Name].AgentFaults with { FailingResource = _schedule.Resource };
            }
            else
            {
                host.Stop(name);
            }

            return;
        }
    }

    // One step of a rolling restart: drain the node, wait until it is empty, power-cycle it, undrain it, and continue
    // with the next node.
    private void Restart(int index)
    {
        if (index == _schedule.Nodes.Count)
        {
            _underWay--;
            return;
        }

        var node = _schedule.Nodes[index];
        var end = _cluster.Scheduler.Now + _subject.LongestStop + TimeSpan.FromSeconds(60);
        SetStandby(node, "on");
        Await(end, () => _cluster.World[node].Running.All(name => !_subject.Resources.Any(resource =>
            InstanceId.ResourceOf(name) == resource.Id)), () =>
        {
            _cluster.PowerOff(node);
            _cluster.Scheduler.After(_schedule.Length, () =>
            {
                _cluster.Boot(node);
                Await(_cluster.Scheduler.Now + _subject.RecoveryTimeout,
                    () => _cluster[node].View is { IsActive: true }, () =>
                {
                    SetStandby(node, _subject.Drained.Contains(node) ? "on" : null);
                    Await(_cluster.Scheduler.Now + TimeSpan.FromSeconds(30), () => false, () => Restart(index + 1));
                });
            });
        });
    }

    private void Await(TimeSpan end, Func<bool> isReached, Action then) => _cluster.Scheduler.After(s_step, () =>
    {
        if (isReached() || _cluster.Scheduler.Now >= end)
        {
            then();
        }
        else
        {
            Await(end, isReached, then);
        }
    });

    private void SetStandby(string node, string? standby)
    {
        var asked = _cluster.Hosts.FirstOrDefault(host => host.View is { IsActive: true })?.Name ?? node;
        _cluster.Propose(asked, $"ask-{_requests++}", new CibChange.SetAttribute(node, AttributeName.Standby, standby, true, ""));
    }

    private void ScheduleFaultStep(TimeSpan after, Action action)
    {
        if (after > TimeSpan.Zero)
        {
            _underWay++;
            _cluster.Scheduler.After(after, () =>
            {
                _underWay--;
                action();
            });
        }
    }

    private FencingFaults Faults(FenceRequest request, TimeSpan usual)
    {
        var device = _subject.Devices.FirstOrDefault(device => device.Id == request.DeviceId);
        var isDead = _dead.Contains(request.DeviceId)
            || (device is not null && RehearsalSubject.IsBmc(device) && _cluster.WithoutPowerSupply.Contains(
                request.Target));
        if (isDead)
        {
            return new FencingFaults { IsDead = true, Delay = request.Timeout < s_deadDevice
                ? request.Timeout : s_deadDevice };
        }

        _fenced += request.Action is "off" or "reboot" ? 1 : 0;
        return new FencingFaults { Delay = _slow.Contains(request.DeviceId) ? request.Timeout * 0.9 : usual };
    }

    private RehearsalOutcome Outcome() => new(
        _schedule,
        _cluster.Scheduler.Now,
        _subject.Resources.Where(resource => _expected.Contains(resource.Name)).Select(resource =>
        {
            var runs = _recorder.Running.Contains(resource.Name);
            return new ResourceOutage(resource.Name, _recorder.Down(resource.Name), runs, runs ? "" : WhyDown(resource));
        }).ToValueList(),
        _subject.Resources.Select(resource => resource.Name).Where(name => !_expected.Contains(name)).ToValueList(),
        _fenced,
        _cluster.World.Violation);

    // Explains why a resource is down, from the members' CIB. The first matching reason is used.
    private string WhyDown(RehearsedResource resource)
    {
        var view = _cluster.Hosts.Select(host => host.View).FirstOrDefault(view => view is { IsActive: true });
        var on = _cluster.Hosts.Where(host => host.Truth.IsPowered).ToList();
        if (view is null)
        {
            var missing = _subject.Hosts.Where(host => on.All(other => other.Name != host)).ToList();
            return VotesOf(on) < _subject.Quorum && (_subject.Hosts.Count > 2 || on.Count == 0)
                ? $"no quorum ({VotesOf(on)} of {_subject.Votes.Sum()} votes, {_subject.Quorum} required)"
                : $"fencing of {string.Join(", ", missing)} did not succeed, and the remaining nodes wait for that fencing before they start any resource";
        }

        var unfenced = view.Cib.Status.Nodes.FirstOrDefault(node => node.IsMember != true && node.History.Any(history =>
            InstanceId.ResourceOf(history.ResourceId) == resource.Id) && view.Cib.Status.Fencing.Any(record =>
                record.Target == node.Name && record.State != FencingState.Succeeded));
        if (unfenced is not null)
        {
            return $"fencing of {unfenced.Name} did not succeed, so resources may still be running on {unfenced.Name}";
        }

        var failed = view.Cib.Status.Nodes.SelectMany(node => node.History
                .Where(history => InstanceId.ResourceOf(history.ResourceId) == resource.Id)
                .SelectMany(history => history.Entries.Select(entry => (node.Name, Entry: entry))))
            .Where(item => item.Entry.Status is not (OperationStatus.Done or OperationStatus.Pending)
                || (item.Entry.ExitCode is not (0 or 7 or 8) && item.Entry.Status == OperationStatus.Done))
            .ToList();
        if (failed.Count > 0)
        {
            return $"the resource's {failed[^1].Entry.Operation} operation failed on {string.Join(", ", failed.Select(item => item.Name).Distinct())}";
        }

        var banned = view.Cib.Status.Nodes.Where(node => node.Attributes.Any(set => set.Values.Any(pair =>
            pair.Name.StartsWith($"fail-count-{resource.Id}#", StringComparison.Ordinal)))).Select(node => node.Name).ToList();
        return banned.Count > 0
            ? $"the resource failed too often on {string.Join(", ", banned)}"
            : $"none of the remaining nodes ({string.Join(", ", on.Select(host => host.Name))}) is allowed to run the resource";
    }

    private int VotesOf(List<SimulatedHost> hosts) =>
        hosts.Sum(host => _subject.Votes[(int)host.Number - 1]);
}
