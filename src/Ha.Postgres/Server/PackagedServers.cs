using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Resources.Linux.Distributions;

namespace Ha.Postgres.Server;

/// <summary>Finds the files of the servers that packages have set up, in all layouts of the
/// <see cref="DistributionTable"/>. Debian keeps postgresql.conf in /etc/postgresql/VERSION/NAME, and the others keep
/// it in the data directory.</summary>
/// <param name="distribution">Decides only while no server is installed.</param>
/// <param name="root">The directory that stands for / in a test.</param>
internal sealed partial class PackagedServers(Distribution distribution, string root = "")
{
    /// <summary>The name of the main configuration file.</summary>
    public const string ConfigName = "postgresql.conf";

    // The newest version first, and an unversioned layout after all others.
    private static readonly (int? Version, PostgresLayout Layout)[] s_layouts =
    [
        .. from version in Enumerable.Sequence(PostgresVersions.Newest, PostgresVersions.Oldest, -1)
           from layout in DistributionTable.Postgres.Where(one => one.IsVersioned)
           select ((int?)version, layout.For(version)),
        .. DistributionTable.Postgres.Where(one => !one.IsVersioned).Select(layout => (default(int?), layout)),
    ];

    /// <summary>The servers of this host.</summary>
    public static PackagedServers OfHost { get; } = new(Distribution.Host);

    /// <summary>Returns the binary directory for a major version, or for the newest installed one if it is null. The
    /// directory need not exist.</summary>
    public string BinDirectoryOf(int? major) => root + (
        Installed(major).FirstOrDefault() ?? distribution.Postgres[0].For(major ?? PostgresVersions.Newest)).Programs;

    /// <summary>Names the packages of a major version, or of the distribution's default version if it is
    /// null.</summary>
    public string PackagesOf(int? major) => "package " + (major is { } version
        ? string.Join(" or ", distribution.Postgres.Select(layout => layout.For(version).Package).Distinct())
        : distribution.Postgres[0].DefaultPackage);

    /// <summary>Returns the layout of the installed server that has the given data directory, or else of the newest
    /// one, or else of the distribution's default package.</summary>
    public PostgresLayout LayoutOf(string? data) =>
        Installed().FirstOrDefault(layout => DataOf(layout) == data?.TrimEnd('/')) ?? Installed().FirstOrDefault()
        ?? distribution.Postgres[0] with { Package = distribution.Postgres[0].DefaultPackage };

    /// <summary>Returns the packaged units that would start the server with the given files. A host can get its
    /// packages later, so they need not be installed.</summary>
    public IEnumerable<string> UnitsOf(string data, string? config)
    {
        var debian = $"{root}{DistributionTable.DebianPostgres.Configurations}/";
        var instances = Configs()
            .Where(file => PostgresPrograms.IsSameDirectory(Setting(file, "data_directory") ?? file, data))
            .Append(config ?? "").Where(file => file.StartsWith(debian, StringComparison.Ordinal))
            .Select(file => $"{DistributionTable.DebianPostgres.Unit}@{VersionOf(file)}-{NameOf(file)}");
        return s_layouts.Select(one => one.Layout)
            .Where(layout => layout.Configurations is null && PostgresPrograms.IsSameDirectory(DataOf(layout), data))
            .Select(layout => layout.Unit).Concat(instances).Distinct().Select(unit => $"{unit}.service");
    }

    /// <summary>Completes the paths that the administrator has given. A path stays null if it is unknown or
    /// unnecessary.</summary>
    public (string? Data, string? Config) Complete(string? data, string? config)
    {
        if (data is not null)
        {
            return (data, config ?? ConfigFor(data));
        }

        config ??= OnlyMain(Configs());
        return config is not null ? (Setting(config, "data_directory") ?? DefaultDataOf(config), config)
            : (OnlyRpmData(), null);
    }

    /// <summary>Returns the configuration file outside a data directory that belongs to it, or null.</summary>
    public string? ConfigFor(string data)
    {
        var configs = Configs();
        if (configs.Find(file => Setting(file, "data_directory")?.TrimEnd('/') == data.TrimEnd('/')) is { } naming)
        {
            return naming;
        }

        // The data may have been moved to its own disk, and data_directory not yet changed.
        var version = LinesOf(Path.Combine(data, "PG_VERSION")).FirstOrDefault();
        return File.Exists(Path.Combine(data, ConfigName)) ? null
            : OnlyMain(configs.FindAll(file => version is null || VersionOf(file) == version));
    }

    /// <summary>Returns the value that a configuration file itself sets; null if it sets none or cannot be
    /// read.</summary>
    public static string? Setting(string file, string name) => LinesOf(file).Select(line => Assignment().Match(line))
        .LastOrDefault(match => match.Groups["name"].Value.Equals(name, StringComparison.OrdinalIgnoreCase))
        ?.Groups["value"].Value.Replace("''", "'", StringComparison.Ordinal);

    private IEnumerable<PostgresLayout> Installed(int? major = null) => s_layouts
        .Where(one => major is null || one.Version is null || one.Version == major).Select(one => one.Layout)
        .Where(layout => File.Exists($"{root}{layout.Programs}/postgres"));

    // Each RPM creates an empty data directory, so among several the one with a database counts.
    private string? OnlyRpmData()
    {
        var all = Installed().Where(layout => layout.Configurations is null).DistinctBy(layout => layout.Unit)
            .Select(DataOf).Distinct().ToList();
        var filled = all.FindAll(data => File.Exists(Path.Combine(data, "PG_VERSION")));
        return (filled.Count > 0 ? filled : all) is [var only] ? only : null;
    }

    // An administrator moves the data of an RPM's server with a variable of its unit.
    private string DataOf(PostgresLayout layout)
    {
        var unit = $"{root}/etc/systemd/system/{layout.Unit}.service";
        string[] files =
        [
            unit,
            .. Directory.Exists($"{unit}.d") ? Directory.GetFiles($"{unit}.d", "*.conf").Order(StringComparer.Ordinal).ToArray() : [],
            .. layout.SettingsFile is { } settings ? (string[])[root + settings] : [],
        ];
        var found = files.SelectMany(LinesOf).Select(line => DataVariable().Match(line));
        return found.LastOrDefault(match => match.Success)?.Groups["path"].Value.TrimEnd('/') ?? root + layout.Data;
    }

    private List<string> Configs()
    {
        var directory = root + DistributionTable.DebianPostgres.Configurations;
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
        return !Directory.Exists(directory) ? []
            : [.. Directory.EnumerateFiles(directory, ConfigName, options).Order(StringComparer.Ordinal)];
    }

    private static string? OnlyMain(List<string> configs) =>
        configs.FindAll(file => NameOf(file) == "main") is [var only] ? only : null;

    private static string NameOf(string config) => Path.GetFileName(Path.GetDirectoryName(config)) ?? "";

    private static string VersionOf(string config) => NameOf(Path.GetDirectoryName(config) ?? "");

    private string? DefaultDataOf(string config) =>
        Configs().Contains(config) && int.TryParse(VersionOf(config), CultureInfo.InvariantCulture, out var version)
            ? $"{Path.GetDirectoryName(DistributionTable.DebianPostgres.For(version).Data)}/{NameOf(config)}" : null;

    private static string[] LinesOf(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllLines(file) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    // The equal sign and the quotes are optional.
    [GeneratedRegex(@"^\s*(?<name>\w+)[\s=]+('(?<value>([^']|'')*)'|(?<value>[^\s#']+))")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"^\s*(Environment=.*\bPGDATA|POSTGRES_DATADIR)=""?(?<path>/[^""\s]*)")]
    private static partial Regex DataVariable();
}
