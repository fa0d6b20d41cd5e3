using System.Text.RegularExpressions;

namespace Ha.Lab.Tests;

/// <summary>Makes the events of this build and of the previous release comparable. Each node words the events
/// itself.</summary>
internal static class EventWording
{
    private static readonly (string Pattern, string Replacement)[] s_rules =
    [
        (@"epoch \d+: (.*); coordinator (\S+)$", "members $1, coordinator $2"),
        (@"Membership (?:un)?changed: (.*) \(coordinator (\S+)\)$", "members $1, coordinator $2"),
        (@"Coordinator changed: (\S+) \(members (.*)\)$", "members $2, coordinator $1"),
        (@"fencing done by (.*) \(\S+\)$", "fencing succeeded using $1"),
        (@"fencing failed: (.*) \(\S+\)$", "fencing failed: $1"),
        (@"fencing of (?:\S+|a node \(request \S+\)) (succeeded using|failed:) ", "fencing $1 "),
        (@" \((?:put it in|took it out of) standby\)", ""),
        ("; reason: ", " "),
        (@" moves (\S+) to ", " requested a move of $1 to "),
        (@"earlier failures of (\S+) on (\S+) count no more$", "the fail count of $1 on $2 was cleared"),
    ];

    /// <summary>Returns an event's line in a form that is the same for both builds.</summary>
    public static string Normalized(string line) =>
        s_rules.Aggregate(line, (text, rule) => Regex.Replace(text, rule.Pattern, rule.Replacement));
}
