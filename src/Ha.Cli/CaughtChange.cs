using System.CommandLine;
using Ha.Cli.Commands.Changes;
using Ha.InformationBase.Model;

namespace Ha.Cli;

/// <summary>A command line that changes something, typed by somebody for whom the node itself tries or does it: the
/// command says what is wanted, and sends nothing.</summary>
internal sealed class CaughtChange() : AnsweredCall(mayColor: false)
{
    private static readonly string[] s_verbs = ["move", "start", "stop", "cleanup", "pause", "resume"];
    private static readonly string[] s_ofNodes = ["drain", "undrain", "maintenance", "fence", "confirm-off"];

    /// <summary>What is wanted; null where the command did not come that far.</summary>
    public WantedChange? Wanted { get; private set; }

    /// <summary>True for the commands that are one change and nothing else.</summary>
    public static bool IsCaught(string[] words) =>
        words is ["node", var ofNode, ..] ? s_ofNodes.Contains(ofNode) : words is [var verb, ..] && s_verbs.Contains(verb);

    /// <summary>Takes it from the command.</summary>
    public void Take(
        ParseResult parsed, ChangeFlags flags, IReadOnlyList<string>? named, Func<Cib, string?> check,
        Func<string, long, CibChange> make) => Wanted = new WantedChange(
            check, now => make(parsed.GetValue(flags.Reason) ?? "", now),
            named?.Concat(parsed.GetValue(flags.Allow) ?? []).ToHashSet(StringComparer.Ordinal),
            parsed.GetValue(flags.DryRun), parsed.GetValue(flags.Yes));
}

/// <summary>A change that a command line asks for.</summary>
/// <param name="Check">An error about names; null when they are right.</param>
/// <param name="Make">The change, from the time.</param>
/// <param name="Allowed">What may stop or move; null for anything.</param>
/// <param name="IsDryRun">It is only tried.</param>
/// <param name="IsSure">Whoever wants it was warned.</param>
internal sealed record WantedChange(
    Func<Cib, string?> Check, Func<long, CibChange> Make, HashSet<string>? Allowed, bool IsDryRun, bool IsSure);
