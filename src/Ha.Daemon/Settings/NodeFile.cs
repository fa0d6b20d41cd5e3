using System.Globalization;
using System.Text;
using Ha.History;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Settings;

/// <summary>Parses /etc/ha/node.conf, the settings of a single node. Cluster-wide settings are rejected here, so that
/// nodes cannot disagree about them.</summary>
internal static class NodeFile
{
    public const string DefaultPath = "/etc/ha/node.conf";

    private const int MaxCount = 10_000_000;

    private static readonly Key[] s_keys =
    [
        new("name", "This node's name, as in nodes.conf or corosync.conf. Without this key, the node is found there by its key and its address, so the host name may change",
            "the host's name", Kind.Name,
            (settings, value) => settings with { Name = value }),
        new("engine", "The cluster communication layer: embedded (built into ha) or corosync. auto selects corosync if /etc/corosync/corosync.conf exists",
            "auto", Kind.Engine,
            (settings, value) => settings with { Engine = value }),
        new("nodes-file", "The file with the nodes' names and addresses, identical on all nodes. It is not used with corosync",
            NodesFile.DefaultPath, Kind.Path,
            (settings, value) => settings with { NodesFile = value }),
        new("key-file", "The file with the key that authenticates the nodes, identical on all nodes. It is not used with corosync",
            "/etc/ha/cluster.key", Kind.Path,
            (settings, value) => settings with { KeyFile = value }),
        new("state-folder", "The directory for this node's copy of the cluster state (CIB), its event history and its secrets",
            "/var/lib/ha", Kind.Path,
            (settings, value) => settings with { StateDirectory = value }),
        new("history-events", "How many events this node stores for 'ha events'. 100,000 take about 30 MB of disk. With 0, events are kept only in memory",
            "100000", Kind.Count,
            (settings, value) => settings with { HistoryEvents = int.Parse(value, CultureInfo.InvariantCulture) }),
        new("history-database", "A database for the event history, such as postgresql://USER@HOST/DATABASE or mariadb://USER@HOST/DATABASE. Nodes may share it. With 'none', a local file is used",
            "none",
            Kind.Database, (settings, value) => settings with { HistoryDatabase = value == "none" ? null : new Uri(value) }),
        new("history-password", "The password of the database server that stores the event history, as a reference such as secret://NAME. Store the password with 'ha secret set NAME'",
            "none",
            Kind.Secret, (settings, value) => settings with { HistoryPassword = value == "none" ? null : value }),
        new("socket", "The Unix socket on which the ha daemon accepts commands and API requests",
            "/run/ha/api.sock", Kind.Path,
            (settings, value) => settings with { Socket = value }),
        new("ocf-root", "OCF_ROOT, the directory that contains resource.d",
            "/usr/lib/ocf", Kind.Path,
            (settings, value) => settings with { OcfRoot = value }),
        new("init-folder", "The directory of LSB init scripts",
            "/etc/init.d", Kind.Path,
            (settings, value) => settings with { InitDirectory = value }),
        new("fence-folder", "The directory of fence agents",
            "/usr/sbin", Kind.Path,
            (settings, value) => settings with { FenceDirectory = value }),
        new("agent-environment", "An optional file with NAME=VALUE lines, such as https_proxy, for the environment of OCF agents, init scripts, fence agents and the programs of floating IPs. The daemon uses its proxy",
            "/etc/ha/agents.env", Kind.Path,
            (settings, value) => settings with { EnvironmentFile = value }),
        new("tool-folder", "The directory in which the ha daemon creates symlinks for the Pacemaker tools that agents call, such as crm_attribute",
            "/run/ha/tools", Kind.Path,
            (settings, value) => settings with { ToolDirectory = value }),
        new("allow-plaintext-ring", "Let the ha daemon start even if corosync traffic is unencrypted. Anyone on the cluster network can then control the cluster",
            "false", Kind.Boolean,
            (settings, value) => settings with { AllowPlaintextRing = BooleanText.Parse(value) == true }),
        new("log-level", "The log level: info or debug",
            "info", Kind.LogLevel,
            (settings, value) => settings with { Debug = value == "debug" }),
        new("leave-timeout", "How long the ha daemon waits at shutdown for this node's resources to stop or move while no operation is running. It then exits anyway, which leaves the node unclean",
            "2m", Kind.Duration,
            (settings, value) => settings with { LeaveTimeout = DurationOf(value) }),
        new("akka", "Tuning of Akka.NET, a library inside the ha daemon. Normally left empty. The keys are those in the Akka.NET documentation, such as akka.actor.default-dispatcher.throughput",
            "{}", Kind.Section,
            (settings, value) => settings with { Akka = value }),
        new("watchdog", "A watchdog device, such as /dev/watchdog. It resets this host if the daemon hangs or is killed, or if the node loses quorum and cannot stop its resources",
            "none", Kind.Device,
            (settings, value) => settings with { Watchdog = value == "none" ? null : value }),
        new("watchdog-timeout", "The watchdog timeout, at least 2s. A node that loses quorum has this long to stop its resources. If any still run then, the ha daemon stops feeding the watchdog, which resets the host",
            "10s", Kind.Duration,
            (settings, value) => settings with { WatchdogTimeout = DurationOf(value) }),
        new("health.listen", "The address on which this node answers HTTP health checks from load balancers, such as \"0.0.0.0:7631\"", "none", Kind.Listener,
            (settings, value) => settings with { HealthListen = AddressText.ParseEndpoint(value) }),
        new("metrics.listen", "The address on which Prometheus can scrape /metrics without authentication, such as \"127.0.0.1:9664\"",
            "none", Kind.Listener,
            (settings, value) => settings with
            {
                Metrics = settings.Metrics with { Listen = AddressText.ParseEndpoint(value) },
            }),
        new("metrics.tls", "Serve the metrics over TLS, with the certificate of the web UI (page.certificate)",
            "false", Kind.Boolean,
            (settings, value) => settings with
            {
                Metrics = settings.Metrics with { IsEncrypted = BooleanText.Parse(value) == true },
            }),
        new("metrics.otlp", "The URL of an OpenTelemetry collector to push metrics to, such as \"http://127.0.0.1:4318/v1/metrics\"",
            "none", Kind.Collector,
            (settings, value) => settings with
            {
                Metrics = settings.Metrics with { Collector = value == "none" ? null : new Uri(value) },
            }),
        new("metrics.otlp-interval", "How often metrics are pushed to the OpenTelemetry collector (metrics.otlp), at least 1s",
            "1m", Kind.Interval,
            (settings, value) => settings with { Metrics = settings.Metrics with { Interval = DurationOf(value) } }),
        new("page.listen", "The address on which this node serves the web UI over TLS, such as \"0.0.0.0:7630\". Users sign in with a token from 'ha token add'. 'ha web' on localhost works without this setting",
            "none", Kind.Listener,
            (settings, value) => settings with
            {
                Page = settings.Page with { Listen = AddressText.ParseEndpoint(value) },
            }),
        new("page.certificate", "The PEM file with the web UI's certificate and its chain. If this is set to 'none', the node creates a self-signed certificate",
            "none", Kind.File,
            (settings, value) => settings with
            {
                Page = settings.Page with { Certificate = value == "none" ? null : value },
            }),
        new("page.key", "The PEM file with the private key of the web UI's certificate. Set this to 'none' if the key is in the certificate file",
            "none", Kind.File,
            (settings, value) => settings with { Page = settings.Page with { Key = value == "none" ? null : value } }),
    ];

