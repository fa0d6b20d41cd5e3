using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.InformationBase.Model;

namespace Ha.Mariadb.Replication;

/// <summary>The primary's view of another node. A sync point is a numbered binlog position that the primary publishes
/// and that replicas report when they reach it.</summary>
/// <param name="IsFollowing">True if the node replicates from this primary.</param>
/// <param name="NotAckingSince">The number of the sync point that was current when the primary found that the node no
/// longer acknowledges commits, because it is down or reported this. Null while it may acknowledge.</param>
/// <param name="ReachedPoint">The number of the latest sync point that the node has reached; 0 for none.</param>
/// <param name="RequiredPoint">The number of the sync point that the node must reach before it can be a synchronous
/// standby.</param>
public sealed record MariadbReplicaView(
    string Node, bool IsFollowing, long? NotAckingSince, long ReachedPoint, long RequiredPoint);

/// <summary>The input of <see cref="SyncStandbyMachine"/>: the primary's view of its replicas.</summary>
/// <param name="Self">The primary's node name.</param>
/// <param name="Record">The committed sync record.</param>
/// <param name="Point">The number of the latest sync point, a binlog position that replicas report reaching.</param>
/// <param name="Others">All other nodes.</param>
public sealed record SyncStandbyView(string Self, SyncRecord Record, long Point, ValueList<MariadbReplicaView> Others)
{
    /// <summary>True if commits may stop waiting: the administrator allows it, and no replica has acknowledged for
    /// longer than a reconnect takes.</summary>
    public bool MayRunAlone { get; init; }

    /// <summary>The number of the sync point that was current when commits began to wait for a replica again; null
    /// while they do not wait.</summary>
    public long? WaitingSince { get; init; }

    /// <summary>The number of the first sync point after a commit that may have been confirmed without a replica; null
    /// if a standby is known to have all such commits.</summary>
    public long? UnprovenPoint { get; init; }

    /// <summary>True if a connected standby would have reached the <see cref="UnprovenPoint"/> by now.</summary>
    public bool IsProofOverdue { get; init; }

    /// <summary>True if a synchronous standby that acknowledges commits has reached a sync point.</summary>
    public bool HasReached(long point) => Others.Any(one => one is { IsFollowing: true, NotAckingSince: null }
        && one.ReachedPoint >= point && Record.SyncStandbys.Contains(one.Node));

    /// <summary>True if a synchronous standby is connected and acknowledges commits.</summary>
    public bool HasCopy => Others.Any(
        one => one is { IsFollowing: true, NotAckingSince: null } && Record.SyncStandbys.Contains(one.Node));
}

/// <summary>The next step that <see cref="SyncStandbyMachine"/> asks the primary to take.</summary>
public closed record SyncStandbyStep
{
    /// <summary>Do nothing. <paramref name="Note"/> is a warning for the administrator, or empty.</summary>
    public sealed record Idle(string Note) : SyncStandbyStep;

    /// <summary>Publish the current end of the binlog as a new sync point with this number. Replicas report when they
    /// have reached it.</summary>
    public sealed record NewPoint(long Number) : SyncStandbyStep;

    /// <summary>Commit this sync record to the replicated log.</summary>
    public sealed record Commit(SyncRecord Record) : SyncStandbyStep;
}

/// <summary>Pure logic that maintains the synchronous standbys: the replicas that may acknowledge commits.</summary>
/// <remarks>Semi-synchronous replication accepts an acknowledgment from any one replica. A replica therefore
/// acknowledges only while the committed <see cref="SyncRecord"/> lists it. A standby is removed from the record only
/// when it has definitely stopped acknowledging, and the remaining standbys have everything that it may have
/// acknowledged. So whenever the primary fails, every acknowledged transaction is on at least one listed
/// standby.</remarks>
public static class SyncStandbyMachine
{
    /// <summary>The warning of a primary whose commits wait in vain.</summary>
    public const string BlockedNote =
        "commits are blocked, because no synchronous replica is connected. The commits complete when a replica has connected and caught up";

