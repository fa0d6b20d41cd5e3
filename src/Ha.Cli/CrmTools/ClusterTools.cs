using Ha.Api;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using static Ha.Cli.CrmTools.OptionValue;

namespace Ha.Cli.CrmTools;

/// <summary>Emulates the Pacemaker tools for nodes and resources: crm_node, crm_resource, crm_mon and pacemakerd. The
/// functions have no side effects. Based on the man pages and on how agents call the tools.</summary>
internal static class ClusterTools
{
    /// <summary>The options of crm_node.</summary>
    public static readonly IReadOnlyList<ToolOption> NodeOptions =
    [
        new("name", 'n', None), new("list", 'l', None), new("partition", 'p', None), new("quorum", 'q', None),
        new("cluster-id", 'i', None), new("name-for-id", 'N', Required), new("verbose", 'V', None),
    ];

    /// <summary>The options of crm_resource.</summary>
    public static readonly IReadOnlyList<ToolOption> ResourceOptions =
    [
        new("resource", 'r', Required), new("get-parameter", 'g', Required), new("set-parameter", 'p', Required),
        new("delete-parameter", 'd', Required), new("parameter-value", 'v', Required), new("meta", 'm', None),
        new("utilization", 'z', None), new("locate", 'W', None), new("list-raw", 'l', None), new("cleanup", 'C', None),
        new("refresh", 'R', None), new("ban", 'B', None), new("node", 'N', Required), new("host-uname", 'H', Required),
        new("quiet", 'Q', None), new("force", 'f', None), new("verbose", 'V', None), new("lifetime", 'u', Required),
        new("list-operations", 'O', None), new("list-all-operations", 'o', None), new("fail", 'F', None),
    ];

    /// <summary>The options of crm_mon.</summary>
    public static readonly IReadOnlyList<ToolOption> MonitorOptions =
    [
        new("one-shot", '1', None), new("as-xml", 'X', None), new("output-as", ' ', Required), new("inactive", 'r', None),
        new("group-by-node", 'n', None), new("show-node-attributes", 'A', None), new("failcounts", 'f', None),
        new("operations", 'o', None), new("disable-ncurses", 'N', None), new("verbose", 'V', None),
        new("daemonize", 'd', None), new("pid-file", 'p', Required), new("interval", 'i', Required),
        new("as-html", 'h', Required), new("output-to", ' ', Required), new("show-detail", 'R', None),
        new("tickets", 'c', None),
    ];

    /// <summary>The options of pacemakerd.</summary>
    public static readonly IReadOnlyList<ToolOption> DaemonOptions =
    [
        new("version", '$', None), new("features", 'F', None),
    ];

    /// <summary>Implements crm_node.</summary>
    public static ToolOutcome Node(ToolOptions options, ToolContext context)
    {
        var asked = options.LastOf("list", "partition", "quorum", "name", "cluster-id", "name-for-id");
        switch (asked)
        {
            case "list":
                return new ToolOutcome.Print(string.Join('\n', context.Cib.Configuration.Nodes
                    .Where(node => node.Kind == NodeKind.Member)
                    .Select(node => $"{node.Id} {node.Name} {(IsMember(context.Cib, node.Name) ? "member" : "lost")}")));
            case "partition":
                return new ToolOutcome.Print(string.Join(' ', context.Cib.Configuration.Nodes
                    .Select(node => node.Name).Where(name => IsMember(context.Cib, name))));
            case "quorum":
                return new ToolOutcome.Print(context.HasQuorum ? "1" : "0");
        }

        var found = asked is "name-for-id"
            ? context.Cib.Configuration.Nodes.FirstOrDefault(node => node.Id == options["name-for-id"])
            : context.Cib.Configuration.Nodes.FirstOrDefault(node => node.Name == context.Node);
        return (asked, found) switch
        {
            ("cluster-id", { } node) => new ToolOutcome.Print(node.Id),
            ("cluster-id", null) => new ToolOutcome.Fail(ExitCode.NoSuchObject, $"{context.Node} has no node ID, because it is not in the nodes section of the CIB."),
            ("name-for-id", { } node) => new ToolOutcome.Print(node.Name),
            ("name-for-id", null) => new ToolOutcome.Fail(ExitCode.NoSuchObject, "No cluster node has the specified node ID."),
            _ => new ToolOutcome.Print(context.Node),
        };
    }

