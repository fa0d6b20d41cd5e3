using Ha.Api.Replies;

namespace Ha.Api.Gate;

/// <summary>One rule of the <see cref="ChangeGate"/>. It is a pure function.</summary>
internal delegate IEnumerable<FindingReply> GateRule(GateInput input);

/// <summary>Judges every change of a user in the daemon, whichever way it has come in.</summary>
internal static class ChangeGate
{
    private const int MaxListed = 20;

    /// <summary>The changes that no consent can help. Only the first finding counts, because the later rules assume a
    /// valid change.</summary>
    public static IReadOnlyList<GateRule> Validity { get; } =
    [
        ValidityRules.Quorum, ValidityRules.Parameters, ValidityRules.MoveOfInstance, ValidityRules.Records,
        ValidityRules.Masks, ValidityRules.Witness, ValidityRules.Cleanup, ValidityRules.Features, ValidityRules.Log,
        ValidityRules.RunningNode, ValidityRules.ShownPlan,
    ];

    /// <summary>Deletions, outages and dangers to data.</summary>
    public static IReadOnlyList<GateRule> Harms { get; } =
        [RemovalRule.Of, UnsafeSettingRule.Of, HandoverRule.Of, PrimaryAddressRule.Of, HostRule.Of];

    /// <summary>What --yes accepts. These rules run the scheduler, so they are skipped if they cannot refuse.</summary>
    public static IReadOnlyList<GateRule> SideEffects { get; } =
    [
        SideEffectRules.Disturbs, SideEffectRules.Unreachable, SideEffectRules.Drains, SideEffectRules.Uncovers,
        SideEffectRules.Fences,
    ];

    /// <summary>What only a dry run or a refusal shows.</summary>
    public static IReadOnlyList<GateRule> Advice { get; } =
    [
        AdviceRules.StillPaused, AdviceRules.Disruption, AdviceRules.Overrides, AdviceRules.Unsettled,
        AdviceRules.Unfencing,
    ];

    /// <summary>Returns why the cluster cannot carry out a change, or null.</summary>
    public static FindingReply? Invalid(GateInput input) =>
        Validity.SelectMany(rule => rule(input)).FirstOrDefault() is { } first ? first with { Refuses = true } : null;

    /// <summary>Returns the findings about a change that is not <see cref="Invalid"/>.</summary>
    public static List<FindingReply> Judge(GateInput input)
    {
        List<FindingReply> Run(IEnumerable<GateRule> rules) =>
            [.. rules.SelectMany(rule => rule(input)).Select(one => one with { Refuses = !input.Consents.Cover(one) })];
        var found = Run(input is { Consents.Yes: true, IsDryRun: false } ? Harms : Harms.Concat(SideEffects));
        return input.IsDryRun || found.Exists(one => one.Refuses) ? [.. found, .. Run(Advice)] : found;
    }

    /// <summary>Returns the error for the findings, or null if none of them refuses.</summary>
    public static ErrorReply? Refusal(IReadOnlyList<FindingReply> findings)
    {
        if (findings.Where(one => one.Refuses).ToList() is not [var first, ..] open)
        {
            return null;
        }

        var shown = open.Take(MaxListed).ToList();
        string[] sentences = first.Consent == FindingReply.Never ? [first.Text] :
        [
            .. shown.Concat(findings.Where(one => one.Code == AdviceRules.DisruptionCode)).Select(one => one.Text),
            .. open.Count > MaxListed ? [$"There are {open.Count - MaxListed} more findings."] : (string[])[],
            "Nothing was changed.", .. shown.Select(one => one.Fix).Distinct(),
        ];
        return new ErrorReply { Code = first.ExitCode, Text = string.Join(' ', sentences), Findings = findings };
    }
}
