using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Databases.Promotion;

/// <summary>The input of a promotion decision.</summary>
/// <param name="Cluster">The cluster state. Its reports are those given since the primary was lost.</param>
/// <param name="Own">The candidate's own position.</param>
public sealed record PromotionView(ClusterView Cluster, DataReport Own, DatabasePolicy Policy)
{
    /// <summary>True once the members have had enough time to report their positions.</summary>
    public bool IsPollOver { get; init; }

    /// <summary>See <see cref="ServerView.MissingData"/>.</summary>
    public string MissingData { get; init; } = "";
}

/// <summary>The decision on whether a node may be promoted.</summary>
public closed record PromotionAnswer
{
    /// <summary>The node may be promoted.</summary>
    /// <param name="Reason">Why no acknowledged transaction is lost, or how much may be.</param>
    public sealed record Yes(string Reason) : PromotionAnswer
    {
        /// <summary>The nodes that may have acknowledged transactions that the candidate lacks. They must be added to
        /// the <see cref="UncheckedNodes"/> before the candidate accepts writes.</summary>
        public ValueList<string> Unchecked { get; init; }

        /// <summary>True if the promotion depends on an <see cref="AcceptedLoss"/>.</summary>
        public bool IsLossAccepted { get; init; }

        /// <summary>True if the last primary may have accepted writes alone, and its position is unknown.</summary>
        public bool MayLackUnreplicatedWrites { get; init; }
    }

    /// <summary>The node may be promoted once it has caught up with <paramref name="Node"/>.</summary>
    public sealed record AfterCatchUp(string Node, WalPosition Position) : PromotionAnswer;

    /// <summary>The node may not be promoted, based on the positions that the other nodes have reported so
    /// far.</summary>
    /// <param name="Advice">What the administrator can do.</param>
    public sealed record No(string Reason, string Advice) : PromotionAnswer
    {
        /// <summary>The reason and the advice as one message.</summary>
        public string Text => $"{Reason}. {Advice}";
    }
}

/// <summary>Decides whether a server may be promoted without losing acknowledged transactions.</summary>
/// <remarks>
/// <para>A standby needs the positions of enough synchronous standbys to include one that has every acknowledged
/// transaction, and must catch up with the most advanced of them.</para>
/// <para>The last primary is compared with its standbys too, because its disk may have been emptied, replaced or
/// rolled back. It does not wait for absent standbys, or one lost host would prolong every power failure. Those
/// standbys are recorded as unchecked instead, which protects their data.</para>
/// <para>The first promotion needs a report from every configured node, because any of them may have the data. Data
/// with a log of its own cannot follow another node, so its node must be the first primary. If several nodes have
/// different logs, the administrator must choose.</para>
/// </remarks>
public static class PromotionChecks
{
    /// <summary>Decides whether the candidate may be promoted.</summary>
    public static PromotionAnswer Decide(PromotionView view)
    {
        var cluster = view.Cluster;
        if (cluster.Accepted?.Node is { } chosen)
        {
            return chosen == cluster.Self
                ? AcceptLoss($"the administrator chose the data of {chosen} for the new primary", Others(cluster))
                : new PromotionAnswer.No($"an administrator chose {chosen} as the new primary with 'ha db adopt'", $"Make sure that the resource runs on {chosen}, so that {chosen} can be promoted");
        }

        if (cluster.NeverPromotes)
        {
            return new PromotionAnswer.No(
                $"{cluster.Self} is excluded from promotion by its '{(cluster.NeverAcknowledges ? "no-sync" : "no-promote")}' mark, which an administrator set",
                $"To remove the mark and allow the promotion, run 'ha db mark {cluster.Self} {(cluster.NeverAcknowledges ? "no-sync" : "no-promote")} --off'");
        }

        if (view.MissingData.Length > 0 && cluster.Accepted is null)
        {
            return new PromotionAnswer.No(
                $"{view.MissingData} on {cluster.Self}",
                $"Bring a node that has a complete copy of the data online. To give up the missing data and promote {cluster.Self} anyway, run 'ha db adopt {cluster.Resource} {cluster.Self}'");
        }

        if (cluster.Record is not { } record)
        {
            return DecideFirst(view);
        }

        if (view.Own.SystemId != record.SystemId)
        {
            var holders = record.SyncStandbys.Append(record.Primary).Distinct(StringComparer.Ordinal)
                .Where(node => node != cluster.Self);
            return new PromotionAnswer.No(
                $"{cluster.Self} has {(view.Own.SystemId == 0 ? "no data" : "the data of another database installation, not a replica of the one that the cluster manages")}",
                $"Start a node that has the cluster's database (last seen on: {Names(holders)}). "
                    + $"To give up the cluster's database and use the data of a node that you choose, run '{cluster.AdoptCommand}'");
        }

        var peers = cluster.Reports.Where(report => report.SystemId == record.SystemId && report.Node != cluster.Self)
            .ToList();
        var answer = WhyOutdated(view, record, peers) ?? WhyPrimaryMayHaveGoneOn(view, record)
            ?? (cluster.IsLastPrimary ? DecideLastPrimary(view, record, peers) : DecideStandby(view, record, peers));
        answer = answer is PromotionAnswer.No && cluster.Accepted is not null ? DecideAccepted(view, peers) : answer;

        // The discarded log has taken with it the list of the nodes that this branch left out.
        return answer is PromotionAnswer.Yes yes && cluster.HasUnlistedBranch
            ? yes with { Unchecked = Others(cluster).ToValueList() } : answer;
    }

