using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.InformationBase.Model;

namespace Ha.Postgres.Replication;

/// <summary>A value of <c>synchronous_standby_names</c>.</summary>
/// <param name="Standbys">The names of the listed standbys.</param>
/// <param name="Needed">How many of them each commit waits for.</param>
public sealed record SyncList(ValueList<string> Standbys, int Needed)
{
    /// <summary>The empty list, with which commits wait for no standby.</summary>
    public static readonly SyncList None = new([], 0);

    /// <summary>The list in the syntax of <c>synchronous_standby_names</c>, such as <c>ANY 1 ("n2","n3")</c>.</summary>
    public string Text => Needed == 0 || Standbys.IsEmpty
        ? ""
        : string.Create(CultureInfo.InvariantCulture, $"ANY {Needed} ({string.Join(',', Standbys.Select(Quoted))})");

    /// <summary>Parses the format of <see cref="Text"/>. Returns <see cref="None"/> for any other text.</summary>
    public static SyncList Parse(string text)
    {
        if (text.Split(' ', 3) is not ["ANY", var number, ['(', .., ')'] names]
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var needed))
        {
            return None;
        }

        var voters = new List<string>();
        for (var at = 1; at < names.Length && names[at] == '"'; at++)
        {
            // A doubled quote is an escaped quote within the name.
            var begin = ++at;
            while (at < names.Length && (names[at] != '"' || names[(at + 1)..].StartsWith('"')))
            {
                at += names[at] == '"' ? 2 : 1;
            }

            voters.Add(names[begin..Math.Min(at, names.Length)].Replace("\"\"", "\"", StringComparison.Ordinal));
            at++;
        }

        return new SyncList(SyncRecord.Sorted(voters), needed);
    }

    /// <summary>True if commits under this list have at least the copies that the record states.</summary>
    public bool Keeps(SyncRecord record) => Needed >= record.Needed && Standbys.All(record.SyncStandbys.Contains);

    private static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}

/// <summary>The configured requirement for synchronous replication.</summary>
/// <param name="Needed">The number of standbys that must have a transaction before it is acknowledged.</param>
/// <param name="ContinuesWithoutStandbys">True if, with too few standbys, the primary continues with fewer copies and a
/// warning instead of blocking commits.</param>
public sealed record SyncRule(int Needed, bool ContinuesWithoutStandbys);

/// <summary>The primary's view of a connected standby.</summary>
/// <param name="IsStreaming">True if the standby is streaming and the cluster reaches its host.</param>
/// <param name="Flushed">The LSN up to which the standby has flushed WAL.</param>
/// <param name="Priority">See <see cref="DatabaseNames.SyncPriority"/>.</param>
public sealed record StandbyView(string Node, bool IsStreaming, ulong Flushed, int Priority = 0);

/// <summary>The input of <see cref="SyncListMachine"/>.</summary>
/// <param name="Self">The primary's node name.</param>
/// <param name="Rule">The configured requirement.</param>
/// <param name="Record">The committed sync record.</param>
/// <param name="Applied">The list of synchronous standbys that is set in the server.</param>
/// <param name="AppliedFrom">The LSN from which all commits were acknowledged under <paramref name="Applied"/>; null
/// while the server may not have reloaded that list yet.</param>
/// <param name="At">The primary's current LSN.</param>
/// <param name="Standbys">The connected standbys.</param>
/// <param name="IsNew">True shortly after the promotion.</param>
public sealed record SyncView(
    string Self, SyncRule Rule, SyncRecord Record, SyncList Applied, ulong? AppliedFrom, ulong At,
    ValueList<StandbyView> Standbys, bool IsNew = false)
{
    /// <summary>The standbys that stream, but that the administrator has excluded from the list.</summary>
    public ValueList<string> Excluded { get; init; }

    /// <summary>How long commits have been waiting while no listed standby has flushed any WAL.</summary>
    public TimeSpan Stall { get; init; }

    /// <summary>True if enough listed standbys are streaming for commits to complete.</summary>
    public bool HasEnoughStandbys => Applied.Needed
        <= Standbys.Count(standby => standby.IsStreaming && Applied.Standbys.Contains(standby.Node));
}

