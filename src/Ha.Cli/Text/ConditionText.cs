using System.Text;
using Ha.Api.Replies;
using Ha.Health;

namespace Ha.Cli.Text;

/// <summary>Formats conditions, with the consequences indented under their cause.</summary>
internal static class ConditionText
{
    // A lost node must not push the tables of the status off the screen.
    private const int MaxProblems = 12;
    private const int MaxConsequences = 6;

    /// <summary>Returns the lines for <c>ha status</c>.</summary>
    public static string Brief(IReadOnlyList<ConditionReply> conditions)
    {
        var (text, groups) = (new StringBuilder(), Groups(conditions));
        foreach (var (cause, consequences) in groups.Take(MaxProblems))
        {
            text.Append(
                Line(cause.Accepted || cause.Severity == Verdict.Info ? "  i " : "  ! ", cause.Text, cause.Next));
            foreach (var one in consequences.Take(MaxConsequences))
            {
                text.Append(Line("      ", one.Text, one.Next));
            }

            text.Append(More("      ", consequences.Count - MaxConsequences));
        }

        return text.Append(More("  ! ", groups.Count - MaxProblems)).ToString();
    }

    /// <summary>Returns all conditions, with their keys.</summary>
    public static string Full(IReadOnlyList<ConditionReply> conditions) => conditions.Count == 0
        ? "Nothing needs attention.\n"
        : string.Join('\n', Groups(conditions).Select(group =>
            Entry("", group.Cause) + string.Concat(group.Consequences.Select(one => Entry("    ", one)))));

    /// <summary>Returns a condition's key, severity and beginning.</summary>
    public static string Heading(ConditionReply one) => $"{one.Key}  {one.Severity}{(one.Accepted ? ", accepted" : "")}"
        + (one.Since is { Length: >= 19 } at ? $", since {at[..10]} {at[11..19]} UTC" : "");

    public static string Line(string prefix, string text, string next) =>
        $"{prefix}{text}{(next.Length == 0 ? "" : $"      {next}")}\n";

    private static string Entry(string indent, ConditionReply one) =>
        $"{indent}{Heading(one)}\n{Line(indent + "  ", one.Text, one.Next)}";

    private static string More(string prefix, int count) =>
        count > 0 ? Line(prefix, $"and {count} more", "ha conditions list") : "";

    // Problems that cause an outage come first.
    private static List<(ConditionReply Cause, List<ConditionReply> Consequences)> Groups(
        IReadOnlyList<ConditionReply> conditions) =>
    [
        .. from one in conditions
           orderby one.Cause is not null
           group one by one.Cause ?? one.Key into same
           orderby same.Any(one => one.Severity == Verdict.Critical) descending, same.First().Accepted
           select (same.First(), same.Skip(1).ToList()),
    ];
}