    /// <summary>Returns evidence that the last primary's data is older than what it had as the primary, or empty if
    /// there is none.</summary>
    public static string RollbackEvidence(PromotionView view, SyncRecord record)
    {
        var own = view.Own;
        if (MoreAdvanced(view, record) is { } ahead)
        {
            return $"{ahead.Node} has newer data (replication position {ahead.Position.Describe()}) than {own.Node} (position {own.Position.Describe()}), although {own.Node} was the last primary";
        }

        // A volatile server that has restarted knows only roughly how far its data reaches.
        var isBehind = view.Policy.IsVolatile && own.Trust == DataTrust.Partial
            ? own.Position.Timeline < record.Reached.Timeline - 1 || view.Cluster.Final is not null
            : own.Position < view.Cluster.Final
                || (own.Position.Timeline <= record.Reached.Timeline && own.Position.Lsn < record.Reached.Lsn);
        return isBehind ? $"{own.Node} was the last primary, but its data has since gone back to an older state (it is now at replication position {own.Position.Describe()})" : "";
    }

    /// <summary>Returns the sorted names, separated by commas.</summary>
    public static string Names(IEnumerable<string> nodes) =>
        string.Join(", ", nodes.Order(StringComparer.Ordinal)) is { Length: > 0 } names ? names : "none";

    // An outdated record says nothing about where the last writes are, so only the positions of all nodes count.
    private static PromotionAnswer.No? WhyOutdated(PromotionView view, SyncRecord record, List<DataReport> peers)
    {
        var cluster = view.Cluster;
        var absent = OthersOf(cluster, record).Where(node => !HasReported(cluster, node)).ToList();

        // Two absent servers can acknowledge writes for each other.
        if (!cluster.MayBeOutdated || (!view.Policy.MayWriteAlone && absent.Count < 2))
        {
            return null;
        }

        return absent.Count > 0
            ? new PromotionAnswer.No(
                $"{Names(absent)} may have accepted writes while {cluster.Self} was down",
                $"{HowToGetPosition(cluster, absent)}. {OrAccept(cluster)}")
            : Best(peers) is { } best && best.Position > view.Own.Position
            ? new PromotionAnswer.No(
                $"{best.Node} has newer data than {cluster.Self}",
                $"Wait for {best.Node} to be promoted. To choose which node's data to use instead, run '{cluster.AdoptCommand}'")
            : null;
    }

    // Without fencing, this node cannot tell a split from the primary's failure. In a split the primary stops waiting
    // for it, and commits that in a log of its own.
    private static PromotionAnswer.No? WhyPrimaryMayHaveGoneOn(PromotionView view, SyncRecord record) =>
        view is { Cluster: { IsUnfenced: true, IsLastPrimary: false, Final: null } cluster, Policy.MayWriteAlone: true }
        && record.Needed > 0 && !cluster.Members.Contains(record.Primary)
            ? new(
                $"{record.Primary} may have accepted writes alone after {cluster.Self} lost contact with it, because the cluster has no fencing and when_alone is go-on",
                $"Bring {record.Primary} back online. {OrAccept(cluster)}")
            : null;

