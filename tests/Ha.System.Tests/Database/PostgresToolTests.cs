using System.Diagnostics;
using System.Text.Json;
using Ha.Databases.Data;

namespace Ha.Tests.Database;

/// <summary>ha:postgresql together with Debian's Patroni and pgBackRest.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresToolTests
{
    [Fact, Requires(Need.Postgres, Need.Patroni)]
    public async Task A_running_Patroni_cluster_is_adopted_without_a_restart_or_a_copy()
    {
        const string startedAt = "select pg_postmaster_start_time()::text";
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        var (client, peer) = ($"127.0.77.1:{TestPorts.Next()}", $"http://127.0.77.1:{TestPorts.Next()}");
        using var etcd = Spawn(
            farm, "etcd", $"etcd --data-dir {farm.DataOf("etcd")} --listen-client-urls http://{client} --advertise-client-urls http://{client} "
            + $"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster default={peer}");
        using var first = await StartPatroni(farm, "n1", client);
        await farm.Until("the leader", async () => await farm.Ask("n1", "select pg_is_in_recovery()") == "False");
        using var second = await StartPatroni(farm, "n2", client);
        await farm.Until("the standby", async () => await farm.Ask("n1", "select sync_state from pg_stat_replication where application_name = 'n2'") == "sync");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        var started = (await farm.Ask("n1", startedAt), await farm.Ask("n2", startedAt));

        await ServerFarm.As("/usr/bin/env", "LC_ALL=C.UTF-8", "patronictl", "-c", $"{farm.DataOf("n1")}.yml", "pause", "--wait");
        foreach (var patroni in (Process[])[first, second])
        {
            await ServerFarm.As("/bin/kill", $"{patroni.Id}");
            await patroni.WaitForExitAsync();
        }

        foreach (var node in (string[])["n1", "n2"])
        {
            await File.WriteAllTextAsync($"{farm.DataOf(node)}.conf", $"include '{farm.DataOf(node)}/postgresql.conf'\n");
        }

        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        await farm.Order("n2", "monitor");
        await farm.Follows("n2", "n1");

        // As docs/postgresql.md says. The agents would treat Patroni's slot as that of a consumer which is away.
        const string patronisSlot = "from pg_replication_slots where slot_name = 'n2'";
        Task UntilSlots(string node, string count, string condition = "") => farm.Until(
            $"{count} such slots on {node}",
            async () => await farm.Ask(node, $"select count(*) {patronisSlot} {condition}") == count);

        await UntilSlots("n2", "1");
        await UntilSlots("n1", "1", "and not active");
        await farm.Ask("n1", $"select pg_drop_replication_slot(slot_name)::text {patronisSlot}");
        await UntilSlots("n2", "0");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "insert into t values (2); select 1");
        Assert.Equal(started, (await farm.Ask("n1", startedAt), await farm.Ask("n2", startedAt)));

        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Follows("n1", "n2");
        await farm.Healthy("n1", "n2");
        Assert.Equal("2", await farm.Ask("n2", "select count(*) from t"));
        Assert.DoesNotContain("copying", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres, Need.Pgbackrest)]
    public async Task A_standby_is_built_from_a_pgBackRest_backup_and_can_be_promoted()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        var config = farm.DataOf("pgbackrest.conf");
        await File.WriteAllTextAsync(config, $"""
            [global]
            repo1-path={farm.DataOf("repository")}
            lock-path={farm.DataOf("locks")}
            spool-path={farm.DataOf("spool")}
            log-level-file=off
            compress-type=lz4
            repo1-bundle=y
            start-fast=y
            [main]
            pg1-path={farm.DataOf("n1")}
            pg1-port={farm.Port}
            pg1-socket-path={farm.Folder}/run-n1

            """);
        var tool = $"pgbackrest --config={config} --stanza=main";
        farm.Set("n1", "archive_mode = on", $"archive_command = '{tool} archive-push %p'");
        farm.SetParameter("local_settings", "archive_*");
        farm.SetParameter("clone_command", $"{tool} --pg1-path=\"$HA_TARGET\" --type=standby restore");
        await farm.Done("n1", "start");
        farm.Cluster.SetOption("postgresql-accept-loss-db", "0 n1");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "set synchronous_commit = local; create table t as select 1 as i; select 1");
        await ServerFarm.As("/bin/sh", "-ec", $"{tool} stanza-create; {tool} --type=full backup");
        await farm.Ask("n1", "set synchronous_commit = local; insert into t values (2); select 1");

        await farm.Done("n2", "start");
        await farm.Follows("n2", "n1");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "insert into t values (3); select 1");
        Assert.Contains("restoring a backup with clone_command", farm.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("copying", farm.Log, StringComparison.Ordinal);
        await farm.Until("no restore_command", async () => await farm.Ask("n2", "show restore_command") == "");
        Assert.Empty(KeptData.List(farm.DataOf("n2")));

        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        Assert.Equal("3", await farm.Ask("n2", "select count(*) from t"));
    }

    private static async Task<Process> StartPatroni(ServerFarm farm, string node, string etcd)
    {
        var address = farm.Cluster.Of(node).AddressOf(node);
        var (api, server) = ($"{address}:{TestPorts.Next()}", $"{address}:{farm.Port}");
        var account = new { username = "postgres" };
        await ServerFarm.As("/bin/mkdir", $"{farm.Folder}/run-{node}");
        await File.WriteAllTextAsync($"{farm.DataOf(node)}.yml", JsonSerializer.Serialize(new
        {
            scope = "test",
            name = node,
            restapi = new { listen = api, connect_address = api },
            etcd3 = new { host = etcd },
            bootstrap = new { dcs = new { loop_wait = 1, ttl = 120, synchronous_mode = true } },
            postgresql = new
            {
                listen = server,
                connect_address = server,
                data_dir = farm.DataOf(node),
                bin_dir = ServerFarm.Programs,
                pgpass = $"{farm.DataOf(node)}.pgpass",
                authentication = new { superuser = account, replication = account },
                basebackup = new { checkpoint = "fast" },
                parameters = new { unix_socket_directories = $"{farm.Folder}/run-{node}", shared_buffers = "16MB" },
            },
            watchdog = new { mode = "off" },
        }));
        return Spawn(farm, node, $"patroni {farm.DataOf(node)}.yml");
    }

    // The farm kills every process whose command line names its directory.
    private static Process Spawn(ServerFarm farm, string name, string command) => Process.Start(
        "/usr/bin/setpriv",
        [
            "--reuid=postgres", "--regid=postgres", "--init-groups", "/bin/sh", "-c",
            $"cd {farm.Folder}; exec {command} > {name}.out 2>&1",
        ]);
}
