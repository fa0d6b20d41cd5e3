using System.Globalization;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Postgres.Replication;

namespace Ha.Postgres.Settings;

/// <summary>The TLS options of libpq; null for those that are not set.</summary>
public readonly record struct TlsOptions(
    string? Mode, string? Authority, string? Certificate, string? Key, string? Password);

/// <summary>The parsed parameters of an <c>ha:postgresql</c> resource.</summary>
public sealed record PostgresSettings
{
    /// <summary>The default of <see cref="ReplicationUser"/>.</summary>
    public const string DefaultReplicationUser = "replicator";

    /// <summary>The parameters that a running server cannot take at once.</summary>
    public static readonly ParameterTiming Timing = new(
        AfterStop: ["pgdata", "user", "port", "socket_folder"], AtStart: ["bindir", "config"],
        AfterLogin: ["replication_user"]);

    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public static readonly AgentMetadata Metadata = new()
    {
        Agent = new AgentName("ha", null, "postgresql"),
        ShortDescription = "PostgreSQL with streaming replication, as a promotable clone",
        Parameters = CommonParameters.With(
        [
            new AgentParameter { Name = "pgdata", IsRequired = true, IsUnique = true, ShortDescription = "The data directory" },
            new AgentParameter { Name = "bindir", ShortDescription = "The directory of the PostgreSQL binaries, if it is not that of a distribution's or PGDG's package" },
            new AgentParameter { Name = "config", ShortDescription = "The path of postgresql.conf, if it is not in the data directory" },
            new AgentParameter { Name = "user", Default = "postgres", ShortDescription = "The system account that runs the server, which is also the database superuser" },
            new AgentParameter { Name = "port", Type = "integer", Default = "5432", ShortDescription = "The server's port" },
            new AgentParameter { Name = "socket_folder", Default = "/var/run/postgresql", ShortDescription = "The directory of the server's Unix socket" },
            new AgentParameter { Name = "replication_user", Default = DefaultReplicationUser, ShortDescription = "The role that standbys connect as" },
            new AgentParameter { Name = "replication_password", IsPrivate = true, ShortDescription = "The password of the role that standbys connect as (replication_user)" },
            new AgentParameter
            {
                Name = "synchronous", Type = "select", Default = "quorum",
                Words = ["quorum", "off"],
                ShortDescription = "The replication mode. With 'quorum', commits wait for standbys. With 'off', they do not, "
                    + "and a standby is promoted after a failure only if max_loss (the amount of data that a failover may lose) is set",
            },
            new AgentParameter
            {
                Name = "copies", Type = "integer", Default = "1",
                ShortDescription = "The number of standbys that each commit waits for",
            },
            new AgentParameter
            {
                Name = "when_alone", Type = "select", Default = "wait", Words = ["wait", "go-on"],
                ShortDescription = "Whether commits block (wait) or continue (go-on) when too few standbys are connected. With two servers, the default is go-on",
            },
            new AgentParameter { Name = "max_loss", Type = "integer", ShortDescription = "The maximum amount of WAL, in bytes, that a failover may lose when commits do not wait for a standby" },
            new AgentParameter
            {
                Name = "rejoin", Type = "select", Default = "clone", Words = ["clone", "rewind", "none"],
                ShortDescription = "How to repair a standby or former primary whose data has diverged from the primary's: 'clone' runs pg_rewind and, if that fails, "
                    + "copies the whole database again, 'rewind' only runs pg_rewind, 'none' waits until you run 'ha db reclone'",
            },
            new AgentParameter
            {
                Name = "silence_timeout", Type = "second", Default = "5s",
                ShortDescription = "The time after which an unresponsive server counts as failed",
            },
            new AgentParameter
            {
                Name = "drain_timeout", Type = "second", Default = "1s",
                ShortDescription = "How long a primary that is shutting down waits for a stalled standby to receive the remaining WAL",
            },
            new AgentParameter
            {
                Name = "max_lag", Type = "second",
                ShortDescription = "The replication lag, as a duration such as 10s, above which a standby fails the HTTP health check /replica, "
                    + "which ha serves to load balancers if health.listen is set in node.conf. By default there is no limit",
            },
            new AgentParameter
            {
                Name = "clone_command",
                ShortDescription = "A shell command that creates a standby's data by restoring a backup into the directory $HA_TARGET. If it fails, pg_basebackup is used",
            },
            new AgentParameter { Name = "clone_rate", Type = "integer", ShortDescription = "The highest rate of pg_basebackup, in MiB per second" },
            new AgentParameter { Name = "settings", ShortDescription = "Lines of postgresql.conf for all servers" },
            new AgentParameter { Name = "hba", ShortDescription = "Lines that are added to pg_hba.conf on all servers" },
            new AgentParameter { Name = "ignore_slots", ShortDescription = "The replication slots that need not follow the primary, separated by spaces. * matches any text" },
            new AgentParameter { Name = "upstream", ShortDescription = "The virtual IP or host name of the other site, which this site follows while it is the standby site" },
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
                Name = "monitor", Timeout = TimeSpan.FromSeconds(10), Interval = TimeSpan.FromMilliseconds(100), Role = "Promoted",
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

    /// <summary>The directory of the PostgreSQL binaries; null to search the standard package locations for the data's
    /// version.</summary>
    public string? BinDirectory { get; init; }

    /// <summary>The server's configuration file; null for <c>postgresql.conf</c> in the data directory.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>The account that the server runs as, which is also the database superuser that the agent connects
    /// as.</summary>
    public string User { get; init; } = "postgres";

    /// <summary>The server's port, the same on all nodes.</summary>
    public int Port { get; init; } = 5432;

    /// <summary>The directory of the server's Unix socket.</summary>
    public string SocketDirectory { get; init; } = "/var/run/postgresql";

    /// <summary>The database user that standbys connect as.</summary>
    public string ReplicationUser { get; init; } = DefaultReplicationUser;

    /// <summary>The password of the replication user; null if the server requires none.</summary>
    public string? ReplicationPassword { get; init; }

    /// <summary>How many standbys must have a transaction before its commit returns, and what happens when fewer are
    /// connected.</summary>
    public required SyncRule Rule { get; init; }

    /// <summary>The maximum number of WAL bytes that a promotion may lose under asynchronous replication; null if no
    /// loss is allowed.</summary>
    public ulong? MaxLoss { get; init; }

    /// <summary>What the agent may do with diverged data.</summary>
    public RejoinPolicy Rejoin { get; init; }

    /// <summary>The replication lag above which a standby fails the /replica health check; null for no limit.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>A shell command that restores a backup for a new standby; null if there is none.</summary>
    public string? CloneCommand { get; init; }

    /// <summary>The time after which an unresponsive server counts as failed.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a stopping primary waits for a standby that makes no progress in receiving the remaining
    /// WAL.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The highest rate of a copy in MiB per second; 0 for no limit.</summary>
    public int CloneRate { get; init; }

    /// <summary>The settings for all servers. An error in them must not stop a running server.</summary>
    public (ValueMap<string> Values, string Error) Shared { get; init; } = (default, "");

    /// <summary>The lines of pg_hba.conf for all servers.</summary>
    public string AccessRules { get; init; } = "";

    /// <summary>The patterns of the slots that need not follow the primary.</summary>
    public string IgnoredSlots { get; init; } = "";

    /// <summary>The address of the other site; empty for none.</summary>
    public string Upstream { get; init; } = "";

    /// <summary>The options for connections to other servers. They come from the server's own configuration.</summary>
    public TlsOptions Tls { get; init; }

    /// <summary>Parses the resource's parameters. The settings are null if the agent cannot use them.</summary>
    public static (PostgresSettings? Settings, ValueList<ParameterError> Errors) Read(ValueMap<string> parameters)
    {
        var from = new ParameterParser(parameters);
        from.Require("pgdata", "set it to the data directory");
        var isQuorum = from.Keyword("synchronous", "quorum", "quorum", "off") == "quorum";
        var copies = from.Number("copies", 1, 8, 1);
        var settings = new PostgresSettings
        {
            Data = from.DataDirectory("pgdata") ?? "",
            BinDirectory = from.Path("bindir"),
            ConfigFile = from.Path("config"),
            User = from.Verbatim("user") ?? "postgres",
            Port = from.Port("port", 5432),
            SocketDirectory = from.Path("socket_folder") ?? "/var/run/postgresql",
            ReplicationUser = from.Verbatim("replication_user") ?? DefaultReplicationUser,
            ReplicationPassword = from.Verbatim("replication_password"),
            Rule = new SyncRule(isQuorum ? copies : 0, from.GoesOnAlone()),
            MaxLoss = MaxLossOf(from),
            Rejoin = from.Keyword("rejoin", "clone", "clone", "rewind", "none") switch
            {
                "rewind" => RejoinPolicy.Rewind,
                "none" => RejoinPolicy.None,
                _ => RejoinPolicy.Clone,
            },
            MaxLag = from.Limit("max_lag"),
            CloneCommand = from.Verbatim("clone_command"),
            CloneRate = from.Number("clone_rate", 1, 1024, 0),
            Shared = SharedConfiguration.Parse(from.Verbatim("settings") ?? ""),
            AccessRules = from.Verbatim("hba") ?? "",
            IgnoredSlots = from.Verbatim("ignore_slots") ?? "",
            Upstream = from.Verbatim("upstream") ?? "",
            SilenceTimeout = from.SilenceTimeout(),
            DrainTimeout = from.Limit("drain_timeout") ?? TimeSpan.FromSeconds(1),
        };
        CheckUpstream(from, settings.Upstream);
        if (settings.Shared.Error is [_, ..] wrong)
        {
            from.Add(new ParameterError("settings", wrong, "") { IsTolerated = true });
        }

        return (from.IsUsable ? settings : null, from.Errors);
    }

    /// <summary>Returns the errors of <see cref="Read"/>, and a mistake in the access rules. Operations pass those
    /// rules to the server unparsed.</summary>
    public static ValueList<ParameterError> ErrorsOf(ValueMap<string> parameters)
    {
        var errors = Read(parameters).Errors;
        return AccessRuleChecks.ErrorOf(parameters.GetValueOrDefault("hba") ?? "") is [_, ..] wrong
            ? errors.Add(new ParameterError("hba", wrong, "") { IsTolerated = true }) : errors;
    }

    private static ulong? MaxLossOf(ParameterParser from)
    {
        var text = from.Text("max_loss");
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes))
        {
            return bytes;
        }

        if (text.Length > 0)
        {
            from.AddError("max_loss", "", "write a number of bytes");
        }

        return null;
    }

    private static void CheckUpstream(ParameterParser from, string host)
    {
        const string Fix = "write an IP address or a host name, without a port";
        if (host.Length > 0 && Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            from.AddError("upstream", "", Fix);
        }
        else if (host.Length > 0 && host.All(letter => char.IsAsciiDigit(letter) || letter == '.')
            && AddressText.Problem(host) is { } problem)
        {
            from.AddTolerated("upstream", $"this is not an IP address, because {problem}", Fix);
        }
    }
}
