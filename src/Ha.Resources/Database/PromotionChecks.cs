using Ha.InformationBase.Model;

namespace Ha.Resources.Database;

/// <summary>A node's replication position, which it reports to a promotion candidate after the primary has stopped or
/// was fenced.</summary>
/// <param name="SystemId">The identifier of the node's database; 0 if it has none.</param>
/// <param name="Position">The end of the node's replication log.</param>
/// <param name="IsAtRest">True if the node's server accepts no writes: it is shut down or is a standby.</param>
public sealed record DataReport(string Node, ulong SystemId, WalPosition Position, bool IsAtRest);

/// <summary>The input of a promotion decision.</summary>
/// <param name="Self">The candidate's node name.</param>
/// <param name="Record">The committed sync record; null before the first promotion.</param>
/// <param name="Own">The candidate's own position.</param>
/// <param name="Reports">The positions that other nodes have reported since the primary was lost.</param>
/// <param name="Members">The current members, including the candidate.</param>
/// <param name="MaxLoss">The number of bytes that may be lost under asynchronous replication; null if no loss is
/// allowed.</param>
/// <param name="AcceptedSerial">The serial of the sync record for which an administrator has accepted data loss; 0 for
/// none.</param>
public sealed record PromotionView(
    string Self, SyncRecord? Record, DataReport Own, ValueList<DataReport> Reports, ValueList<string> Members,
    ulong? MaxLoss, long AcceptedSerial)
{
    /// <summary>The name of the cluster option with which an administrator accepts possible data loss.</summary>
    public string AcceptLossOption { get; init; } = PromotionChecks.AcceptLossOption;
}

/// <summary>The decision on whether a node may be promoted.</summary>
public abstract record PromotionAnswer
{
    private PromotionAnswer()
    {
    }

    /// <summary>The node may be promoted.</summary>
    /// <param name="Reason">Why no acknowledged transaction is lost, or how much may be.</param>
    public sealed record Yes(string Reason) : PromotionAnswer;

    /// <summary>The node may be promoted once it has caught up with <paramref name="Node"/>.</summary>
    public sealed record AfterCatchUp(string Node, WalPosition Position) : PromotionAnswer;

    /// <summary>The node may not be promoted, based on the positions that the other nodes have reported so far.
    /// <paramref name="Advice"/> is advice for the administrator.</summary>
    public sealed record No(string Reason, string Advice) : PromotionAnswer;
}

/// <summary>Pure logic that decides whether a standby may be promoted without losing acknowledged transactions. Two
/// conditions must hold. Enough synchronous standbys must have reported their positions to include one that has every
/// acknowledged transaction. And the candidate must have caught up with the most advanced of them.</summary>
public static class PromotionChecks
{
    /// <summary>The cluster option that accepts data loss for <c>ha:postgresql</c>.</summary>
    public const string AcceptLossOption = "postgresql-accept-loss";

    /// <summary>Decides whether the candidate may be promoted.</summary>
    public static PromotionAnswer Decide(PromotionView view)
    {
        if (view.Record is not { } record)
        {
            return First(view);
        }

        if (view.Own.SystemId != record.SystemId)
        {
            return new PromotionAnswer.No(
                $"its data has the system identifier {view.Own.SystemId}, the cluster's has {record.SystemId}",
                $"clone it from the primary: stop the resource on {view.Self}, empty its data folder, and clean it up");
        }

        if (record.Primary == view.Self)
        {
            return new PromotionAnswer.Yes("it was the last primary");
        }

        var reports = view.Reports.Where(report => report.SystemId == record.SystemId && report.Node != view.Self)
            .Append(view.Own)
            .ToList();
        if (reports.Find(report => report.Node == record.Primary && report.IsAtRest) is { } last
            && record.SyncStandbys.Contains(view.Self)
            && (view.Own.Position >= last.Position || record.Needed == 0))
        {
            return view.Own.Position >= last.Position
                ? new PromotionAnswer.Yes($"it has all that {last.Node} had when it stopped")
                : new PromotionAnswer.AfterCatchUp(last.Node, last.Position);
        }

        if (!record.SyncStandbys.Contains(view.Self))
        {
            return new PromotionAnswer.No(
                $"it is not among the standbys that have every transaction ({Names(record.SyncStandbys)})",
                $"bring back {record.Primary} or one of them");
        }

        var voters = reports.Where(report => record.SyncStandbys.Contains(report.Node)).ToList();
        return record.Needed == 0 ? DecideAsynchronous(view, record, voters) : DecideSynchronous(view, record, voters);
    }

