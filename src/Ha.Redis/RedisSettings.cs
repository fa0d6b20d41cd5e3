using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>The parsed parameters of an <c>ha:redis</c> resource.</summary>
public sealed record RedisSettings
{
    /// <summary>The parameters that a running server cannot take.</summary>
    public static readonly ParameterTiming Timing =
        new(AfterStop: ["datadir", "user", "port", "tls", "program"], AtStart: ["config"]);

    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public static readonly AgentMetadata Metadata = new()
    {
        Agent = new AgentName("ha", null, "redis"),
        ShortDescription = "Redis or Valkey with replicas, as a promotable clone",
        Parameters = CommonParameters.With(
        [
            new AgentParameter { Name = "password", IsPrivate = true, ShortDescription = "The server's password, the same on all nodes" },
            new AgentParameter { Name = "port", Type = "integer", Default = "6379", ShortDescription = "The server's port, the same on all nodes" },
            new AgentParameter
            {
                Name = "when_alone", Type = "select", Default = "wait", Words = ["wait", "go-on"],
                ShortDescription = "Whether the primary refuses writes with NOREPLICAS (wait) or accepts them (go-on) when no replica is connected. With two servers, the default is go-on",
            },
            new AgentParameter
            {
                Name = "accept_loss", Type = "boolean", Default = "false",
                ShortDescription = "Suppress the warning that a failover can lose writes that were not confirmed with the Redis command WAIT",
            },
            new AgentParameter
            {
                Name = "appendonly", Type = "boolean", Default = "true",
                ShortDescription = "Turn the append-only file on, even if the Redis configuration file does not. With false, that file decides",
            },
            new AgentParameter { Name = "program", ShortDescription = "The path of the server binary. Defaults to the path in the distribution's package" },
            new AgentParameter { Name = "config", ShortDescription = "The configuration file, if it is not in /etc/redis or /etc/valkey" },
            new AgentParameter { Name = "datadir", IsUnique = true, ShortDescription = "The data directory, if it is not /var/lib/redis or /var/lib/valkey" },
            new AgentParameter { Name = "user", ShortDescription = "The system account that runs the server. Defaults to the account named redis or valkey" },
            new AgentParameter { Name = "silence_timeout", Type = "second", Default = "5s", ShortDescription = "The time after which an unresponsive server counts as failed" },
            new AgentParameter { Name = "acl_user", Default = "default", ShortDescription = "The ACL user that the agent logs in as" },
            new AgentParameter
            {
                Name = "tls", Type = "boolean", Default = "false",
                ShortDescription = "Accept only TLS connections on the server's port, using the certificates that the Redis configuration file names",
            },
            new AgentParameter
            {
                Name = "max_lag", Type = "second",
                ShortDescription = "For Redis, an on/off switch: any duration, such as 10s, turns it on, because the agent does not measure replication lag. "
                    + "When it is on, a replica that is disconnected from the primary fails the HTTP health check /replica, "
                    + "which ha serves to load balancers if health.listen is set in node.conf. It is off by default",
            },
        ]),
        Actions =
        [
            new AgentAction { Name = "start", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "stop", Timeout = TimeSpan.FromSeconds(60) },
            new AgentAction { Name = "promote", Timeout = TimeSpan.FromSeconds(30) },
            new AgentAction { Name = "demote", Timeout = TimeSpan.FromSeconds(30) },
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

    /// <summary>The path of the server binary.</summary>
    public required string Program { get; init; }

    /// <summary>The path of the server's configuration file.</summary>
    public required string ConfigFile { get; init; }

    /// <summary>The data directory, which is also the server's working directory.</summary>
    public required string Data { get; init; }

    /// <summary>The account that the server runs as.</summary>
    public required string User { get; init; }

    /// <summary>The product name used in default paths: "redis" or "valkey".</summary>
    public required string Kind { get; init; }

    /// <summary>The server's port, the same on all nodes.</summary>
    public required int Port { get; init; }

    /// <summary>The server's password; null if there is none.</summary>
    public string? Password { get; init; }

    /// <summary>True if the primary accepts writes even when no replica is connected.</summary>
    public bool ContinuesWithoutReplicas { get; init; }

    /// <summary>True if the agent turns the append-only file on, whatever the server's configuration says.</summary>
    public bool ForcesAppendOnly { get; init; }

    /// <summary>The time after which an unresponsive server counts as failed.</summary>
    public TimeSpan SilenceTimeout { get; init; }

    /// <summary>The ACL user that the agent logs in as.</summary>
    public string AclUser { get; init; } = "default";

    /// <summary>True if clients, replicas and the agent connect with TLS.</summary>
    public bool UsesTls { get; init; }

    /// <summary>The lag above which a replica serves no reads; null for no limit.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>Parses the resource's parameters. The settings are null if the agent cannot use them.</summary>
    public static (RedisSettings? Settings, ValueList<ParameterError> Errors) Read(ValueMap<string> parameters)
    {
        var from = new ParameterParser(parameters);
        bool Flag(string name)
        {
            if (from.Verbatim(name) is { } text && BooleanText.Parse(text) is null)
            {
                from.AddTolerated(name, "", "write true or false");
            }

            return BooleanText.IsTrue(from.Verbatim(name));
        }

        _ = Flag("accept_loss");
        var program = from.Path("program") ?? PackagedRedis.DefaultProgram(File.Exists);
        var kind = PackagedRedis.KindOf(program);
        var settings = new RedisSettings
        {
            Program = program,
            Kind = kind,
            ConfigFile = from.Path("config") ?? PackagedRedis.DefaultConfig(kind, File.Exists),
            Data = from.DataDirectory("datadir") ?? PackagedRedis.DefaultData(kind),
            User = from.Verbatim("user") ?? kind,
            Port = from.Port("port", 6379),
            Password = from.Verbatim("password"),
            AclUser = from.Verbatim("acl_user") ?? "default",
            UsesTls = Flag("tls"),
            ForcesAppendOnly = Flag("appendonly"),
            MaxLag = from.Limit("max_lag"),
            ContinuesWithoutReplicas = from.GoesOnAlone(),
            SilenceTimeout = from.SilenceTimeout(),
        };
        return (from.IsUsable ? settings : null, from.Errors);
    }
}