/// <summary>The next step that <see cref="SyncListMachine"/> asks the primary to take.</summary>
public closed record SyncStep
{
    /// <summary>Do nothing. <paramref name="Note"/> is a warning for the administrator, or empty.</summary>
    public sealed record Idle(string Note) : SyncStep;

    /// <summary>Commit this sync record to the replicated log.</summary>
    public sealed record Commit(SyncRecord Record) : SyncStep;

    /// <summary>Set <c>synchronous_standby_names</c> to this list.</summary>
    public sealed record Apply(SyncList List) : SyncStep;
}

/// <summary>Pure logic that adapts <c>synchronous_standby_names</c> to the connected standbys. The setting never
/// guarantees less than the committed <see cref="SyncRecord"/> states. So whenever the primary fails, every
/// acknowledged transaction is on at least <c>Needed</c> of the standbys listed in that record.</summary>
public static class SyncListMachine
{
    /// <summary>The stall after which a primary that may continue alone does so. The server itself lists a standby
    /// behind a broken link as streaming until <c>wal_sender_timeout</c>, which is a minute by default.</summary>
    public static readonly TimeSpan StallLimit = TimeSpan.FromSeconds(5);

    /// <summary>Returns the primary's next step.</summary>
    public static SyncStep Next(SyncView view)
    {
        // Leave the list alone while clients reconnect after a promotion. A change makes every server process reload,
        // and would often be reverted because the old primary returns quickly.
        if (view is { IsNew: true, HasEnoughStandbys: true })
        {
            return new SyncStep.Idle("");
        }

        var wanted = DesiredList(view);
        var record = view.Record;

        // A change that weakens the guarantee (more standbys may acknowledge, or fewer must) is committed to the sync
        // record before the server applies it.
        var wider = SyncRecord.Sorted(record.SyncStandbys.Concat(wanted.Standbys));
        var fewer = Math.Min(record.Needed, wanted.Needed);
        if (wider != record.SyncStandbys || fewer != record.Needed)
        {
            return Write(view, wider, fewer);
        }

        if (view.Applied != wanted)
        {
            return new SyncStep.Apply(wanted);
        }

        // A change that strengthens the guarantee (fewer standbys may acknowledge, or more must) is committed only once
        // the listed standbys have all previously acknowledged transactions.
        var connected = view.Standbys.Count(standby => standby.IsStreaming && wanted.Standbys.Contains(standby.Node));
        if (record.SyncStandbys != wanted.Standbys || record.Needed != wanted.Needed)
        {
            return view.AppliedFrom is { } from && HaveAll(view, wanted, from)
                ? Write(view, wanted.Standbys, wanted.Needed)
                : new SyncStep.Idle(connected < wanted.Needed ? Shortage(view, wanted, connected)
                    : $"the list of synchronous standbys is changing, and the change completes when the standbys in the new list ({PromotionChecks.Names(wanted.Standbys)}) have caught up");
        }

        return new SyncStep.Idle(
            wanted.Needed < view.Rule.Needed
                ? $"commits wait for {wanted.Needed} standbys instead of the configured {view.Rule.Needed}, because too few are connected"
                : connected < wanted.Needed ? Shortage(view, wanted, connected) : "");
    }

    // An excluded standby stays in the list, and acknowledges commits, until another one can replace it.
    private static string Shortage(SyncView view, SyncList list, int connected) =>
        list.Standbys.Where(view.Excluded.Contains).ToList() is var kept && connected + kept.Count >= list.Needed
            ? $"commits still wait for {string.Join(", ", kept)}, despite the 'no-sync' mark (set with 'ha db mark'), because too few other standbys are connected. "
                + $"The mark takes effect when at least {list.Needed} of the unmarked standbys can acknowledge commits"
            : list.Standbys.Count == 1 && connected + kept.Count == 0
            ? $"commits are blocked: they need the standby {list.Standbys[0]} to acknowledge them, and it is not connected. Start or reconnect that standby"
            : $"commits are blocked: they need {list.Needed} of the standbys {string.Join(", ", list.Standbys)} to acknowledge them, and {connected + kept.Count} "
                + $"{(connected + kept.Count == 1 ? "is" : "are")} connected. Start or reconnect the missing standbys";

