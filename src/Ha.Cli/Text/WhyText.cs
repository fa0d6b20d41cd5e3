using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;

namespace Ha.Cli.Text;

/// <summary>Formats the output of <c>ha why</c> as text: the answer, causes, scores, planned actions, recent events and
/// suggested commands.</summary>
internal static class WhyText
{
    public static string Of(WhyReply why)
    {
        var text = new StringBuilder();
        text.Append(why.At is null ? "" : $"At {why.At}: ").Append(why.Answer).Append('\n');
        if (why.Causes.Count > 0)
        {
            text.Append('\n');
            foreach (var cause in why.Causes)
            {
                text.Append(CultureInfo.InvariantCulture, $"  {cause.Node,-10} {cause.Code,-24} {cause.Text}");
                text.Append(cause.Source.Length == 0 ? "\n" : $"   {cause.Source}\n");
            }
        }

        AppendScores(text, why);
        if (why.NextRule is { } turn)
        {
            text.Append(CultureInfo.InvariantCulture, $"\nNext change by the clock: {turn.At}, the rule of {turn.Id} ")
                .Append(turn.Holds ? "begins to hold" : "ends")
                .Append(turn.Source.Length == 0 ? "\n" : $"   {turn.Source}\n");
        }

        AppendList(text, "What will be done", [.. why.Steps.Where(step => step is not { Task: OperationName.Monitor, IntervalMs: > 0 })
            .Select(step => $"{StepView.Phrase(step)}{(step.Number == 0 ? ", which cannot be done" : "")}"
                + (StepView.ReasonText(step) is { Length: > 0 } because ? $"     {because}" : ""))]);
        AppendList(text, "How it got here", why.History);
        AppendList(text, "Next", why.Next);
        return text.ToString();
    }

    private static void AppendScores(StringBuilder text, WhyReply why)
    {
        if (why.Scores.Count == 0)
        {
            return;
        }

        const int Width = 11;
        var rows = why.Scores
            .SelectMany(score => score.Parts.Select(part => (part.Code, part.Text, part.Source)))
            .Distinct()
            .ToList();
        var label = Math.Max(30, rows.Count == 0 ? 0 : rows.Max(row => $"{row.Code} {row.Text}".Length) + 2);
        text.Append(CultureInfo.InvariantCulture, $"\n{"Scores".PadRight(label)}  ");
        text.Append(string.Concat(why.Scores.Select(score => score.Node.PadLeft(Width)))).Append('\n');
        foreach (var row in rows)
        {
            text.Append(CultureInfo.InvariantCulture, $"  {$"{row.Code} {row.Text}".PadRight(label)}");
            foreach (var score in why.Scores)
            {
                var part = score.Parts.FirstOrDefault(part =>
                    (part.Code, part.Text, part.Source) == (row.Code, row.Text, row.Source));
                text.Append((part?.Score ?? "·").PadLeft(Width));
            }

            text.Append(row.Source.Length == 0 ? "\n" : $"   {row.Source}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"  {"total".PadRight(label)}");
        text.Append(string.Concat(why.Scores.Select(score => score.Total.PadLeft(Width)))).Append('\n');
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