    private static PromotionAnswer DecideSynchronous(PromotionView view, SyncRecord record, List<DataReport> voters)
    {
        var isCertain = voters.Count + record.Needed > record.SyncStandbys.Count;
        if (!isCertain && view.AcceptedSerial != record.Serial)
        {
            return new PromotionAnswer.No(
                $"a transaction may be acknowledged that only {record.Primary} and one of "
                + $"{Names(record.SyncStandbys.Except(voters.Select(report => report.Node), StringComparer.Ordinal))} has",
                $"bring one of them back; or accept that loss: crm_attribute -n {view.AcceptLossOption} -v {record.Serial}");
        }

        return Best(voters) is { } best && best.Position > view.Own.Position
            ? new PromotionAnswer.AfterCatchUp(best.Node, best.Position)
            : new PromotionAnswer.Yes(!isCertain
                ? $"a person accepted that transactions may be lost (record {record.Serial})"
                : $"{record.Needed} of {Names(record.SyncStandbys)} has each transaction, and it has the most of the "
                + $"{voters.Count} that answered");
    }

    private static PromotionAnswer DecideAsynchronous(PromotionView view, SyncRecord record, List<DataReport> voters)
    {
        if (Best(voters) is { } best && best.Position > view.Own.Position)
        {
            return new PromotionAnswer.AfterCatchUp(best.Node, best.Position);
        }

        if (view.MaxLoss is not { } bound)
        {
            return new PromotionAnswer.No(
                "commits did not wait for any standby, and no bound on loss is set",
                $"bring back {record.Primary}; or set max_loss of the resource");
        }

        var behind = view.Own.Position.Timeline < record.Reached.Timeline ? ulong.MaxValue
            : view.Own.Position.Lsn >= record.Reached.Lsn ? 0 : record.Reached.Lsn - view.Own.Position.Lsn;
        return behind <= bound
            ? new PromotionAnswer.Yes(
                $"commits did not wait for standbys: what {record.Primary} wrote after "
                + $"{(view.Own.Position > record.Reached ? view.Own.Position : record.Reached)} may be lost, about {bound} bytes at most")
            : new PromotionAnswer.No(
                $"it lacks at least {behind} bytes that {record.Primary} had, more than max_loss ({bound})",
                $"bring back {record.Primary}; or raise max_loss");
    }

    // Decides on the first promotion. Every member must have reported its position, and the candidate must have caught
    // up with the most advanced one.
    private static PromotionAnswer First(PromotionView view)
    {
        var foreign = view.Reports
            .Where(report => report.SystemId != 0 && report.SystemId != view.Own.SystemId)
            .Select(report => report.Node).ToList();
        if (view.Own.SystemId == 0 || foreign.Count > 0)
        {
            return view.Own.SystemId == 0
                ? new PromotionAnswer.No("it has no data", "clone it from another node, or run initdb")
                : new PromotionAnswer.No(
                    $"{Names(foreign)} has data of another database (system identifier)",
                    "empty the data folders of the nodes that shall be cloned");
        }

        var missing = view.Members
            .Where(node => node != view.Self && view.Reports.All(report => report.Node != node)).ToList();
        if (missing.Count > 0)
        {
            return new PromotionAnswer.No(
                $"nobody was promoted here before, and {Names(missing)} has not said how much it has",
                "start the resource on all nodes");
        }

        var best = Best([.. view.Reports.Where(report => report.SystemId != 0), view.Own])!;
        return best.Position > view.Own.Position
            ? new PromotionAnswer.AfterCatchUp(best.Node, best.Position)
            : new PromotionAnswer.Yes("nobody was promoted here before, and nobody has more");
    }

    private static DataReport? Best(List<DataReport> reports) => reports
        .OrderByDescending(report => report.Position).ThenBy(report => report.Node, StringComparer.Ordinal)
        .FirstOrDefault();

    private static string Names(IEnumerable<string> nodes) =>
        string.Join(", ", nodes.Order(StringComparer.Ordinal)) is { Length: > 0 } names ? names : "nobody";
}
