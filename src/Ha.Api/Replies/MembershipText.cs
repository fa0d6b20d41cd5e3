using Ha.Api.Migrations;
using Ha.Health.Facts;

namespace Ha.Api.Replies;

/// <summary>Builds and recognizes the text of the event that each new epoch causes.</summary>
/// <remarks>An epoch that changes nothing visible has an event too. Events are numbered by position, and nodes of
/// neighboring releases must agree on the numbers.</remarks>
internal static class MembershipText
{
    /// <summary>The text of the event for an epoch that has none of the daemons of the previous one.</summary>
    public const string Restarted = "The cluster restarted: all ha daemons are new, and nothing was recorded while they were down";

    private const string Kind = "member";
    private const string UnchangedPrefix = "Membership unchanged: ";

    /// <summary>Returns the text for an epoch whose members differ from those of the previous one.</summary>
    public static string Changed(string members, string coordinator) =>
        $"Membership changed: {members} (coordinator {coordinator})";

    /// <summary>Returns the text for an epoch that has the same members and a different coordinator.</summary>
    public static string CoordinatorChanged(string members, string coordinator) =>
        $"Coordinator changed: {coordinator} (members {members})";

    /// <summary>Returns the text for an epoch that has the same members and the same coordinator.</summary>
    public static string Unchanged(string members, string coordinator) =>
        $"{UnchangedPrefix}{members} (coordinator {coordinator})";

    /// <summary>Returns the events to print as text. Epochs that changed nothing visible are left out, and those that
    /// an earlier release recorded get the current wording.</summary>
    public static IEnumerable<EventReply> Visible(IEnumerable<EventReply> events)
    {
        string? previous = null;
        foreach (var item in events)
        {
            var reworded = item.Kind == Kind ? EpochEvents.Reworded(item.Text) : null;
            var isHidden = item.Kind == Kind && (item.Text.StartsWith(UnchangedPrefix, StringComparison.Ordinal)
                || (reworded is not null && reworded == previous));
            previous = item.Kind == Kind ? reworded : previous;
            if (!isHidden)
            {
                yield return reworded is null ? item : item with { Text = reworded };
            }
        }
    }
}
