using Ha.Postgres.Server;
using Ha.Postgres.Settings;

namespace Ha.Postgres.Replication;

/// <summary>Leaves a primary that waits for no standby, and standbys that follow it asynchronously.</summary>
/// <remarks>The nodes' slots go too. Without the agent, nothing would drop the slot of a host that stays away, and its
/// WAL would fill the disk.</remarks>
internal static class PostgresHandBack
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    public static async Task<string> Run(PostgresServer server, CancellationToken cancel)
    {
        if (!server.DataDirectory.HasData)
        {
            return "";
        }

        var (cluster, primary) = (server.Facts.Cluster, server.Facts.Record?.Primary);
        var isRunning = server.Process.Find();
        server.Configure(
            ("synchronous_standby_names", null), ("synchronized_standby_slots", null), ("sync_replication_slots", null));

        // A standby site keeps following the other site, which has the slot of its leader.
        if (!server.Site.IsFollowing && (primary is null ? server.LastRole.WasPrimary : primary == cluster.Self))
        {
            server.SetPrimary(null, ("primary_slot_name", null));
            Delete(server, isRunning ? [] : ["standby.signal"]);
        }
        else if (primary is not null && !(server.Site.IsFollowing && server.Source == primary))
        {
            server.SetPrimary(cluster.AddressOf(server.Source ?? primary), ("primary_slot_name", null));
        }

        var slots = cluster.Nodes.Select(ServerConfiguration.SlotOf).ToList();
        Delete(server, isRunning ? [] : slots.Select(slot => $"pg_replslot/{slot}"));
        return isRunning ? await DropSlots(server, slots, cancel) : "";
    }

    // A standby reconnects to its slot until its own node has removed that setting.
    private static async Task<string> DropSlots(PostgresServer server, List<string> slots, CancellationToken cancel)
    {
        var own = $"from pg_replication_slots where slot_name in ({string.Join(',', slots.Select(slot => $"'{slot}'"))})";
        while (await server.Session(cancel) is { } session)
        {
            if (await session.QueryNumber($"select count(*) {own}", cancel) == 0)
            {
                return "";
            }

            await session.QueryNumber($"select count(pg_drop_replication_slot(slot_name)::text) {own} and not active", cancel);
            await Task.Delay(s_pause, server.Time, cancel);
        }

        return server.LastError;
    }

    private static void Delete(PostgresServer server, IEnumerable<string> names) => server.Account.Impersonate(() =>
    {
        foreach (var path in names.Select(name => Path.Combine(server.DataDirectory.Path, name)))
        {
            Action<string> delete =
                Directory.Exists(path) ? one => Directory.Delete(one, recursive: true) : File.Delete;
            delete(path);
        }
    });
}
