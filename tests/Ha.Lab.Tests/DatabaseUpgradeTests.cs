using static Ha.Lab.Tests.LabDatabase;

namespace Ha.Lab.Tests;

/// <summary>A database cluster that the last release set up is upgraded, one node at a time.</summary>
/// <remarks>As in <see cref="MixedVersionTests"/>, HA_PROGRAM selects each host's build, so the test runs alone.
/// </remarks>
[Requires(Need.Lab, Need.Postgres, Need.Mariadb, Need.Redis), Trait("Tier", "full/databases"), Collection("alone")]
public sealed class DatabaseUpgradeTests : IDisposable
{
    private const string ProgramVariable = "HA_PROGRAM";

    private readonly string? _originalProgram = Environment.GetEnvironmentVariable(ProgramVariable);
    private readonly string _current = Path.GetDirectoryName(Path.GetFullPath(Repository.LabProgram))!;
    private readonly string _released = ReleasedBuild.Prepare();
    private readonly string _selector = Directory.CreateTempSubdirectory("ha-mixed-").FullName;

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(ProgramVariable, _originalProgram);
        Directory.Delete(_selector, recursive: true);
    }

    [Theory, WithReleasedBuild(3, Engine.Embedded)]
    public void PostgreSQL_needs_no_new_copy(int hosts, Engine engine) =>
        Upgrade(LabDatabase.Postgres, "postgres", hosts, engine);

    [Theory, WithReleasedBuild(3, Engine.Embedded)]
    public void MariaDB_needs_no_new_copy(int hosts, Engine engine) =>
        Upgrade(LabDatabase.Mariadb, "mariadb", hosts, engine);

    [Theory, WithReleasedBuild(3, Engine.Embedded)]
    public void Redis_needs_no_new_copy(int hosts, Engine engine) => Upgrade(LabDatabase.Redis, "redis", hosts, engine);

    private void Upgrade(LabDatabase database, string example, int hosts, Engine engine)
    {
        File.Copy($"{Repository.Root}/tests/Ha.Lab.Tests/mixed/ha", $"{_selector}/ha");
        Array.ForEach(Hosts, host => File.CreateSymbolicLink($"{_selector}/n{host}", _released));
        Environment.SetEnvironmentVariable(ProgramVariable, _selector);
        using var lab = Lab.Up(hosts, engine);
        database.Start(lab, example);
        var (primary, rows) = (database.AwaitPrimary(lab), 0);
        WriteEverywhere(primary);
        var copies = Copies();

        // The primary is upgraded second, so that each build of it has a replica of the other build.
        var replicas = Hosts.Except([primary]).ToList();
        foreach (var host in (int[])[replicas[0], primary, replicas[1]])
        {
            File.Delete($"{_selector}/n{host}");
            File.CreateSymbolicLink($"{_selector}/n{host}", _current);
            Assert.Equal(0, lab.On(host, "kill", "-KILL", lab.DaemonPid(host)).Code);
            lab.Until($"the new build on n{host}", () => lab.On(host, "ps", "-eww", "-o", "args").Output
                .Contains($"{_current}/ha run ", StringComparison.Ordinal));
            Assert.Equal(primary, database.AwaitPrimary(lab));
            WriteEverywhere(primary);
        }

        Assert.Equal(copies, Copies());

        // The new build restarts each server on the files that the old one left.
        var (code, output) = lab.Ha(1, "db", "restart", "db");
        Assert.True(code == 0, output);
        var successor = database.AwaitPrimary(lab);
        Assert.NotEqual(primary, successor);
        WriteEverywhere(successor);
        Assert.DoesNotContain("old data", lab.Ha(1, "status").Output, StringComparison.Ordinal);
        Assert.Equal(0, lab.PowerActs());

        // A Redis replica that restarts from its append-only file always resynchronizes.
        Assert.True(database == LabDatabase.Redis || copies.SequenceEqual(Copies()), lab.Events(1));

        List<string> Copies() => [.. Hosts.Select(host => Shell(lab, host, database.Copy))];

        void WriteEverywhere(int writer)
        {
            Shell(lab, writer, database.Write);
            rows++;
            lab.Until($"{rows} rows on all hosts", () =>
                Hosts.All(host => lab.On(host, "sh", "-c", database.Count).Output.Trim() == $"{rows}"));
        }
    }
}
