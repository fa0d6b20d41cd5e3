using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Another node as the primary sees it.</summary>
/// <param name="Node">Its name.</param>
/// <param name="IsWaiting">Its server is there, and waits to be let in.</param>
/// <param name="IsOnline">What it acknowledges counts.</param>
/// <param name="IsGone">It has not been online for a while.</param>
/// <param name="Acknowledged">How far it has the log.</param>
/// <param name="ShutAt">Where the log ended when it was shut out; null while it may come.</param>
public sealed record FollowerSeen(
    string Node, bool IsWaiting, bool IsOnline, bool IsGone, ulong Acknowledged, ulong? ShutAt);

/// <summary>The next step of a primary that looks after the voters: a closed family.</summary>
public abstract record VoterStep
{
    private VoterStep()
    {
    }

    /// <summary>Nothing is to be done.</summary>
    /// <param name="HasCopy">Somebody is there who has each write, too.</param>
    public sealed record Rest(bool HasCopy) : VoterStep;

    /// <summary>Shut these out: from then on they acknowledge nothing.</summary>
    public sealed record Shut(ValueList<string> Nodes) : VoterStep;

    /// <summary>Let these in again: nobody else is there.</summary>
    public sealed record Open(ValueList<string> Nodes) : VoterStep;

    /// <summary>Commit this record, and then let in who is new in it.</summary>
    public sealed record Commit(SyncRecord Record) : VoterStep;
}

/// <summary>Decides who may acknowledge writes: pure. A client's WAIT counts each replica, whichever that is. So only
/// those that the committed record names are let in, and one is taken off it when it is surely shut out, and somebody
/// else has all that it may have had alone. Whatever moment the primary is lost at, each write that a client waited for
/// is on one of the record's voters.</summary>
public static class RedisVoterMachine
{
    /// <summary>The next step.</summary>
    /// <param name="self">The primary.</param>
    /// <param name="record">What is committed. It is among its own voters until somebody has what it had when it was
    /// promoted.</param>
    /// <param name="others">All other nodes.</param>
    public static VoterStep Next(string self, SyncRecord record, ValueList<FollowerSeen> others)
    {
        var waiting = others.Where(one => one.IsWaiting && !record.Voters.Contains(one.Node))
            .Select(one => one.Node).ToList();
        if (waiting.Count > 0)
        {
            return Write(record, record.Voters.Concat(waiting));
        }

        var voters = others.Where(one => record.Voters.Contains(one.Node)).ToList();
        var sure = voters.Where(one => one is { IsOnline: true, ShutAt: null }).ToList();
        var gone = voters.Where(one => one is { IsGone: true, ShutAt: null }).Select(one => one.Node).ToValueList();
        if (gone.Count > 0 && sure.Count > 0)
        {
            return new VoterStep.Shut(gone);
        }

        var shut = voters.Where(one => one.ShutAt is not null).Select(one => one.Node).ToValueList();
        if (shut.Count > 0 && sure.Count == 0)
        {
            return new VoterStep.Open(shut);
        }

        var most = sure.Select(one => one.Acknowledged).DefaultIfEmpty().Max();
        var needless = voters.Where(one => one.ShutAt <= most).Select(one => one.Node)
            .Concat(record.Reached.Lsn <= most ? [self] : (string[])[])
            .Where(record.Voters.Contains).ToList();
        return sure.Count > 0 && needless.Count > 0
            ? Write(record, record.Voters.Except(needless, StringComparer.Ordinal))
            : new VoterStep.Rest(sure.Count > 0);
    }

    /// <summary>The record of a promotion. Its voters stay: what was acknowledged before is where it was, and the new
    /// primary has all of it.</summary>
    /// <param name="self">Who is promoted.</param>
    /// <param name="record">The record before; null for the first promotion.</param>
    /// <param name="identity">Which database it is.</param>
    /// <param name="offset">Where its log ends.</param>
    public static SyncRecord AtPromotion(string self, SyncRecord? record, ulong identity, ulong offset) => new(
        (record?.Serial ?? 0) + 1, identity, self, SyncRecord.Sorted([.. record?.Voters ?? [], self]), Needed: 1,
        new WalPosition((record?.Reached.Timeline ?? 0) + 1, offset));

    private static VoterStep.Commit Write(SyncRecord record, IEnumerable<string> voters) =>
        new(record with { Serial = record.Serial + 1, Voters = SyncRecord.Sorted(voters) });
}
