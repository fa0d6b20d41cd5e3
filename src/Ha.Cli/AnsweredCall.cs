using System.CommandLine;

namespace Ha.Cli;

/// <summary>A command line that the running node answers for somebody else: his terminal is not the node's.</summary>
/// <param name="mayColor">His terminal shows colours.</param>
internal class AnsweredCall(bool mayColor) : InvocationConfiguration
{
    // These only ask the node, and end by themselves. Whatever else there is reads files, waits or changes something.
    private static readonly Dictionary<string, string[]> s_answered = new(StringComparer.Ordinal)
    {
        ["status"] = ["--check", "--exit-code"],
        ["why"] = ["--on", "--promoted"],
        ["history"] = [],
        ["events"] = ["--since", "--node", "--resource", "--kind", "--transition", "--cause"],
    };

    private static readonly string[] s_always = ["--json", "--quiet", "-q", "--no-color"];

    /// <summary>His terminal shows colours.</summary>
    public bool MayColor => mayColor;

    /// <summary>True when the node may run this in its own process for whoever may look.</summary>
    public static bool IsAnswered(string[] words) => words switch
    {
        [['[', ..] suggest, _] => suggest.StartsWith("[suggest:", StringComparison.Ordinal)
            && suggest.AsSpan()["[suggest:".Length..^1].IndexOfAnyExceptInRange('0', '9') < 0 && suggest[^1] == ']',
        [var name, .. var others] when s_answered.TryGetValue(name, out var known) => others.All(word =>
            !word.StartsWith('-') || known.Contains(word.Split('=')[0]) || s_always.Contains(word)),
        _ => false,
    };
}
