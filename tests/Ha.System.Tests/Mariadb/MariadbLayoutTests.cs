using Ha.Databases.Data;

namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers whose logs are outside the data directory.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbLayoutTests
{
    private const string Mismatch = "does not match the binary log";

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_with_an_older_data_directory_is_copied_and_its_binlog_is_kept_until_a_purge()
    {
        using var farm = await WithExternalLogs();
        await farm.Done("n2", "stop");
        await farm.Shell("cp -a n2 snapshot");
        await farm.Done("n2", "start");
        await farm.Ask("n1", "insert into d.t values (1) /* after the snapshot */", seconds: 30);
        await farm.Rows("n2", "1");
        Assert.True(farm.Copies == 1, farm.Log);

        await farm.Done("n2", "stop");
        await farm.Shell("rm -r n2; mv snapshot n2");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "insert into d.t values (2)", seconds: 30);
        await farm.Rows("n2", "1,2");
        Assert.Contains(Mismatch, farm.Log, StringComparison.Ordinal);

        var kept = Assert.Single(KeptData.List(farm.DataOf("n2-logs/bin")));
        await farm.Shell($"grep -q 'after the snapshot' {kept}/bin.0*; test -f {kept}/bin.index -a -f {kept}/relay.index");
        await farm.Until("the path in the status", () => Task.FromResult(
            farm.Cluster.Attribute("n2", "mariadb-kept-db")?.Contains(kept, StringComparison.Ordinal) == true));
        farm.Cluster.SetAttribute("n2", "mariadb-request-db", "purge");
        await farm.Until("the purge", () => Task.FromResult(!Directory.Exists(kept)));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_crash_needs_no_copy_but_a_former_primary_with_an_older_binlog_does_not_apply_changes_twice()
    {
        using var farm = await WithExternalLogs();
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);

        await farm.Shell("cp -a n1-logs snapshot");
        await farm.Ask("n1", "update d.t set i = i + 1", seconds: 30);
        await farm.Rows("n2", "2");
        await farm.Done("n1", "stop");
        await farm.Shell("rm -r n1-logs; mv snapshot n1-logs");
        await farm.Done("n1", "start");
        await farm.Reports("n1", Mismatch);
        Assert.Equal(1, (await farm.Order("n1", "promote")).Code);
        await farm.Done("n2", "promote");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n2", "insert into d.t values (9)", seconds: 30);
        await farm.Rows("n1", "2,9");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task An_emptied_log_directory_continues_after_a_clean_stop_and_needs_a_copy_after_a_crash()
    {
        using var farm = await WithExternalLogs();
        await farm.Done("n1", "stop");
        await farm.Shell("rm n1-logs/*");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (1); update d.t set i = i + 1", seconds: 30);
        await farm.Rows("n2", "2");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);

        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        await farm.Shell("rm n1-logs/*");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "bin.index is missing");
        await farm.Done("n2", "promote");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n2", "insert into d.t values (9)", seconds: 30);
        await farm.Rows("n1", "2,9");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_restored_data_directory_can_be_adopted_and_no_binlog_is_deleted()
    {
        using var farm = await WithExternalLogs();
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Done("n1", "stop");
        await farm.Shell("cp -a n1 snapshot");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (2) /* after the snapshot */", seconds: 30);
        await farm.Rows("n2", "1,2");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");
        await farm.Shell("rm -r n1; mv snapshot n1");

        farm.Cluster.SetOption("mariadb-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Reports("n2", "ha db reclone db n2");
        farm.Cluster.SetAttribute("n2", "mariadb-request-db", "reclone");
        await farm.Voters("n2");
        await farm.Ask("n1", "insert into d.t values (3)", seconds: 30);
        await farm.Rows("n2", "1,3");
        await farm.Healthy("n1", "n2");
        await farm.Shell("for n in n1 n2; do grep -q 'after the snapshot' $n-logs/bin.ha-kept/*-pinned/bin.0*; done");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_data_directory_that_is_older_than_its_redo_log_is_not_started()
    {
        using var farm = await MariadbFarm.Make("n1");
        await farm.Shell("mkdir redo; mv n1/ib_logfile0 redo");
        farm.Configure($"innodb_log_group_home_dir = {farm.DataOf("redo")}");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Done("n1", "stop");
        await farm.Shell("cp -a n1 snapshot");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Done("n1", "stop");
        await farm.Shell("rm -r n1; mv snapshot n1");
        await farm.Done("n1", "start");
        await farm.Reports("n1", $"does not match the storage engine files (InnoDB or Aria logs or tablespaces) in {farm.DataOf("redo")}");
        farm.Cluster.SetOption("mariadb-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Reports("n1", "Restore both directories from the same backup");
    }

    private static async Task<MariadbFarm> WithExternalLogs()
    {
        var farm = await MariadbFarm.Make("n1", "n2");
        try
        {
            await farm.Shell("mkdir n1-logs n2-logs");
            foreach (var path in ((string[])["n1", "n2"]).Select(farm.DataOf))
            {
                await File.AppendAllLinesAsync(
                    path + ".cnf",
                    [$"log_bin = {path}-logs/bin.log", $"relay_log = {path}-logs/relay", $"relay_log_index = {path}-logs/relay.index"]);
            }

            await farm.StartAll();
            await farm.Rows("n2", "");
            return farm;
        }
        catch
        {
            farm.Dispose();
            throw;
        }
    }
}