    /// <summary>Implements the subset of crm_resource that agents use.</summary>
    public static ToolOutcome Resource(ToolOptions options, ToolContext context)
    {
        if (options.Has("list-raw"))
        {
            return new ToolOutcome.Print(string.Join('\n', context.Cib.Configuration.Resources.SelectMany(Primitives)
                .Select(primitive => primitive.Id)));
        }

        var id = options["resource"];
        var node = (options["node"] ?? options["host-uname"]) is { } given ? AttributeTools.NodeOf(context, given) : null;
        if (options.Has("cleanup") || options.Has("refresh"))
        {
            return new ToolOutcome.Change(new CibChange.Cleanup(id, node, "crm_resource"));
        }

        if (options.Has("list-operations") || options.Has("list-all-operations"))
        {
            return ActivityTools.Operations(context, id, node, isAll: options.Has("list-all-operations"));
        }

        if (options.Has("fail"))
        {
            return new ToolOutcome.Fail(ExitCode.Unknown, "--fail is not supported. HaCluster detects a failure when the resource's next monitor runs.");
        }

        var found = context.Cib.Configuration.Resources.SelectMany(ResourceTree.Of).FirstOrDefault(one => one.Id == id);
        if (found is null)
        {
            return new ToolOutcome.Fail(ExitCode.NoSuchObject, id is null ? "--resource is required." : $"Resource {id} does not exist.");
        }

        if (options["get-parameter"] is { } name)
        {
            return Parameter(options, context, found, name);
        }

        if (options["set-parameter"] is { } set)
        {
            if (options.Has("utilization"))
            {
                return SetUtilization(found, set, options["parameter-value"]);
            }

            return !options.Has("meta") || options["parameter-value"] is not { } value
                ? new ToolOutcome.Fail(ExitCode.Unknown, "--set-parameter requires --parameter-value and either --meta or --utilization. To change an instance parameter, edit cluster.conf and run 'ha apply'.")
                : new ToolOutcome.Change(new CibChange.SetMeta(found.Id, set, value, "crm_resource"));
        }

        if (options["delete-parameter"] is { } delete)
        {
            return options.Has("meta") || options.Has("utilization")
                ? new ToolOutcome.Change(new CibChange.SetMeta(
                    found.Id, options.Has("meta") ? delete : CibChange.CapacityPrefix + delete, null, "crm_resource"))
                : new ToolOutcome.Fail(ExitCode.Unknown, "Only meta and utilization attributes can be deleted. To remove a parameter, edit cluster.conf and run 'ha apply'.");
        }

        var at = RunningOn(context.Cib, found.Id);
        if (options.Has("ban"))
        {
            return node is not null && !at.Contains(node, StringComparer.Ordinal)
                ? new ToolOutcome.Fail(
                    ExitCode.Unknown,
                    $"{found.Id} is not running on {node}, and in HaCluster --ban can only move a resource off its current node. To ban it from {node}, add a location constraint to cluster.conf.")
                : new ToolOutcome.Change(new CibChange.RequestMove(found.Id, null, "crm_resource", 0));
        }

        return options.Has("locate")
            ? Locate(options, context.Cib, found)
            : new ToolOutcome.Fail(ExitCode.Usage, "No supported operation was specified. Use an option such as --locate, --cleanup or --get-parameter.");
    }

    /// <summary>Implements crm_mon with one-shot XML output, the only mode that agents use.</summary>
    public static ToolOutcome Monitor(ToolOptions options, ToolContext context) => options.Has("daemonize")
        ? new ToolOutcome.Fail(
            ExitCode.Unknown, "--daemonize is not supported, so ClusterMon resources do not work. To read the cluster status from a script, use 'ha status --json'.")
        : options.Has("as-xml") || options["output-as"] == "xml"
            ? new ToolOutcome.Print(MonitorXml.Of(context, options.Has("as-xml")))
            : new ToolOutcome.Fail(ExitCode.Unknown, "Only XML output is supported. Use 'crm_mon -1 --output-as=xml' in scripts, or 'ha status' for text.");

