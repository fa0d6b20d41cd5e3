using System.Globalization;
using Ha.Databases;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres.Replication;

/// <summary>Carries out <see cref="SlotRules"/>: the primary publishes its slots, and the standbys copy them.</summary>
/// <remarks>The file <c>ha-slots</c> lists the slots that came from a primary. It is a stored format.</remarks>
internal sealed class ConsumerSlots(PostgresServer server)
{
    private const string KnownFile = "ha-slots", WaitSetting = "synchronized_standby_slots";

    // to_jsonb gives null for the columns that versions before 17 lack.
    private const string ListSql = """
        select string_agg(concat_ws(' ', slot_name,
          case when slot_type = 'physical' then 'Physical'
            when to_jsonb(s) ->> 'failover' = 'true' then 'Failover' else 'Logical' end,
          coalesce(div(restart_lsn - '0/0', size) * size, 0), coalesce(active_pid, 0),
          (to_jsonb(s) ->> 'synced' = 'true') is true,
          (wal_status = 'lost') is true, coalesce(s.xmin, catalog_xmin) is not null), ',' order by slot_name)
        from pg_replication_slots s, pg_size_bytes(current_setting('wal_segment_size')) size
        where not temporary and slot_name !~ '^pg_(\d+_sync_|conflict_detection)'
        """;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private Dictionary<string, long> _unusedSince = [];
    private long _ranAt;
    private bool _hasFailoverSlot;

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>See <see cref="ServerView.WhyUnready"/>.</summary>
    public string WhyUnready { get; private set; } = "";

    /// <summary>Discards the findings for the previous role.</summary>
    public void Reset() => (Warnings, WhyUnready, _ranAt) = ([], "", 0);

    /// <summary>Does the periodic work of a primary, or of a standby that streams.</summary>
    public async Task Reconcile(PostgresStatus status, CancellationToken cancel)
    {
        if (server.Time.GetElapsedTime(_ranAt) < s_interval || await server.Session(cancel) is not { } session)
        {
            return;
        }

        _ranAt = server.Time.GetTimestamp();
        try
        {
            var all = await List(session, cancel);
            server.LogicalSenders = [.. all.Where(slot => slot.Kind != SlotKind.Physical).Select(slot => slot.Process)];
            await Expire(session, all, status.Lsn, cancel);
            var slots = all.FindAll(IsConsumers);
            await (status.IsPrimary ? Publish(slots, cancel) : Copy(session, slots, cancel));
            await (status.IsPrimary ? PublishAbsent(all, cancel) : Task.CompletedTask);
        }
        catch (PostgresException e)
        {
            Warnings = [SafeText.Of($"the replication slots cannot be maintained: {e.MessageText}. {e.Hint}")];
        }
    }

    /// <summary>Keeps logical consumers from reading what the given standbys lack, which a failover could
    /// lose.</summary>
    public void HoldBackConsumers(IEnumerable<string> standbys)
    {
        var wanted = _hasFailoverSlot ? string.Join(',', standbys.Select(ServerConfiguration.SlotOf)) : "";
        if (ServerConfiguration.ValueOf(server.DataDirectory.Settings, WaitSetting) != wanted)
        {
            server.Configure((WaitSetting, wanted.Length > 0 ? wanted : null));
        }
    }

    private static async Task<List<Slot>> List(PostgresSession session, CancellationToken cancel) =>
    [
        .. from row in (await session.QueryText(ListSql, cancel)).Split(',', StringSplitOptions.RemoveEmptyEntries)
           let words = row.Split(' ')
           select new Slot(
               words[0], Enum.Parse<SlotKind>(words[1]), ulong.Parse(words[2], CultureInfo.InvariantCulture))
           {
               Process = int.Parse(words[3], CultureInfo.InvariantCulture),
               IsSynced = words[4] == "t",
               IsLost = words[5] == "t",
               HoldsRows = words[6] == "t",
           },
    ];

    private static bool HasPrefix(Slot slot, string prefix) =>
        slot.Kind == SlotKind.Physical && slot.Name.StartsWith(prefix, StringComparison.Ordinal);

    private bool IsConsumers(Slot slot) =>
        !HasPrefix(slot, ServerConfiguration.SlotPrefix)
            && !SettingDigests.Matches(server.Settings.IgnoredSlots, slot.Name);

