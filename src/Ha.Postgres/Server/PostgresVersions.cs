using System.Globalization;

namespace Ha.Postgres.Server;

/// <summary>The supported PostgreSQL major versions and the differences between them that matter to the agent. Other
/// versions are rejected with an error.</summary>
public static class PostgresVersions
{
    /// <summary>The oldest supported major version. Earlier versions cannot change <c>primary_conninfo</c> without a
    /// restart.</summary>
    public const int Oldest = 13;

    /// <summary>The newest major version whose control file format is known.</summary>
    public const int Newest = 18;

    // The first version whose pg_rewind accepts a configuration file outside the data directory.
    private const int RewindsWithConfig = 15;

    private const int HasSharedMemorySize = 15;

    // The last version that keeps statistics in files, in a directory that must already exist.
    private const int LastWithStatsDirectory = 14;

    /// <summary>Returns the control file version of a major version. Source: src/include/catalog/pg_control.h of each
    /// release.</summary>
    public static int ControlVersionOf(int major) => major switch
    {
        18 => 1800,
        17 => 1700,
        _ => 1300,
    };

    /// <summary>Returns the reason why data of this major version is unsupported, or empty if it is
    /// supported.</summary>
    public static string CheckVersion(int major) => major is >= Oldest and <= Newest ? ""
        : major == 0 ? "PG_VERSION does not contain a version number"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"the data directory is from PostgreSQL {major}, but ha:postgresql supports {Oldest} to {Newest}{(major < Oldest ? "; upgrade it with pg_upgrade" : "")}");

    /// <summary>True if this version's pg_rewind supports <c>--config-file</c>.</summary>
    public static bool CanRewindWithConfig(int major) => major >= RewindsWithConfig;

    /// <summary>True if <c>postgres -C</c> can go through the start as far as the libraries and TLS files. It does so
    /// for the setting <c>shared_memory_size</c>.</summary>
    public static bool CanTryStart(int major) => major >= HasSharedMemorySize;

    /// <summary>Returns the connection options that disable the timeouts which were added after
    /// <see cref="Oldest"/>. A server rejects an option that its version lacks.</summary>
    public static string NewerTimeoutsOff(int major) =>
        (major >= 14 ? " -c idle_session_timeout=0" : "") + (major >= 17 ? " -c transaction_timeout=0" : "");

    /// <summary>True if this version needs its <c>stats_temp_directory</c> to exist.</summary>
    public static bool NeedsStatsDirectory(int major) => major <= LastWithStatsDirectory;
}
