using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>The cluster option <c>confirm-removals</c>, which keeps a script from deleting resources unasked.</summary>
/// <remarks>Scripts for earlier releases rely on such deletions, so the option is off by default, and <c>ha init</c>
/// sets it. It still holds for a new configuration that lacks it, which may be the wrong file.</remarks>
internal static class RemovalConfirmation
{
    public const string Option = "confirm-removals";

    /// <summary>Returns the primitives that a new configuration may delete only after a confirmation.</summary>
    /// <param name="present">The cluster's configuration.</param>
    /// <param name="next">The new configuration.</param>
    /// <param name="named">The resources, groups and clones whose removal the request confirms.</param>
    public static List<string> Unconfirmed(Configuration present, Configuration next, IReadOnlyList<string> named) =>
        BooleanText.IsTrue(next.Property(Option) ?? present.Property(Option))
            ? [.. ProtectedResources.Removed(present, next, named)] : [];

    public static IEnumerable<string> DryRunWarnings(List<string> ids) => ids.Count == 0 ? []
        : [$"Without --dry-run, this command would be refused, because the removal of {string.Join(", ", ids)} needs --remove or --yes."];

    /// <summary>Returns the error for a command that cannot ask about these primitives.</summary>
    public static string Refusal(List<string> ids) =>
        $"The new configuration lacks {string.Join(", ", ids)}, which the cluster would stop and delete. Without a terminal, that needs a confirmation ({Option}), so nothing was changed. "
        + $"If the removal is intended, add {string.Join(' ', ids.Select(id => $"--remove {id}"))}, or --yes.";
}
