using Akka.Actor;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

// The part of the fencer that cancels jobs, and handles and reports their late effects; see LateFencing.
public sealed partial class FencerActor
{
    private const int MaxLateResults = 8;

    private static readonly TimeSpan s_reportInterval = TimeSpan.FromMilliseconds(200);

    // The canceled requests whose agent has ended, oldest first. Each counts as imminent until the given time, by which
    // the engine has detected a reset.
    private readonly List<(LateFencing Report, TimeSpan Until)> _lateResults = [];

    // The last success among those for each target.
    private readonly Dictionary<string, LateHit> _lateHits = new(StringComparer.Ordinal);

    // The last job for each target whose agent was ended before it had a result, with the time that the agent ran.
    private readonly Dictionary<string, (FencingJob Job, TimeSpan RanFor)> _unknownResults =
        new(StringComparer.Ordinal);

    // True from the proposal of a report until the pause after its outcome has ended.
    private bool _isReporting;

    // Removes a job and ends its agent. An agent that is still trying to reach its device would otherwise reset the
    // target as soon as the network is back.
    private void Cancel(FencingJob work)
    {
        _jobs.Remove(work.Target);
        if (work.AgentBeganAt == TimeSpan.Zero || work.Progress.Steps.IsEmpty)
        {
            return;
        }

        SwitchOnAfterCancellation(work);
        if (_busy.TryGetValue(work.Target, out var agent))
        {
            _dropped[work.Target] = work;
            agent.Cancel();
        }
    }

    // A device can carry out a command after its agent has ended. If the target had rebooted faster than that, the next
    // command could hit it in the same way, and so on forever. It gets the time that it needed before.
    private void DelayAfterCanceledAgent(FencingJob work)
    {
        if (_unknownResults.Remove(work.Target, out var unknown) && !unknown.Job.WaitedForBoot
            && unknown.Job.TargetDaemon != work.TargetDaemon
            && Context.Now < unknown.Job.Until + EngineTiming.ResetNoticedWithin(_view!.DetectionTime))
        {
            _notBefore[work.Target] = Context.Now + unknown.RanFor + s_bootMargin;
        }
    }

    // The agent of a canceled request has hit a node that had rejoined, so that node is about to be lost again. If it
    // boots faster than the device acts, the next agent would hit it in the same way, and so on forever.
    // If the agent had already been delayed, the node boots more slowly than that, and the next one must start at once.
    private void DelayAfterLateHit(Ended ended)
    {
        if (ended.Result.Succeeded && _dropped.GetValueOrDefault(ended.Target) is { WaitedForBoot: false }
            && _view is { } view
            && !view.Cib.Status.Fencing.Any(
                record => record.Target == ended.Target && record.State == FencingState.Pending))
        {
            _notBefore[ended.Target] = Context.Now + view.DetectionTime + ended.Result.Took + s_bootMargin;
        }
    }

    // Keeps the successful result of a request that was reassigned while its agent ran, in case the request is assigned
    // to this node again. The result is still valid then, because a rejoin of the target would have canceled the
    // request.
    private void KeepLateResult(Ended ended)
    {
        if (!_dropped.Remove(ended.Target, out var dropped) || dropped.Id != ended.Id)
        {
            return;
        }

        if (!ended.Result.Succeeded
            || FencingMachine.After(dropped.Progress, succeeded: true, "") is not FencingNext.Succeeded done)
        {
            _unknownResults[dropped.Target] = (dropped, Context.Now - dropped.AgentBeganAt);
            ReportImminent(dropped, FenceRaceRules.TimeToFence(_view!, dropped.Target), succeededAt: 0, device: "");
            return;
        }

        _finished[dropped.Record.Id] = new CibChange.RecordFencing(
            dropped.Record.Id, FencingState.Succeeded, done.Devices, "", Now);
        _fencedInEpoch[dropped.Target] = dropped.LogEpoch;
        KeepLateSuccess(dropped, done.Devices);
        if (dropped.IsForEpoch)
        {
            KeepUnlogged(dropped, FencingState.Succeeded, done.Devices, "");
        }
    }

