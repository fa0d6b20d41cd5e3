using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>Looks after a primary: its list of synchronous standbys, its slots, and that old primaries can be rewound
/// to it.</summary>
internal sealed class PrimaryCare(ServerScene scene)
{
    // All processes of the server have read a new list by then, or are not running at all.
    private static readonly TimeSpan s_takeUpDelay = TimeSpan.FromMilliseconds(300);

    // Clients come back in this time after a promotion, and each needs a process of the server: all else waits.
    private static readonly TimeSpan s_clientsFirst = TimeSpan.FromMilliseconds(300);

    // A list that is good enough stays for so long after a promotion.
    private static readonly TimeSpan s_listRest = TimeSpan.FromSeconds(1);

    // A slot that the server gave up is needed when its standby comes back.
    private static readonly TimeSpan s_slotInterval = TimeSpan.FromSeconds(10);

    private SyncList? _obeyed;
    private ulong? _obeyedFrom;
    private long _changedAt;
    private long? _promotedAt;
    private Task? _checkpoint;
    private ValueList<string> _slotsFor = [];
    private long _slotsAt;
    private string _exceptions = "";

    /// <summary>The server was promoted, and obeys this list; null where the program found it so.</summary>
    public void Begin(SyncList? list)
    {
        (_obeyed, _obeyedFrom, _changedAt, _checkpoint, _slotsFor) = (list, null, scene.Time.GetTimestamp(), null, []);
        _promotedAt = list is null ? null : _changedAt;
    }

    /// <summary>It was promoted a moment ago, and its clients come back.</summary>
    public bool IsLettingIn => IsWithin(s_clientsFirst);

    /// <summary>One round.</summary>
    /// <param name="look">What the server just said.</param>
    /// <param name="timeline">Its timeline.</param>
    /// <param name="cancel">Ends it.</param>
    /// <returns>What a person should know; empty for nothing.</returns>
    public async Task<string> Step(ServerLook look, int timeline, CancellationToken cancel)
    {
        await Rarely(cancel).ConfigureAwait(false);
        await Ready(timeline, cancel).ConfigureAwait(false);
        var notes = (string[])[await List(look, cancel).ConfigureAwait(false), scene.KeepCommits(look), _exceptions];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    // Slots for all other nodes, so that a standby that was away finds the log that it needs; and whose commits do not
    // wait.
    private async Task Rarely(CancellationToken cancel)
    {
        var cluster = scene.Facts.Cluster;
        var nodes = cluster.Nodes.Where(node => node != cluster.Self).ToValueList();
        if ((nodes == _slotsFor && scene.Time.GetElapsedTime(_slotsAt) < s_slotInterval)
            || await scene.Session(cancel).ConfigureAwait(false) is not { } session)
        {
            return;
        }

        await session.Do(SlotsText(nodes), TimeSpan.FromSeconds(5), cancel).ConfigureAwait(false);
        (_slotsFor, _slotsAt) = (nodes, scene.Time.GetTimestamp());
        var exceptions = scene.Settings.Rule.Needed == 0 ? ""
            : await session.Text(CommitChecks.ExceptionsText, cancel).ConfigureAwait(false);
        _exceptions = exceptions.Length == 0 ? "" : $"acknowledges without a copy what comes from {exceptions}";
    }

    /// <summary>Makes the slots of nodes that have none, and drops those that nobody uses any more, or from which the
    /// server took the log that they kept: such a one never keeps anything again. Works on a standby, too: there a new
    /// slot holds nothing back before it is used.</summary>
    public static string SlotsText(ValueList<string> nodes)
    {
        var names = string.Join(',', nodes.Select(node => $"'{ServerConfiguration.SlotOf(node)}'"));
        var text = $"select pg_drop_replication_slot(slot_name) from pg_replication_slots where {ServerConfiguration.OwnSlots} "
            + $"and not active and (slot_name not in ({(names.Length > 0 ? names : "''")}) or wal_status = 'lost');";
        return text + (names.Length == 0 ? "" : " select pg_create_physical_replication_slot(name) from unnest(array["
            + $"{names}]) as name where not exists (select from pg_replication_slots where slot_name = name)");
    }

    // Its control file names the new timeline only after a checkpoint, and pg_rewind goes by that.
    private async Task Ready(int timeline, CancellationToken cancel)
    {
        var fork = scene.Folder.ForkOf(timeline);
        _checkpoint ??= Checkpoint();
        await scene.Facts.SayPrimary(fork, _checkpoint.IsCompletedSuccessfully, cancel).ConfigureAwait(false);
        if (_checkpoint.IsFaulted)
        {
            _checkpoint = null;
        }
    }

    private async Task Checkpoint()
    {
        using var session = await ServerSession.Open(scene.Settings, scene.Account, "ha:postgresql checkpoint").ConfigureAwait(false);
        await session.Do("checkpoint", TimeSpan.FromMinutes(10), CancellationToken.None).ConfigureAwait(false);
    }

    private bool IsWithin(TimeSpan time) => _promotedAt is { } at && scene.Time.GetElapsedTime(at) < time;

    private async Task<string> List(ServerLook look, CancellationToken cancel)
    {
        var (facts, cluster) = (scene.Facts, scene.Facts.Cluster);
        if (facts.Record is not { } record || record.Primary != cluster.Self)
        {
            return "";
        }

        _obeyed ??= SyncList.Parse(look.SyncNames);
        if (_obeyedFrom is null && look.SyncNames == _obeyed.Text
            && scene.Time.GetElapsedTime(_changedAt) > s_takeUpDelay)
        {
            _obeyedFrom = look.Lsn;
        }

        var members = cluster.Members;
        var view = new SyncView(
            cluster.Self, scene.Settings.Rule, record, _obeyed, _obeyedFrom, look.Lsn,
            look.Standbys
                .Select(standby => new StandbySeen(
                    standby.Name, standby.State == "streaming" && members.Contains(standby.Name), standby.Flushed))
                .ToValueList(),
            IsWithin(s_listRest));
        switch (SyncListMachine.Next(view))
        {
            case SyncStep.Commit commit:
                var error = await facts.Write(record, commit.Record, cancel).ConfigureAwait(false);
                return error.Length > 0 ? $"the list of synchronous standbys could not be committed: {error}" : "";
            case SyncStep.Obey obey:
                scene.Log($"waits for {(obey.List.Text.Length > 0 ? obey.List.Text : "no standby")} from now on");
                scene.Configure(("synchronous_standby_names", obey.List.Text));
                (_obeyed, _obeyedFrom, _changedAt) = (obey.List, null, scene.Time.GetTimestamp());
                return "";
            case SyncStep.Rest rest:
                await Reached(record, look, cancel).ConfigureAwait(false);
                return rest.Note;
            default:
                return "";
        }
    }

    // Without a promise the bound on loss rests on how far the log was known to reach.
    private async Task Reached(SyncRecord record, ServerLook look, CancellationToken cancel)
    {
        if (record.Needed == 0 && scene.Settings.MaxLoss is { } bound
            && look.Lsn > record.Reached.Lsn + (bound / 2))
        {
            await scene.Facts.Write(
                record,
                record with
                {
                    Serial = record.Serial + 1,
                    Reached = new WalPosition(scene.Folder.LatestTimeline(), look.Lsn),
                },
                cancel).ConfigureAwait(false);
        }
    }
}
