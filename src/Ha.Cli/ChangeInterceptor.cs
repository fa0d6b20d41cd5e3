using System.CommandLine;
using Ha.Api;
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
            flags.ConsentsOf(parsed, named), parsed.GetValue(flags.DryRun));
}