    private static string DaemonOf(Cib cib, string node) => cib.Status.Find(node)?.Incarnation.Split('.')[0] ?? "";

    // A late agent has ended every daemon that was older than the agent, with its resources. A newer daemon starts
    // nothing before it is in the CIB. The time is limited, because a node can outlive a fencing of its network port.
    private LateHit? LateHitOn(Cib cib, string target, string action) =>
        _lateHits.GetValueOrDefault(target) is { Job: { TargetDaemon.Length: > 0 } job } hit
        && Context.Now < hit.Until && job.Record.Action == action && DaemonOf(cib, target) == job.TargetDaemon
            ? hit : null;

    private CibChange.RecordFencing? ResultOfLateHit(ReplicaView view, FencingRecord request) =>
        view.Cib.Status.Find(request.Target) is { IsMember: false }
        && LateHitOn(view.Cib, request.Target, request.Action) is { } hit
            ? new CibChange.RecordFencing(request.Id, FencingState.Succeeded, hit.Device, "", Now) : null;

    // Without an epoch, the CIB may lack the latest entries. The target must therefore not have been in an epoch with
    // this node since the hit.
    private bool IsLostByLateHit(ReplicaView view, string target) => !view.Hosts.Contains(target)
        && LateHitOn(view.Cib, target, ActionOf(view.Cib.Configuration))?.LogEpoch == view.LogEpoch;

    private void KeepLateSuccess(FencingJob work, string device)
    {
        if (work.Record.Action != "on")
        {
            var until = Context.Now + EngineTiming.ResetNoticedWithin(_view!.DetectionTime) + _view.DetectionTime;
            _lateHits[work.Target] = new LateHit(work, device, until, _view.LogEpoch);
            ReportImminent(work, TimeSpan.Zero, Now, device);
        }
    }

    private void ReportImminent(FencingJob work, TimeSpan resetWithin, long succeededAt, string device)
    {
        if (work.Record.Action != "on")
        {
            var noticed = resetWithin + EngineTiming.ResetNoticedWithin(_view!.DetectionTime);
            AddLateResult(new LateFencing(work.Record.Id, work.Target, IsImminent: true, succeededAt, device), noticed);
            After(noticed, new LateResetOver(work.Target));
        }
    }

    private void AddLateResult(LateFencing report, TimeSpan imminentFor)
    {
        if (!_lateResults.Exists(known => known.Report.RequestId == report.RequestId))
        {
            _lateResults.Add((report, Context.Now + imminentFor));
            _lateResults.RemoveRange(0, Math.Max(0, _lateResults.Count - MaxLateResults));
        }
    }

    private void ReportLateFencing()
    {
        if (_isReporting || _view is not { IsActive: true } view
            || view.Cib.Status.Find(_self) is not { IsProcessUp: true, Join: "member" } state)
        {
            return;
        }

        var running = _dropped.Values.Where(work => work.Record.Action != "on")
            .OrderBy(work => work.Target, StringComparer.Ordinal)
            .Select(work => new LateFencing(work.Record.Id, work.Target, IsImminent: true, 0, ""));
        var text = LateFencing.TextOf(
            _lateResults.Select(one => one.Report with { IsImminent = Context.Now < one.Until }).Concat(running));
        if (text != state.Attributes.FindFirst(LateFencing.Attribute)?.Value)
        {
            _isReporting = true;
            replica.Tell(new ReplicaMessage.Propose(
                $"{_incarnation}-f{_requests++}", _self,
                new CibChange.SetAttribute(_self, LateFencing.Attribute, text, IsPermanent: false, ""), s_changeDeadline));
        }
    }

    private sealed record LateHit(FencingJob Job, string Device, TimeSpan Until, long LogEpoch);

    private sealed record LateResetOver(string Target);

    private sealed record ReportPauseOver;
}
