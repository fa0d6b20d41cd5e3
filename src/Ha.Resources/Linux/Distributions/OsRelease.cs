using System.Globalization;

namespace Ha.Resources.Linux.Distributions;

/// <summary>Chooses a host's row of the <see cref="DistributionTable"/>. See os-release(5).</summary>
internal static class OsRelease
{
    /// <summary>Returns the row for the host's ID, or for the first of its ID_LIKE that has one. If none has, the
    /// installed package manager decides.</summary>
    public static Distribution DistributionOf(IHostReader host)
    {
        var text = host.Read("/etc/os-release") is [_, ..] own ? own : host.Read("/usr/lib/os-release");
        var version = ValueOf(text, "VERSION_ID").Split('.')[0];
        int? major = int.TryParse(version, CultureInfo.InvariantCulture, out var number) ? number : null;
        var relatives = ValueOf(text, "ID_LIKE").Split(' ').Select(like => RowOfRelative(like, major));
        return RowOf(ValueOf(text, "ID"), major) ?? relatives.FirstOrDefault(row => row is not null)
            ?? RowOfPackageManager(host.List("/usr/bin"));
    }

    // Debian's testing and unstable have no VERSION_ID.
    private static Distribution? RowOf(string id, int? major) => id switch
    {
        "debian" => major <= 12 ? DistributionTable.Debian12 : DistributionTable.Debian13,
        "ubuntu" => DistributionTable.Ubuntu,
        "fedora" => DistributionTable.Fedora,

        // Oracle Linux names only Fedora in ID_LIKE.
        "rhel" or "centos" or "ol" => RhelOf(major),
        _ => null,
    };

    // Rebuilds of RHEL have its version numbers, as openSUSE Leap has those of SLES. Debian's derivatives do not.
    private static Distribution? RowOfRelative(string like, int? major) => like switch
    {
        "debian" => DistributionTable.Debian12,
        "suse" or "opensuse" => major <= 15 ? DistributionTable.Suse15 : DistributionTable.Suse16,
        _ => RowOf(like, major),
    };

    private static Distribution RhelOf(int? major) => major switch
    {
        <= 8 => DistributionTable.Rhel8,
        9 => DistributionTable.Rhel9,
        _ => DistributionTable.Rhel10,
    };

    private static Distribution RowOfPackageManager(IReadOnlyList<string> programs) =>
        programs.Contains("apt-get") ? DistributionTable.Debian12
        : programs.Contains("zypper") ? DistributionTable.Suse15
        : programs.Contains("dnf") ? DistributionTable.Fedora
        : DistributionTable.Unknown;

    private static string ValueOf(string text, string name) => text.Split('\n', StringSplitOptions.TrimEntries)
        .LastOrDefault(line => line.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..]
        .Trim('"', '\'') ?? "";
}