    private async Task Publish(List<Slot> slots, CancellationToken cancel)
    {
        var facts = server.Facts;
        _hasFailoverSlot = slots.Exists(slot => slot.Kind == SlotKind.Failover);
        Remember(slots, slots);
        var isNewPrimary = facts.OptionOfPrimary(DatabaseNames.Slots) is null;
        var missing = SlotRules.Missing(facts.Option(DatabaseNames.Slots), isNewPrimary, slots)
            .FindAll(name => !SettingDigests.Matches(server.Settings.IgnoredSlots, name));
        Warnings = [.. slots.Select(SlotRules.ProblemOf), .. missing.Select(SlotRules.ProblemOfMissing)];
        var texts = slots.Where(slot => !slot.IsLost).Select(slot => slot.Text)
            .Concat(missing.Select(name => SlotRules.MissingMark + name)).DefaultIfEmpty("-");
        await facts.PublishOption(DatabaseNames.Slots, string.Join(' ', texts), cancel);
    }

    private Task<string> PublishAbsent(List<Slot> all, CancellationToken cancel)
    {
        var absent = server.Followers.Where(node => all.Exists(slot =>
            slot is { Process: 0, From: > 0, IsLost: false } && slot.Name == ServerConfiguration.SlotOf(node)));
        return server.Facts.UpdateOption(DatabaseNames.Absent, _ => string.Join(' ', absent), cancel);
    }

    private async Task Copy(PostgresSession session, List<Slot> own, CancellationToken cancel)
    {
        HoldBackConsumers([]);
        if (server.Facts.OptionOfPrimary(DatabaseNames.Slots) is not { } text)
        {
            return;
        }

        var primary = Slot.ParseAll(text);
        var known = Remember(primary, own);
        _hasFailoverSlot = primary.Exists(slot => slot.Kind == SlotKind.Failover);
        if (_hasFailoverSlot && server.Source == server.Facts.Record?.Primary
            && server.LastStatus is { IsDelayed: false })
        {
            const string feedback = "hot_standby_feedback";
            var shared = server.Settings.Shared.Values;

            // Before PostgreSQL 17.6, the postmaster exits if it must synchronize slots at a lower wal_level.
            var canSync = await session.QueryBool("select current_setting('wal_level') = 'logical'", cancel);
            server.Configure(
                ("sync_replication_slots", canSync ? "on" : null), (feedback, shared.GetValueOrDefault(feedback) ?? "on"));
        }

        foreach (var change in SlotRules.Changes(primary, own, known).ToList())
        {
            await session.Execute($"select ({change})::text", s_timeout, cancel);
            own = await List(session, cancel);
        }

        WhyUnready = SlotRules.WhyUnready(primary, own);
        Warnings =
        [
            .. own.Where(slot =>
                slot is { Kind: not SlotKind.Physical, IsSynced: false, Process: 0 } && known.Contains(slot.Name))
                .Select(slot => $"the logical replication slot {slot.Name} has stayed on this former primary, and retains WAL. Drop it here, and set its consumer up again on the primary"),
        ];
    }

    private List<string> Remember(List<Slot> primary, List<Slot> own)
    {
        var before = server.DataDirectory.ReadText(KnownFile).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var known = before.Intersect(own.Select(slot => slot.Name)).Union(primary.Select(slot => slot.Name))
            .Order(StringComparer.Ordinal).ToList();
        if (!known.SequenceEqual(before) && server.DiskWarning().Length == 0)
        {
            server.DataDirectory.Write(KnownFile, string.Join('\n', known));
        }

        return known;
    }

    private async Task Expire(PostgresSession session, List<Slot> all, ulong end, CancellationToken cancel)
    {
        var isPrimary = server.LastStatus is { IsPrimary: true };
        var unused = all.FindAll(slot => slot.Process == 0
            && (HasPrefix(slot, ServerConfiguration.SlotPrefix)
                || (isPrimary && HasPrefix(slot, UpstreamProbe.SlotPrefix))));
        _unusedSince =
            unused.ToDictionary(slot => slot.Name, slot => _unusedSince.GetValueOrDefault(slot.Name, _ranAt));
        foreach (var slot in unused)
        {
            var free = server.Account.Impersonate(() => new DriveInfo($"{server.Settings.Data}/pg_wal").AvailableFreeSpace);
            if (SlotRules.WhyExpired(
                slot, server.Time.GetElapsedTime(_unusedSince[slot.Name]), end, free) is [_, ..] why)
            {
                await session.Execute($"select pg_drop_replication_slot('{slot.Name}')", s_timeout, cancel);
                await Announce($"dropped the unused replication slot {slot.Name}, because {why}. Its standby may need a new copy when it returns", cancel);
            }
        }
    }

    private Task<string> Announce(string text, CancellationToken cancel)
    {
        server.Log(text);
        return server.Facts.PublishEvent(text, cancel);
    }
}
