namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers whose copy, catch-up or reconnection overlaps with a promotion.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbRepairTests
{
    [Fact, Requires(Need.Mariadb)]
    public async Task A_copy_ends_when_its_primary_is_lost()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        using var blocked = await farm.Hold("n1", "backup stage start");
        farm.Cluster.SetAttribute("n2", "mariadb-request-db", "reclone");
        await farm.Until("the backup", async () => await farm.Rule(
            "n1", "select count(*) from information_schema.processlist where info like 'BACKUP STAGE%'") == "1");
        farm.Cluster.Leave("n1");
        await farm.Until("the end of the copy", () => Task.FromResult(
            farm.Log.Contains("n1 stopped being the primary while its data was being copied", StringComparison.Ordinal)));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_that_reconnected_to_the_same_primary_by_itself_needs_no_copy()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Healthy("n1", "n2");
        farm.Cluster.Pause(isOn: true, "n2");
        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (1)", seconds: 120);
        await farm.Rows("n2", "1");
        farm.Cluster.Pause(isOn: false, "n2");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_candidate_fetches_from_a_replica_once_that_has_applied_its_relay_log()
    {
        using var farm = await MariadbFarm.Make("n1", "n2", "n3");
        await farm.StartAll();
        await farm.Rows("n3", "");
        await farm.Healthy("n1", "n2", "n3");
        using var backup = await farm.Hold("n3");
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        farm.Cluster.Pause(isOn: true);
        await farm.Rule("n2", "stop slave io_thread");
        await farm.Ask("n1", "insert into d.t values (2)");
        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        farm.Cluster.Pause(isOn: false);

        await farm.Done("n2", "promote");
        await farm.Rows("n2", "1,2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Backup_locks_on_all_replicas_do_not_block_a_failover()
    {
        using var farm = await MariadbFarm.Make("n1", "n2", "n3");
        await farm.StartAll();
        await Task.WhenAll(farm.Rows("n2", ""), farm.Rows("n3", ""));
        await farm.Healthy("n1", "n2", "n3");
        using var first = await farm.Hold("n2");
        using var second = await farm.Hold("n3");
        await farm.Ask("n1", "insert into d.t values (1)");
        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (2)", seconds: 120);
        await farm.Rows("n3", "1,2");
    }
}
