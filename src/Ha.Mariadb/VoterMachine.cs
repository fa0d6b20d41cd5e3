using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Another node as the primary sees it.</summary>
/// <param name="Node">Its name.</param>
/// <param name="IsFollowing">Its server receives from this one.</param>
/// <param name="SilentSince">Number of the latest point when it was seen to acknowledge nothing any more: it is off, or
/// said so. Null while it may acknowledge.</param>
/// <param name="Covered">Number of the last point that it has reached; 0 for none.</param>
/// <param name="Wanted">Number of the point that it must reach before it counts.</param>
public sealed record FollowerSeen(string Node, bool IsFollowing, long? SilentSince, long Covered, long Wanted);

/// <summary>What a primary knows when it looks after the voters.</summary>
/// <param name="Self">It.</param>
/// <param name="Record">What is committed.</param>
/// <param name="Point">Number of its latest point: a place in its log that others say they have reached.</param>
/// <param name="Others">All other nodes.</param>
public sealed record VoterView(string Self, SyncRecord Record, long Point, ValueList<FollowerSeen> Others);

/// <summary>The next step: a closed family.</summary>
public abstract record VoterStep
{
    private VoterStep()
    {
    }

    /// <summary>Nothing is to be done. <paramref name="Note"/> says what is not as it should be; empty for
    /// nothing.</summary>
    public sealed record Rest(string Note) : VoterStep;

    /// <summary>Take a new point: where the log ends now, with this number.</summary>
    public sealed record Mark(long Number) : VoterStep;

    /// <summary>Commit this record.</summary>
    public sealed record Commit(SyncRecord Record) : VoterStep;
}

/// <summary>Decides who counts as having acknowledged: pure. MariaDB waits for one replica, whichever that is. So a
/// server acknowledges only while the committed record names its node as a voter, and a voter is taken off the record
/// only when it surely acknowledges nothing any more, and the others have all that it may have acknowledged alone.
/// Whatever moment the primary is lost at, each acknowledged transaction is on one of the record's voters.</summary>
public static class VoterMachine
{
    /// <summary>The next step.</summary>
    public static VoterStep Next(VoterView view)
    {
        var record = view.Record;
        var wanted = view.Others.Where(one => one.IsFollowing).Select(one => one.Wanted).DefaultIfEmpty().Max();
        if (wanted > view.Point)
        {
            return new VoterStep.Mark(wanted);
        }

        // Who follows and has everything may acknowledge from the next record on.
        var ready = view.Others
            .Where(one => one is { IsFollowing: true, Covered: > 0 } && one.Covered >= one.Wanted
                && (one.SilentSince is not null || !record.Voters.Contains(one.Node)))
            .Select(one => one.Node)
            .ToList();
        if (ready.Count > 0)
        {
            return Write(record, record.Voters.Concat(ready));
        }

        var silent = view.Others.Where(one => one.SilentSince is not null && record.Voters.Contains(one.Node)).ToList();
        var rest = record.Voters.Where(
            node => node != view.Self && silent.TrueForAll(one => one.Node != node)).ToList();
        if (rest.Count == record.Voters.Count || rest.Count == 0)
        {
            return new VoterStep.Rest(NoteOf(view));
        }

        // What the silent ones alone have was in the log before they went silent; what this node had, before its
        // promotion.
        var since = silent.Select(one => one.SilentSince!.Value).DefaultIfEmpty().Max();
        return since >= view.Point ? new VoterStep.Mark(view.Point + 1)
            : rest.TrueForAll(node =>
                view.Others.Any(one => one.Node == node && one.IsFollowing && one.Covered > since))
                ? Write(record, rest)
                : new VoterStep.Rest(NoteOf(view));
    }

    /// <summary>The record of a promotion. Its voters stay: what was acknowledged before is where it was, and the new
    /// primary has all of it.</summary>
    /// <param name="self">Who is promoted.</param>
    /// <param name="record">The record before; null for the first promotion.</param>
    /// <param name="identity">Which database it is.</param>
    /// <param name="number">Where its log ends.</param>
    public static SyncRecord AtPromotion(string self, SyncRecord? record, ulong identity, ulong number) => new(
        (record?.Serial ?? 0) + 1, identity, self, record?.Voters ?? [], Needed: 1,
        new WalPosition((record?.Reached.Timeline ?? 0) + 1, number));

    /// <summary>A replica may tell its primary what it has received.</summary>
    /// <param name="record">What is committed.</param>
    /// <param name="self">The replica.</param>
    /// <param name="isComplete">It has every row that it ever acknowledged.</param>
    /// <param name="silentUnder">Serial of the record under which it said that it is silent: under that one it stays so,
    /// since the primary may be about to do without it. Null where it never said so.</param>
    public static bool MayAcknowledge(SyncRecord record, string self, bool isComplete, long? silentUnder) =>
        isComplete && record.Voters.Contains(self) && (silentUnder is not { } serial || record.Serial > serial);

    /// <summary>A server's data is the beginning of what the primary of this record has: it ends where, or before, that
    /// one was promoted, or was its replica already. False where that cannot be known from here.</summary>
    public static bool IsBeginning(SyncRecord record, WalPosition own) => own.Timeline == record.Reached.Timeline
        || (own.Timeline == record.Reached.Timeline - 1 && own.Lsn <= record.Reached.Lsn);

    private static VoterStep.Commit Write(SyncRecord record, IEnumerable<string> voters) =>
        new(record with { Serial = record.Serial + 1, Voters = SyncRecord.Sorted(voters) });

    private static string NoteOf(VoterView view) => view.Others.Any(one =>
        one is { IsFollowing: true, SilentSince: null } && view.Record.Voters.Contains(one.Node)) ? ""
            : "COMMITS WAIT: no replica is there that would have them, too";
}
