using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Daemon.WitnessStore;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;
using Ha.Resources.Secrets;

namespace Ha.Daemon.HostChecks;

/// <summary>Validates a configuration file against this host: agent metadata, secrets, database prerequisites, alert
/// programs and the watchdog.</summary>
internal static class AgentInspection
{
    private const int MaxConcurrentQueries = 4;

    private static readonly (string Action, string Setting, string Consequence)[] s_unitTimeouts =
    [
        (OperationName.Start, "TimeoutStartSec", "a slow start would count as failed"),
        (OperationName.Stop, "TimeoutStopSec", "a slow stop would fail, which by default gets the node fenced"),
    ];

    /// <summary>Returns the parsed file with the diagnostics from this host and the agents' default monitors
    /// added. If any diagnostic is an error, the result contains no configuration.</summary>
    /// <param name="read">The parsed file; returned unchanged if it already has errors.</param>
    /// <param name="settings">Provides the agent directories.</param>
    /// <param name="checksHost">False to skip the checks of databases and storage, which can take seconds.</param>
    /// <param name="cancel">Cancels the agent queries.</param>
    public static async Task<ClusterFile> Of(
        ClusterFile read, NodeSettings settings, bool checksHost, CancellationToken cancel)
    {
        if (read.Configuration is not { } configuration)
        {
            return read;
        }

        var primitives = Primitives(configuration).Where(primitive =>
            primitive.Agent is { } agent && !FencingDevices.IsWatchdog(agent)).ToList();
        var known = await QueryMetadata(primitives, settings, cancel);
        var secrets = settings.OpenSecrets();
        var found = primitives
            .SelectMany(primitive => CheckAgent(configuration, primitive, known[primitive.Agent!], secrets)).ToList();
        if (Witnesses.Contains(configuration, settings.Name))
        {
            // A witness needs no agents and has no secrets.
            found.RemoveAll(item => item.Severity != Severity.Error);
        }

        found.AddRange(checksHost ? await InspectHost(configuration, primitives, secrets, settings.Name, cancel) : []);
        found.AddRange(checksHost && IsResourceHost(configuration, settings.Name)
            ? Api.AccessNames.CheckOnHost(configuration) : []);
        found.AddRange(checksHost ? await StoreInspection.Of(configuration, settings) : []);
        found.AddRange(MissingAlerts(configuration, settings.Name));
        found.AddRange(Alerts.AlertProgramChecks.Check(configuration));
        found.AddRange(HostWatchdog.Check(configuration, settings));
        found.AddRange(settings.IsEmbedded ? []
            : HostInspection.OfNodeName(NodeSettings.CorosyncFile, settings.Name, new HostReader()));
        if (!settings.IsEmbedded && configuration.Nodes.Any(node => node.Name == settings.Name)
            && !UnfencedPair.IsOn(configuration))
        {
            found.AddRange(HostInspection.OfCorosync(NodeSettings.CorosyncFile, new HostReader()));
        }

        var isWrong = found.Any(item => item.Severity == Severity.Error);
        var monitored = DefaultMonitors.AddTo(
            configuration, agent => (known.GetValueOrDefault(agent) as AgentDescription.Known)?.Metadata);
        return new ClusterFile(isWrong ? null : monitored, [.. read.Diagnostics, .. found]);
    }

    /// <summary>Returns what this host finds wrong with each of some primitives.</summary>
    public static async Task<List<(string Resource, Diagnostic Diagnostic)>> OfEach(
        Configuration configuration, List<Primitive> primitives, NodeSettings settings, CancellationToken cancel)
    {
        primitives = primitives.FindAll(one => one.Agent is { } agent && !FencingDevices.IsWatchdog(agent));
        var (known, secrets) = (await QueryMetadata(primitives, settings, cancel), settings.OpenSecrets());
        var found = new List<(string, Diagnostic)>();
        foreach (var primitive in primitives)
        {
            cancel.ThrowIfCancellationRequested();
            found.AddRange(CheckAgent(configuration, primitive, known[primitive.Agent!], secrets)
                .Concat(await InspectHost(configuration, [primitive], secrets, settings.Name, cancel))
                .Select(one => (primitive.Id, one)));
        }

        return found;
    }

