using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Reports;

/// <summary>What a node knows about its last time alone.</summary>
/// <param name="Report">Its end is 0 while the node is alone.</param>
/// <param name="Own">The node's own state at the end of that time.</param>
internal sealed record TimeAlone(DoubleRun Report, NodeState? Own)
{
    /// <summary>The resources whose state on the peer's return is known. A later probe follows a cleanup or a move, and
    /// says nothing about the split.</summary>
    public ValueList<string> Judged { get; init; }
}

/// <summary>Finds out what ran twice while a node of a pair continued without fencing. Pure functions.</summary>
/// <remarks>The scheduler may stop one copy before a probe has found the other, so no state of the CIB need show both.
/// What this node ran alone is therefore compared with what its peer turns out to have brought along.</remarks>
internal static class DoubleRunRules
{
    // Longer than a probe takes.
    private const int ProbeSeconds = 300;

    // Two nodes that lose each other again so soon may not have stopped their second copies in between.
    private const int BriefMeetingSeconds = 30;

    private const int MaxNamed = 50;

    /// <summary>Returns the source of one daemon's <see cref="DoubleRun"/>.</summary>
    public static ReportSource Source()
    {
        TimeAlone? known = null;
        return new ReportSource.Known(AttributeKeys.DoubleRun.Name, view =>
            (known = Next(known, view)) is { Report: { Resources: [_, ..], Until: > 0 } report }
                ? AttributeKeys.DoubleRun.Format(report) : null);
    }

    /// <summary>Returns what is known after a commit.</summary>
    public static TimeAlone? Next(TimeAlone? known, ReplicaView view)
    {
        if (view.AssumedOff is { } assumed)
        {
            var isSame = known?.Report.Until is { } end && (end == 0 || assumed.Since - end < BriefMeetingSeconds);
            var report = isSame ? known!.Report with { Until = 0 } : new(assumed.Since, 0, []);
            var own = view.Cib.Status.Find(view.Self);

            // An address that this node gives up has stopped by the time that the nodes meet.
            var yielded = AttributeKeys.HeldByPeer.WordsOf(own)
                .Where(id => own!.HistoryOf(id) is { } history && ActivityChecks.Of(history) == Activity.Started);
            return new(report with { Resources = [.. report.Resources.Union(yielded)] }, own);
        }

        if (known is null || view.Epoch is not EpochState.Active active)
        {
            return known;
        }

        if (active.Members.Except([view.Self]).Select(view.Cib.Status.Find).FirstOrDefault() is not { } peer)
        {
            return known.Report.Until == 0 ? null : known;
        }

        var until = known.Report.Until > 0 ? known.Report.Until : view.Cib.Status.Nodes.Max(node => node.MemberSince);
        var open = (peer.Join == "member" ? known.Own?.History ?? [] : []).ExceptBy(known.Judged, one => one.ResourceId)
            .Where(history => RoleOnReturn(peer.HistoryOf(history.ResourceId), until) is not null).ToList();
        var resources = known.Report.Resources.Union(OnBoth(view.Cib.Configuration, open, peer, until)).Take(MaxNamed);
        return known with
        {
            Report = new(known.Report.Since, until, [.. resources]),
            Judged = known.Judged.AddRange(open.Select(history => history.ResourceId)),
        };
    }

    private static IEnumerable<string> OnBoth(
        Configuration configuration, List<ResourceHistory> own, NodeState peer, long until) =>
        from history in own
        where !history.Agent.IsFencing && ActivityChecks.Of(history) is Activity.Started or Activity.Promoted
        let roles = (ActivityChecks.Of(history), RoleOnReturn(peer.HistoryOf(history.ResourceId), until))
        let id = InstanceId.ResourceOf(history.ResourceId)
        where roles is (Activity.Promoted, Activity.Promoted)
            || (roles is (_, Activity.Started or Activity.Promoted) && !IsCloned(configuration, id))
        select id;

    // A node that has not continued alone keeps its history, and any other is probed.
    private static Activity? RoleOnReturn(ResourceHistory? history, long until) =>
        history?.Entries
            .Where(entry => entry is { Interval.Ticks: 0, Status: OperationStatus.Done }
                && entry.Operation != OperationName.Notify
                && entry.LastRun < until + (entry.Operation == OperationName.Monitor ? ProbeSeconds : 0))
            .MaxBy(entry => entry.CallId) is { } last ? ActivityChecks.After(last) : null;

    private static bool IsCloned(Configuration configuration, string id) =>
        configuration.Resources.OfType<Clone>().SelectMany(ResourceTree.Of).Any(part => part.Id == id);
}
