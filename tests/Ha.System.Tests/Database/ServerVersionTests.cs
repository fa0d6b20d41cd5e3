using System.Globalization;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;

namespace Ha.Tests.Database;

/// <summary>Each version of PostgreSQL that is known works; any other is refused by name.</summary>
public sealed class ServerVersionTests
{
    public static TheoryData<int> Here => [.. ServerFarm.Versions.Keys];

    [Theory, Requires(Need.Postgres)]
    [MemberData(nameof(Here))]
    public async Task A_pair_of_each_version_follows_and_changes_places(int major)
    {
        using var farm = await ServerFarm.MakeOf(major, ["n1", "n2"]);
        var statistics = Path.Combine(farm.Folder, "run-n1", "statistics");
        if (PostgresVersions.NeedsStatsDirectory(major))
        {
            farm.Set("n1", $"stats_temp_directory = '{statistics}'");
        }

        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        Assert.StartsWith(major.ToString(CultureInfo.InvariantCulture), await farm.Ask("n1", "show server_version"), StringComparison.Ordinal);
        await farm.Ask("n1", "create table t (i int); insert into t values (1); select 1");

        // The folder that Debian's 13 and 14 keep in /run is there, or nothing would be vacuumed.
        Assert.Equal(PostgresVersions.NeedsStatsDirectory(major), Directory.Exists(statistics));

        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Follows("n1", "n2");
        await farm.Ask("n2", "insert into t values (2); select 1");
        Assert.Equal("2", await farm.Ask("n2", "select count(*) from t"));
        await farm.Done("n2", "demote");
        await farm.Done("n2", "stop");
        await farm.Done("n1", "stop");
    }

    // Programs that tell how they were called stand for those of the version: what matters is what each is asked to do.
    [Theory, Requires(Need.Postgres)]
    [InlineData(13, true, "postgres --single, pg_rewind --no-ensure-shutdown")]
    [InlineData(14, true, "postgres --single, pg_rewind --no-ensure-shutdown")]
    [InlineData(15, false, "pg_rewind --config-file=CONFIG")]
    [InlineData(18, false, "pg_rewind --config-file=CONFIG")]
    public async Task Each_version_is_asked_for_what_it_knows(int major, bool hasStatistics, string rewind)
    {
        var folder = (await ServerFarm.As("/usr/bin/mktemp", "-d")).Trim();
        await ServerFarm.As("/bin/sh", "-c", $$"""
            cd {{folder}} && mkdir data bin && echo {{major}} > data/PG_VERSION
            printf '#!/bin/sh\necho "${0##*/} $*" >> {{folder}}/called\ncase "$*" in *stats_temp*) echo {{folder}}/run/stats;; esac\n' > bin/postgres
            chmod 755 bin/postgres; cp bin/postgres bin/pg_ctl; cp bin/postgres bin/pg_rewind; mkdir run
            """);
        var (settings, _) = PostgresSettings.Read(ValueMap<string>.Of(
        [
            new("pgdata", $"{folder}/data"), new("bindir", $"{folder}/bin"), new("config", $"{folder}/etc/postgresql.conf"),
            new("socket_folder", $"{folder}/run"),
        ]));
        var account = ServerAccount.Find("postgres").Account!;
        var programs = new PostgresPrograms(settings!, account, new PostgresDataDirectory(settings!, account), "n1");
        Assert.Equal("", await programs.Start(timeline: null, default));
        Assert.Equal(hasStatistics, Directory.Exists($"{folder}/run/stats"));

        File.Delete($"{folder}/called");
        Assert.Equal("", await programs.Rewind("10.0.0.1", TimeSpan.FromMinutes(1), default));
        Assert.Equal(rewind.Replace("CONFIG", $"{folder}/etc/postgresql.conf", StringComparison.Ordinal), string.Join(
            ", ", (await File.ReadAllLinesAsync($"{folder}/called")).Select(line => line.Split(' ')).Select(words =>
                $"{words[0]} {(words[0] == "postgres" ? words[1] : words[^1])}")));
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData(12, "the data directory is from PostgreSQL 12, but ha:postgresql supports 13 to 18; upgrade it with pg_upgrade")]
    [InlineData(13, "")]
    [InlineData(18, "")]
    [InlineData(19, "the data directory is from PostgreSQL 19, but ha:postgresql supports 13 to 18")]
    public void Other_versions_are_refused_by_name(int major, string refusal) =>
        Assert.Equal(refusal, PostgresVersions.CheckVersion(major));
}
