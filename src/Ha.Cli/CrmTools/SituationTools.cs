using System.Globalization;
using Ha.Api;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;
using static Ha.Cli.CrmTools.OptionValue;

namespace Ha.Cli.CrmTools;

/// <summary>Helper commands that tell what goes on: crm_simulate, crmadmin, and the operations that
/// crm_resource lists. Pure. Source: the lines that azure-events-az cuts words out of.</summary>
internal static class SituationTools
{
    private const string ScoresTitle = "Assignment Scores:";
    private const string SummaryTitle = "Transition Summary:";

    /// <summary>Options of crm_simulate.</summary>
    public static readonly IReadOnlyList<ToolOption> SimulateOptions =
    [
        new("live-check", 'L', None), new("show-scores", 's', None), new("quiet", 'Q', None),
        new("verbose", 'V', None),
        new("run", 'R', None), new("simulate", 'S', None), new("ticket-grant", 'g', Required),
        new("ticket-revoke", 'r', Required), new("save-output", 'O', Required),
    ];

    /// <summary>Options of crmadmin.</summary>
    public static readonly IReadOnlyList<ToolOption> AdminOptions =
    [
        new("dc_lookup", 'D', None), new("status", 'S', Required), new("nodes", 'N', None), new("version", '$', None),
        new("quiet", 'q', None), new("timeout", 't', Required), new("verbose", 'V', None), new("bash-export", 'B', None),
    ];

    /// <summary>crm_simulate: what the running cluster is about to do, and would do with a ticket. Booth names a file
    /// for the state after it, and reads the text alone: no file is written.</summary>
    public static ToolStep Simulate(ToolOptions options, ToolScene scene)
    {
        if (!options.Has("live-check"))
        {
            return new ToolStep.Fail(ExitCode.Unknown, "only the running cluster is looked at here (-L); for files there is ha simulate");
        }

        var result = PolicySimulation.Run(scene.Cib, new SimulationRequest
        {
            Now = scene.Now,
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
            return new ToolStep.Fail(ExitCode.Failed, result.Error);
        }

        var scores = result.Scores.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var at = result.Summary.IndexOf(SummaryTitle, StringComparison.Ordinal);
        return new ToolStep.Say((scores.Length == 0 || at < 0
            ? result.Summary
            : $"{result.Summary[..at]}{ScoresTitle}\n{string.Concat(scores.Select(line => $"  * {line}\n"))}\n{result.Summary[at..]}")
            .TrimEnd());
    }

    /// <summary>crmadmin: who coordinates, and whether a node's program answers.</summary>
    public static ToolStep Admin(ToolOptions options, ToolScene scene)
    {
        if (options.Has("version"))
        {
            return new ToolStep.Say($"Pacemaker {PacemakerLikeness.Version}");
        }

        if (options.Has("nodes"))
        {
            return new ToolStep.Say(string.Join('\n', scene.Cib.Configuration.Nodes.Select(node => options.Has("bash-export")
                ? $"export {node.Name}={node.Id}" : $"member node: {node.Name} ({node.Id})")));
        }

        if (options["status"] is { } asked)
        {
            // DRBD's handler takes a node for reachable by the last word.
            return ClusterTools.IsMember(scene.Cib, asked)
                ? new ToolStep.Say(
                    $"Controller on {asked} in state {(scene.Cib.FindCoordinator()?.Name == asked ? "S_IDLE" : "S_NOT_DC")}: ok")
                : new ToolStep.Fail(ExitCode.TimedOut, $"{asked} does not answer: it is no member");
        }

        if (!options.Has("dc_lookup"))
        {
            return new ToolStep.Fail(ExitCode.Unknown, "ask for the coordinator (-D), a node (-S NODE) or the nodes (-N)");
        }

        return scene.Cib.FindCoordinator()?.Name is not { } name
            ? new ToolStep.Fail(ExitCode.NoCoordinator, "there is no coordinator")
            : new ToolStep.Say(options.Has("quiet") ? name : $"Designated Controller is: {name}");
    }

    /// <summary>crm_resource --list-operations. The last word of a line says whether the operation is under way: agents
    /// wait until none is "pending".</summary>
    /// <param name="scene">What is known.</param>
    /// <param name="resource">Of this one alone; null for all.</param>
    /// <param name="node">On this one alone; null for all.</param>
    /// <param name="isAll">Also those of resources that are stopped there.</param>
    public static ToolStep Operations(ToolScene scene, string? resource, string? node, bool isAll) =>
        new ToolStep.Say(string.Join('\n', scene.Cib.Status.Nodes
            .Where(state => node is null || state.Name == node)
            .SelectMany(state => state.History
                .Where(history => resource is null || history.ResourceId.Split(':')[0] == resource)
                .SelectMany(history => Lines(state.Name, history, isAll)))));

    private static IEnumerable<string> Lines(string node, ResourceHistory history, bool isAll)
    {
        var role = ClusterTools.RoleOf(history);
        return history.Entries
            .Where(entry => isAll || role != "Stopped" || entry.Status == OperationStatus.Pending)
            .OrderBy(entry => entry.CallId)
            .Select(entry => $"{history.ResourceId}\t({history.Agent}):\t {role}: {Shown(node, history, entry)}");
    }

    private static string Shown(string node, ResourceHistory history, HistoryEntry entry)
    {
        var key = $"{history.ResourceId}_{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}";
        var changed = DateTimeOffset.FromUnixTimeSeconds(entry.LastChange)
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
