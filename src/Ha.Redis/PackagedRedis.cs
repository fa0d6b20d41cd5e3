using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Redis;

/// <summary>Finds the Redis or Valkey server that a package has set up on a host.</summary>
/// <remarks>The agent's defaults never depend on the distribution, because the agent would lose a running server and
/// its data if an upgrade changed them. <c>ha init</c> writes the <see cref="Parameters"/> that differ.</remarks>
internal static class PackagedRedis
{
    // The order decides on a host that has several, and must not change.
    private static readonly string[] s_programs =
    [
        .. DistributionTable.Debian12.Redis.Select(layout => layout.Program)
            .Concat(["/usr/local/bin/redis-server", "/usr/local/bin/valkey-server"])
            .Concat(DistributionTable.Redis.Select(layout => layout.Program)).Distinct(),
    ];

    /// <summary>Returns the default of the parameter program.</summary>
    public static string DefaultProgram(Func<string, bool> exists) =>
        s_programs.FirstOrDefault(exists) ?? s_programs[0];

    /// <summary>Returns "redis" or "valkey".</summary>
    public static string KindOf(string program) =>
        Path.GetFileName(program).Contains("valkey", StringComparison.Ordinal) ? "valkey" : "redis";

    /// <summary>Returns the default of the parameter config.</summary>
    public static string DefaultConfig(string kind, Func<string, bool> exists) =>
        !exists(Usual(kind).Config) && exists($"/etc/{kind}.conf") ? $"/etc/{kind}.conf" : Usual(kind).Config;

    /// <summary>Returns the default of the parameter datadir.</summary>
    public static string DefaultData(string kind) => Usual(kind).Data;

    /// <summary>Returns the clause that says how to install a server.</summary>
    public static string Install(Distribution distribution) => distribution.Install(distribution.Redis[0].Package);

    /// <summary>Returns the layout of the installed server, or else of the distribution's default one.</summary>
    public static RedisLayout LayoutOf(Distribution distribution, IHostReader host)
    {
        // Valkey's compatibility packages make redis-server a link, but have no account or files for Redis.
        var installed = distribution.Redis.Concat(DistributionTable.Redis)
            .Where(layout => Exists(host, layout.Program) && KindOf(host.Resolve(layout.Program)) == layout.Kind)
            .ToList();
        return installed.Find(layout => Exists(host, layout.Config)) ?? installed.FirstOrDefault()
            ?? distribution.Redis[0];
    }

    /// <summary>Returns the resource parameters in which a layout's server differs from the agent's defaults.</summary>
    public static IEnumerable<(string Name, string Value)> Parameters(RedisLayout layout, IHostReader host)
    {
        var program = DefaultProgram(path => Exists(host, path));

        // A server that was built from source has no layout.
        if (!Exists(host, layout.Program) && Exists(host, program))
        {
            return [];
        }

        var config = RedisConfig.Read(layout.Config, path => host.Read(path).Split('\n'));
        (string Name, string Value, string Default)[] found =
        [
            ("program", layout.Program, program),
            ("config", layout.Config, DefaultConfig(layout.Kind, path => Exists(host, path))),
            ("datadir", config.Value("dir") is ['/', _, ..] data ? data.TrimEnd('/') : layout.Data, DefaultData(layout.Kind)),
        ];
        return found.Where(one => one.Value != one.Default).Select(one => (one.Name, one.Value));
    }

    /// <summary>Returns the packaged units that use the server's configuration file or data directory.</summary>
    public static IEnumerable<string> UnitsOf(RedisSettings? settings) =>
        DistributionTable.Redis
            .Where(layout => layout.Kind == settings?.Kind
                && (layout.Config == settings.ConfigFile || layout.Data == settings.Data))
            .Select(layout => $"{layout.Unit}.service").Distinct();

    private static RedisLayout Usual(string kind) => DistributionTable.Debian12.Redis.First(one => one.Kind == kind);

    private static bool Exists(IHostReader host, string path) =>
        host.List(Path.GetDirectoryName(path)!).Contains(Path.GetFileName(path));
}