    /// <summary>Returns this host's settings, which have its node name. Returns the defaults if the file is missing,
    /// unreadable or invalid, because a cluster file can be checked on any machine.</summary>
    public static NodeSettings SettingsIn(string nodeFile) =>
        (ClusterFileInput.ReadBytes(nodeFile) is ({ } bytes, _)
            ? NodeFile.Read(Path.GetFileName(nodeFile), bytes, new NodeSettings()).Settings : null)
        ?? new NodeSettings();

    private static IEnumerable<Diagnostic> CheckAgent(
        Configuration configuration, Primitive primitive, AgentDescription description, SecretStore secrets) =>
        CheckParameters(primitive, description).Concat(CheckUnitTimeouts(configuration, primitive, description))
            .Concat(MissingSecrets(primitive, secrets));

    private static bool IsResourceHost(Configuration configuration, string self) =>
        Environment.IsPrivilegedProcess && Witnesses.OtherNodes(configuration).Any(node => node.Name == self);

    // Runs the built-in agents' checks of this host, such as database prerequisites. They are skipped if the user is
    // not root or the host is not a cluster node.
    private static async Task<IReadOnlyList<Diagnostic>> InspectHost(
        Configuration configuration, List<Primitive> primitives, SecretStore secrets, string self,
        CancellationToken cancel)
    {
        var diagnostics = new DiagnosticList();
        var nodes = Witnesses.OtherNodes(configuration)
            .Select(node => (node.Name, node.Addresses is [var first, ..] ? first : node.Name)).ToList();
        if (!IsResourceHost(configuration, self))
        {
            return diagnostics.Items;
        }

        foreach (var primitive in primitives)
        {
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            void Warn(HostFinding found) =>
                diagnostics.Warning(found.Code, at, $"'{primitive.Id}' on {self}: {found.Text}", found.Fix);
            PrerequisiteInspection.Of(configuration, primitive).ToList().ForEach(Warn);
            if (BuiltInAgents.Catalog.Find(primitive.Agent)?.InspectHost is not { } inspect)
            {
                continue;
            }

            var parameters = ValueMap<string>.Of(primitive.Parameters.OrderBy(set => set.Score)
                .SelectMany(set => set.Values)
                .Select(pair => new KeyValuePair<string, string>(pair.Name, pair.Value ?? "")));
            if (secrets.Resolve(parameters, out var resolved).Length > 0)
            {
                // The missing secret has already been reported.
                continue;
            }

            (await inspect(resolved, nodes, cancel)).ToList().ForEach(Warn);
            if (DescribeData(primitive, resolved) is { Length: > 0 } plan)
            {
                diagnostics.Warning("HA2178", at, $"'{primitive.Id}' on {self}: {plan}");
            }
        }

        var storage = await HostInspection.OfResources(configuration, primitives, self, new HostReader(), cancel);
        var access = await DatabaseAccessInspection.Of(configuration, primitives, self, cancel);
        return [.. diagnostics.Items, .. storage, .. access];
    }

