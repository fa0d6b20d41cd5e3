using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Postgres.Replication;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Database;

/// <summary>A host that is set up wrongly is told so before its server is started, and the agent says so while it
/// waits.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresHostInspectionTests
{
    private static readonly PostgresSettings s_settings = PostgresSettings.Read(
        ValueMap<string>.Of([new("pgdata", "/d"), new("replication_user", "rep")])).Settings!;

    [Theory]
    [InlineData("28P01", "HA2141", "ha secret set")]
    [InlineData("28000", "HA2141", "create role rep login replication")]
    [InlineData("42501", "HA2141", "alter role rep replication")]
    [InlineData("57P03", "", "")]
    [InlineData("", "", "")]
    public void A_refusal_is_told_from_a_server_that_is_not_ready(string state, string code, string fix)
    {
        var found = PostgresHostInspection.FindingsOf(s_settings, "n1", 7, ReplicationAnswer.OfError("rep", state, "no")).ToList();
        Assert.Equal(code, string.Concat(found.Select(one => one.Code)));
        Assert.All(found, one => Assert.Contains(fix, one.Fix, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(7UL, 7UL, "")]
    [InlineData(7UL, 8UL, "HA2142")]
    [InlineData(null, 8UL, "")]
    public void Data_of_another_database_is_found(ulong? own, ulong other, string code) => Assert.Equal(
        code, string.Concat(PostgresHostInspection.FindingsOf(s_settings, "n1", own, new ReplicationAnswer.Accepted(other))
            .Select(one => one.Code)));

    [Theory]
    [InlineData("postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)", "15")]
    [InlineData("postgres (PostgreSQL) 17beta1", "17")]
    [InlineData("something else", "")]
    public void The_version_of_a_program_is_read(string said, string major) =>
        Assert.Equal(major, PostgresHostInspection.MajorOf(said));

    [Fact]
    public void An_enabled_unit_of_Patroni_is_found()
    {
        var units = Directory.CreateTempSubdirectory("ha-units");
        File.CreateSymbolicLink($"{units.FullName}/cron.service", "/lib/systemd/system/cron.service");
        File.CreateSymbolicLink($"{units.FullName}/patroni@15-main.service", "/lib/systemd/system/patroni@.service");
        var found = PostgresHostInspection.Patroni(units.FullName).ToList();
        units.Delete(recursive: true);
        Assert.Contains("'systemctl mask patroni@15-main.service'", Assert.Single(found).Fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("port = 5433\t# (change requires restart)", "HA2149")]
    [InlineData("port = 5433\nPORT '5432'", "")]
    [InlineData("#port = 5433", "")]
    public void A_port_in_the_server_configuration_must_be_that_of_the_resource(string text, string expected)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, text);
        var found = HostFinding.OfPort(PostgresHostInspection.ConfiguredPort(file), 5432);
        File.Delete(file);
        Assert.Equal(expected, string.Concat(found.Select(one => one.Code)));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_data_folder_that_cannot_be_used_is_found()
    {
        var folder = Directory.CreateTempSubdirectory("ha-host").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        var data = Path.Combine(folder, "data");
        try
        {
            await ServerFarm.MakeData(data);
            Assert.Equal("", await Look(data));

            var config = Path.Combine(data, "postgresql.conf");
            File.Move(config, $"{config}.saved");
            Assert.Contains($"HA2144 {config} does not exist", await Look(data), StringComparison.Ordinal);
            await File.WriteAllTextAsync(config, "data_directory = '/srv/other'\n");
            Assert.Contains("HA2144 data_directory is /srv/other", await Look(data), StringComparison.Ordinal);
            File.Move($"{config}.saved", config, overwrite: true);

            var pid = Path.Combine(data, "postmaster.pid");
            await File.WriteAllTextAsync(pid, string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessId}\n{data}\n"));
            Assert.Contains("HA2143", await Look(data), StringComparison.Ordinal);
            Assert.Contains("not the server of this data directory", await Look(data), StringComparison.Ordinal);
            await File.WriteAllTextAsync(pid, "4194303\n");
            Assert.Contains("process 4194303 is not running", await Look(data), StringComparison.Ordinal);
            File.Delete(pid);

            await File.WriteAllTextAsync(Path.Combine(data, "PG_VERSION"), "13\n");
            Assert.Contains("HA2140", await Look(data), StringComparison.Ordinal);
            Assert.Contains("is from PostgreSQL 13, but /usr/lib/postgresql/15/bin/postgres is version 15", await Look(data, ServerFarm.Programs), StringComparison.Ordinal);
            await File.WriteAllTextAsync(Path.Combine(data, "PG_VERSION"), "15\n");

            File.SetUnixFileMode(data, (UnixFileMode)0b111_101_101);
            Assert.Contains("HA2144", await Look(data), StringComparison.Ordinal);
            File.SetUnixFileMode(data, (UnixFileMode)0b111_000_000);
            using (var change = System.Diagnostics.Process.Start("/bin/chown", ["root", data]))
            {
                await change.WaitForExitAsync();
            }

            Assert.Contains("is not owned by postgres", await Look(data), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Who_is_not_let_in_or_has_other_data_is_told_by_the_check_and_by_the_agent()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"], ("replication_user", "rep"));
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Until("n1 to be primary", async () => (await farm.Order("n1", "monitor")).Code is 8 or 191);

        // There is no such role: nothing is cloned, and the reason says what to do.
        await farm.Until("the reason", async () => (await farm.Order("n2", "monitor")).Reason.Contains(
            "n1 rejects the replication user 'rep'", StringComparison.Ordinal));
        var (code, reason, _) = await farm.Order("n2", "monitor");
        Assert.Equal(190, code);
        Assert.Contains("create role rep login replication", reason, StringComparison.Ordinal);
        Assert.Contains("HA2141", await Look(farm, farm.DataOf("n2")), StringComparison.Ordinal);

        await farm.Ask("n1", "create role rep login; select 1");
        Assert.Contains("alter role rep replication", await Look(farm, farm.DataOf("n2")), StringComparison.Ordinal);
        await farm.Ask("n1", "alter role rep replication; select 1");
        var other = Path.Combine(farm.Folder, "other");
        await ServerFarm.MakeData(other);
        Assert.Contains("HA2142", await Look(farm, other), StringComparison.Ordinal);
        await farm.Until("n2 to follow", async () => (await farm.Order("n2", "monitor")).Code == 0);
        Assert.Equal("", await Look(farm, farm.DataOf("n2")));

        // Its data becomes another's: it is refused, and its reason says what to do.
        await farm.Done("n2", "stop");
        Directory.Delete(farm.DataOf("n2"), recursive: true);
        Directory.Move(other, farm.DataOf("n2"));
        await farm.Done("n2", "start");
        var refused = await farm.Order("n2", "monitor");
        Assert.Equal(190, refused.Code);
        Assert.Matches("a different database.*ha db reclone db n2", refused.Reason);
        await farm.Done("n2", "stop");

        // Its data becomes another version's.
        Directory.Delete(farm.DataOf("n2"), recursive: true);
        await farm.Done("n2", "start");
        await farm.Until("n2 to follow", async () => (await farm.Order("n2", "monitor")).Code == 0);
        await farm.Done("n2", "stop");
        await File.WriteAllTextAsync(Path.Combine(farm.DataOf("n2"), "PG_VERSION"), "13\n");
        refused = await farm.Order("n2", "start");
        Assert.NotEqual(0, refused.Code);
        Assert.Contains("13", refused.Reason, StringComparison.Ordinal);
    }

    private static Task<string> Look(string data, string? programs = null) => Look(
        [new("pgdata", data), new("port", $"{TestPorts.Next()}"), new("socket_folder", data), .. Programs(programs)], []);

    private static Task<string> Look(ServerFarm farm, string data) => Look(
        [
            new("pgdata", data), new("replication_user", "rep"), new("socket_folder", data), .. Programs(ServerFarm.Programs),
            new("port", farm.Port.ToString(CultureInfo.InvariantCulture)),
        ],
        [("n1", farm.Cluster.Of("n1").AddressOf("n1"))]);

    private static KeyValuePair<string, string>[] Programs(string? folder) => folder is null ? [] : [new("bindir", folder)];

    // The benchmarks install Patroni on this machine, and Debian enables its unit.
    private static async Task<string> Look(
        KeyValuePair<string, string>[] parameters, (string Node, string Address)[] nodes) => string.Join(
            '\n', (await PostgresHostInspection.Inspect(ValueMap<string>.Of(parameters), nodes, default))
                .Where(one => one.Code != PostgresHostInspection.OtherStarter).Select(one => $"{one.Code} {one.Text} ({one.Fix})"));
}