    private static readonly string[] s_clusterKeys =
    [
        "cluster", "nodes", "resources", "groups", "clones", "bundles", "constraints", "fencing", "fencing-levels",
        "quorum", "totem", "rsc-defaults", "op-defaults", "templates", "alerts", "acls", "tags", "vrrp",
    ];

    private enum Kind
    {
        Name,
        Path,
        Device,
        File,
        Boolean,
        Count,
        Engine,
        LogLevel,
        Duration,
        Interval,
        Section,
        Listener,
        Collector,
        Database,
        Secret,
    }

    /// <summary>Parses the content of a node.conf.</summary>
    /// <param name="file">The file name, for diagnostics.</param>
    /// <param name="bytes">The content.</param>
    /// <param name="defaults">The values for keys that the file does not set.</param>
    /// <returns>The settings (null if there are errors) and all diagnostics.</returns>
    public static (NodeSettings? Settings, IReadOnlyList<Diagnostic> Diagnostics) Read(
        string file, byte[] bytes, NodeSettings defaults)
    {
        var document = HoconDocument.Parse(file, bytes);
        var diagnostics = new DiagnosticList();
        var settings = defaults;
        if (document.Root is HoconObject root)
        {
            foreach (var field in root.Fields)
            {
                settings = ApplyField(settings, field, diagnostics);
            }

            settings = root.Fields.Any(field => field.Name == "name") ? settings : NodeName.Resolve(settings);
        }
        else if (document.Root is { } other)
        {
            diagnostics.Error("HA3001", other.At, "node.conf must contain keys and values, not a list");
        }

        IReadOnlyList<Diagnostic> all = [.. document.Diagnostics, .. diagnostics.Items];
        return (all.Any(item => item.Severity == Severity.Error) ? null : settings, all);
    }

