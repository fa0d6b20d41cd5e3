using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Text;

/// <summary>Formats the output of <c>ha why</c> as text: the answer, causes, scores, planned actions, recent events and
/// suggested commands.</summary>
internal static class WhyText
{
    private static readonly string s_ban = Score.MinusInfinity.ToString();

    /// <summary>Returns the normal output, which has each cause once and no cause codes.</summary>
    public static string Of(WhyReply why) => Format(why, isVerbose: false);

    /// <summary>Returns the output with the cause codes, every cause and the complete score table.</summary>
    public static string Verbose(WhyReply why) => Format(why, isVerbose: true);

    private static string Format(WhyReply why, bool isVerbose)
    {
        var text = new StringBuilder();
        text.Append(why.At is null ? "" : $"At {why.At}: ").Append(why.Answer).Append('\n');
        AppendList(text, "Details", [.. CauseLines(why, isVerbose)]);
        AppendList(text, "Conditions", [.. (why.Conditions ?? []).Select(one => $"{ConditionText.Heading(one)}: {one.Text}")]);
        AppendScores(text, why, isVerbose);
        if (why.NextRule is { } turn)
        {
            var change = $"At {turn.At}, the time-based rule in {turn.Id} {(turn.Holds ? "starts" : "ceases")} to apply, which may change this resource's placement or settings";
            text.Append('\n').Append(StepView.WithSource(change, turn.Source)).Append(".\n");
        }

        AppendList(text, "Planned actions", [.. StepLines(why, isVerbose)]);
        AppendList(text, "Recent events", why.History);
        AppendList(text, "Next steps", why.Next);
        return text.ToString();
    }

    // One line for each cause, with all the nodes that have it.
    private static IEnumerable<string> CauseLines(WhyReply why, bool isVerbose) => why.Causes
        .Where((cause, index) => isVerbose || !IsInAnswer(why, cause, isMain: index == 0))
        .GroupBy(cause => (cause.Code, cause.Text))
        .Select(same =>
        {
            var nodes = string.Join(", ", same.Select(cause => cause.Node).Where(node => node.Length > 0).Distinct());
            return (nodes.Length == 0 ? "" : $"{nodes}: ") + StepView.WithSource(same.Key.Text, same.First().Source)
                + (isVerbose ? $" [{same.Key.Code}]" : "");
        });

    // The answer must also cover the cause's node, either by name or in an abbreviated list of nodes.
    private static bool IsInAnswer(WhyReply why, CauseReply cause, bool isMain) => Mentions(why.Answer, cause.Text)
        && (isMain || why.Answer.Contains(cause.Node, StringComparison.Ordinal)
            || why.Causes.Count(other => other.Code == cause.Code) > CauseText.MaxListedNodes);

    private static bool Mentions(string text, string cause) =>
        text.Contains(CauseText.Core(cause), StringComparison.Ordinal);

    private static IEnumerable<string> StepLines(WhyReply why, bool isVerbose)
    {
        // A reason that the answer or an earlier step already gave is not repeated.
        var given = new HashSet<string>(StringComparer.Ordinal);
        bool IsNew(string reason) => isVerbose || (!Mentions(why.Answer, reason) && given.Add(reason));
        foreach (var step in why.Steps.Where(step => step is not { Task: OperationName.Monitor, IntervalMs: > 0 }))
        {
            var shown = step with
            {
                Code = step.Number > 0 && IsNew(step.Why) ? step.Code : Cause.None,
                WaitsFor = [.. step.WaitsFor.Where(wait => IsNew(wait.Text))],
            };
            yield return $"{StepView.Phrase(step)}{(step.Number == 0 ? " (blocked)" : "")}"
                + (StepView.ReasonText(shown, isVerbose) is { Length: > 0 } because ? $"     {because}" : "");
        }
    }

    private static void AppendScores(StringBuilder text, WhyReply why, bool isVerbose)
    {
        // Bans that are listed as causes are omitted, and so is a table that would have only totals.
        var rows = why.Scores
            .SelectMany(score => score.Parts)
            .Where(part => isVerbose || part.Score != s_ban
                || !why.Causes.Any(cause => cause.Code == part.Code && Mentions(cause.Text, part.Text)))
            .Select(part => (part.Code, part.Text, part.Source))
            .Distinct()
            .ToList();
        if (why.Scores.Count == 0 || (rows.Count == 0 && !isVerbose))
        {
            return;
        }

        string Label(string code, string reason) => isVerbose ? $"  {reason} [{code}]" : $"  {reason}";
        var table = new TextTable([new(30, Gap: 4), .. why.Scores.Select(_ => new TextColumn(9, IsNumber: true))]);
        table.Add(["Scores", .. why.Scores.Select(score => score.Node), ""]);
        foreach (var row in rows)
        {
            var scores = why.Scores.Select(score => score.Parts.FirstOrDefault(part =>
                (part.Code, part.Text, part.Source) == (row.Code, row.Text, row.Source))?.Score ?? "·");
            table.Add([Label(row.Code, row.Text), .. scores, $" {row.Source}"]);
        }

        table.Add(["  total", .. why.Scores.Select(score => score.Total), ""]);
        text.Append('\n').Append(table);
    }

    private static void AppendList(StringBuilder text, string title, IReadOnlyList<string> lines)
    {
        if (lines.Count == 0)
        {
            return;
        }

        text.Append(CultureInfo.InvariantCulture, $"\n{title}\n");
        foreach (var line in lines)
        {
            text.Append(CultureInfo.InvariantCulture, $"  {line}\n");
        }
    }
}
