using System.Globalization;

namespace Ha.Postgres;

/// <summary>What differs between PostgreSQL's major versions, as far as this agent must know it. A version that is not
/// here is refused by name.</summary>
public static class ServerVersions
{
    /// <summary>The oldest: the ones before cannot change their primary without a restart.</summary>
    public const int Oldest = 13;

    /// <summary>The newest whose control file is known.</summary>
    public const int Newest = 18;

    // From here on pg_rewind finds a configuration file that is not in the data folder.
    private const int RewindsWithConfig = 15;

    // Until here the server keeps its statistics in files, in a folder that somebody must have made.
    private const int LastWithStatsFolder = 14;

    /// <summary>Versions of the control file, by major version. Source: src/include/catalog/pg_control.h of
    /// each.</summary>
    public static int ControlVersionOf(int major) => major switch
    {
        18 => 1800,
        17 => 1700,
        _ => 1300,
    };

    /// <summary>Why data of this version cannot be used; empty where it can.</summary>
    public static string Refusal(int major) => major is >= Oldest and <= Newest ? ""
        : major == 0 ? "its PG_VERSION is no number"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"it is of PostgreSQL {major}; ha:postgresql knows {Oldest} to {Newest}{(major < Oldest ? ": upgrade it (pg_upgrade)" : "")}");

    /// <summary>pg_rewind may be given the configuration file.</summary>
    public static bool CanRewindWithConfig(int major) => major >= RewindsWithConfig;

    /// <summary>The server wants the folder of stats_temp_directory to be there.</summary>
    public static bool HasStatsFolder(int major) => major <= LastWithStatsFolder;

    /// <summary>Folder of the programs for data of this version, as Debian, PostgreSQL's own packages for Red Hat, and
    /// Red Hat itself have it; for the newest that is there where there is no data.</summary>
    public static string ProgramsOf(int? major)
    {
        int[] versions = major is { } known ? [known] : [.. Enumerable.Range(Oldest, Newest - Oldest + 1).Reverse()];
        var folders = versions
            .SelectMany(version => new[] { Debian(version), $"/usr/pgsql-{version}/bin" })
            .Append("/usr/bin");
        return folders.FirstOrDefault(folder => File.Exists(Path.Combine(folder, "postgres"))) ?? Debian(versions[0]);
    }

    private static string Debian(int version) => $"/usr/lib/postgresql/{version}/bin";
}
