using Ha.Resources.Linux.Distributions;
using Ha.Resources.Watchdog;

namespace Ha.Cli.Commands.Recipes;

/// <summary>A kind of service for which <c>ha init</c> writes a configuration. Each one has a lab test in
/// tests/Ha.Lab.Tests/manual.</summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="Summary">What the configuration runs.</param>
/// <param name="Test">The arguments of <c>ha test failover</c>, with ADDRESS for the virtual IP.</param>
internal sealed record Recipe(string Name, string Summary, string Test)
{
    /// <summary>Where the package installs the guides.</summary>
    public const string Manual = "/usr/share/doc/ha/docs";

    public static IReadOnlyList<Recipe> All { get; } =
    [
        new("service", "A virtual IP and a systemd service that run together on one node", "ADDRESS --kind tcp --port PORT"),
        new("haproxy", "HAProxy on every node, and a virtual IP on a node where HAProxy is running", "ADDRESS --kind tcp --port PORT"),
        new("postgresql", "PostgreSQL with synchronous standbys, and a virtual IP on the primary", "ADDRESS --user USER"),
        new("mariadb", "MariaDB with semi-synchronous replicas, and a virtual IP on the primary", "ADDRESS --kind mariadb --user USER"),
        new("redis", "Redis with replicas, and a virtual IP on the primary", "ADDRESS --kind redis"),
        new("container", "A virtual IP and a Podman container that run together on one node", "ADDRESS --kind tcp --port PORT"),
        new("vm", "A libvirt virtual machine that the cluster runs and moves by live migration", "GUEST-ADDRESS --kind tcp --port PORT"),
        new(
            ApplicationRecipe.Name, "An application on two hosts with a virtual IP, files on DRBD, and PostgreSQL",
            "ADDRESS --kind tcp --port PORT"),
        new("drbd", "A file system that DRBD replicates between two nodes", "ADDRESS --kind tcp --port PORT"),
        new("nfs", "An NFS server with a virtual IP, on DRBD or a shared disk", "ADDRESS --kind tcp --port 2049"),
        new("shared-disk", "A file system on a shared disk, mounted on one node at a time", "ADDRESS --kind tcp --port PORT"),
    ];

    /// <summary>True if <see cref="StorageRecipes"/> generates the resources and the steps.</summary>
    public bool IsStorage => Name is "drbd" or "nfs" or "shared-disk";

    /// <summary>True if the recipe runs a systemd unit, which has no parameters.</summary>
    public bool HasUnit => Name is "service" or "haproxy" or "container";
}

/// <summary>The facts and options from which a configuration is generated.</summary>
/// <param name="Recipe">The kind of service.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Nodes">The names of the cluster's nodes.</param>
internal sealed record RecipeRequest(Recipe Recipe, string Cluster, IReadOnlyList<string> Nodes)
{
    /// <summary>The nodes section, if the cluster's nodes are defined by its file; otherwise empty.</summary>
    public IReadOnlyList<InformationBase.Model.Node> ListedNodes { get; init; } = [];

    /// <summary>The number of witnesses, which <see cref="Nodes"/> does not list.</summary>
    public int Witnesses { get; init; }

    /// <summary>The virtual IP, with or without a prefix length; null if it was not given.</summary>
    public string? Address { get; init; }

    /// <summary>The provider whose API moves the virtual IP, or the path of a program; null for none.</summary>
    public string? Provider { get; init; }

    /// <summary>The systemd unit; null if it was not given.</summary>
    public string? Unit { get; init; }

    /// <summary>The port of the unit's check; null if it was not given.</summary>
    public ushort? Port { get; init; }

    /// <summary>The path of the unit's HTTP check; null if it was not given.</summary>
    public string? HttpPath { get; init; }

    /// <summary>The name of a service that is added to an existing file; null for a new file.</summary>
    public string? AddedName { get; init; }

    /// <summary>Parameters of the resource agent.</summary>
    public IReadOnlyList<RecipeParameter> Parameters { get; init; } = [];

    /// <summary>This host's distribution, which the other nodes are assumed to share.</summary>
    public Distribution Distribution { get; init; } = Distribution.Host;

    /// <summary>This host's PostgreSQL; null if the recipe has none.</summary>
    public PostgresLayout? Postgres { get; init; }

    /// <summary>This host's MariaDB or MySQL; null if the recipe has none.</summary>
    public MariadbLayout? Mariadb { get; init; }

    /// <summary>This host's Redis or Valkey; null if the recipe has none.</summary>
    public RedisLayout? Redis { get; init; }

    /// <summary>How this host would get its watchdog device.</summary>
    public DriverChoice Watchdog { get; init; } = new([]);

    /// <summary>A fence agent, "watchdog" or "none"; null if it was not given.</summary>
    public string? Fence { get; init; }

    /// <summary>The URL of a witness store; null if it was not given.</summary>
    public string? Store { get; init; }

    /// <summary>True if a node that loses its peer keeps a majority.</summary>
    public bool HasThirdVote => Nodes.Count + Witnesses > 2 || Store is not null;

    /// <summary>The fence agent's metadata; null if the agent is not installed on this host.</summary>
    public InformationBase.Model.AgentMetadata? FenceMetadata { get; init; }

    /// <summary>Parameters of the fence agent.</summary>
    public IReadOnlyList<RecipeParameter> FenceParameters { get; init; } = [];

    /// <summary>Returns the ID of a virtual IP, a group or a constraint.</summary>
    public string IdOf(string part) => AddedName is null ? part : $"{AddedName}-{part}";

    /// <summary>Returns the last value of one of the <see cref="Parameters"/>; null if it was not given.</summary>
    public string? Parameter(string name) => Parameters.LastOrDefault(one => one.Name == name)?.Value;
}

/// <summary>An agent parameter from the command line.</summary>
/// <param name="Node">The node that it applies to; null for all nodes.</param>
/// <param name="Name">The parameter's name.</param>
/// <param name="Value">Its value.</param>
internal sealed record RecipeParameter(string? Node, string Name, string Value)
{
    /// <summary>Parses NAME=VALUE or NODE:NAME=VALUE. Returns null for other text.</summary>
    public static RecipeParameter? Parse(string text) =>
        text.Split('=', 2) is [var key, var value] && key.LastIndexOf(':') is var colon && colon < key.Length - 1
            ? new RecipeParameter(colon < 0 ? null : key[..colon], key[(colon + 1)..], value)
            : null;
}
