using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Mariadb.Settings;

/// <summary>The parsed parameters of an <c>ha:mariadb</c> resource.</summary>
public sealed record MariadbSettings
{
    /// <summary>The default of <see cref="Data"/>.</summary>
    public const string DefaultData = "/var/lib/mysql";

    /// <summary>The default of <see cref="Socket"/>. It is the same on every distribution, because the agent would lose
    /// a running server if an upgrade changed it. <c>ha init</c> writes the host's own path.</summary>
    public const string DefaultSocket = "/run/mysqld/mysqld.sock";

    /// <summary>The parameters that a running server cannot take.</summary>
    public static readonly ParameterTiming Timing =
        new(AfterStop: ["datadir", "user", "port", "socket"], AtStart: ["binary", "config", "tls_ca"]);

    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public static readonly AgentMetadata Metadata = new()
    {
        Agent = new AgentName("ha", null, "mariadb"),
        ShortDescription = "MariaDB or MySQL with semi-synchronous replication, as a promotable clone",
        Parameters = CommonParameters.With(
        [
            new AgentParameter { Name = "datadir", Default = DefaultData, IsUnique = true, ShortDescription = "The data directory" },
            new AgentParameter { Name = "binary", ShortDescription = "The path of mariadbd or mysqld. Defaults to the path in the distribution's package" },
            new AgentParameter { Name = "config", ShortDescription = "The path of a configuration file that the server reads instead of its default configuration files" },
            new AgentParameter { Name = "user", Default = "mysql", ShortDescription = "The system account that runs the server. The resource agent logs in as the database user of the same name" },
            new AgentParameter { Name = "port", Type = "integer", Default = "3306", ShortDescription = "The server's port" },
            new AgentParameter { Name = "socket", Default = DefaultSocket, ShortDescription = "The server's Unix socket" },
            new AgentParameter { Name = "replication_user", Default = "replicator", ShortDescription = "The user that replicas connect as" },
            new AgentParameter { Name = "replication_password", IsPrivate = true, ShortDescription = "The password with which replicas log in to the primary" },
            new AgentParameter
            {
                Name = "copy_port", Type = "integer", Default = "4444",
                ShortDescription = "The TCP port on which a node receives the primary's data when its replica is created or rebuilt",
            },
            new AgentParameter
            {
                Name = "rejoin", Type = "select", Default = "clone", Words = ["clone", "none"],
                ShortDescription = "What happens to a replica that has diverged from the primary. With 'clone', it is rebuilt automatically from a copy of the primary's data. "
                    + "With 'none', it waits until you run 'ha db reclone'",
            },
            new AgentParameter
            {
                Name = "silence_timeout", Type = "second", Default = "5s",
                ShortDescription = "The time after which an unresponsive server counts as failed",
            },
            new AgentParameter
            {
                Name = "when_alone", Type = "select", Default = "wait", Words = ["wait", "go-on"],
                ShortDescription = "Whether commits block (wait) or continue (go-on) when no replica is connected. With two servers, the default is go-on",
            },
            new AgentParameter
            {
                Name = "max_lag", Type = "second",
                ShortDescription = "The replication lag, as a duration such as 10s, above which a replica fails the HTTP health check /replica. "
                    + "ha serves that check to load balancers if health.listen is set in node.conf. By default there is no limit",
            },
            new AgentParameter { Name = "tls_ca", ShortDescription = "A CA file. If set, replicas require TLS and verify the primary's certificate" },
        ]),
        Actions =
        [
            new AgentAction { Name = "start", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "stop", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "promote", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "demote", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "notify", Timeout = TimeSpan.FromSeconds(5) },
            new AgentAction { Name = "reload-agent", Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction
            {
                Name = "monitor", Timeout = TimeSpan.FromSeconds(10), Interval = TimeSpan.FromMilliseconds(500), Role = "Promoted",
            },
            new AgentAction
            {
                Name = "monitor", Timeout = TimeSpan.FromSeconds(10), Interval = TimeSpan.FromSeconds(1), Role = "Unpromoted",
            },
            new AgentAction { Name = "validate-all", Timeout = TimeSpan.FromSeconds(5) },
        ],
    };

    /// <summary>The data directory.</summary>
    public required string Data { get; init; }

    /// <summary>The path of the server binary; null to search the standard package locations.</summary>
    public string? Binary { get; init; }

    /// <summary>The only configuration file to read; null to use the server's default files.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>The account that the server runs as. The agent connects as the database user of the same
    /// name.</summary>
    public required string User { get; init; }

    /// <summary>The server's port, the same on all nodes.</summary>
    public int Port { get; init; }

    /// <summary>The path of the server's Unix socket.</summary>
    public required string Socket { get; init; }

    /// <summary>The database user that replicas connect as.</summary>
    public required string ReplicationUser { get; init; }

    /// <summary>The password of the replication user; null if there is none.</summary>
    public string? ReplicationPassword { get; init; }

    /// <summary>The port on which a node listens to receive a copy of the primary's data.</summary>
    public int CopyPort { get; init; }

    /// <summary>True if data that cannot replicate from the primary is replaced by a fresh copy automatically; false
    /// leaves that to the administrator.</summary>
    public bool AutoClone { get; init; }

    /// <summary>The time after which an unresponsive server counts as failed.</summary>
    public TimeSpan SilenceTimeout { get; init; }

    /// <summary>True if the primary stops waiting for a replica when none is connected.</summary>
    public bool ContinuesWithoutReplicas { get; init; }

    /// <summary>The replication lag above which a replica is no longer used for reads; null for no limit.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>The CA file with which replicas verify the primary; null if they do not.</summary>
    public string? TlsAuthority { get; init; }

    /// <summary>Parses the resource's parameters. The settings are null if the agent cannot use them.</summary>
    public static (MariadbSettings? Settings, ValueList<ParameterError> Errors) Read(ValueMap<string> parameters)
    {
        var from = new ParameterParser(parameters);
        var settings = new MariadbSettings
        {
            Data = from.DataDirectory("datadir") ?? DefaultData,
            Binary = from.Path("binary"),
            ConfigFile = from.Path("config"),
            User = from.Verbatim("user") ?? "mysql",
            Port = from.Port("port", 3306),
            Socket = from.Path("socket") ?? DefaultSocket,
            ReplicationUser = from.Verbatim("replication_user") ?? "replicator",
            ReplicationPassword = from.Verbatim("replication_password"),
            CopyPort = from.Port("copy_port", 4444),
            AutoClone = from.Keyword("rejoin", "clone", "clone", "none") == "clone",
            ContinuesWithoutReplicas = from.GoesOnAlone(),
            TlsAuthority = from.Path("tls_ca"),
            MaxLag = from.Limit("max_lag"),
            SilenceTimeout = from.SilenceTimeout(),
        };
        return (from.IsUsable ? settings : null, from.Errors);
    }
}
