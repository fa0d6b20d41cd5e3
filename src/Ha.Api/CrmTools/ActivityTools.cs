using System.Globalization;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Policy.Scheduling.CrmSimulate;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates the Pacemaker tools that report cluster activity: crm_simulate, crmadmin and crm_resource
/// --list-operations. The functions have no side effects. The output matches what the azure-events-az agent
/// parses.</summary>
internal static class ActivityTools
{
    private const string ScoresTitle = "Assignment Scores:";
    private const string SummaryTitle = "Transition Summary:";

    /// <summary>The options of crm_simulate.</summary>
    public static readonly IReadOnlyList<ToolOption> SimulateOptions =
    [
        new("live-check", 'L', None), new("show-scores", 's', None), new("quiet", 'Q', None),
        new("verbose", 'V', None),
        new("run", 'R', None), new("simulate", 'S', None), new("ticket-grant", 'g', Required),
        new("ticket-revoke", 'r', Required), new("save-output", 'O', Required),
    ];

    /// <summary>The options of crmadmin.</summary>
    public static readonly IReadOnlyList<ToolOption> AdminOptions =
    [
        new("dc_lookup", 'D', None), new("status", 'S', Required), new("nodes", 'N', None), new("version", '$', None),
        new("quiet", 'q', None), new("timeout", 't', Required), new("verbose", 'V', None), new("bash-export", 'B', None),
    ];

    /// <summary>Implements crm_simulate -L: shows the pending transition of the live cluster, optionally with tickets
    /// granted or revoked. </summary>
    public static ToolOutcome Simulate(ToolOptions options, ToolContext context)
    {
        if (!options.Has("live-check"))
        {
            return new ToolOutcome.Fail(ExitCode.Unknown, "The option -L is required, because HaCluster's crm_simulate simulates only the live cluster. To simulate a CIB file, run 'ha simulate FILE'.");
        }

        var result = PolicySimulation.Run(context.Cib, new SimulationRequest
        {
            Now = context.ClusterNow,
            IsLive = true,
            WithExecution = options.Has("simulate"),
            Events =
            [
                .. options.All.Where(one => one.Name is "ticket-grant" or "ticket-revoke").Select(one =>
                    new SimulationEvent.TicketChange(one.Value, one.Name["ticket-".Length..])),
            ],
            WithScores = options.Has("show-scores"),
        });
        if (result.Error.Length > 0)
        {
            return new ToolOutcome.Fail(ExitCode.Failed, result.Error);
        }

        var scores = result.Scores.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var at = result.Summary.IndexOf(SummaryTitle, StringComparison.Ordinal);
        return new ToolOutcome.Print((scores.Length == 0 || at < 0
            ? result.Summary
            : $"{result.Summary[..at]}{ScoresTitle}\n{string.Concat(scores.Select(line => $"  * {line}\n"))}\n{result.Summary[at..]}")
            .TrimEnd())
        {
            File = options["save-output"] is { } path
                ? (path, CibUpdate.TextOf(context with { Cib = result.After, FileText = null })) : null,
        };
    }

    /// <summary>Implements crmadmin: reports the coordinator (DC), the node list, or whether a node's daemon is
    /// up.</summary>
    public static ToolOutcome Admin(ToolOptions options, ToolContext context)
    {
        if (options.Has("version"))
        {
            return new ToolOutcome.Print($"Pacemaker {EmulatedPacemaker.Version}");
        }

        if (options.Has("nodes"))
        {
            return new ToolOutcome.Print(string.Join('\n', context.Cib.Configuration.Nodes.Select(node => options.Has("bash-export")
                ? $"export {node.Name}={node.Id}" : options.Has("quiet") ? node.Name : $"member node: {node.Name} ({node.Id})")));
        }

        if (options["status"] is { } given)
        {
            // DRBD's fence-peer handler treats the node as reachable if the line ends in "ok".
            var asked = AttributeTools.NodeOf(context, given);
            return ClusterTools.IsMember(context.Cib, asked) && context.Reachable?.Contains(asked) is not false
                ? new ToolOutcome.Print(
                    $"Controller on {asked} in state {(context.Cib.FindCoordinator()?.Name == asked ? CoordinatorState(context) : "S_NOT_DC")}: ok")
                : new ToolOutcome.Fail(ExitCode.TimedOut, $"{asked} did not respond, because it is unreachable or not a cluster member.");
        }

        if (!options.Has("dc_lookup"))
        {
            return new ToolOutcome.Fail(ExitCode.Unknown, "Specify -D (show the DC), -S NODE (show a node's status) or -N (list the nodes).");
        }

        return context.Cib.FindCoordinator()?.Name is not { } name
            ? new ToolOutcome.Fail(ExitCode.NoCoordinator, "The cluster has no coordinator (DC). Run 'ha status' for the reason.")
            : new ToolOutcome.Print(options.Has("quiet") ? name : $"Designated Controller is: {name}");
    }

    /// <summary>Implements crm_resource --list-operations. Each line ends with the operation's status, and agents wait
    /// until no line ends in "pending".</summary>
    /// <param name="context">The cluster state.</param>
    /// <param name="resource">The resource to list; null for all.</param>
    /// <param name="node">The node to list; null for all.</param>
    /// <param name="isAll">True to include resources that are stopped on the node.</param>
    public static ToolOutcome Operations(ToolContext context, string? resource, string? node, bool isAll) =>
        new ToolOutcome.Print(string.Join('\n', context.Cib.Status.Nodes
            .Where(state => node is null || state.Name == node)
            .SelectMany(state => state.History
                .Where(history => resource is null || InstanceId.ResourceOf(history.ResourceId) == resource)
                .SelectMany(history => Lines(context.Cib, state.Name, history, isAll)))));

    private static string CoordinatorState(ToolContext context) => SettledRules.HasWorkInProgress(context.Cib)
        || !PolicyEngine.Plan(context.Cib, context.ClusterNow, withReasons: false).IsSettled ? "S_TRANSITION_ENGINE" : "S_IDLE";

    private static IEnumerable<string> Lines(Cib cib, string node, ResourceHistory history, bool isAll)
    {
        var role = ClusterTools.RoleOf(history);
        return history.Entries
            .Where(entry => isAll || role != "Stopped" || entry.Status == OperationStatus.Pending)
            .OrderBy(entry => entry.CallId)
            .Select(entry => $"{history.ResourceId}\t({history.Agent}):\t {role}: {Shown(cib, node, history, entry)}");
    }

    private static string Shown(Cib cib, string node, ResourceHistory history, HistoryEntry entry)
    {
        var key = $"{history.ResourceId}_{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}";
        var changed = ClockCorrection.DateOf(cib, entry.LastChange)
            .ToString("yyyy-MM-dd HH:mm:ssZ", CultureInfo.InvariantCulture);
        return $"{key} (node={node}, call={entry.CallId}, rc={entry.ExitCode}, last-rc-change={changed}, "
            + $"exec={entry.ExecTimeMs}ms): {WordOf(entry.Status)}";
    }

    private static string WordOf(OperationStatus status) => status switch
    {
        OperationStatus.Pending => "pending",
        OperationStatus.Done => "complete",
        OperationStatus.Timeout => "Timed Out",
        OperationStatus.Cancelled => "Cancelled",
        OperationStatus.NotSupported => "unsupported",
        _ => "Error",
    };
}
