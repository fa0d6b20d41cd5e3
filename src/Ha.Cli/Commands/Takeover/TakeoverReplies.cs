using System.Text;
using Ha.Api;

namespace Ha.Cli.Commands.Takeover;

/// <summary>An agent's status: tested, untested or unsupported.</summary>
internal sealed record AgentSupport(string Agent, string Status, string Reason);

/// <summary>One result of the check before a handover.</summary>
/// <param name="Kind">unsupported, required (the user must change something first), or difference.</param>
internal sealed record TakeoverFinding(string Kind, string Text, string Fix)
{
    public const string UnsupportedKind = "unsupported", RequiredKind = "required", DifferenceKind = "difference";

    public static TakeoverFinding Unsupported(string text, string fix = "") => new(UnsupportedKind, text, fix);

    public static TakeoverFinding Required(string text, string fix = "") => new(RequiredKind, text, fix);

    public static TakeoverFinding Difference(string text, string fix = "") => new(DifferenceKind, text, fix);

    public override string ToString() => $"{Text.TrimEnd('.')}."
        + (Fix.Length == 0 ? "" : $" {char.ToUpperInvariant(Fix[0])}{Fix[1..].TrimEnd('.')}.");
}

/// <summary>The result of <c>ha takeover --check</c>.</summary>
internal sealed record TakeoverCheckReply(
    string Node, IReadOnlyList<TakeoverFinding> Findings, IReadOnlyList<AgentSupport> Agents)
{
    public string Schema { get; init; } = "ha/takeover-check/1";

    /// <summary>ready, changes-needed or unsupported.</summary>
    public string Verdict => Has(TakeoverFinding.UnsupportedKind) ? "unsupported"
        : Has(TakeoverFinding.RequiredKind) ? "changes-needed" : "ready";

    internal int Code => Verdict switch
    {
        "ready" => ExitCode.Ok,
        "unsupported" => ExitCode.BadConfiguration,
        _ => ExitCode.Degraded,
    };

    public override string ToString()
    {
        var text = new StringBuilder();
        void Section(string title, IEnumerable<string> lines) =>
            text.Append(lines.Any() ? $"{title}:\n  {string.Join("\n  ", lines)}\n\n" : "");
        IEnumerable<string> Lines(string kind) => Findings.Where(one => one.Kind == kind).Select(one => $"- {one}");

        Section("Agents", Agents.Select(one => $"{one.Status,-12} {one.Agent}"));
        Section("What will be different", Lines(TakeoverFinding.DifferenceKind));
        Section("Change this first", Lines(TakeoverFinding.RequiredKind));
        Section("Not supported", Lines(TakeoverFinding.UnsupportedKind));
        return text + Verdict switch
        {
            "ready" => $"READY: the cluster and {Node} are ready for the handover.\n",
            "unsupported" => "UNSUPPORTED: this cluster cannot be handed over as it is.\n",
            _ => "READY AFTER CHANGES: make the changes above, and check again.\n",
        };
    }

    private bool Has(string kind) => Findings.Any(one => one.Kind == kind);
}

/// <summary>The result of a handover.</summary>
internal sealed record TakeoverReply(Manager Manager, string Text)
{
    public string Schema { get; init; } = "ha/takeover/1";
}
