using System.CommandLine;
using Ha.Cli.Commands.Changes;
using Ha.InformationBase.Model;

namespace Ha.Cli;

/// <summary>Captures the change that a CLI command would send. The daemon uses this for POST /v1/act: it runs the CLI's
/// command code with this context, then previews or proposes the captured change itself.</summary>
internal sealed class ChangeInterceptor() : InProcessInvocation(mayColor: false)
{
    private static readonly string[] s_verbs = ["move", "start", "stop", "restart", "cleanup", "pause", "resume"];
    private static readonly string[] s_nodeVerbs = ["drain", "undrain", "maintenance", "fence", "confirm-off"];

    /// <summary>The intercepted change; null if the command failed before producing one.</summary>
    public RequestedChange? Captured { get; private set; }

    /// <summary>True if the command line is one that can be captured, that is, one that produces exactly one
    /// change.</summary>
    public static bool CanIntercept(string[] words) =>
        words is ["node", var ofNode, ..] ? s_nodeVerbs.Contains(ofNode)
        : words is ["balancer", "drain" or "undrain", ..] || (words is [var verb, ..] && s_verbs.Contains(verb));

    /// <summary>Records the command's change and options.</summary>
    public void Intercept(
        ParseResult parsed, ChangeFlags flags, IReadOnlyList<string>? named, Func<Cib, string?> check,
        Func<string, long, CibChange> make) => Captured = new RequestedChange(
            check, now => make(parsed.GetValue(flags.Reason) ?? "", now),
            named?.Concat(parsed.GetValue(flags.Allow) ?? []).ToHashSet(StringComparer.Ordinal),
            parsed.GetValue(flags.DryRun), parsed.GetValue(flags.Yes));
}

/// <summary>A change captured from a command line by <see cref="ChangeInterceptor"/>.</summary>
/// <param name="Check">Returns an error if the command names a resource or node that is not in the CIB; otherwise
/// null.</param>
/// <param name="Make">Builds the change, given the current time in Unix seconds.</param>
/// <param name="Allowed">The resources that may stop or move; null allows all.</param>
/// <param name="IsDryRun">True if --dry-run was given.</param>
/// <param name="IsConfirmed">True if --yes was given.</param>
internal sealed record RequestedChange(
    Func<Cib, string?> Check, Func<long, CibChange> Make, HashSet<string>? Allowed, bool IsDryRun, bool IsConfirmed);