    // The nodes of an outdated record may have been removed from the cluster since, and may join again with their data.
    private static IEnumerable<string> OthersOf(ClusterView cluster, SyncRecord? record) =>
        record is null || !cluster.MayBeOutdated ? Others(cluster)
            : Others(cluster).Union(record.SyncStandbys.Add(record.Primary)).Where(node => node != cluster.Self);

    // A standby that is ahead on an earlier timeline has only transactions that the promotion discarded, unless the
    // last primary has itself lost some since.
    private static DataReport? MoreAdvanced(PromotionView view, SyncRecord record)
    {
        var timeline = view.Own.Trust == DataTrust.Partial ? 0
            : record.Reached.Timeline + (view.Policy.RecordsOldTimeline ? 1 : 0);
        return Best(view.Cluster.Reports.Where(report => report.SystemId == record.SystemId
            && report.Position > view.Own.Position && report.Position.Timeline >= timeline));
    }

    private static PromotionAnswer DecideLastPrimary(PromotionView view, SyncRecord record, List<DataReport> peers)
    {
        var (cluster, own, policy) = (view.Cluster, view.Own, view.Policy);
        var orAccept = OrAccept(cluster);
        if (own.Trust == DataTrust.Restarted && !policy.IsVolatile && MoreAdvanced(view, record) is { } ahead
            && ahead.Position.Timeline == own.Position.Timeline && !ahead.HasOwnLog)
        {
            // This also happens without a rollback: a standby can receive the first part of a record that the primary
            // never finished writing.
            return new PromotionAnswer.AfterCatchUp(ahead.Node, ahead.Position);
        }

        if (MoreAdvanced(view, record) is { HasOwnLog: true } outside)
        {
            return PromotedOutside(outside, cluster);
        }

        if (RollbackEvidence(view, record) is { Length: > 0 } evidence)
        {
            return new PromotionAnswer.No(evidence, $"The disk of {own.Node} may have been restored from a snapshot, so the latest commits may be missing on every node. "
                + $"{orAccept}. To choose the node yourself instead, run '{cluster.AdoptCommand}'");
        }

        if (own.Trust == DataTrust.Complete)
        {
            return new PromotionAnswer.Yes("this node was the last primary");
        }

        if (own.Trust == DataTrust.Partial && WhyNotFromDisk(view, record, peers) is { Length: > 0 } reason)
        {
            var successors = peers.Where(report => report.Trust == DataTrust.Complete && report.Position != default
                && record.SyncStandbys.Contains(report.Node) && !cluster.HasWrittenAlone)
                .Select(report => report.Node).ToList();
            return new PromotionAnswer.No(reason, successors.Count == 0 ? orAccept
                : $"Wait for {string.Join(" or ", successors)} to be promoted, which the cluster does automatically. "
                    + $"Only if that promotion fails, run '{cluster.AcceptLossCommand}' to accept possible data loss and promote the available node with the newest data");
        }

        var missing = record.SyncStandbys.Where(node => !HasReported(cluster, node)).ToList();
        var awaited = missing.Where(node => own.Trust == DataTrust.Partial
            ? !cluster.Off.Contains(node) : cluster.Members.Contains(node) && !view.IsPollOver).ToList();
        return awaited.Count > 0
            ? new PromotionAnswer.No($"{Names(awaited)} may have newer data than {own.Node}", $"Start the resource on {Names(awaited)}. {orAccept}")
            : new PromotionAnswer.Yes(own.Trust == DataTrust.Partial
                ? "all Redis servers of this resource have restarted and lost the data in memory. This node was the last primary, so it uses the data on its disk. "
                    + "Writes from the last second before the restart may be lost"
                : "this node was the last primary, and no standby that reported its replication position has newer data")
            {
                Unchecked = Others(cluster).Where(node => !HasReported(cluster, node)).ToValueList(),
            };
    }

