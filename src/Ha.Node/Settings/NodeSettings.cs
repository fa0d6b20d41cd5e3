using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Fencing;
using Ha.Resources.Secrets;
using Ha.Resources.Watchdog;

namespace Ha.Node.Settings;

/// <summary>What is set for one node.</summary>
internal sealed record NodeSettings
{
    /// <summary>Where corosync's configuration stands on hosts that have one.</summary>
    public const string CorosyncFile = "/etc/corosync/corosync.conf";

    /// <summary>This node's name, as in the engine's list of nodes.</summary>
    public string Name { get; init; } = Environment.MachineName;

    /// <summary>embedded, corosync, or auto.</summary>
    public string Engine { get; init; } = "auto";

    /// <summary>Where the embedded engine's nodes are.</summary>
    public string NodesFile { get; init; } = Settings.NodesFile.DefaultPath;

    /// <summary>Where the embedded engine's key is.</summary>
    public string KeyFile { get; init; } = "/etc/ha/cluster.key";

    /// <summary>The embedded engine carries this node. Where nobody said so, a host that has corosync's configuration
    /// goes on with corosync.</summary>
    public bool IsEmbedded => Engine == "embedded" || (Engine == "auto" && !File.Exists(CorosyncFile));

    /// <summary>Where the log is.</summary>
    public string StateFolder { get; init; } = "/var/lib/ha";

    /// <summary>How many events its history keeps; 0 for no history.</summary>
    public int HistoryEvents { get; init; } = 100_000;

    /// <summary>The database on a server that keeps it; null for a file in the state folder.</summary>
    public Uri? HistoryDatabase { get; init; }

    /// <summary>Where its password is found.</summary>
    public string? HistoryPassword { get; init; }

    /// <summary>Where the command line finds the node.</summary>
    public string Socket { get; init; } = "/run/ha/api.sock";

    /// <summary>Where the next program learns what is under way. Beside the folder of the socket: systemd removes that
    /// one with the unit, unless its file says otherwise.</summary>
    public string OperationFolder => $"{Path.GetDirectoryName(Socket) ?? "/run/ha"}-operations";

    /// <summary>What the next program has to know of the watchdog, in a place that only a boot empties.</summary>
    public string WatchdogRecord => $"{Path.GetDirectoryName(Socket) ?? "/run/ha"}-watchdog";

    /// <summary>OCF_ROOT.</summary>
    public string OcfRoot { get; init; } = OcfAgents.DefaultRoot;

    /// <summary>Where init scripts are.</summary>
    public string InitFolder { get; init; } = LsbAgents.DefaultFolder;

    /// <summary>Where run-time state is: systemd is reached there.</summary>
    public string RunFolder { get; init; } = "/run";

    /// <summary>Where fence agents are.</summary>
    public string FenceFolder { get; init; } = FenceAgents.DefaultFolder;

    /// <summary>Folder of the helper commands for agents.</summary>
    public string ToolFolder { get; init; } = "/run/ha/tools";

    /// <summary>Go on although the ring is not encrypted.</summary>
    public bool AllowPlaintextRing { get; init; }

    /// <summary>Log messages, too.</summary>
    public bool Debug { get; init; }

    /// <summary>The <c>akka</c> section of the node's file, as HOCON; empty for none.</summary>
    public string Akka { get; init; } = "";

    /// <summary>The watchdog that restarts this host; null for none.</summary>
    public string? Watchdog { get; init; }

    /// <summary>Its time.</summary>
    public TimeSpan WatchdogTimeout { get; init; } = WatchdogChecks.DefaultTimeout;

    /// <summary>Who may have its metrics.</summary>
    public MetricsSettings Metrics { get; init; } = new();

    /// <summary>Where its page is served.</summary>
    public PageSettings Page { get; init; } = new();

    /// <summary>How long the program waits on its way out while nothing is under way.</summary>
    public TimeSpan LeaveTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Returns this node's secret store: files in the state directory, and systemd credentials.</summary>
    public SecretStore OpenSecrets() => new(
        Path.Combine(StateFolder, "secrets"), Environment.GetEnvironmentVariable("CREDENTIALS_DIRECTORY"));
}
