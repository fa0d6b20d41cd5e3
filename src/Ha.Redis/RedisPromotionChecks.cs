using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Pure logic that decides whether a Redis server may be promoted.</summary>
/// <remarks>Redis keeps its data in memory, so a server that has exited may have lost its latest acknowledged writes,
/// whatever is on its disk. The promoted replica must therefore have kept running, and must be the most advanced of the
/// synchronous standbys. A <see cref="DataReport"/> whose system ID is 0 comes from a server that has no data or may
/// have lost writes.</remarks>
public static class RedisPromotionChecks
{
    /// <summary>Decides whether the candidate may be promoted.</summary>
    /// <param name="view">The candidate's view of the cluster.</param>
    /// <param name="off">The nodes that are fenced or were shut down cleanly.</param>
    /// <param name="isAofEnabled">True if the candidate uses an append-only file, so that at most the last second of
    /// writes is missing on disk.</param>
    public static PromotionAnswer Decide(PromotionView view, ValueList<string> off, bool isAofEnabled)
    {
        if (view.Record is not { } record)
        {
            return First(view);
        }

        var isAccepted = view.AcceptedSerial == record.Serial;
        var whole = view.Reports.Where(report =>
            report.SystemId == record.SystemId && report.IsAtRest && report.Node != view.Self).ToList();
        if (view.Own.SystemId != record.SystemId)
        {
            return FromDisk(view, record, whole, off, isAofEnabled);
        }

        if (record.Primary == view.Self)
        {
            return new PromotionAnswer.Yes("it was the last primary, and has run since");
        }

        if (!record.SyncStandbys.Contains(view.Self))
        {
            return new PromotionAnswer.No(
                $"it was not connected to {record.Primary}: {Names(record.SyncStandbys)} may have more", $"bring back one of them; or {Accept(view, record)}");
        }

        whole.Add(view.Own);
        var best = whole.Where(report => record.SyncStandbys.Contains(report.Node) || report.Node == record.Primary)
            .OrderByDescending(report => report.Position).ThenBy(report => report.Node, StringComparer.Ordinal).First();
        var voters = whole.Count(report => record.SyncStandbys.Contains(report.Node));
        var isCertain = voters + record.Needed > record.SyncStandbys.Count
            || whole.Exists(report => report.Node == record.Primary && report.IsAtRest);
        return !isCertain && !isAccepted ? new PromotionAnswer.No(
                $"a client may have waited for a write that only {record.Primary} and one of "
                + $"{Names(record.SyncStandbys.Except(whole.Select(report => report.Node), StringComparer.Ordinal))} had",
                $"bring one of them back, if its server still runs; or {Accept(view, record)}")
            : best.Position > view.Own.Position ? new PromotionAnswer.AfterCatchUp(best.Node, best.Position)
            : view.Own.Position == default ? new PromotionAnswer.No("it has no copy yet", $"bring back {record.Primary}")
            : new PromotionAnswer.Yes(isCertain ? $"it has the most of the {whole.Count} that answered"
                : $"a person accepted that writes may be lost (record {record.Serial})");
    }

    // Handles a candidate that lost its in-memory data. If no other server has or may have such data, the last
    // primary's disk is the best remaining copy.
    private static PromotionAnswer FromDisk(
        PromotionView view, SyncRecord record, List<DataReport> whole, ValueList<string> off, bool isKept)
    {
        if (whole.Count > 0)
        {
            return new PromotionAnswer.No(
                $"its server ended, and {Names(whole.Select(report => report.Node))} still has what clients waited for",
                "one of them is promoted once it can be");
        }

        if (view.AcceptedSerial == record.Serial)
        {
            return new PromotionAnswer.Yes($"a person accepted that writes may be lost (record {record.Serial})");
        }

        var open = record.SyncStandbys.Where(node => node != view.Self && !off.Contains(node)
            && view.Reports.All(report => report.Node != node)).ToList();
        return record.Primary != view.Self || open.Count > 0
            ? new PromotionAnswer.No(
                $"its server ended, and {Names(open.Count > 0 ? open : [record.Primary])} may still have what clients waited for",
                $"bring it back; or {Accept(view, record)}")
            : !isKept ? new PromotionAnswer.No(
                "all servers ended, and this one keeps nothing on its disk (appendonly no)", Accept(view, record))
            : new PromotionAnswer.Yes("all servers ended: it has on its disk what was written up to the last second");
    }

    // Decides on the first promotion. Every member must have reported its position, and no other node may have data.
    private static PromotionAnswer First(PromotionView view)
    {
        var missing = view.Members
            .Where(node => node != view.Self && view.Reports.All(report => report.Node != node)).ToList();
        var others = view.Reports.Where(report => report.SystemId != 0 && report.Node != view.Self)
            .Select(report => report.Node).ToList();
        return missing.Count > 0 ? new PromotionAnswer.No(
                $"nobody was promoted here before, and {Names(missing)} has not said whether it has data", "start the resource on all nodes")
            : others.Count == 0 ? new PromotionAnswer.Yes("nobody was promoted here before, and nobody else has data")
            : view.Own.Position == default ? new PromotionAnswer.No($"it is empty, and {Names(others)} has data", "")
            : new PromotionAnswer.No(
                $"it has data, and {Names(others)} has other data, which would be lost", "empty all but one of them (FLUSHALL)");
    }

    private static string Accept(PromotionView view, SyncRecord record) =>
        $"accept that loss: crm_attribute -n {view.AcceptLossOption} -v {record.Serial}";

    private static string Names(IEnumerable<string> nodes) =>
        string.Join(", ", nodes.Order(StringComparer.Ordinal)) is { Length: > 0 } names ? names : "nobody";
}