    private static string WhyNotFromDisk(PromotionView view, SyncRecord record, List<DataReport> peers)
    {
        var complete = peers.Where(report => report.Trust == DataTrust.Complete && report.Position != default
            && record.SyncStandbys.Contains(report.Node) && !view.Cluster.HasWrittenAlone)
            .Select(report => report.Node).ToList();
        return !view.Policy.IsVolatile || view.Own.Position == default ? $"the agent cannot confirm that the data of {view.Own.Node} is complete (for example, after a crash), so it may lack acknowledged transactions"
            : complete.Count > 0 ? $"the server on {view.Own.Node} has restarted, and {Names(complete)} may have writes that {view.Own.Node} lost in the restart"
            : !view.Policy.HasLog ? "all Redis servers have restarted and keep only snapshots on disk (appendonly no), so recent writes may be lost" : "";
    }

    private static PromotionAnswer DecideStandby(PromotionView view, SyncRecord record, List<DataReport> peers)
    {
        var (cluster, own) = (view.Cluster, view.Own);
        var orAccept = OrAccept(cluster);
        if (own.Trust != DataTrust.Complete)
        {
            return new PromotionAnswer.No(
                cluster.MayHaveForked(own.Position)
                    ? $"the data of {own.Node} may have diverged from the data of the last primary {record.Primary}"
                    : $"the server on {own.Node} has restarted, and may have lost transactions that it had acknowledged",
                $"{HowToRecoverPrimary(view, record)}. {orAccept}");
        }

        if (!record.SyncStandbys.Contains(cluster.Self))
        {
            return new PromotionAnswer.No(
                $"{own.Node} is not one of the synchronous standbys ({(record.SyncStandbys.Count == 0 ? "there are none" : Names(record.SyncStandbys))}), so it may lack committed transactions",
                $"{HowToRecoverPrimary(view, record)}. {(record.SyncStandbys.Count == 0 ? "" : "Otherwise, only a synchronous standby can be promoted safely. ")}{orAccept}");
        }

        var complete = peers.Where(report => report is { Trust: DataTrust.Complete, IsAtRest: true }).ToList();
        if (complete.Find(report => report.Node == record.Primary) is { } last
            && (own.Position >= last.Position || record.Needed == 0 || view.Policy.IsVolatile))
        {
            return own.Position >= last.Position
                ? new PromotionAnswer.Yes($"this node has all the data that the last primary {last.Node} had when it stopped")
                : new PromotionAnswer.AfterCatchUp(last.Node, last.Position);
        }

        if (cluster.HasWrittenAlone)
        {
            return new PromotionAnswer.No(
                $"{record.Primary} has accepted writes while no replica was connected", $"{HowToRecoverPrimary(view, record)}. {orAccept}");
        }

        var voters = complete.Where(report => record.SyncStandbys.Contains(report.Node)).Append(own).ToList();
        if (record.Needed > 0 && voters.Count + record.Needed <= record.SyncStandbys.Count)
        {
            var missing = record.SyncStandbys.Append(record.Primary).Distinct(StringComparer.Ordinal)
                .Where(node => !voters.Exists(report => report.Node == node)).ToList();
            return new PromotionAnswer.No(
                $"an acknowledged transaction may exist only on {Names(missing)}", $"{HowToGetPosition(cluster, missing)}. {orAccept}");
        }

        return Best(voters) is { } best && best.Position > own.Position
            ? new PromotionAnswer.AfterCatchUp(best.Node, best.Position)
            : own.Position == default ? new PromotionAnswer.No($"{own.Node} has no copy of the primary's data yet",
                $"{HowToRecoverPrimary(view, record)}. {orAccept}. If no available node has a copy, that command can lose all data")
            : record.Needed == 0 ? DecideAsynchronous(view, record, orAccept)
            : new PromotionAnswer.Yes(
                $"this node is the most up-to-date of the {voters.Count} synchronous {(voters.Count == 1 ? "standby" : "standbys")} that reported a replication position. "
                    + $"Reports from {voters.Count} of {record.SyncStandbys.Count} are enough to be sure that this node has every synchronously replicated commit")
            {
                MayLackUnreplicatedWrites = view.Policy.MayWriteAlone,
            };
    }

