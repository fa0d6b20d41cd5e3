using MySqlConnector;

namespace Ha.Tests.Mariadb;

/// <summary>The agent with real servers: what it must never lose, and how an old primary comes back.</summary>
public sealed class MariadbAgentTests
{
    [Fact, Requires(Need.Mariadb)]
    public async Task No_commit_that_is_in_the_way_of_the_first_copy_is_acknowledged()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Done("n1", "start");
        await farm.Until("n1 to answer", async () => await farm.Rule("n1", "select 1") == "1");
        await farm.Rule("n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Done("n2", "start");

        // No copy begins before the commits wait, most of them in one group behind its first.
        List<Task<string>> early;
        using (await farm.Hold("n1", "backup stage start"))
        {
            await farm.Done("n1", "promote");
            early = [.. Enumerable.Range(1, 8).Select(row => farm.Ask("n1", $"insert into d.t values ({row})", seconds: 60))];
            await farm.Until("the clients to be sent away", () => Task.FromResult(early.TrueForAll(one => one.IsCompleted)));
        }

        await farm.Voters("n2");
        foreach (var insert in early)
        {
            await Assert.ThrowsAsync<MySqlException>(() => insert);
        }

        await farm.Ask("n1", "insert into d.t values (9)");
        await farm.Until("the row on n2", async () => await farm.Ask("n2", "select max(i) from d.t") == "9");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_cluster_is_made_fails_over_and_takes_its_old_primary_back()
    {
        using var farm = await MariadbFarm.Make("n1", "n2", "n3");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            await farm.Done(node, "start");
        }

        await farm.Done("n1", "promote");
        await farm.Voters("n2", "n3");
        await farm.Rule("n1", "create user app; grant select, insert, create, alter on d.* to app; create database d");
        await farm.Ask("n1", "create table d.t (i int primary key)");
        await farm.Ask("n1", "insert into d.t values (1)");
        await Assert.ThrowsAnyAsync<Exception>(() => farm.Ask("n2", "insert into d.t values (2)"));

        // Its program begins anew and finds it; then its server is killed, and another takes its place.
        farm.Begin("n1");
        await farm.Until("n1 to be known", async () => (await farm.Order("n1", "monitor")).Code is 8 or 191);
        farm.Signal("n1", "KILL");
        await farm.Until("the end to be seen", async () => (await farm.Order("n1", "monitor")).Code == 7);
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (3)");
        await farm.Rows("n2", "1,3");

        // The old one follows with its own data, and is moved back to without a copy.
        await farm.Done("n1", "start");
        await farm.Voters("n1", "n3");
        await farm.Done("n2", "demote");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (4)");
        await farm.Voters("n2", "n3");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            await farm.Rows(node, "1,3,4");
        }

        Assert.True(farm.Copies == 2, $"only n2 and n3 need a copy, once each:\n{farm.Log}");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task An_old_primary_that_cannot_cut_its_log_is_copied_anew()
    {
        const string threads = "select count(*) from information_schema.processlist where ";
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Voters("n2");
        await farm.Rule("n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Done("n2", "stop");

        // A row waits for a replica, and a statement that is no transaction stands behind it in the log.
        List<Task> waiting = [farm.Ask("n1", "insert into d.t values (1)", seconds: 60)];
        await farm.Until("a commit to wait", async () => await farm.Rule("n1", threads + "state like 'Waiting for semi%'") == "1");
        waiting.Add(farm.Ask("n1", "create table d.behind (i int)", seconds: 60));
        await farm.Until("a statement behind it", async () => (await File.ReadAllTextAsync(
            Directory.GetFiles(farm.DataOf("n1"), "ha-bin.0?????").Max()!)).Contains("behind", StringComparison.Ordinal));
        farm.Signal("n1", "KILL");
        await Assert.ThrowsAsync<MySqlException>(() => Task.WhenAll(waiting));
        await farm.Until("the end to be seen", async () => (await farm.Order("n1", "monitor")).Code == 7);

        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Voters("n1");
        await farm.Ask("n2", "insert into d.t values (2)", seconds: 25);
        await farm.Rows("n1", "2");
        Assert.True(farm.Log.Contains("crash recovery cannot remove", StringComparison.Ordinal), farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task What_a_replica_acknowledged_and_lost_with_its_server_is_not_forgotten()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Voters("n2");
        await farm.Rule("n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Rows("n2", "");

        // The replica has the row, tells so, and does not get to apply it; then both servers end.
        using (await farm.Hold("n2"))
        {
            await farm.Ask("n1", "insert into d.t values (1)");
            farm.Signal("n2", "KILL");
        }

        farm.Signal("n1", "KILL");
        await farm.Until("the end to be seen", async () => (await farm.Order("n1", "monitor")).Code == 7);
        await farm.Done("n2", "start");
        var (code, reason, _) = await farm.Order("n2", "promote");
        Assert.Equal(1, code);
        Assert.Contains("may have lost transactions that it had acknowledged", reason, StringComparison.Ordinal);

        // The primary has it, and gives it to the replica again.
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Rows("n1", "1");
        await farm.Rows("n2", "1");
        await farm.Ask("n1", "insert into d.t values (2)");
        await farm.Rows("n2", "1,2");
        Assert.Equal(2, farm.Log.Split("copying the data of").Length);
    }
}
