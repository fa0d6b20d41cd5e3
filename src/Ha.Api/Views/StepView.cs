using System.Globalization;
using Ha.Api.Replies;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Converts the actions of a plan to replies and to text.</summary>
internal static class StepView
{
    // The maximum number of dependencies listed for an action. The step numbers already show the order.
    private const int MaxWaitsShown = 3;

    /// <summary>Converts an action from the cluster-wide list of planned actions, keeping its position in that
    /// list.</summary>
    public static StepReply Of(PlannedStep step) => new(
        step.Number, step.Task, step.Resource, step.Node, (long)step.Interval.TotalMilliseconds, step.Why.Code,
        step.Why.Text, SourceText.Of(step.Why.Origin), [.. step.WaitsFor.Select(Of)]);

    /// <summary>Converts an action from one resource's plan. Such actions have no position, so the reply's number is 1
    /// if the action can run and 0 if it is blocked.</summary>
    public static StepReply Of(StepPlan step, string resource) => new(
        step.CanRun ? 1 : 0, step.Task, resource, step.Node, (long)step.Interval.TotalMilliseconds, step.Why.Code,
        step.Why.Text, SourceText.Of(step.Why.Origin), [.. step.WaitsFor.Select(Of)]);

    private static CauseReply Of(WaitPlan wait) =>
        new(wait.Code, "", wait.Text, SourceText.Of(wait.Origin)) { Own = wait.IsOwn ? true : null };

    /// <summary>Describes an action, for example "start web on n1".</summary>
    public static string Phrase(StepReply step) => Phrase(step.Task, step.Resource, step.Node, step.IntervalMs);

    /// <summary>Describes an action, given its parts.</summary>
    public static string Phrase(string task, string resource, string node, long intervalMs) => task switch
    {
        "reboot" or "off" when resource.Length == 0 => $"fence {node} ({task})",
        "on" when resource.Length == 0 => $"unfence {node}",
        "do_shutdown" => $"shut down the cluster services on {node}",
        "monitor" when intervalMs == 0 => $"probe {resource} on {node}",
        "monitor" => $"monitor {resource} on {node} every {Seconds(intervalMs)}",
        "clear_failcount" => $"clear the failures of {resource} on {node}",
        "delete" or "lrm_delete" => $"delete the operation history of {resource} on {node}",
        "migrate_to" => $"migrate {resource} away from {node}",
        "migrate_from" => $"complete the migration of {resource} to {node}",
        "reload-agent" => $"reload {resource} on {node}",
        "cancel monitor" => $"cancel the {Seconds(intervalMs)} monitor of {resource} on {node}",
        _ => $"{task} {resource} on {node}",
    };

    /// <summary>Describes an action's cause and dependencies, with their source locations. Empty if there is nothing
    /// notable.</summary>
    public static string ReasonText(StepReply step, bool withCodes = false)
    {
        var parts = new List<string>();
        if (step is { Number: > 0, Code.Length: > 0 })
        {
            parts.Add(WithSource(withCodes ? $"{step.Why} [{step.Code}]" : step.Why, step.Source));
        }

        // Omit a resource's dependencies on its own actions, such as stop before start, unless the action is blocked.
        var waits = step.WaitsFor
            .Where(wait => step.Number == 0 || wait.Own is not true)
            .ToList();
        foreach (var wait in waits.Take(MaxWaitsShown))
        {
            var text = withCodes ? $"{wait.Text} [{wait.Code}]" : wait.Text;
            parts.Add(step.Number == 0 ? WithSource(text, wait.Source) : AsWait(wait.Code, text));
        }

        if (waits.Count > MaxWaitsShown)
        {
            parts.Add($"and {waits.Count - MaxWaitsShown} more {(waits.Count - MaxWaitsShown == 1 ? "prerequisite" : "prerequisites")} must be met first");
        }

        return string.Join("; ", parts);
    }

    /// <summary>Appends a source location in parentheses, unless the text already contains it.</summary>
    public static string WithSource(string text, string source)
    {
        // Omit the parts of the source (element ID, file position) that the text already mentions.
        var comma = source.IndexOf(", ", StringComparison.Ordinal);
        if (comma > 0 && text.Contains(source[(comma + 2)..], StringComparison.Ordinal))
        {
            return text;
        }

        var isNamed = comma > 0 && text.Contains(source[..comma], StringComparison.Ordinal);
        var rest = isNamed ? source[(comma + 2)..] : source;
        return rest.Length == 0 || text.Contains(rest, StringComparison.Ordinal) ? text : $"{text} ({rest})";
    }

    // Without the label, a text such as "its state on n2 is not known yet" reads as the reason for the action.
    private static string AsWait(string code, string text) =>
        code is Cause.WaitsFor or Cause.WaitsForFencing or Cause.WaitsForAttribute
            or Cause.Serialized or Cause.NodeNotUnfenced
            ? text
            : $"delayed because {text}";

    private static string Seconds(long milliseconds) => milliseconds % 1000 == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1000}s")
        : string.Create(CultureInfo.InvariantCulture, $"{milliseconds}ms");
}
