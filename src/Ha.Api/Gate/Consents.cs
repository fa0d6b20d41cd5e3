using Ha.Api.Replies;

namespace Ha.Api.Gate;

/// <summary>What the author of a change has agreed to.</summary>
internal sealed record Consents
{
    /// <summary>For Pacemaker's tools and the product's own steps, which cannot ask about side effects.</summary>
    public static Consents SideEffects { get; } = new() { Yes = true };

    /// <summary>True for --yes. It accepts side effects, but never a deletion or a danger to data.</summary>
    public bool Yes { get; init; }

    /// <summary>The resources that may stop or move; null allows all.</summary>
    public IReadOnlyList<string>? Allowed { get; init; }

    /// <summary>The resources, groups and clones that may be deleted.</summary>
    public IReadOnlyList<string> Removed { get; init; } = [];

    /// <summary>True if each deletion was named in another way: in a patch, or in a question at a terminal. That does
    /// not suffice for a protected resource.</summary>
    public bool NamesRemovals { get; init; }

    /// <summary>The codes of the findings that are accepted.</summary>
    public IReadOnlyList<string> Accepted { get; init; } = [];

    /// <summary>The <see cref="PlanReply.Plan"/> that the author was shown; null if none was.</summary>
    public string? Plan { get; init; }

    /// <summary>True if a finding does not refuse the change.</summary>
    public bool Cover(FindingReply finding) => finding.Consent switch
    {
        FindingReply.None => true,
        FindingReply.Yes when Yes => true,
        FindingReply.Yes or FindingReply.ByCode => Accepted.Contains(finding.Code, StringComparer.OrdinalIgnoreCase),
        _ => false,
    };

    /// <summary>Returns these consents as the query of a request.</summary>
    public string Query(bool isDryRun)
    {
        static string? Flag(bool isSet) => isSet ? "true" : null;
        static string? List(IReadOnlyList<string>? names) => names is null ? null : string.Join(',', names);
        (string Name, string? Value)[] pairs =
        [
            ("dryRun", Flag(isDryRun)), ("yes", Flag(Yes)), ("allow", List(Allowed)), ("remove", List(Removed)),
            ("namesRemovals", Flag(NamesRemovals)), ("accept", List(Accepted)), ("plan", Plan),
        ];
        return string.Join(
            '&', pairs.Where(one => one.Value is not null).Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}"));
    }
}
