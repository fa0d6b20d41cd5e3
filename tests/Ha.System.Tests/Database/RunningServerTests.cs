using System.Diagnostics;
using System.Globalization;
using Ha.Databases.Server;

namespace Ha.Tests.Database;

/// <summary>A server that runs is seen, by whatever path and name it was started; what it is doing is left to
/// end.</summary>
public sealed class RunningServerTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task A_server_is_found_through_a_link_and_without_its_lock_file()
    {
        using var farm = await ServerFarm.Make(["n1"], ("synchronous", "off"), ("max_loss", "1"));
        var data = farm.DataOf("n1");
        Directory.Move(data, data + "-disk");
        Directory.CreateSymbolicLink(data, data + "-disk");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);

        File.Delete($"{data}/postmaster.pid");
        farm.Begin("n1");
        await farm.Until("the server to be known", async () => (await farm.Order("n1", "monitor")).Code is 8 or 191);
        await farm.Done("n1", "stop");
        using var process = new ServerProcess(data + "-disk", ServerAccount.Find("postgres").Account!);
        Assert.Empty(process.All());
        Assert.Equal(7, (await farm.Order("n1", "monitor")).Code);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_server_that_was_started_by_its_old_name_is_found()
    {
        var folder = Directory.CreateTempSubdirectory("ha-old-name").FullName;
        File.Copy("/bin/sleep", $"{folder}/postmaster");
        using var server = Process.Start(new ProcessStartInfo($"{folder}/postmaster", ["60"]) { WorkingDirectory = folder })!;
        using var shell = Process.Start(new ProcessStartInfo("/bin/sleep", ["60"]) { WorkingDirectory = folder })!;
        try
        {
            using var process = new ServerProcess(folder, ServerAccount.Find("postgres").Account!);
            Assert.True(process.Find());
            Assert.Equal([server.Id], process.All());
        }
        finally
        {
            server.Kill();
            shell.Kill();
            await server.WaitForExitAsync();
            await shell.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_busy_server_has_its_time_to_end()
    {
        using var farm = await ServerFarm.Make(["n1"], ("synchronous", "off"), ("max_loss", "1"));
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        var checkpointer = int.Parse(
            await farm.Ask("n1", "select pid from pg_stat_activity where backend_type = 'checkpointer'"), CultureInfo.InvariantCulture);
        await ServerFarm.As("/bin/kill", "-STOP", $"{checkpointer}");
        farm.Timeout = TimeSpan.FromHours(1);
        var stopping = farm.Done("n1", "stop");
        await farm.Until("the shutdown to begin", async () =>
            (await File.ReadAllTextAsync($"{farm.DataOf("n1")}/postmaster.pid")).Contains("stopping", StringComparison.Ordinal));

        // Most of its time passes, and it still writes.
        for (var minute = 0; minute < 45 && !stopping.IsCompleted; minute++)
        {
            farm.Clock.Skip(TimeSpan.FromMinutes(1));
            var polls = farm.Clock.Timers;
            await farm.Until("two polls", () => Task.FromResult(stopping.IsCompleted || farm.Clock.Timers >= polls + 2));
        }

        Assert.False(stopping.IsCompleted, farm.Log);
        await ServerFarm.As("/bin/kill", "-CONT", $"{checkpointer}");
        await stopping.WaitAsync(Eventually.Limit);
        Assert.DoesNotContain("killed", farm.Log, StringComparison.Ordinal);
        Assert.Contains("shut down", (await ServerFarm.As($"{ServerFarm.Programs}/pg_controldata", farm.DataOf("n1"))).Split('\n')[3], StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_replays_late_is_left_in_peace()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        farm.Set("n2", "recovery_min_apply_delay = 8s");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Until("n2 to stream", async () => await farm.Ask("n1", "select count(*) from pg_stat_replication") is "1");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");

        // What it has received already it replays before it asks for more: that takes as long as it was told to wait.
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Until("n2 to stream again", async () => await farm.Ask("n1", "select count(*) from pg_stat_replication") is "1");
        Assert.DoesNotContain("cannot stream", farm.Log, StringComparison.Ordinal);
        Assert.Equal(2, farm.Log.Split("copying the data of").Length);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_commit_waits_for_standbys_whatever_the_configuration_says()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        farm.Set("n1", "synchronous_commit = local");
        farm.Set("n2", "synchronous_commit = remote_apply");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        Assert.Equal("on", await farm.Ask("n1", "show synchronous_commit"));
        Assert.Equal("remote_apply", await farm.Ask("n2", "show synchronous_commit"));

        // What is set for a role alone is its owner's choice, and is told.
        await farm.Ask("n1", "create role careless; alter role careless set synchronous_commit = off; select 1");
        await farm.Until("the note", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-note-db")?.Contains(
            "synchronous_commit is overridden for the PostgreSQL role careless (synchronous_commit=off)", StringComparison.Ordinal) == true));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_read_only_default_is_reported_unless_it_is_plainly_intended()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        const string set = "set default_transaction_read_only";
        string[] statements =
        [
            "create role app", "create role reports", "create role loader", "create database shop owner app",
            "create database archive", $"alter role reports {set} = on", $"alter role loader in database archive {set} = off",
            $"alter database archive {set} = on", $"alter role app {set} = 'True'", $"alter database shop {set} = on",
        ];
        foreach (var statement in statements)
        {
            await farm.Ask("n1", statement);
        }

        await farm.Reports("n1", "default_transaction_read_only is on for the role app, the database shop, so");
    }
}
