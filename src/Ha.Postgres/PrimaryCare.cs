using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>The periodic work on a primary: maintains <c>synchronous_standby_names</c> and the replication slots, and
/// runs the checkpoint that pg_rewind needs after a promotion.</summary>
internal sealed class PrimaryCare(ServerScene scene)
{
    // After this time, every server process is assumed to have reloaded synchronous_standby_names or to be idle.
    private static readonly TimeSpan s_takeUpDelay = TimeSpan.FromMilliseconds(300);

    // Background work pauses for this long after a promotion, while clients reconnect and the server forks a backend
    // for each.
    private static readonly TimeSpan s_clientsFirst = TimeSpan.FromMilliseconds(300);

    // After a promotion, the list of synchronous standbys is left unchanged for this long if enough of them are
    // streaming.
    private static readonly TimeSpan s_listRest = TimeSpan.FromSeconds(1);

    // How often slots are checked. A slot that the server has invalidated must be recreated before its standby returns.
    private static readonly TimeSpan s_slotInterval = TimeSpan.FromSeconds(10);

    private SyncList? _obeyed;
    private ulong? _obeyedFrom;
    private long _changedAt;
    private long? _promotedAt;
    private Task? _checkpoint;
    private ValueList<string> _slotsFor = [];
    private long _slotsAt;
    private string _exceptions = "";

    /// <summary>Resets the state after a promotion. The argument is the list of synchronous standbys in effect, or null
    /// if the daemon found the server already running.</summary>
    public void Begin(SyncList? list)
    {
        (_obeyed, _obeyedFrom, _changedAt, _checkpoint, _slotsFor) = (list, null, scene.Time.GetTimestamp(), null, []);
        _promotedAt = list is null ? null : _changedAt;
    }

    /// <summary>True shortly after a promotion, while clients are reconnecting.</summary>
    public bool IsLettingIn => IsWithin(s_clientsFirst);

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Step(ServerLook look, int timeline, CancellationToken cancel)
    {
        await Rarely(cancel);
        await Ready(timeline, cancel);
        var notes = (string[])[await List(look, cancel), scene.KeepCommits(look), _exceptions];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    // Periodically ensures a replication slot for every other node, so that a returning standby finds the WAL it needs.
    // Also checks for roles and databases that override synchronous_commit.
    private async Task Rarely(CancellationToken cancel)
    {
        var cluster = scene.Facts.Cluster;
        var nodes = cluster.Nodes.Where(node => node != cluster.Self).ToValueList();
        if ((nodes == _slotsFor && scene.Time.GetElapsedTime(_slotsAt) < s_slotInterval)
            || await scene.Session(cancel) is not { } session)
        {
            return;
        }

        await session.Do(SlotsText(nodes), TimeSpan.FromSeconds(5), cancel);
        (_slotsFor, _slotsAt) = (nodes, scene.Time.GetTimestamp());
        var exceptions = scene.Settings.Rule.Needed == 0 ? ""
            : await session.Text(CommitChecks.ExceptionsText, cancel);
        _exceptions = exceptions.Length == 0 ? "" : $"acknowledges without a copy what comes from {exceptions}";
    }

    /// <summary>Returns SQL that creates the missing replication slots for the given nodes, after dropping inactive
    /// slots that belong to no node or are invalidated ("lost"), since those never retain WAL again. It also works on a
    /// standby, where a new slot retains no WAL until it is used.</summary>
    public static string SlotsText(ValueList<string> nodes)
    {
        var names = string.Join(',', nodes.Select(node => $"'{ServerConfiguration.SlotOf(node)}'"));
        var text = $"select pg_drop_replication_slot(slot_name) from pg_replication_slots where {ServerConfiguration.OwnSlots} "
            + $"and not active and (slot_name not in ({(names.Length > 0 ? names : "''")}) or wal_status = 'lost');";
        return text + (names.Length == 0 ? "" : " select pg_create_physical_replication_slot(name) from unnest(array["
            + $"{names}]) as name where not exists (select from pg_replication_slots where slot_name = name)");
    }

    // Runs a checkpoint and publishes when it is done. pg_rewind reads the timeline from the control file, which shows
    // a new timeline only after a checkpoint.
    private async Task Ready(int timeline, CancellationToken cancel)
    {
        var fork = scene.Folder.ForkOf(timeline);
        _checkpoint ??= Checkpoint();
        await scene.Facts.SayPrimary(fork, _checkpoint.IsCompletedSuccessfully, cancel);
        if (_checkpoint.IsFaulted)
        {
            _checkpoint = null;
        }
    }

    private async Task Checkpoint()
    {
        using var session = await ServerSession.Open(scene.Settings, scene.Account, "ha:postgresql checkpoint");
        await session.Do("checkpoint", TimeSpan.FromMinutes(10), CancellationToken.None);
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
                var error = await facts.Write(record, commit.Record, cancel);
                return error.Length > 0 ? $"the list of synchronous standbys could not be committed: {error}" : "";
            case SyncStep.Obey obey:
                scene.Log($"waits for {(obey.List.Text.Length > 0 ? obey.List.Text : "no standby")} from now on");
                scene.Configure(("synchronous_standby_names", obey.List.Text));
                (_obeyed, _obeyedFrom, _changedAt) = (obey.List, null, scene.Time.GetTimestamp());
                return "";
            case SyncStep.Rest rest:
                await Reached(record, look, cancel);
                return rest.Note;
            default:
                return "";
        }
    }

    // With asynchronous replication, max_loss is checked against the WAL position in the sync record, so that position
    // is updated regularly.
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
                cancel);
        }
    }
}
