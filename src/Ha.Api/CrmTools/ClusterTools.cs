using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates crm_node and pacemakerd. The functions have no side effects. Based on the man pages and on how
/// agents call the tools.</summary>
internal static class ClusterTools
{
    /// <summary>The options of crm_node.</summary>
    public static readonly IReadOnlyList<ToolOption> NodeOptions =
    [
        new("name", 'n', None), new("list", 'l', None), new("partition", 'p', None), new("quorum", 'q', None),
        new("cluster-id", 'i', None), new("name-for-id", 'N', Required), new("verbose", 'V', None),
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

    /// <summary>Implements pacemakerd --version and --features.</summary>
    public static ToolOutcome Daemon(ToolOptions options, ToolContext context) => options.Has("version") || options.Has("features")
        ? new ToolOutcome.Print($"Pacemaker {EmulatedPacemaker.Version}"
            + (options.Has("features") ? $"\n Supporting v{EmulatedPacemaker.FeatureSet}:" : ""))
        : new ToolOutcome.Fail(ExitCode.Unknown, "This host runs HaCluster, so pacemakerd supports only --version and --features. To start the HaCluster daemon, run 'systemctl start ha', or 'ha run' without systemd.");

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
}
