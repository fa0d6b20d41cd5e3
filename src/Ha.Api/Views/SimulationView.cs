using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Api.Views;

/// <summary>Builds the output of <c>ha simulate</c>, as a JSON reply and as text: the cluster state, then the planned
/// actions in order with their reasons.</summary>
internal static class SimulationView
{
    private const int MinWidth = 28;
    private const int MaxWidth = 52;

    /// <summary>Builds the reply.</summary>
    /// <param name="result">The simulation result, which must include a report.</param>
    /// <param name="now">The simulated time in Unix seconds; null if the system clock was used.</param>
    public static SimulationReply Of(SimulationResult result, long? now)
    {
        var report = result.Report!;
        return new SimulationReply
        {
            State = SimulatedConditions.VerdictOf(report),
            StateAfter = result.ReportAfter is { } after ? SimulatedConditions.VerdictOf(after) : "",
            Facts = FactsOf(report, now),
            Attention = [.. AttentionOf(report)],
            Steps = [.. report.Steps.Select(StepView.Of)],
            Resources =
            [
                .. report.Resources.Select(resource => new SimulatedResourceReply(
                    resource.Id, resource.Role, [.. resource.ActiveOn], resource.NextRole, resource.AssignedTo,
                    resource.Code, resource.Text, SourceText.Of(resource.Origin))),
            ],
            AttentionAfter = result.ReportAfter is { } last
                ? [.. AttentionOf(last).Concat(ProblemsOf(last)).Except(AttentionOf(report).Concat(ProblemsOf(report)))]
                : [],
            After = result.ReportAfter is { } later ? [.. PlacesOf(later)] : [],
            Summary = result.Summary,
            Actions = result.Actions,
        };
    }

    public static string Text(SimulationReply reply)
    {
        var text = new StringBuilder();
        var state = reply.StateAfter.Length == 0 || reply.StateAfter == reply.State
            ? reply.State
            : $"{reply.State}, then {reply.StateAfter}";
        text.Append(CultureInfo.InvariantCulture, $"{state}     {reply.Facts}\n");
        foreach (var item in reply.Attention)
        {
            text.Append(CultureInfo.InvariantCulture, $"  ! {item}\n");
        }

        AppendSteps(text, reply);
        AppendCauses(text, reply);
        if (reply.After.Count > 0 && reply.Steps.Count > 0)
        {
            text.Append("\nResulting placement\n");
            foreach (var places in reply.After)
            {
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"  {(places.Node.Length == 0 ? "stopped" : places.Node),-12}  {string.Join(", ", places.Resources)}\n");
            }
        }

        foreach (var item in reply.AttentionAfter)
        {
            text.Append(CultureInfo.InvariantCulture, $"  ! {item}\n");
        }

