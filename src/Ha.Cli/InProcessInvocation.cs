using System.CommandLine;
using Ha.InformationBase.Model;

namespace Ha.Cli;

/// <summary>The context of a command line that the daemon runs on behalf of a client. Terminal properties come from the
/// client, not from the daemon's process.</summary>
/// <param name="mayColor">True if the client's terminal supports color.</param>
internal class InProcessInvocation(bool mayColor) : InvocationConfiguration
{
    // The commands that the daemon may run in its own process, each with its permitted options. They only query the
    // daemon and return promptly. All other commands and options read files, wait or make changes.
    private static readonly Dictionary<string, string[]> s_allowedCommands = new(StringComparer.Ordinal)
    {
        ["status"] = ["--check", "--exit-code"],
        ["why"] = ["--on", "--promoted"],
        ["history"] = [],
        ["events"] = ["--since", "--node", "--resource", "--kind", "--transition", "--cause"],
    };

    private static readonly string[] s_globalOptions = ["--json", "--quiet", "-q", "--verbose", "--no-color"];

    /// <summary>True if the client's terminal supports color.</summary>
    public bool MayColor => mayColor;

    /// <summary>True if the client's role may read logs. The command itself connects with the daemon's
    /// rights.</summary>
    public bool MayReadLogs { get; init; }

    /// <summary>The state in which short node names are looked up; null if the client has done that.</summary>
    public Cib? Cib { get; init; }

    /// <summary>True if the daemon may run this command line in its own process, for any user with at least the viewer
    /// role. This covers the read-only commands and shell completion requests.</summary>
    public static bool CanRunInProcess(string[] words) => words switch
    {
        [['[', ..] suggest, _] => suggest.StartsWith("[suggest:", StringComparison.Ordinal)
            && suggest.AsSpan()["[suggest:".Length..^1].IndexOfAnyExceptInRange('0', '9') < 0 && suggest[^1] == ']',
        [var name, .. var others] when s_allowedCommands.TryGetValue(name, out var known) => others.All(word =>
            !word.StartsWith('-') || known.Contains(word.Split('=')[0]) || s_globalOptions.Contains(word)),
        _ => false,
    };
}
