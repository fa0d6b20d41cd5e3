using Ha.Mariadb.Settings;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Mariadb.Server;

/// <summary>Finds the MariaDB or MySQL server that a package has set up on a host.</summary>
internal static class PackagedServer
{
    private static readonly string[] s_unitDirectories = ["/usr/lib/systemd/system", "/lib/systemd/system"];

    /// <summary>Returns the distribution's layout for MySQL if that is installed, and otherwise for MariaDB.</summary>
    /// <remarks>MariaDB also installs MySQL's names for its programs and units, so only its own unit tells them
    /// apart.</remarks>
    public static MariadbLayout LayoutOf(Distribution distribution, IHostReader host)
    {
        var units = s_unitDirectories.SelectMany(host.List).ToList();
        return distribution.Mysql is { } mysql && units.Contains($"{mysql.Unit}.service")
            && !units.Contains($"{distribution.Mariadb.Unit}.service") ? mysql : distribution.Mariadb;
    }

    /// <summary>Returns the clause that says how to install a server.</summary>
    public static string Install(Distribution distribution) => distribution.Install(distribution.Mariadb.Packages)
        + (distribution.Mysql is { } mysql ? $" (for MySQL, the package is {mysql.Package})" : "");

    /// <summary>Returns the socket of the server when its own unit starts it.</summary>
    /// <param name="configured">The options in the server's configuration files.</param>
    public static string SocketOf(MariadbLayout layout, IReadOnlyList<string> configured) =>
        MariadbPrograms.ValueOf(configured, "socket") is not (['/', ..] and var socket) ? layout.Socket
        : socket.StartsWith("/var/run/", StringComparison.Ordinal) ? socket["/var".Length..] : socket;

    /// <summary>Returns the resource parameters in which this host's server differs from the agent's
    /// defaults.</summary>
    /// <param name="config">The resource's parameter config; null for the server's default files.</param>
    public static async Task<IEnumerable<(string Name, string Value)>> Parameters(
        MariadbLayout layout, IHostReader host, string? config, CancellationToken cancel)
    {
        var configured = await Options(host, config, cancel);
        (string Name, string Value, string Default)[] found =
        [
            ("datadir", DataOf(configured), MariadbSettings.DefaultData),
            ("socket", SocketOf(layout, configured), MariadbSettings.DefaultSocket),
        ];
        return found.Where(one => one.Value != one.Default).Select(one => (one.Name, one.Value));
    }

    /// <summary>Returns the packaged units, unless they run another server with its own data and port.</summary>
    public static async Task<IEnumerable<string>> UnitsOf(MariadbSettings? settings, IHostReader host)
    {
        var configured = await Options(host, config: null, CancellationToken.None);
        return settings is null || (host.Resolve(DataOf(configured)) != host.Resolve(settings.Data)
            && (MariadbPrograms.ValueOf(configured, "port") ?? "3306") != $"{settings.Port}")
            ? []
            : DistributionTable.Mariadb.SelectMany(layout => (string?[])[layout.SocketUnit, $"{layout.Unit}.service"])
                .OfType<string>().Distinct();
    }

    private static async Task<List<string>> Options(IHostReader host, string? config, CancellationToken cancel)
    {
        string[] arguments =
            [.. config is null ? [] : (string[])[$"--defaults-file={config}"], "mysqld", "server", "mariadb", "mariadbd"];
        return (await host.Query("my_print_defaults", arguments, cancel) ?? "").Split('\n')
            .Where(line => line.StartsWith("--", StringComparison.Ordinal)).ToList();
    }

    private static string DataOf(List<string> configured) =>
        MariadbPrograms.ValueOf(configured, "datadir") is ['/', _, ..] path ? path.TrimEnd('/') : MariadbSettings.DefaultData;
}
