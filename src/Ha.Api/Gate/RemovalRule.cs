using Ha.Api.Replies;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Api.Gate;

/// <summary>A deletion must name the resource. --yes does not suffice, because scripts always pass it.</summary>
internal static class RemovalRule
{
    /// <summary>The code of a deletion that is not protected.</summary>
    public const string Code = "removal";

    // If it is false, only protected resources need a name. It holds for a new configuration that lacks it.
    private static readonly OptionKey<bool> s_option = OptionKeys.ConfirmRemovals;

    public static IEnumerable<FindingReply> Of(GateInput input)
    {
        if (input.Next is not { } next)
        {
            yield break;
        }

        var present = input.Cib.Configuration;
        var removed = Removed(present, next, input.Consents.Removed)
            .ToLookup(id => BooleanText.IsTrue(MetaAttributes.Of(present, id, "protected")));
        if (removed[true].ToList() is [_, ..] lost)
        {
            // pcs and crmsh stop a resource before they delete it.
            var finding = Finding("protected-removal", $"the protected {(lost.Count == 1 ? "resource" : "resources")} ", lost);
            var stopped = lost.SelectMany(id => ResourceIndex.PathTo(present, id))
                .FirstOrDefault(one => one.Meta.EffectiveValue("target-role") == "Stopped");
            yield return stopped is null ? finding
                : finding with { Fix = $"{finding.Fix} Otherwise, note that {stopped.Id} is disabled until you run 'ha start {stopped.Id}'." };
        }

        if (removed[false].ToList() is [_, ..] others && !input.Consents.NamesRemovals
            && s_option.Parse(s_option.TextOf(next) ?? s_option.TextOf(present)))
        {
            yield return Finding(Code, "", others) with { Asks = true };
        }
    }

    private static FindingReply Finding(string code, string kind, List<string> ids) => new(
        code, FindingReply.ByName,
        $"The new configuration lacks {kind}{string.Join(", ", ids)}, which the cluster would stop and delete.")
    {
        Names = ids,
        Fix = $"Run 'ha config show' for the current configuration. If the removal is intended, add {string.Join(' ', ids.Select(id => $"--remove {id}"))}.",
    };

    private static IEnumerable<string> Removed(Configuration present, Configuration next, IReadOnlyList<string> named)
    {
        static IEnumerable<string> Ids(IEnumerable<Resource> resources) =>
            resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => one.Id);
        var names = named.ToHashSet(StringComparer.Ordinal);
        var confirmed = present.Resources.SelectMany(ResourceTree.Of).Where(one => names.Contains(one.Id));
        return Ids(present.Resources).Except(Ids(next.Resources.Concat(confirmed)));
    }
}
