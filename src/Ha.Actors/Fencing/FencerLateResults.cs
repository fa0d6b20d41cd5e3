using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

// The part of the fencer that reports agents which outlast their request; see LateFencing.
public sealed partial class FencerActor
{
    private const int MaxLateResults = 8;

    private static readonly TimeSpan s_reportInterval = TimeSpan.FromMilliseconds(200);

    // The successes of canceled requests, oldest first. Each counts as imminent until the given time, by which the
    // engine has detected the reset.
    private readonly List<(LateFencing Report, TimeSpan Until)> _lateResults = [];

    // True from the proposal of a report until the pause after its outcome has ended.
    private bool _isReporting;

    private void KeepLateSuccess(FencingJob work, string device)
    {
        if (work.Record.Action == "on")
        {
            return;
        }

        var detection = _view!.DetectionTime + s_bootMargin;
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

    private sealed record LateResetOver(string Target);

    private sealed record ReportPauseOver;
}
