using System.Text.RegularExpressions;

namespace Ha.Mariadb.Server;

/// <summary>Determines which MariaDB versions the agent supports.</summary>
public static partial class MariadbVersions
{
    // The first version of each release series that is free of MDEV-33465. With that bug, a replica setting decided
    // whether crash recovery truncated the binlog, even on a server that continued as primary. Series that were
    // discontinued before the fix are not listed.
    private static readonly Version[] s_firstFixed =
    [
        new(10, 5, 0), new(10, 6, 19), new(10, 11, 9), new(11, 1, 6), new(11, 2, 5), new(11, 4, 3),
    ];

    private static readonly Version s_allFixedFrom = new(11, 5);

    /// <summary>Parses the version from <c>--version</c> output, such as "mariadbd Ver 10.11.18-MariaDB-0+deb12u1 for
    /// ...". Returns null if there is none.</summary>
    public static Version? Parse(string output) =>
        Number().Match(output.Split(" Ver ")[^1]) is { Success: true } match ? Version.Parse(match.Value) : null;

    /// <summary>Returns the reason why this version is unsupported, or empty if it is supported.</summary>
    public static string CheckVersion(Version version) => version >= s_allFixedFrom || Array.Exists(
            s_firstFixed, one => one.Major == version.Major && one.Minor == version.Minor && version >= one) ? ""
        : version < s_firstFixed[0] ? $"MariaDB {version} is too old; ha:mariadb needs 10.5 or later"
        : $"MariaDB {version} can lose acknowledged rows after a crash (MDEV-33465): upgrade to "
            + (Array.Find(
                s_firstFixed, one => one.Major == version.Major && one.Minor == version.Minor) is { } firstFixed
                ? $"{firstFixed} or later" : "10.11.9 or later");

    [GeneratedRegex(@"\b\d{1,3}\.\d{1,3}\.\d{1,3}\b")]
    private static partial Regex Number();
}
