using Ha.InformationBase.Model;
using Ha.Postgres.Server;

namespace Ha.Tests.Database;

/// <summary>What is in a data folder was put there by the server's account: root neither follows its links nor runs its
/// programs, and the cluster touches nothing of others.</summary>
[Trait("Tier", "full/databases")]
public sealed class OtherPeoplesFilesTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task Links_in_the_data_folder_lead_root_nowhere()
    {
        using var farm = await ServerFarm.Make(["n1"], ("synchronous", "off"), ("max_loss", "1"));
        var mine = Directory.CreateTempSubdirectory("ha-root").FullName;
        try
        {
            await File.WriteAllTextAsync($"{mine}/secret", "root's alone\n");
            File.SetUnixFileMode($"{mine}/secret", UnixFileMode.UserRead);
            var data = farm.DataOf("n1");
            await ServerFarm.As("/bin/ln", "-sf", $"{mine}/target", $"{data}/postgresql.auto.conf.ha");
            await ServerFarm.As("/bin/ln", "-s", $"{mine}/signal", $"{data}/standby.signal.ha");
            await farm.Done("n1", "start");
            await farm.Done("n1", "promote");
            await farm.Done("n1", "stop");
            Assert.Equal([$"{mine}/secret"], Directory.GetFileSystemEntries(mine));

            // What this account may not read is not read for it.
            await ServerFarm.As("/bin/ln", "-sf", $"{mine}/secret", $"{data}/postgresql.auto.conf");
            Assert.Equal(1, (await farm.Order("n1", "start")).Code);
            Assert.Equal([$"{mine}/secret"], Directory.GetFileSystemEntries(mine));
            Assert.DoesNotContain("root's alone", await ServerFarm.As("/bin/sh", "-c", $"cat {data}/*.conf* 2>/dev/null; true"), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(mine, recursive: true);
        }
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_program_that_the_account_chose_runs_as_the_account()
    {
        using var farm = await ServerFarm.Make(["n1"]);
        var (bin, said) = ($"{farm.Folder}/chosen", $"{farm.Folder}/who");
        await ServerFarm.As("/bin/mkdir", bin);
        await ServerFarm.As("/bin/sh", "-c", $"printf '#!/bin/sh\nid -un >> {said}\n' > {bin}/postgres; chmod 755 {bin}/postgres");
        await PostgresHostInspection.Inspect(Parameters(farm, ("bindir", bin)), [], default);
        Assert.Equal("postgres\n", await File.ReadAllTextAsync(said));

        // The version is a number, and no way to another folder.
        await File.WriteAllTextAsync($"{farm.DataOf("n1")}/PG_VERSION", $"../../..{farm.Folder}/chosen/..\n");
        var found = await PostgresHostInspection.Inspect(Parameters(farm), [], default);
        Assert.Contains(found, one => one.Text.Contains("PG_VERSION does not contain a version number", StringComparison.Ordinal));
        Assert.Equal("postgres\n", await File.ReadAllTextAsync(said));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task The_replication_password_is_in_no_command_line_and_no_log()
    {
        using var farm = await ServerFarm.Make(
            ["n1", "n2"], ("replication_user", "rep"), ("replication_password", "open:se'sa\\me"));
        farm.BinFolder = Path.Combine(farm.Folder, "bin");
        Directory.CreateDirectory(farm.BinFolder);
        foreach (var name in (string[])["pg_rewind", "pg_basebackup", "pg_ctl", "postgres"])
        {
            // Each tells how it was called; the real one looks for the others beside itself.
            await File.WriteAllTextAsync(
                $"{farm.BinFolder}/{name}", $"#!/bin/sh\necho \"{name} $@\" >> {farm.Folder}/called\nexec {ServerFarm.Programs}/{name} \"$@\"\n");
            File.SetUnixFileMode($"{farm.BinFolder}/{name}", (UnixFileMode)0b111_101_101);
        }

        await File.WriteAllTextAsync(
            $"{farm.DataOf("n1")}/pg_hba.conf", "local all all trust\nhost all postgres all trust\nhost all rep all scram-sha-256\nhost replication rep all scram-sha-256\n");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "create role rep superuser login replication password 'open:se''sa\\me'; select 1");
        await farm.Follows("n2", "n1");
        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Follows("n1", "n2");

        var called = await File.ReadAllTextAsync($"{farm.Folder}/called");
        Assert.Contains("pg_basebackup -D", called, StringComparison.Ordinal);
        Assert.Contains("pg_rewind --target", called, StringComparison.Ordinal);
        Assert.DoesNotContain("open", called, StringComparison.Ordinal);

        // Nor does a copy have a standby's name: commits would wait for it alone, and it is no data before it is whole.
        Assert.DoesNotContain("application_name=n", called, StringComparison.Ordinal);
        foreach (var node in (string[])["n1", "n2"])
        {
            Assert.DoesNotContain("open", await File.ReadAllTextAsync($"{farm.DataOf(node)}/ha-start.log"), StringComparison.Ordinal);
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode($"{farm.DataOf(node)}/ha.pgpass"));
        }
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Slots_of_others_stay_and_one_that_was_lost_is_made_anew()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        farm.Set("n1", "wal_level = logical", "min_wal_size = 32MB", "max_wal_size = 32MB");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        farm.Set("n1", "max_slot_wal_keep_size = 1MB");
        await farm.Ask("n1", "select pg_reload_conf()");
        await farm.Ask("n1", "select pg_create_physical_replication_slot('hab_backup')");
        await farm.Done("n2", "stop");
        await farm.Ask("n1", "set synchronous_commit = local; create table t (i int); select 1");
        var lost = false;
        for (var round = 0; round < 8 && !lost; round++)
        {
            await farm.Ask("n1", "set synchronous_commit = local; insert into t values (1); select pg_switch_wal()");
            await farm.Ask("n1", "checkpoint; select 1");
            lost = await farm.Ask("n1", "select wal_status from pg_replication_slots where slot_name = 'ha_n2'") is "lost";
        }

        Assert.True(lost, farm.Log);
        farm.Set("n1", "max_slot_wal_keep_size = -1");
        await farm.Ask("n1", "select pg_reload_conf()");
        await farm.Ask("n1", "select pg_create_logical_replication_slot('hasura_cdc', 'test_decoding')");
        await farm.Until("a slot that keeps the log", async () =>
            await farm.Ask("n1", "select coalesce(wal_status, 'new') from pg_replication_slots where slot_name = 'ha_n2'") is not "lost");

        // The program begins anew, and looks at all slots.
        farm.Begin("n1");
        await farm.Order("n1", "monitor");
        await farm.Done("n2", "start");
        await farm.Until("n2 to stream", async () => await farm.Ask("n1", "select active from pg_replication_slots where slot_name = 'ha_n2'") is "True");
        Assert.Equal("hab_backup,hasura_cdc", await farm.Ask(
            "n1", "select string_agg(slot_name, ',' order by slot_name) from pg_replication_slots where slot_name !~ '^ha_'"));
    }

    private static ValueMap<string> Parameters(
        ServerFarm farm, params (string Name, string Value)[] more) => ValueMap<string>.Of(
    [
        new("pgdata", farm.DataOf("n1")), new("port", $"{TestPorts.Next()}"), new("socket_folder", farm.Folder),
        .. more.Select(pair => new KeyValuePair<string, string>(pair.Name, pair.Value)),
    ]);
}
