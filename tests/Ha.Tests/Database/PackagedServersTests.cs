using Ha.Cli.Commands.Recipes;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Linux.Distributions;

namespace Ha.Tests.Database;

/// <summary>How <c>ha init</c> and the agent find the files of a packaged PostgreSQL server.</summary>
public sealed class PackagedServersTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("ha-packaged").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    // A file is PATH>TEXT, and ~ is the test's directory.
    [Theory]
    [InlineData("etc/postgresql/17/main/postgresql.conf>", "", "pgdata=/var/lib/postgresql/17/main config=~/etc/postgresql/17/main/postgresql.conf")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>data_directory = '/srv/a#b'  # moved", "", "pgdata=/srv/a#b config=~/etc/postgresql/17/main/postgresql.conf")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>port = 5433", "pgdata=~/d", "config=~/etc/postgresql/17/main/postgresql.conf port=5433 pgdata=~/d")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>|etc/postgresql/17/b/postgresql.conf>data_directory '~/d'", "pgdata=~/d/", "config=~/etc/postgresql/17/b/postgresql.conf pgdata=~/d/")]
    [InlineData("etc/postgresql/15/main/postgresql.conf>|etc/postgresql/17/main/postgresql.conf>|d/PG_VERSION>15", "pgdata=~/d", "config=~/etc/postgresql/15/main/postgresql.conf pgdata=~/d")]
    [InlineData("etc/postgresql/15/main/postgresql.conf>|etc/postgresql/17/main/postgresql.conf>", "", "")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>|d/postgresql.conf>port=6000", "pgdata=~/d", "port=6000 pgdata=~/d")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>port = 5433|my.conf>data_directory = '/srv/db'", "config=~/my.conf", "pgdata=/srv/db config=~/my.conf")]
    [InlineData("etc/postgresql/17/main/postgresql.conf>port = 5433", "pgdata=/d config=/c port=1", "pgdata=/d config=/c port=1")]
    [InlineData("usr/bin/postgres>|var/lib/pgsql/data/postgresql.conf>#port = 1", "", "pgdata=~/var/lib/pgsql/data")]
    [InlineData("usr/pgsql-16/bin/postgres>|var/lib/pgsql/13/data/PG_VERSION>13", "", "pgdata=~/var/lib/pgsql/16/data")]
    [InlineData("usr/pgsql-16/bin/postgres>|usr/bin/postgres>|var/lib/pgsql/data/PG_VERSION>13", "", "pgdata=~/var/lib/pgsql/data")]
    [InlineData("usr/pgsql-16/bin/postgres>|usr/pgsql-17/bin/postgres>", "", "")]
    [InlineData("usr/pgsql-16/bin/postgres>|etc/systemd/system/postgresql-16.service.d/a.conf>Environment=\"PGDATA=/srv/pg/\"", "", "pgdata=/srv/pg")]
    [InlineData("usr/bin/postgres>|etc/systemd/system/postgresql.service>#Environment=PGDATA=/srv/pg", "", "pgdata=~/var/lib/pgsql/data")]
    [InlineData("usr/lib/postgresql16/bin/postgres>|etc/sysconfig/postgresql>POSTGRES_DATADIR=\"$HOME/data\"", "", "pgdata=~/var/lib/pgsql/data")]
    [InlineData("usr/lib/postgresql16/bin/postgres>|usr/bin/postgres>|etc/sysconfig/postgresql>POSTGRES_DATADIR=\"/srv/pg\"", "", "pgdata=/srv/pg")]
    public void Parameters_that_were_not_given_come_from_the_server_that_matches(
        string files, string given, string expected)
    {
        var request = new RecipeRequest(Recipe.All.Single(one => one.Name == "postgresql"), "c", ["n1"])
        {
            Parameters = [.. Rooted(given).Split(' ').Select(RecipeParameter.Parse).OfType<RecipeParameter>()],
        };
        var parameters = RecipeDatabases.WithPostgres(request, HostWith(files)).Parameters;
        Assert.Equal(Rooted(expected), string.Join(' ', parameters.Select(one => $"{one.Name}={one.Value}")));
    }

    [Theory]
    [InlineData("usr/lib/postgresql/15/bin/postgres>|usr/lib/postgresql/17/bin/postgres>", 15, "~/usr/lib/postgresql/15/bin")]
    [InlineData("usr/pgsql-15/bin/postgres>|usr/pgsql-17/bin/postgres>|usr/bin/postgres>", null, "~/usr/pgsql-17/bin")]
    [InlineData("usr/pgsql-17/bin/postgres>|usr/bin/postgres>", 13, "~/usr/bin")]
    [InlineData("usr/lib/postgresql15/bin/postgres>|usr/bin/postgres>", 15, "~/usr/lib/postgresql15/bin")]
    public void The_binaries_are_those_of_the_version_of_the_data(string files, int? version, string expected) =>
        Assert.Equal(Rooted(expected), HostWith(files).BinDirectoryOf(version));

    [Theory]
    [InlineData("usr/bin/postgres>", "~/var/lib/pgsql/data", null, "postgresql.service")]
    [InlineData("usr/bin/postgres>", "~/other", null, "")]
    [InlineData("nothing>", "~/var/lib/pgsql/16/data", null, "postgresql-16.service")]
    [InlineData("nothing>", "~/d", "~/etc/postgresql/17/shop/postgresql.conf", "postgresql@17-shop.service")]
    [InlineData("etc/postgresql/15/a/postgresql.conf>data_directory = '~/d'|etc/postgresql/15/b/postgresql.conf>data_directory = '~/e'",
        "~/d", "~/own.conf", "postgresql@15-a.service")]
    public void Only_the_units_that_start_this_server_are_guarded(
        string files, string data, string? config, string expected) => Assert.Equal(
        expected, string.Join(' ', HostWith(files).UnitsOf(Rooted(data), config is null ? null : Rooted(config))));

    [Theory]
    [InlineData("on/postgresql-16.service>", ""), InlineData("on/postgresql-shop.service>", "postgresql-shop.service")]
    public void An_enabled_unit_without_a_guard_is_reported(string files, string expected)
    {
        var parameters = ValueMap<string>.Empty.SetItem("pgdata", Rooted("~/var/lib/pgsql/16/data"));
        var settings = PostgresSettings.Read(parameters).Settings!;
        var findings = PostgresHostInspection.OwnUnits($"{_root}/on", settings, HostWith(files));
        Assert.Equal(expected, string.Concat(findings.Select(one => one.Text.Split(' ')[2])));
    }

    private string Rooted(string text) => text.Replace("~", _root, StringComparison.Ordinal);

    private PackagedServers HostWith(string files)
    {
        foreach (var file in Rooted(files).Split('|').Select(one => one.Split('>')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{file[0]}")!);
            File.WriteAllText($"{_root}/{file[0]}", $"{file[1]}\n");
        }

        return new PackagedServers(DistributionTable.Debian12, _root);
    }
}