        return text.Append("\nNothing was changed.\n").ToString();
    }

    private static void AppendSteps(StringBuilder text, SimulationReply reply)
    {
        var was = reply.Resources
            .SelectMany(resource => resource.On.Select(node => (resource.Id, Node: node)))
            .ToLookup(pair => pair.Id, pair => pair.Node, StringComparer.Ordinal);
        var rows = Rows([.. reply.Steps.Where(step => step.Number > 0)], was);
        var stuck = Rows([.. reply.Steps.Where(step => step.Number == 0)], was);
        var width = Math.Clamp(
            rows.Concat(stuck).Select(row => row.Phrase.Length).DefaultIfEmpty(0).Max(), MinWidth, MaxWidth);
        text.Append(rows.Count == 0 ? "\nNo actions are planned.\n" : "\nPlanned actions, in order\n");
        Append(text, rows, width);
        if (stuck.Count > 0)
        {
            text.Append("\nBlocked actions\n");
            Append(text, stuck, width);
        }
    }

    private static void Append(StringBuilder text, List<(string Number, string Phrase, string Because)> rows, int width)
    {
        foreach (var (number, phrase, because) in rows)
        {
            var line = $"  {number,3}  {phrase.PadRight(because.Length > 0 ? width : 0)}  {because}";
            text.Append(line.TrimEnd()).Append('\n');
        }
    }

    // Monitors with the same step number, interval and node are merged into one row.
    private static List<(string Number, string Phrase, string Because)> Rows(
        IReadOnlyList<StepReply> steps, ILookup<string, string> was)
    {
        var rows = new List<(string, string, string)>();
        var number = 0;
        foreach (var group in steps.GroupBy(step => step.Task is OperationName.Monitor or "cancel monitor"
            ? $"{step.Number} {step.Task} {step.IntervalMs} {step.Node}"
            : $"{step.Number} {step.Task} {step.Node} {step.Resource}", StringComparer.Ordinal))
        {
            var first = group.First();
            var whole = first with
            {
                Resource = string.Join(", ", group.Select(step => step.Resource).Distinct(StringComparer.Ordinal)),
            };
            var shown = first.Number == number || first.Number == 0 ? "" : $"{first.Number}";
            number = first.Number;
            var because = first.Task is OperationName.Monitor && first.Number > 0 ? "" : StepView.ReasonText(first);
            var moved = first.Task == OperationName.Start && was[first.Resource].Any() && !was[first.Resource].Contains(
                first.Node)
                    ? $"was on {string.Join(" and ", was[first.Resource])}"
                    : "";
            rows.Add((shown, StepView.Phrase(whole), string.Join(
                "; ", ((string[])[moved, because]).Where(part => part.Length > 0))));
        }

        return rows;
    }

    private static void AppendCauses(StringBuilder text, SimulationReply reply)
    {
        var acting = reply.Steps.Where(step => step.Task is not OperationName.Monitor)
            .Select(step => step.Resource).ToHashSet(StringComparer.Ordinal);
        var rows = reply.Resources
            .Where(resource => resource.Code.Length > 0 && !acting.Contains(resource.Id))
            .ToList();
        if (rows.Count == 0)
        {
            return;
        }

        text.Append("\nResources with no planned action, and the reason for each\n");
        var width = Math.Clamp(rows.Max(row => row.Id.Length), 8, MinWidth);
        foreach (var row in rows)
        {
            var where = row.On.Count == 0 ? "stopped" : $"on {string.Join(" and ", row.On)}";
            var because = StepView.WithSource(row.Text, row.Source);
            text.Append(CultureInfo.InvariantCulture, $"  {row.Id.PadRight(width)}  {where,-12}  {because}\n");
        }
    }

    private static IEnumerable<string> ProblemsOf(PolicyReport report) => report.Resources
        .Where(SimulatedConditions.HasProblem)
        .Select(resource => StepView.WithSource(
            $"{resource.Id}: {resource.Text}", SourceText.Of(resource.Origin)));

    private static IEnumerable<string> AttentionOf(PolicyReport report) =>
        SimulatedConditions.OfCluster(report).Select(one => one.Text);

    private static string FactsOf(PolicyReport report, long? now)
    {
        var at = now is { } seconds
            ? string.Create(
                CultureInfo.InvariantCulture, $", at {DateTimeOffset.FromUnixTimeSeconds(seconds):yyyy-MM-dd HH:mm:ss} UTC")
            : "";
        var nodes = report.Nodes.Count == 1 ? "1 node" : $"{report.Nodes.Count} nodes";
        return $"{nodes}, {(report.HasQuorum ? "quorate" : "no quorum")}, fencing {(report.IsFencingEnabled ? "on" : "off")}{at}";
    }

    private static IEnumerable<PlacesReply> PlacesOf(PolicyReport report)
    {
        foreach (var node in report.Nodes)
        {
            var here = report.Resources
                .Where(resource => resource.ActiveOn.Contains(node.Name))
                .Select(resource => resource.Role == "Promoted" ? $"{resource.Id} (promoted)" : resource.Id)
                .ToList();
            if (here.Count > 0)
            {
                yield return new PlacesReply(node.Name, here);
            }
        }

        var nowhere = report.Resources
            .Where(resource => resource.ActiveOn.IsEmpty && resource.Code is not (Cause.CloneMax or Cause.CloneNodeMax))
            .Select(resource => resource.Id)
            .ToList();
        if (nowhere.Count > 0)
        {
            yield return new PlacesReply("", nowhere);
        }
    }
}
