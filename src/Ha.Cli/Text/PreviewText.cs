using System.Globalization;
using System.Text;
using Ha.Api.Replies;

namespace Ha.Cli.Text;

/// <summary>Formats a dry run's result as text.</summary>
internal static class PreviewText
{
    public static string Of(PlanReply plan)
    {
        var text = new StringBuilder();
        foreach (var change in plan.Changes)
        {
            text.Append(change).Append('\n');
        }

        if (plan.Actions.Count > 0)
        {
            text.Append("Planned actions\n");
            foreach (var action in plan.Actions)
            {
                text.Append("  ").Append(action).Append('\n');
            }
        }

        return text.Append(plan.Summary).Append(" Nothing was changed.\n").ToString();
    }
}