    /// <summary>Implements pacemakerd --version and --features.</summary>
    public static ToolOutcome Daemon(ToolOptions options, ToolContext context) => options.Has("version") || options.Has("features")
        ? new ToolOutcome.Print($"Pacemaker {EmulatedPacemaker.Version}"
            + (options.Has("features") ? $"\n Supporting v{EmulatedPacemaker.FeatureSet}:" : ""))
        : new ToolOutcome.Fail(ExitCode.Unknown, "This host runs HaCluster, so pacemakerd supports only --version and --features. To start the HaCluster daemon, run 'systemctl start ha', or 'ha run' without systemd.");

    /// <summary>Returns the nodes on which a resource, or an instance of it, is running.</summary>
    public static ValueList<string> RunningOn(Cib cib, string resource) => cib.Status.Nodes
        .Where(state => state.History.Any(history =>
            (history.ResourceId == resource || history.ResourceId.StartsWith(resource + ":", StringComparison.Ordinal))
            && RoleOf(history) is not "Stopped"))
        .Select(state => state.Name)
        .ToValueList();

    /// <summary>Returns the resource's role according to its last completed non-recurring operation.</summary>
    public static string RoleOf(ResourceHistory history)
    {
        var last = history.Entries
            .Where(entry => entry is { Interval.Ticks: 0, Status: not OperationStatus.Pending })
            .OrderBy(entry => entry.CallId)
            .LastOrDefault();
        return last is null ? "Stopped" : ActivityChecks.After(last) switch
        {
            Activity.Stopped => "Stopped",
            Activity.Promoted => "Promoted",
            _ when last.ExitCode == OcfExit.FailedPromoted => "Promoted",
            _ => last is { Operation: OperationName.Demote, ExitCode: 0 } ? "Unpromoted" : "Started",
        };
    }

    /// <summary>True if the node is a cluster member and its daemon is not known to be down.</summary>
    public static bool IsMember(Cib cib, string node) =>
        cib.Status.Find(node) is { IsMember: true, IsProcessUp: not false };

    private static IEnumerable<Primitive> Primitives(Resource resource) =>
        ResourceTree.Of(resource).OfType<Primitive>();

    // What an agent measures, as VirtualDomain does at every monitor, is stored as a runtime override.
    private static ToolOutcome SetUtilization(Resource found, string name, string? value) =>
        value is null ? new ToolOutcome.Fail(ExitCode.Usage, "--parameter-value is required.")
        : value == UtilizationOf(found, name) ? new ToolOutcome.Print("")
        : new ToolOutcome.Change(new CibChange.SetMeta(found.Id, CibChange.CapacityPrefix + name, value, "crm_resource"));

    private static string? UtilizationOf(Resource found, string name) =>
        found.Meta.EffectiveValue(CibChange.CapacityPrefix + name) ?? found.Utilization.EffectiveValue(name);

    private static ToolOutcome Parameter(ToolOptions options, ToolContext context, Resource found, string name)
    {
        var sets = options.Has("meta") ? found.Meta : found.Parameters;

        // A child resource inherits the meta attributes of its clone or group, unless it sets them itself.
        var outer = options.Has("meta")
            ? context.Cib.Configuration.Resources
                .Where(resource => resource.Id != found.Id && ResourceTree.Of(resource).Contains(found))
                .SelectMany(resource => resource.Meta)
            : [];
        var value = options.Has("utilization") ? UtilizationOf(found, name)
            : sets.EffectiveValue(name) ?? outer.EffectiveValue(name);
        return value is null
            ? new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Attribute '{name}' not found for '{found.Id}'")
            : new ToolOutcome.Print(value);
    }

    // Implements --locate. A group or clone counts as running on every node that runs one of its primitives.
    private static ToolOutcome Locate(ToolOptions options, Cib cib, Resource resource)
    {
        var parts = ResourceTree.Of(resource).OfType<Primitive>().Select(one => one.Id).ToList();
        var at = cib.Status.Nodes.Select(state => (state.Name, Roles: state.History
                .Where(history => parts.Contains(InstanceId.ResourceOf(history.ResourceId))).Select(RoleOf).ToList()))
            .Where(one => one.Roles.Exists(role => role != "Stopped"))
            .Select(one => options.Has("quiet") ? one.Name
                : $"resource {resource.Id} is running on: {one.Name}{(one.Roles.Contains("Promoted") ? " Promoted" : "")}")
            .ToList();
        return new ToolOutcome.Print(at.Count > 0 ? string.Join('\n', at)
            : options.Has("quiet") ? "" : $"resource {resource.Id} is NOT running");
    }
}
