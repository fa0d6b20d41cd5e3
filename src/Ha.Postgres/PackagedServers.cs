using System.Text.RegularExpressions;

namespace Ha.Postgres;

/// <summary>Finds the files of the servers that a distribution's packages have set up. Debian keeps postgresql.conf in
/// /etc/postgresql/VERSION/NAME, and Red Hat in the data directory.</summary>
/// <param name="debian">Debian's directory of configurations.</param>
/// <param name="redHat">Red Hat's data directory.</param>
internal sealed partial class PackagedServers(string debian = "/etc/postgresql", string redHat = "/var/lib/pgsql/data")
{
    /// <summary>The name of the main configuration file.</summary>
    public const string ConfigName = "postgresql.conf";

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
            : (Directory.Exists(redHat) ? redHat : null, null);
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

    private List<string> Configs() => !Directory.Exists(debian) ? [] :
    [
        .. Directory.EnumerateFiles(
                debian, ConfigName, new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 })
            .Order(StringComparer.Ordinal),
    ];

    private static string? OnlyMain(List<string> configs) =>
        configs.FindAll(file => NameOf(file) == "main") is [var only] ? only : null;

    private static string NameOf(string config) => Path.GetFileName(Path.GetDirectoryName(config)) ?? "";

    private static string VersionOf(string config) => NameOf(Path.GetDirectoryName(config) ?? "");

    private string? DefaultDataOf(string config) =>
        Configs().Contains(config) ? $"/var/lib/postgresql/{VersionOf(config)}/{NameOf(config)}" : null;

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
}
