using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Distributions;

/// <summary>What differs between Linux distributions. <see cref="DistributionTable"/> has the values and their
/// sources.</summary>
/// <remarks>A row says what to install, and where a package puts its files. Code that needs an installed file searches
/// the places of all rows, because vendors' packages do not always follow the distribution.</remarks>
internal sealed record Distribution
{
    private static readonly Lazy<Distribution> s_host = new(() => OsRelease.DistributionOf(new HostReader()));

    /// <summary>The distribution of this host.</summary>
    public static Distribution Host => s_host.Value;

    /// <summary>The command that installs packages; null if the distribution is unknown.</summary>
    public required string? Installer { get; init; }

    /// <summary>The command that upgrades all packages without a prompt.</summary>
    public required string UpgradeCommand { get; init; }

    public required PackageNames Packages { get; init; }

    /// <summary>The packages that need a preparation, such as another repository, each with a clause that names
    /// it.</summary>
    public IReadOnlyList<(string Package, string Text)> Notes { get; init; } = [];

    public required FencePackaging FenceAgents { get; init; }

    /// <summary>The settings file of the sbd daemon.</summary>
    public required string SbdSettings { get; init; }

    /// <summary>The path of FRR's BGP daemon.</summary>
    public required string FrrDaemon { get; init; }

    /// <summary>The distribution's own PostgreSQL, followed by PGDG's if that has another layout.</summary>
    public required IReadOnlyList<PostgresLayout> Postgres { get; init; }

    public required MariadbLayout Mariadb { get; init; }

    /// <summary>Null if the distribution has no MySQL.</summary>
    public required MariadbLayout? Mysql { get; init; }

    /// <summary>Redis and Valkey. The first is the one to install.</summary>
    public required IReadOnlyList<RedisLayout> Redis { get; init; }

    /// <summary>Returns a clause such as "run 'dnf install nftables'".</summary>
    /// <param name="packages">Each is one name, or several with spaces between them.</param>
    public string Install(params string[] packages)
    {
        var names = packages.SelectMany(text => text.Split(' ')).Distinct().ToList();
        if (Installer is null)
        {
            return $"install this distribution's equivalent of Debian's {string.Join(", ", names)}";
        }

        var notes = string.Join("; ", Notes.Where(note => names.Contains(note.Package)).Select(note => note.Text));
        return $"run '{Installer} {string.Join(' ', names)}'{(notes.Length == 0 ? "" : $" ({notes})")}";
    }

    /// <summary>Returns the packages that provide an OCF or fence agent; null if no known package does.</summary>
    public string? PackagesOf(AgentName agent) => agent switch
    {
        { IsFencing: true } => FencePackages.Of(FenceAgents, agent.Type),
        { Class: "ocf", Provider: null or "heartbeat", Type: "pgsqlms" } => Packages.Paf,
        { Class: "ocf", Provider: null or "heartbeat" } => Packages.ResourceAgents,
        { Class: "ocf", Provider: "pacemaker" } => Packages.PacemakerAgents,

        // DRBD's agent loads the shell functions of resource-agents.
        { Class: "ocf", Provider: "linbit" } => $"{Packages.Drbd} {Packages.ResourceAgents}",
        _ => null,
    };

    /// <summary>Returns <see cref="Install"/> for the packages of an agent; null if they are unknown.</summary>
    public string? InstallAgent(AgentName agent) => PackagesOf(agent) is { } packages ? Install(packages) : null;
}
