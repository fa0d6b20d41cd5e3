using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

// The part of the fencer that handles and reports agents which outlast their request; see LateFencing.
public sealed partial class FencerActor
{
    private const int MaxLateResults = 8;

    private static readonly TimeSpan s_reportInterval = TimeSpan.FromMilliseconds(200);

    // The successes of canceled requests, oldest first. Each counts as imminent until the given time, by which the
    // engine has detected the reset.
    private readonly List<(LateFencing Report, TimeSpan Until)> _lateResults = [];

    // The last of those successes for each target.
    private readonly Dictionary<string, LateHit> _lateHits = new(StringComparer.Ordinal);

    // True from the proposal of a report until the pause after its outcome has ended.
    private bool _isReporting;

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
        if (_dropped.Remove(ended.Target, out var dropped) && dropped.Id == ended.Id && ended.Result.Succeeded
            && FencingMachine.After(dropped.Progress, succeeded: true, "") is FencingNext.Succeeded done)
        {
            _finished[dropped.Record.Id] = new CibChange.RecordFencing(
                dropped.Record.Id, FencingState.Succeeded, done.Devices, "", Now);
            _fencedInEpoch[dropped.Target] = dropped.LogEpoch;
            KeepLateSuccess(dropped, done.Devices);
            if (dropped.IsForEpoch)
            {
                KeepUnlogged(dropped, FencingState.Succeeded, done.Devices, "");
            }
        }
    }

    private static string DaemonOf(Cib cib, string node) => cib.Status.Find(node)?.Incarnation.Split('.')[0] ?? "";

    // A late agent has ended every daemon that was older than the agent, with its resources. A newer daemon starts
    // nothing before it is in the CIB. The time is limited, because a node can outlive a fencing of its network port.
    private CibChange.RecordFencing? ResultOfLateHit(Cib cib, FencingRecord request) =>
        _lateHits.GetValueOrDefault(request.Target) is { Job: { TargetDaemon.Length: > 0 } job } hit
        && Context.Now < hit.Until && job.Record.Action == request.Action
        && cib.Status.Find(request.Target) is { IsMember: false } && DaemonOf(cib, request.Target) == job.TargetDaemon
            ? new CibChange.RecordFencing(request.Id, FencingState.Succeeded, hit.Device, "", Now) : null;

    private void KeepLateSuccess(FencingJob work, string device)
    {
        if (work.Record.Action == "on")
        {
            return;
        }

        var detection = _view!.DetectionTime + s_bootMargin;
        _lateHits[work.Target] = new LateHit(work, device, Context.Now + detection + _view.DetectionTime);
        AddLateResult(new LateFencing(work.Record.Id, work.Target, IsImminent: true, Now, device), detection);
        After(detection, new LateResetOver(work.Target));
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

    private sealed record LateHit(FencingJob Job, string Device, TimeSpan Until);

    private sealed record LateResetOver(string Target);

    private sealed record ReportPauseOver;
}