    /// <summary>Returns the text of the reference file hocon/node.conf, which lists every key with its description and
    /// default.</summary>
    public static string Reference()
    {
        var text = new StringBuilder("# /etc/ha/node.conf: the settings of one node. This file lists every key with its default.\n");
        foreach (var key in s_keys)
        {
            var isText = key.Kind is Kind.Path || key.Default.Contains(' ', StringComparison.Ordinal);
            text.Append(CultureInfo.InvariantCulture, $"\n# {key.Meaning}.\n");
            text.Append(CultureInfo.InvariantCulture, $"# {key.Name} = {(isText ? $"\"{key.Default}\"" : key.Default)}\n");
        }

        return text.ToString();
    }

    private static NodeSettings ApplyField(
        NodeSettings settings, HoconField field, DiagnosticList diagnostics, string above = "")
    {
        var name = above + field.Name;
        if (s_keys.Any(key => key.Name.StartsWith(name + ".", StringComparison.Ordinal)))
        {
            if (field.Value is HoconObject inner)
            {
                return inner.Fields.Aggregate(settings, (all, each) => ApplyField(all, each, diagnostics, name + "."));
            }

            diagnostics.Error(
                "HA3003", field.Value.At, $"'{name}' is {field.Value.Kind}, but must be a section", "write this setting as a section, with keys and values in braces");
            return settings;
        }

        if (s_keys.FirstOrDefault(key => key.Name == name) is not { } known)
        {
            var isCluster = s_clusterKeys.Contains(name, StringComparer.Ordinal);
            diagnostics.Error(
                "HA3002", field.At,
                isCluster ? $"'{name}' is a cluster-wide setting and does not belong in node.conf" : $"unknown key '{name}'",
                isCluster
                    ? "move it to cluster.conf and run 'ha apply'"
                    : Suggestion.For(name, s_keys.Select(key => key.Name)));
            return settings;
        }

        if (known.Kind == Kind.Section && field.Value is HoconObject section)
        {
            return known.Apply(settings, AkkaSection.Read(section, diagnostics));
        }

        if (known.Kind == Kind.Section || field.Value is not HoconScalar { IsNull: false } scalar)
        {
            diagnostics.Error(
                "HA3003", field.Value.At, $"'{name}' is {field.Value.Kind}, but must be {(known.Kind == Kind.Section ? "a section" : "a single value")}",
                known.Kind == Kind.Section ? "write this setting as a section, with keys and values in braces" : $"write a value without brackets or braces, such as {known.Default}");
            return settings;
        }

        var text = KeywordText.Parse(scalar.Text, KeywordsOf(known)) ?? scalar.Text;
        if (ValueError(known.Kind, text) is { } wrong)
        {
            diagnostics.Error("HA3004", scalar.At, $"'{name}' {wrong}");
            return settings;
        }

        return known.Apply(settings, text);
    }

    private static string[] KeywordsOf(Key key) => key.Kind switch
    {
        Kind.Engine => ["auto", "embedded", "corosync"],
        Kind.LogLevel => ["info", "debug"],
        _ => key.Default == "none" ? ["none"] : [],
    };

    private static string? ValueError(Kind kind, string text) => kind switch
    {
        Kind.Name when text.Length is 0 or > 255
            || text.Any(letter => char.IsControl(letter) || letter is ' ' or '/') => "is not a valid node name; write it as in nodes.conf or corosync.conf",
        Kind.Path when !text.StartsWith('/') || text.Any(char.IsControl) =>
            $"is '{text}', which is not valid; write an absolute path, which starts with /",
        Kind.Device when text != "none" && (!text.StartsWith('/') || text.Any(char.IsControl)) =>
            $"is '{text}', which is not valid; write a path such as /dev/watchdog, or the value 'none' to use no watchdog",
        Kind.File when text != "none" && (!text.StartsWith('/') || text.Any(char.IsControl)) =>
            $"is '{text}', which is not valid; write the absolute path of a PEM file for the web UI's TLS, such as /etc/ha/page.pem, or the value 'none'",
        Kind.Boolean when BooleanText.Parse(text) is null => $"is '{text}', which is not valid; write true or false",
        Kind.Count when !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count > MaxCount => $"is '{text}', which is not valid; write a whole number up to {MaxCount}",
        Kind.Engine when text is not ("auto" or "embedded" or "corosync") =>
            $"is '{text}', which is not a cluster communication layer; write auto, embedded or corosync (embedded is built into ha, and auto selects corosync if corosync.conf exists)",
        Kind.LogLevel when text is not ("info" or "debug") => $"is '{text}', which is not valid; write info or debug",
        Kind.Duration when HoconUnits.TryDuration(text, null, out var span).Length > 0 || span <= TimeSpan.Zero =>
            $"is '{text}', which is not valid; write a duration with its unit, such as 90s or 2m",
        Kind.Interval when HoconUnits.TryDuration(text, null, out var span).Length > 0
            || span < TimeSpan.FromSeconds(1) =>
            $"is '{text}', which is not valid; write a duration of 1s or more, with its unit",
        Kind.Listener when text != "none" && AddressText.ParseEndpoint(text) is null =>
            $"is '{text}', which is not valid; write an IP address of this host with a port, such as 127.0.0.1:9664, or the value 'none' to open no port",
        Kind.Collector when text != "none" && !(Uri.TryCreate(text, UriKind.Absolute, out var place)
            && place.Scheme is "http" or "https" && place.UserInfo.Length == 0) =>
            $"is '{text}', which is not valid; write a full URL, such as http://127.0.0.1:4318/v1/metrics, or the value 'none' to push no metrics",
        Kind.Database when text != "none" && HistoryServer.Validate(text) is { } wrong => wrong,
        // Do not echo the value, which may be the password itself.
        Kind.Secret when text != "none" && !SecretChecks.IsReference(text) =>
            "must be a reference to a secret; store the password with 'ha secret set NAME', and write \"secret://NAME\" here",
        _ => null,
    };

    private static TimeSpan DurationOf(string text) => HoconUnits.Duration(text)!.Value;

    private sealed record Key(
        string Name, string Meaning, string Default, Kind Kind, Func<NodeSettings, string, NodeSettings> Apply);
}