    // A directory that cannot be read has already been reported by the agent's checks.
    private static string DescribeData(Primitive primitive, ValueMap<string> parameters)
    {
        try
        {
            return BuiltInAgents.Catalog.Find(primitive.Agent)!.DescribeData(parameters);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    // Alert programs must exist on every node, because any node can become the coordinator that runs them.
    internal static IReadOnlyList<Diagnostic> MissingAlerts(Configuration configuration, string self)
    {
        var diagnostics = new DiagnosticList();
        foreach (var alert in configuration.Nodes.Any(node => node.Name == self) ? configuration.Alerts : [])
        {
            if (alert.Path.StartsWith(Alert.BuiltInPrefix, StringComparison.Ordinal))
            {
                continue;
            }

            var isSilent = !StatWithTimeout.Try(alert.Path, () => File.Exists(alert.Path), out var isThere);
            if (!isThere)
            {
                diagnostics.Warning(
                    "HA2155", new Position(alert.Origin.File ?? "", alert.Origin.Line, alert.Origin.Column),
                    isSilent ? $"alert '{alert.Id}': {alert.Path} on {self} {StatWithTimeout.NoAnswer}"
                        : $"alert '{alert.Id}': the program {alert.Path} does not exist on {self}, so this node could not send the alert",
                    "install the alert program on every node, or use path = \"ha:mail\" to send email");
            }
        }

        return diagnostics.Items;
    }

    /// <summary>Returns the source of metadata for all agents on this host.</summary>
    public static AgentDescriptions DescriptionsOf(NodeSettings settings) =>
        new(settings.OcfRoot, settings.FenceDirectory, settings.InitDirectory, settings.RunDirectory)
        {
            BuiltIn = agent => BuiltInAgents.Catalog.Find(agent)?.Metadata,
        };

    private static async Task<Dictionary<AgentName, AgentDescription>> QueryMetadata(
        List<Primitive> primitives, NodeSettings settings, CancellationToken cancel)
    {
        var descriptions = DescriptionsOf(settings);
        var known = new Dictionary<AgentName, AgentDescription>();
        foreach (var chunk in primitives.Select(primitive => primitive.Agent!).Distinct().Chunk(MaxConcurrentQueries))
        {
            var answers = await Task.WhenAll(chunk.Select(agent =>
                descriptions.Describe(agent, AgentDescriptions.DefaultTimeout, cancel)));
            foreach (var (agent, answer) in chunk.Zip(answers))
            {
                known[agent] = answer;
            }
        }

        return known;
    }

    private static IReadOnlyList<Diagnostic> CheckParameters(Primitive primitive, AgentDescription description)
    {
        var diagnostics = new DiagnosticList();
        var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
        switch (description)
        {
            case AgentDescription.Known known:
                foreach (var warning in known.Warnings)
                {
                    diagnostics.Warning("HA2129", at, $"'{primitive.Id}': {warning}");
                }

                return [.. AgentMetadataChecks.Check(primitive, known.Metadata), .. diagnostics.Items];
            case AgentDescription.Unreadable unreadable:
                diagnostics.Warning(
                    "HA2127", at, $"the parameters of '{primitive.Id}' cannot be checked: {unreadable.Reason}");
                return diagnostics.Items;
            default:
                var install = primitive.Agent is { } agent ? Distribution.Host.InstallAgent(agent) : null;
                return AgentMetadataChecks.Check(primitive, null, install: install);
        }
    }

    /// <summary>Warns about configured timeouts that end an operation while systemd still waits for the unit.</summary>
    internal static IReadOnlyList<Diagnostic> CheckUnitTimeouts(
        Configuration configuration, Primitive primitive, AgentDescription description)
    {
        var diagnostics = new DiagnosticList();
        foreach (var (action, setting, consequence) in s_unitTimeouts)
        {
            if ((description as AgentDescription.Known)?.UnitTimeouts.For(action) is not { } ofUnit
                || DefaultTimeouts.Configured(configuration, primitive.Id, action) is not { Value: { } text } written
                || HoconUnits.TryDuration(text, "s", out var configured).Length > 0 || configured >= ofUnit)
            {
                continue;
            }

            diagnostics.Warning(
                "HA2126", new Position(written.Origin.File ?? "", written.Origin.Line, written.Origin.Column),
                $"'{primitive.Id}': the {action} timeout of {text} is shorter than the {HoconUnits.Show(ofUnit)} that the unit's {setting} allows, so {consequence}",
                $"remove the timeout to use the unit's, set a longer one, or lower {setting} in the unit");
        }

        return diagnostics.Items;
    }

    // Warns about parameters that refer to a secret that this host does not have. Skipped for non-root users, who
    // cannot read the secret store.
    private static IReadOnlyList<Diagnostic> MissingSecrets(Primitive primitive, SecretStore secrets)
    {
        var diagnostics = new DiagnosticList();
        var pairs = primitive.Parameters.SelectMany(set => set.Values).Concat(
            CommandSecrets.ReferencesOf(primitive).Select(use => use.Attribute with { Value = use.Reference }));
        foreach (var pair in Environment.IsPrivilegedProcess ? pairs : [])
        {
            if (pair.Value is { } value && SecretChecks.IsReference(value)
                && secrets.Find(value, out _) is { Length: > 0 } error)
            {
                diagnostics.Warning(
                    "HA2128", new Position(pair.Origin.File ?? "", pair.Origin.Line, pair.Origin.Column),
                    $"'{primitive.Id}': {pair.Name}: {error}");
            }
        }

        return diagnostics.Items;
    }

    private static IEnumerable<Primitive> Primitives(Configuration configuration) =>
        configuration.Resources.SelectMany(Within).Select(configuration.WithTemplate);

    private static IEnumerable<Primitive> Within(Resource resource) => resource switch
    {
        Primitive primitive => [primitive],
        Group group => group.Members,
        Clone clone => Within(clone.Child),
        Bundle { Child: { } child } => [child],
        _ => [],
    };
}
