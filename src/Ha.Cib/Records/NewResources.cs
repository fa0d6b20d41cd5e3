using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The primitives that were added to a cluster with running resources, and have not run since. The operation
/// history cannot show that, because a cleanup or a restart of a daemon replaces it with probes.</summary>
/// <remarks>The node that proposes a configuration stores the record first, as "REVISION ID...", where the revision is
/// the one to be replaced. The coordinator removes an ID when the resource has run.</remarks>
public static class NewResources
{
    /// <summary>The cluster option with the record.</summary>
    public const string Option = JsonRecords.Prefix + "new-resources";

    /// <summary>Returns the IDs of the recorded primitives that have not run.</summary>
    public static IEnumerable<string> Of(Cib cib) => IdsOf(cib).Where(id => !HasRun(cib.Status, id));

    /// <summary>Returns the change that must precede a new configuration, or null if it adds nothing that a running
    /// resource may depend on.</summary>
    public static CibChange? Record(Cib cib, CibChange change)
    {
        if (change is not CibChange.SetConfiguration { Configuration: var next })
        {
            return null;
        }

        var running = cib.Status.Nodes.SelectMany(ActivityChecks.PossiblyRunning).Select(InstanceId.ResourceOf)
            .ToHashSet(StringComparer.Ordinal);
        var linked = Linked(next).ToList();
        var added = linked.Except(Primitives(cib.Configuration.Resources)).ToList();

        // A new resource may replace a removed one, which the others did need and which is about to stop.
        var replaces = Linked(cib.Configuration).Except(Primitives(next.Resources)).Any(running.Contains);
        return added.Count == 0 || replaces || !linked.Exists(running.Contains) ? null
            : Store(cib.Revision, [.. Of(cib).Union(added)]);
    }

    /// <summary>Returns the change that forgets the resources that have run or were removed, or null.</summary>
    public static CibChange? PendingUpdate(Cib cib)
    {
        if (WordsOf(cib) is not [var first, .. var ids]
            || !long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
        {
            return null;
        }

        var isAwaited = cib.Revision == revision;
        var kept = Of(cib).Intersect(isAwaited ? ids : Primitives(cib.Configuration.Resources)).ToList();
        return kept.Count == ids.Length ? null
            : Store(revision, kept) with { Seen = cib.Configuration.Property(Option) };
    }

    private static CibChange.SetProperty Store(long revision, List<string> ids) =>
        new(Option, ids.Count == 0 ? null : FormattableString.Invariant($"{revision} {string.Join(' ', ids)}"), "");

    private static string[] WordsOf(Cib cib) => cib.Configuration.Property(Option)?.Split(' ') ?? [];

    private static IEnumerable<string> IdsOf(Cib cib) => WordsOf(cib).Skip(1);

    private static bool HasRun(Status status, string id) => status.Nodes.SelectMany(node => node.History)
        .Where(history => InstanceId.ResourceOf(history.ResourceId) == id)
        .Any(history => ActivityChecks.HealthySince(history) is not null
            || history.Entries.Any(entry => entry.Interval > TimeSpan.Zero));

    private static IEnumerable<string> Primitives(IEnumerable<Resource> resources) =>
        resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => one.Id);

    // Returns the primitives that are in a group, or that an ordering or a colocation refers to.
    private static IEnumerable<string> Linked(Configuration configuration)
    {
        var named = configuration.Constraints.SelectMany(constraint => constraint switch
        {
            OrderConstraint order => [order.First, order.Then, .. order.Sets.SelectMany(set => set.Members)],
            ColocationConstraint one => [one.Resource, one.WithResource, .. one.Sets.SelectMany(set => set.Members)],
            _ => Array.Empty<string?>(),
        }).Concat(configuration.Tags.SelectMany(tag => tag.References)).ToHashSet(StringComparer.Ordinal);
        return Primitives(configuration.Resources.Where(top =>
            ResourceTree.Of(top).Any(one => one is Group || named.Contains(one.Id))));
    }
}