    /// <summary>Returns the primary's next step.</summary>
    public static SyncStandbyStep Next(SyncStandbyView view)
    {
        var record = view.Record;
        var wanted = view.Others.Where(one => one.IsFollowing).Select(one => one.RequiredPoint).DefaultIfEmpty().Max();
        if (view.IsProofOverdue && record.Needed > 0)
        {
            return Write(record with { Needed = 0 }, record.SyncStandbys);
        }

        wanted = Math.Max(wanted, view.UnprovenPoint ?? 0);
        if (wanted > view.Point)
        {
            return new SyncStandbyStep.NewPoint(wanted);
        }

        // Replicas that are connected and caught up may acknowledge commits once the next sync record lists them.
        var ready = view.Others
            .Where(one => one is { IsFollowing: true, ReachedPoint: > 0 } && one.ReachedPoint >= one.RequiredPoint
                && (one.NotAckingSince is not null || !record.SyncStandbys.Contains(one.Node)))
            .Select(one => one.Node)
            .ToList();
        if (ready.Count > 0)
        {
            return Write(record, record.SyncStandbys.Concat(ready));
        }

        if (NextAlone(view) is { } step)
        {
            return step;
        }

        var silent = view.Others.Where(one => one.NotAckingSince is not null && record.SyncStandbys.Contains(one.Node))
            .ToList();
        var rest = record.SyncStandbys.Where(
            node => node != view.Self && silent.TrueForAll(one => one.Node != node)).ToList();
        if (rest.Count == record.SyncStandbys.Count || rest.Count == 0)
        {
            return new SyncStandbyStep.Idle(NoteOf(view));
        }

        // Before a standby is removed, the remaining standbys must reach a binlog position (sync point) published after
        // it stopped acknowledging. They then have every transaction that only the removed standby had. This also holds
        // if the removed standby is this node, which is still listed from before its promotion.
        var since = silent.Select(one => one.NotAckingSince!.Value).DefaultIfEmpty().Max();
        return since >= view.Point ? new SyncStandbyStep.NewPoint(view.Point + 1)
            : rest.TrueForAll(node =>
                view.Others.Any(one => one.Node == node && one.IsFollowing && one.ReachedPoint > since))
                ? Write(record, rest)
                : new SyncStandbyStep.Idle(NoteOf(view));
    }

    /// <summary>Returns the <see cref="SyncRecord"/> for a promotion. The synchronous standbys are unchanged, because
    /// they still hold the previously acknowledged transactions, and the new primary has all of those.</summary>
    /// <param name="self">The node being promoted.</param>
    /// <param name="record">The previous record; null for the first promotion.</param>
    /// <param name="identity">The database identifier.</param>
    /// <param name="number">The new primary's latest transaction number.</param>
    public static SyncRecord AtPromotion(string self, SyncRecord? record, ulong identity, ulong number) => new(
        (record?.Serial ?? 0) + 1, identity, self, record?.SyncStandbys ?? [], Needed: record?.Needed ?? 1,
        new WalPosition((record?.Reached.Timeline ?? 0) + 1, number));

    /// <summary>True if a replica may send semi-sync acknowledgments.</summary>
    /// <param name="record">The committed sync record.</param>
    /// <param name="self">The replica's node name.</param>
    /// <param name="isComplete">True if the replica has every row that it ever acknowledged.</param>
    /// <param name="notAckingSerial">The serial of the record under which the replica reported that it does not
    /// acknowledge; null if there is no such report. The replica must not resume under that record, because the primary
    /// may be about to remove it from the synchronous standbys.</param>
    public static bool MayAcknowledge(SyncRecord record, string self, bool isComplete, long? notAckingSerial) =>
        isComplete && record.SyncStandbys.Contains(self)
            && (notAckingSerial is not { } serial || record.Serial > serial);

    /// <summary>True if a server's data is known to be a prefix of the current primary's history: the server already
    /// replicated from that primary, or its data ends at or before the point of promotion. False if this cannot be
    /// determined from the positions.</summary>
    public static bool IsPrefix(SyncRecord record, WalPosition own) => own.Timeline == record.Reached.Timeline
        || (own.Timeline == record.Reached.Timeline - 1 && own.Lsn <= record.Reached.Lsn);

    // The record gives up its guarantee before commits stop waiting. It regains the guarantee only after they wait
    // again, and a standby has everything that was committed in between.
    private static SyncStandbyStep? NextAlone(SyncStandbyView view)
    {
        var record = view.Record;
        if (record.Needed > 0)
        {
            return view is { MayRunAlone: true, HasCopy: false } ? Write(record with { Needed = 0 }, []) : null;
        }

        return view.WaitingSince is not { } since || !view.HasCopy || view.UnprovenPoint is not null ? null
            : since >= view.Point ? new SyncStandbyStep.NewPoint(view.Point + 1)
            : view.HasReached(since + 1) ? Write(record with { Needed = 1 }, record.SyncStandbys) : null;
    }

    private static SyncStandbyStep.Commit Write(SyncRecord record, IEnumerable<string> voters) =>
        new(record with { Serial = record.Serial + 1, SyncStandbys = SyncRecord.Sorted(voters) });

    private static string NoteOf(SyncStandbyView view) =>
        view.HasCopy || (view.Record.Needed == 0 && view.WaitingSince is null) ? "" : BlockedNote;
}
