namespace Ha.Tests.Database;

/// <summary>Full disks, promotions that fail, and settings with which a server does not start.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresRollbackTests
{
    [Fact, Requires(Need.Root, Need.Postgres)]
    public async Task The_old_primary_takes_its_role_back_from_a_candidate_with_a_full_disk()
    {
        using var farm = await Start(smallDisk: "n2");
        SmallDisk.Fill(farm.DataOf("n2"));
        await farm.Reports("n1", "n2 is not, because the disk of");
        await farm.Done("n1", "demote");
        Assert.NotEqual(0, (await farm.Order("n2", "promote")).Code);
        await TakesRoleBack(farm);
    }

    [Fact, Requires(Need.Root, Need.Postgres)]
    public async Task The_record_is_restored_if_there_is_no_room_for_the_new_timeline()
    {
        using var farm = await Start(smallDisk: "n2");
        await ServerFarm.As("/bin/sh", "-c", $"head -c 1M /dev/zero > {farm.DataOf("n2")}/spare");
        SmallDisk.Fill(farm.DataOf("n2"));
        File.Delete($"{farm.DataOf("n2")}/spare");
        await farm.Done("n1", "demote");
        Assert.NotEqual(0, (await farm.Order("n2", "promote")).Code);
        Assert.Contains("the promotion was taken back", farm.Log, StringComparison.Ordinal);
        await TakesRoleBack(farm);
    }

    [Fact, Requires(Need.Root, Need.Postgres)]
    public async Task A_primary_with_a_full_disk_hands_over_and_rejoins_when_it_has_room()
    {
        using var farm = await Start(smallDisk: "n1");
        SmallDisk.Fill(farm.DataOf("n1"));
        await farm.Until("the handover", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "-3"));
        await farm.Reports("n1", "accepts no writes");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        Assert.Equal("2", await farm.Ask("n2", "insert into t values (2); select count(*) from t"));
        SmallDisk.Free(farm.DataOf("n1"));
        await farm.Follows("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_missing_certificate_reaches_no_server()
    {
        using var farm = await Start();
        farm.SetParameter("settings", "ssl = on\nssl_cert_file = '/etc/ssl/shop.pme'");
        await Task.WhenAll(farm.Reports("n1", "shop.pme"), farm.Reports("n2", "shop.pme"));
        Assert.DoesNotContain("shop.pme", AutoFile(farm, "n1") + AutoFile(farm, "n2"), StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_file_with_which_the_server_could_not_start_again_is_reported_before_a_switchover()
    {
        using var farm = await Start();
        await farm.Healthy("n1", "n2");
        await File.AppendAllTextAsync($"{farm.DataOf("n1")}.conf", "ssl = on\nssl_cert_file = '/etc/ssl/shop.pme'\n");
        await farm.Reports("n1", "the server would not start");
        await farm.Until("the mark", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-unready-db") is not null));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_primary_without_the_database_postgres_keeps_running_and_can_be_replaced()
    {
        using var farm = await Start();
        await farm.Ask("n1", "create database shop");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "drop database postgres with (force)", database: "shop");
        await farm.Reports("n1", "the database postgres does not exist");
        await farm.Ask("n1", "create database other", database: "shop");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_corrected_data_directory_takes_effect_at_once_if_no_server_has_started()
    {
        using var farm = await Start();
        await Task.WhenAll(farm.Done("n2", "stop"), farm.Done("n1", "stop"));
        farm.Typo = "-mistyped";
        await farm.Done("n1", "start");
        farm.Typo = "";
        await farm.Done("n1", "reload-agent");
        Assert.Equal(7, (await farm.Order("n1", "monitor")).Code);
        await farm.Done("n1", "start");
        await farm.Until("the data", async () => await farm.Ask("n1", "select count(*) from t") == "1");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_others_could_not_reach_is_no_target_for_a_switchover()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        farm.Set("n2", "listen_addresses = '127.0.77.102'");
        await farm.Done("n2", "start");
        farm.Cluster.SetOption("/vip", "192.0.2.100");
        await farm.Reports("n1", "cannot connect to its server");
        await farm.Until("both marks", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-rejected-by-db") == "n2"
            && farm.Cluster.Attribute("n2", "postgresql-unready-db") is not null));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_primary_that_does_not_listen_on_its_virtual_IP_hands_over()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        farm.Set("n2", "listen_addresses = '127.0.77.2, 127.0.77.100'");
        await farm.Done("n2", "start");
        farm.Cluster.SetOption("/vip", "127.0.77.100");
        await farm.Until("the handover", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "-3"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_new_replication_user_takes_effect_only_when_it_can_log_in()
    {
        using var farm = await Start();
        var sender = await farm.Ask("n1", "select pid from pg_stat_replication");
        farm.SetParameter("replication_user", "other");
        await Task.WhenAll(farm.Done("n1", "reload-agent"), farm.Done("n2", "reload-agent"));
        const string warning = "replication_user is not in effect";
        await Task.WhenAll(farm.Reports("n1", warning), farm.Reports("n2", warning));
        Assert.Equal(sender, await farm.Ask("n1", "select pid from pg_stat_replication where application_name = 'n2'"));

        await farm.Ask("n1", "create role other login superuser");
        await farm.Healthy("n1", "n2");
        await farm.Until("the new user", async () => (await farm.Order("n2", "monitor")).Code == 0
            && await farm.Ask("n1", "select usename from pg_stat_replication where application_name = 'n2'") == "other");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Commits_do_not_wait_for_a_standby_whose_link_loses_packets()
    {
        using var farm = await Start();
        farm.Cluster.SetOption("/lossy", "n2");
        await farm.Until("no standby", async () => await farm.Ask("n1", "show synchronous_standby_names") == "");
        Assert.Equal(0, farm.Record!.Needed);
        farm.Cluster.SetOption("/lossy", "");
        await farm.Follows("n2", "n1");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_gets_a_change_first_and_returns_to_the_settings_with_which_it_started()
    {
        using var farm = await Start();
        await farm.Healthy("n1", "n2");
        farm.SetParameter("settings", "listen_addresses = '192.0.2.1'");
        await farm.Until("the change on n1", async () =>
        {
            await Task.WhenAll(farm.Order("n1", "monitor"), farm.Order("n2", "monitor"));
            var hasIt = AutoFile(farm, "n1").Contains("192.0.2.1", StringComparison.Ordinal);
            Assert.True(!hasIt || AutoFile(farm, "n2").Contains("192.0.2.1", StringComparison.Ordinal));
            return hasIt;
        });

        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Follows("n2", "n1");
        await farm.Reports("n2", "settings is not in effect");
        farm.SetParameter("settings", "work_mem = 5MB");
        await farm.Until("the correction", async () =>
            (await farm.Messages("n2")).Trim() == "" && (await farm.Messages("n1")).Trim() == ""
            && await farm.Ask("n1", "show work_mem") == "5MB");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_was_away_during_a_switchover_needs_no_new_copy()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        await Task.WhenAll(farm.Done("n1", "start"), farm.Done("n2", "start"), farm.Done("n3", "start"));
        await farm.Done("n1", "promote");
        await farm.Until("both standbys", () => Task.FromResult(farm.Record is { SyncStandbys: ["n2", "n3"] }));
        await farm.Healthy("n1", "n2", "n3");
        await farm.Done("n3", "stop");
        await farm.Until("the slot", async () =>
            await farm.Ask("n2", "select count(restart_lsn) from pg_replication_slots where slot_name = 'ha_n3'") == "1");
        for (var count = 0; count < 3; count++)
        {
            await farm.Ask("n1", $"create table t{count} (); select pg_switch_wal()::text");
            await farm.Ask("n1", "checkpoint");
            await farm.Ask("n2", "checkpoint");
        }

        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "checkpoint");
        var copies = farm.Log.Split("copying the data").Length;
        await farm.Done("n3", "start");
        await farm.Until("n3 to catch up", async () => await farm.Ask("n3", "select count(*) from t2") == "0");
        Assert.Equal(copies, farm.Log.Split("copying the data").Length);
        await farm.Until("the end of the copy of the slot", async () =>
            await farm.Ask("n1", "select count(*) from pg_replication_slots") == "0");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_whose_replay_pauses_for_a_raised_limit_is_restarted()
    {
        using var farm = await Start();
        farm.Set("n1", "max_connections = 150");
        await farm.Done("n1", "demote");
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "900"));
        await farm.Done("n1", "promote");
        await farm.Until("the restart", async () => await farm.Ask("n2", "show max_connections") == "150");
        await farm.Ask("n1", "insert into t values (2)");
        await farm.Until("the row", async () => await farm.Ask("n2", "select count(*) from t") == "2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_demotion_waits_for_a_standby_that_has_just_missed_commits()
    {
        using var farm = await Start();
        await farm.Healthy("n1", "n2");
        var sender = await farm.Ask("n1", "select pid from pg_stat_replication");
        await ServerFarm.As("/bin/kill", "-STOP", sender);
        var committing = farm.Ask("n1", "insert into t values (3)");
        await farm.Until("commits without a standby", () => Task.FromResult(farm.Record!.Needed == 0));
        await Task.WhenAny(committing);
        var demoting = farm.Done("n1", "demote");
        await farm.Ask("n1", "insert into t values (4)");
        await ServerFarm.As("/bin/kill", "-CONT", sender);
        await demoting;
        await farm.Done("n1", "stop");
        farm.Cluster.Leave("n1");
        await farm.Done("n2", "promote");
        Assert.Equal("4", await farm.Ask("n2", "select max(i) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_frozen_primary_stays_failed_when_quorum_is_lost()
    {
        using var farm = await Start();
        farm.Signal("n1", "STOP", all: true);
        await farm.Until("the failure", async () => (await farm.Order("n1", "monitor")).Code == 9);
        farm.Cluster.Leave("n1");
        Assert.Equal(9, (await farm.Order("n1", "monitor")).Code);
    }

    private static string AutoFile(ServerFarm farm, string node) =>
        File.ReadAllText($"{farm.DataOf(node)}/postgresql.auto.conf");

    // The mark on n3 shows when the primary has considered the list again.
    [Fact, Requires(Need.Root, Need.Postgres)]
    public async Task A_streaming_standby_stays_synchronous_while_its_daemon_restarts()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"], ("when_alone", "go-on"));
        await Task.WhenAll(farm.Done("n1", "start"), farm.Done("n2", "start"), farm.Done("n3", "start"));
        await farm.Done("n1", "promote");
        await farm.Until("both standbys", () => Task.FromResult(farm.Record is { Needed: 1, SyncStandbys: ["n2", "n3"] }));
        farm.Cluster.LoseDaemon("n2");
        farm.Cluster.Mark("n3", Ha.Databases.DatabaseNames.NoSync);
        await farm.Until("a shorter list", () => Task.FromResult(!farm.Record!.SyncStandbys.Contains("n3")));
        Assert.Equal("ANY 1 (\"n2\")", await farm.Ask("n1", "show synchronous_standby_names"));
    }

    private static async Task TakesRoleBack(ServerFarm farm)
    {
        Assert.Equal("n1", farm.Record!.Primary);
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "900"));
        await farm.Done("n1", "promote");
        Assert.Equal("2", await farm.Ask("n1", "insert into t values (2); select count(*) from t"));
        SmallDisk.Free(farm.DataOf("n2"));
        await farm.Until("n2 to catch up", async () => await farm.Ask("n2", "select count(*) from t") == "2");
    }

    private static async Task<ServerFarm> Start(string? smallDisk = null)
    {
        var farm = await ServerFarm.Make(["n1", "n2"], ("when_alone", "go-on"));
        if (smallDisk is not null)
        {
            SmallDisk.Mount(farm.DataOf(smallDisk), 250);
        }

        await Task.WhenAll(farm.Done("n1", "start"), farm.Done("n2", "start"));
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Until("the row", async () => await farm.Ask("n2", "select count(*) from t") == "1");
        return farm;
    }
}