    private static PromotionAnswer DecideAsynchronous(PromotionView view, SyncRecord record, string orAccept)
    {
        var own = view.Own.Position;
        if (view.Policy.MaxLoss is not { } bound)
        {
            return new PromotionAnswer.No(
                $"commits did not wait for a replica while {record.Primary} was the primary, so only {record.Primary} is known to have every committed transaction",
                $"{HowToRecoverPrimary(view, record)}. {orAccept}");
        }

        var behind = own.Timeline < record.Reached.Timeline ? ulong.MaxValue
            : own.Lsn >= record.Reached.Lsn ? 0 : record.Reached.Lsn - own.Lsn;
        return behind <= bound
            ? new PromotionAnswer.Yes(
                $"commits did not wait for a standby, but the possible loss is within the resource parameter max_loss. The changes that the last primary {record.Primary} wrote after replication position "
                + $"{(own > record.Reached ? own : record.Reached).Describe()} may be lost, about {bound} bytes at most")
            : new PromotionAnswer.No(
                own.Timeline < record.Reached.Timeline
                ? $"the data of {view.Own.Node} is on an older timeline than that of the last primary {record.Primary}, so the loss cannot be measured and may exceed the resource parameter max_loss ({bound} bytes)"
                : $"{view.Own.Node} lacks at least {behind} bytes of the changes that the last primary {record.Primary} wrote, more than the resource parameter max_loss allows a failover to lose ({bound} bytes)",
                $"{HowToRecoverPrimary(view, record)}. {orAccept}");
    }

    /// <summary>Returns the advice for getting the last primary back. Its node can be online with an empty data
    /// directory, and then publishes no position.</summary>
    public static string HowToRecoverPrimary(PromotionView view, SyncRecord record) =>
        view.Cluster.Members.Contains(record.Primary)
            ? $"Make sure that the database server on {record.Primary}, the last primary, runs and still has its data"
            : $"Bring node {record.Primary}, the last primary, back online";

    /// <summary>Returns the problem that the last primary reports, as a sentence, or null. Its repair loses nothing, so
    /// a message gives it in place of the command that accepts a loss.</summary>
    internal static string? ProblemOfLastPrimary(ClusterView cluster) => cluster.Unready
        .Where(one => one.Node == cluster.Record?.Primary && one.Node != cluster.Self)
        .Select(one => $"{one.Node} is not ready, because {one.Why}").FirstOrDefault();

    private static string OrAccept(ClusterView cluster) => ProblemOfLastPrimary(cluster)
        ?? $"To accept possible data loss and promote the available node with the newest data, run '{cluster.AcceptLossCommand}'";

    /// <summary>Returns the advice for nodes whose data the cluster cannot choose between.</summary>
    internal static string HowToChoose(ClusterView cluster) =>
        $"To choose the node that becomes the primary, run '{cluster.AdoptCommand}'. "
            + "Any other node with newer or different data keeps that data, but is not used as a replica until you run 'ha db reclone' to replace its data with the primary's";

    // Even after a loss was accepted, the candidate takes what the other members have, to lose as little as possible.
    private static PromotionAnswer DecideAccepted(PromotionView view, List<DataReport> peers)
    {
        var (cluster, own) = (view.Cluster, view.Own);
        if (!view.IsPollOver && cluster.Members.Any(node => !HasReported(cluster, node)))
        {
            return new PromotionAnswer.No("not all nodes have reported their replication positions yet", "Wait for the remaining nodes to report");
        }

        var ahead = peers.Where(report => report.Position > own.Position).ToList();
        if (Best(ahead) is { IsAtRest: true } best && best.Position.Timeline == own.Position.Timeline
            && !(view.Policy.IsVolatile && (own.Trust, best.Trust) != (DataTrust.Complete, DataTrust.Complete)))
        {
            return new PromotionAnswer.AfterCatchUp(best.Node, best.Position);
        }

        // A node that is ahead may publish its score a moment after its position, so the poll must run out first.
        return Best(ahead) is { HasOwnLog: true } outside ? PromotedOutside(outside, cluster)
            : Best(ahead.Where(report => !view.IsPollOver || cluster.ScoreOf(report.Node) > 0)) is { } better
                ? new PromotionAnswer.No($"{better.Node} has newer data than {own.Node}", $"Wait for {better.Node} to be promoted")
            : AcceptLoss("the administrator accepted that transactions may be lost", OthersOf(cluster, cluster.Record));
    }

    private static PromotionAnswer.No PromotedOutside(DataReport report, ClusterView cluster) => new(
        $"{report.Node} has run as a primary outside the cluster's control, and has newer data (replication position {report.Position.Describe()})",
        HowToChoose(cluster));