    /// <summary>Returns the initial list for a newly promoted server. It names all other nodes, so that no transaction
    /// is acknowledged with fewer copies than before, whichever standby reconnects first.</summary>
    public static SyncList AtPromotion(string self, SyncRecord record, SyncRule rule, ValueList<string> nodes)
    {
        var others = SyncRecord.Sorted(
            nodes.Concat(record.SyncStandbys).Append(record.Primary).Where(node => node != self));
        var needed = rule.ContinuesWithoutStandbys ? record.Needed : Math.Max(record.Needed, rule.Needed);
        return needed == 0 || others.IsEmpty ? SyncList.None : new SyncList(others, Math.Min(needed, others.Count));
    }

    /// <summary>Returns the <see cref="SyncRecord"/> for a promotion. It keeps the previous synchronous standbys and
    /// never raises the number of copies, because previously acknowledged transactions are still only on those
    /// nodes. If there are none, as after <c>ha db adopt</c>, the data is only on the new primary. It is then listed
    /// itself, so that the other nodes alone are not enough for a promotion.</summary>
    public static SyncRecord PromotionRecord(string self, SyncRecord record, SyncList list, WalPosition at) =>
        record with
    {
        Serial = record.Serial + 1,
        Primary = self,
        SyncStandbys = SyncRecord.Sorted(
            record.SyncStandbys.DefaultIfEmpty(self).Concat(list.Standbys)),
        Needed = Math.Min(record.Needed, list.Needed),
        Reached = at,
    };

    private static SyncStep.Commit Write(SyncView view, ValueList<string> voters, int needed) => new(view.Record with
    {
        Serial = view.Record.Serial + 1,
        SyncStandbys = voters,
        Needed = needed,
        Reached = view.Record.Reached with { Lsn = Math.Max(view.Record.Reached.Lsn, view.At) },
    });

    // Returns the desired list: the streaming standbys that have caught up to the LSN at which the current list took
    // effect, unless enough of them have a higher priority. If there are too few and the rule requires commits to wait,
    // the currently listed standbys are included too.
    private static SyncList DesiredList(SyncView view)
    {
        var usable = view.Standbys
            .Where(standby => standby.IsStreaming && standby.Node != view.Self && IsCaughtUp(view, standby))
            .Where(standby => !BlocksCommits(view, standby)).ToList();
        bool IsOutranked(StandbyView standby) =>
            view.Rule.Needed > 0 && usable.Count(other => other.Priority > standby.Priority) >= view.Rule.Needed;
        var present = SyncRecord.Sorted(usable.Where(standby => !IsOutranked(standby)).Select(standby => standby.Node));
        if (view.Rule.Needed == 0)
        {
            return new SyncList(present, 0);
        }

        if (present.Count >= view.Rule.Needed)
        {
            return new SyncList(present, view.Rule.Needed);
        }

        if (view.Rule.ContinuesWithoutStandbys)
        {
            return new SyncList(present, present.Count);
        }

        var names = SyncRecord.Sorted(view.Applied.Standbys.Concat(present).Where(node => node != view.Self));
        return new SyncList(names, Math.Min(view.Rule.Needed, Math.Max(names.Count, view.Applied.Needed)));
    }

    private static bool BlocksCommits(SyncView view, StandbyView standby) =>
        view.Stall >= StallLimit && standby.Flushed < view.At && (view.Rule.ContinuesWithoutStandbys
            || view.Standbys.Any(other =>
                other.IsStreaming && other.Priority < standby.Priority && other.Flushed > standby.Flushed));

    private static bool IsCaughtUp(SyncView view, StandbyView standby) =>
        standby.Flushed >= (view.AppliedFrom ?? view.At) || view.Applied.Standbys.Contains(standby.Node);

    private static bool HaveAll(SyncView view, SyncList wanted, ulong from) => wanted.Standbys.All(node =>
        view.Standbys.Any(standby => standby.Node == node && standby.IsStreaming && standby.Flushed >= from));
}
