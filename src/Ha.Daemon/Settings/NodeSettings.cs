using Ha.Hocon;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Fencing;
using Ha.Resources.Proxy;
using Ha.Resources.Secrets;
using Ha.Resources.Watchdog;

namespace Ha.Daemon.Settings;

/// <summary>The settings of one node, from node.conf and the command line.</summary>
internal sealed record NodeSettings
{
    /// <summary>The path of corosync's configuration file.</summary>
    public const string CorosyncFile = "/etc/corosync/corosync.conf";

    /// <summary>This node's name, as it appears in the cluster engine's node list.</summary>
    public string Name { get; init; } = Environment.MachineName;

    /// <summary>The cluster engine: embedded, corosync or auto.</summary>
    public string Engine { get; init; } = "auto";

    /// <summary>The path of the embedded engine's node list.</summary>
    public string NodesFile { get; init; } = Settings.NodesFile.DefaultPath;

    /// <summary>The path of the embedded engine's cluster key.</summary>
    public string KeyFile { get; init; } = "/etc/ha/cluster.key";

    /// <summary>True if the node uses the embedded engine. With <c>auto</c>, a host that has a corosync.conf uses
    /// corosync.</summary>
    public bool IsEmbedded => Engine == "embedded" || (Engine == "auto" && !File.Exists(CorosyncFile));

    /// <summary>The directory for persistent state, including the replicated log.</summary>
    public string StateDirectory { get; init; } = "/var/lib/ha";

    /// <summary>The number of events kept in the history; 0 disables the history.</summary>
    public int HistoryEvents { get; init; } = 100_000;

    /// <summary>The URL of an external history database; null to use a file in the state directory.</summary>
    public Uri? HistoryDatabase { get; init; }

    /// <summary>A reference to the history database's password, such as secret://NAME; null if there is none.</summary>
    public string? HistoryPassword { get; init; }

    /// <summary>The path of the API socket.</summary>
    public string Socket { get; init; } = "/run/ha/api.sock";

    /// <summary>The directory in which running agent operations are recorded, so that a restarted daemon can find them.
    /// It is next to the socket's directory, not inside it, because systemd by default removes that directory when the
    /// unit stops.</summary>
    public string OperationDirectory => $"{Path.GetDirectoryName(Socket) ?? "/run/ha"}-operations";

    /// <summary>The directory with the definitions that this host's resources were started with.</summary>
    public string DefinitionDirectory => Path.Combine(Path.GetDirectoryName(Socket) ?? "/run/ha", "definitions");

    /// <summary>The path of the file in which the daemon records the watchdog's state for a restarted daemon. Only a
    /// reboot clears it.</summary>
    public string WatchdogRecord => $"{Path.GetDirectoryName(Socket) ?? "/run/ha"}-watchdog";

    /// <summary>The OCF_ROOT directory.</summary>
    public string OcfRoot { get; init; } = OcfAgents.DefaultRoot;

    /// <summary>The directory of LSB init scripts.</summary>
    public string InitDirectory { get; init; } = LsbAgents.DefaultDirectory;

    /// <summary>The runtime directory, which contains systemd's sockets.</summary>
    public string RunDirectory { get; init; } = "/run";

    /// <summary>The directory of fence agents.</summary>
    public string FenceDirectory { get; init; } = FenceAgents.DefaultDirectory;

    /// <summary>The path of the file with environment variables for agents.</summary>
    public string EnvironmentFile { get; init; } = AgentEnvironment.DefaultPath;

    /// <summary>The directory of the tools that agents call, such as crm_attribute.</summary>
    public string ToolDirectory { get; init; } = "/run/ha/tools";

    /// <summary>True to run even if corosync's traffic is not encrypted.</summary>
    public bool AllowPlaintextRing { get; init; }

    /// <summary>True to enable debug logging.</summary>
    public bool Debug { get; init; }

    /// <summary>The <c>akka</c> section of node.conf as HOCON; empty if there is none.</summary>
    public string Akka { get; init; } = "";

    /// <summary>The path of the watchdog device; null if there is none.</summary>
    public string? Watchdog { get; init; }

    /// <summary>How long the watchdog may go unfed before it resets the host.</summary>
    public TimeSpan WatchdogTimeout { get; init; } = WatchdogChecks.DefaultTimeout;

    /// <summary>The address for load balancers' health checks; null if they are disabled.</summary>
    public System.Net.IPEndPoint? HealthListen { get; init; }

    /// <summary>Where metrics are served or pushed.</summary>
    public MetricsSettings Metrics { get; init; } = new();

    /// <summary>The web UI's listen address and certificate.</summary>
    public WebSettings Page { get; init; } = new();

    /// <summary>The timeout for a clean shutdown. It runs only while no operation is in progress, because operations
    /// have their own timeouts.</summary>
    public TimeSpan LeaveTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Returns this node's secret store: files in the state directory, and systemd credentials.</summary>
    public SecretStore OpenSecrets() => new(
        Path.Combine(StateDirectory, "secrets"), Environment.GetEnvironmentVariable("CREDENTIALS_DIRECTORY"));

    /// <summary>Returns a warning for each line of the agents' environment file that is ignored.</summary>
    public IReadOnlyList<Diagnostic> CheckEnvironment()
    {
        var diagnostics = new DiagnosticList();
        new AgentEnvironment(EnvironmentFile).Read(diagnostics);
        return diagnostics.Items;
    }

    /// <summary>Returns the source of HTTP clients for servers outside the cluster.</summary>
    public SiteProxy Proxy(bool isDaemon) => new(new(EnvironmentFile)) { IsDaemon = isDaemon };

    /// <summary>Returns this node's fence agents.</summary>
    public FenceAgents FenceAgentsWith(SecretStore secrets) =>
        new(FenceDirectory, secrets) { Site = new(EnvironmentFile) };
}
