using Ha.Databases.Promotion;

namespace Ha.Mariadb.Replication;

/// <summary>The GTID sets of a MySQL server.</summary>
/// <param name="Server">The <c>server_uuid</c> under which the server logs its own transactions.</param>
/// <param name="Logged">The transactions in the server's own binlog.</param>
/// <param name="Received">The transactions received from its current replication source since that source was
/// configured.</param>
public sealed record GtidStatus(Guid Server, GtidSet Logged, GtidSet Received)
{
    /// <summary>All transactions that the server has, whether applied or only received.</summary>
    public GtidSet All => Logged.With(Received);
}

/// <summary>Pure checks that detect diverged histories among MySQL servers.</summary>
/// <remarks>A MySQL position is a count of transactions, which shows which server is ahead only if every server holds a
/// prefix of the same history. MariaDB's strict GTID mode guarantees this, but MySQL lets a server with errant
/// transactions replicate. Each primary therefore publishes its lineage: all GTIDs that it has, plus all that it can
/// ever assign.</remarks>
public static class LineageChecks
{
    /// <summary>Returns a primary's lineage: its logged GTIDs plus all future GTIDs of its UUID. Client writes do not
    /// change the result.</summary>
    public static GtidSet LineageOf(GtidStatus primary) => primary.Logged.With(GtidSet.AllOf(primary.Server));

    /// <summary>Returns the server's transactions that the primary neither has nor can ever assign (see
    /// <see cref="LineageOf"/>). The server may start replicating only if there are none.</summary>
    public static GtidSet Foreign(GtidStatus own, GtidSet lineage) => own.All.Without(lineage);

    /// <summary>Returns the errant transactions, which were written directly on the replica. Transactions received from
    /// the primary never count as errant. A primary can write under another UUID (<c>gtid_next</c>), and its published
    /// <paramref name="lineage"/> includes such a write only a little later.</summary>
    public static GtidSet Errant(GtidStatus own, GtidSet lineage) => own.Logged.Without(lineage).Without(own.Received);

    /// <summary>Confirms a promotion that <see cref="PromotionChecks"/> allows. A MySQL candidate must also have every
    /// transaction of each synchronous standby that reported a position in the same era (promotion number).</summary>
    /// <param name="own">The candidate's transactions.</param>
    /// <param name="heldBy">Returns the transactions that a node had when it reported its position, or null if it did
    /// not publish them.</param>
    public static PromotionAnswer Confirm(
        PromotionView view, PromotionAnswer.Yes allowed, GtidSet own, Func<string, GtidSet?> heldBy)
    {
        var cluster = view.Cluster;
        if (cluster.Record is not { } record || cluster.IsLastPrimary || allowed.IsLossAccepted)
        {
            return allowed;
        }

        var (node, lacking) = cluster.Reports
            .Where(report => report.SystemId == record.SystemId && record.SyncStandbys.Contains(report.Node)
                && report.Position.Timeline == view.Own.Position.Timeline)
            .OrderBy(report => report.Node, StringComparer.Ordinal)
            .Select(report => (report.Node, Lacking: heldBy(report.Node)?.Without(own)))
            .FirstOrDefault(one => one.Lacking is { IsEmpty: false });
        return lacking is null ? allowed
            : cluster.Accepted is not null ? allowed with { IsLossAccepted = true, Unchecked = [node] }
            : new PromotionAnswer.No(
                $"{node} has transactions that {cluster.Self} lacks (GTIDs {lacking.Text}), so promoting {cluster.Self} would lose them",
                $"They came from {record.Primary}. {PromotionChecks.HowToRecoverPrimary(view, record)}, so that it can be promoted instead. "
                + $"To allow a promotion without those transactions and accept the possible data loss, run '{cluster.AcceptLossCommand}'");
    }
}
