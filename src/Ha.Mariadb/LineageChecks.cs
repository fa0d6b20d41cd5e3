using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The transactions of a MySQL server.</summary>
/// <param name="Server">Under which name it writes its own.</param>
/// <param name="Logged">Those in its own log.</param>
/// <param name="Received">Those that it has from the server that it follows, since it was told to.</param>
public sealed record GtidLook(Guid Server, GtidSet Logged, GtidSet Received)
{
    /// <summary>All that it has, applied or not.</summary>
    public GtidSet All => Logged.With(Received);
}

/// <summary>Decides whether MySQL servers have one history: pure. Their positions are how many transactions they have,
/// and that says who has more only while each has a beginning of the same history. MariaDB's strict mode sees to that
/// by itself; MySQL lets a server with errant transactions follow. So each primary tells its lineage: all that it has,
/// and all that it will write.</summary>
public static class LineageChecks
{
    /// <summary>The lineage of a primary; it stays the same while clients write.</summary>
    public static GtidSet Of(GtidLook primary) => primary.Logged.With(GtidSet.AllOf(primary.Server));

    /// <summary>What keeps a server from beginning to follow the primary of this lineage.</summary>
    public static GtidSet Foreign(GtidLook own, GtidSet lineage) => own.All.Without(lineage);

    /// <summary>What was written on a replica itself. A primary may write under other names (gtid_next), which its
    /// lineage has a moment later: what was received is never errant.</summary>
    public static GtidSet Errant(GtidLook own, GtidSet lineage) => own.Logged.Without(lineage).Without(own.Received);

    /// <summary>Whether a server may be promoted: it has the most, and that includes each transaction of the voters
    /// of its era who answered.</summary>
    /// <param name="view">What it knows.</param>
    /// <param name="own">What it has.</param>
    /// <param name="heldBy">What a node had when it answered; null where it did not say.</param>
    public static PromotionAnswer May(PromotionView view, GtidSet own, Func<string, GtidSet?> heldBy)
    {
        var answer = PromotionChecks.May(view);
        if (answer is not PromotionAnswer.Yes || view.Record is not { } record || record.Primary == view.Self
            || view.AcceptedSerial == record.Serial)
        {
            return answer;
        }

        var (node, lacking) = view.Reports
            .Where(report => report.SystemId == record.SystemId && record.Voters.Contains(report.Node)
                && report.Position.Timeline == view.Own.Position.Timeline)
            .OrderBy(report => report.Node, StringComparer.Ordinal)
            .Select(report => (report.Node, Lacking: heldBy(report.Node)?.Without(own)))
            .FirstOrDefault(one => one.Lacking is { IsEmpty: false });
        return lacking is null ? answer : new PromotionAnswer.No(
            $"{node} has transactions that it lacks ({lacking.Text})",
            $"bring back {record.Primary}; or accept that loss: crm_attribute -n {view.AcceptanceName} -v {record.Serial}");
    }
}