    private static PromotionAnswer DecideFirst(PromotionView view)
    {
        var (cluster, own) = (view.Cluster, view.Own);
        var filled = cluster.Reports.Where(report => report.SystemId != 0 && report.Node != cluster.Self).ToList();
        var foreign = filled.Where(report => report.SystemId != own.SystemId).Select(report => report.Node).ToList();
        if (foreign.Count > 0)
        {
            return own.SystemId == 0
                ? new PromotionAnswer.No($"{own.Node} has no data, but {Names(foreign)} {(foreign.Count == 1 ? "has" : "have")} data", "Wait for a node that has data to be promoted")
                : new PromotionAnswer.No(
                    $"{string.Join("; ", foreign.Order(StringComparer.Ordinal).Select(node => $"{own.Node} and {node} have different databases"))}, not copies of the same one",
                    HowToChoose(cluster));
        }

        var missing = cluster.Nodes.Where(node => !HasReported(cluster, node)).ToList();
        if (missing.Count > 0)
        {
            return new PromotionAnswer.No(
                $"this is the first promotion of this database in the cluster, and {Names(missing)} "
                    + $"{(missing.Count == 1 ? "has not reported whether it has" : "have not reported whether they have")} existing data that must be kept",
                $"Start the resource on all nodes. To promote a node with its current data without waiting, run '{cluster.AdoptCommand}'");
        }

        var choose = HowToChoose(cluster);
        var former = filled.Append(own).Where(report => report.HasOwnLog).ToList();
        if (former.Exists(report => report.OwnLog != own.OwnLog))
        {
            var names = Names(former.Select(report => report.Node));
            return former.Exists(report => report.OwnLog != former[0].OwnLog)
                ? new PromotionAnswer.No($"{names} have each run as a primary, so their data may differ", choose)
                : new PromotionAnswer.No(
                    $"the server on {names} ran as a primary before the cluster managed it, and may have data that {own.Node} lacks",
                    $"Wait until the server on {names} is promoted. To promote a node other than {names} instead, run '{cluster.AdoptCommand}'");
        }

        return Best(filled.Where(report => !report.HasOwnLog)) is not { } best || best.Position <= own.Position
            ? new PromotionAnswer.Yes("this is the first promotion of this database in the cluster, and no other node has newer data")
            : own.HasOwnLog ? new PromotionAnswer.No(
                $"{own.Node} was the primary before the cluster managed this database, but the replica on {best.Node} has newer data, so the cluster cannot tell which data is correct", choose)
            : new PromotionAnswer.AfterCatchUp(best.Node, best.Position);
    }

    private static PromotionAnswer.Yes AcceptLoss(string reason, IEnumerable<string> nodes) =>
        new(reason) { IsLossAccepted = true, Unchecked = nodes.ToValueList() };

    private static bool HasReported(ClusterView cluster, string node) =>
        node == cluster.Self || cluster.Reports.Any(report => report.Node == node);

    private static IEnumerable<string> Others(ClusterView cluster) => cluster.Nodes.Where(node => node != cluster.Self);

    private static DataReport? Best(IEnumerable<DataReport> reports) => reports
        .OrderByDescending(report => report.Position).ThenBy(report => report.Node, StringComparer.Ordinal)
        .FirstOrDefault();

    // A node that is online is the quickest way, and must not be called offline.
    private static string HowToGetPosition(ClusterView cluster, List<string> missing)
    {
        var offline = string.Join(" or ", missing.Except(cluster.Members));
        var incomplete = cluster.Reports.Where(report => report.Trust == DataTrust.Partial)
            .Select(report => report.Node);
        var online = string.Join(" or ", missing.Intersect(cluster.Members).Except(incomplete));
        if (online.Length == 0)
        {
            return offline.Length > 0 ? $"Bring node {offline} back online"
                : "The data there may be incomplete, as after a crash, so the cluster cannot tell whether there is such a transaction";
        }

        return $"The cluster needs the replication position of {online}. "
            + "A node reports it only if its database server runs and has its data, so correct what keeps that server from starting, undrain the node or end its maintenance mode"
            + (offline.Length == 0 ? "" : $". Alternatively, start ha on {offline}");
    }
}
