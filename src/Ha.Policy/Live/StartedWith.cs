using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Finds the agent and the parameters that a resource was started with. They are needed to stop it after the
/// configuration has changed.</summary>
internal static class StartedWith
{
    /// <summary>Returns the resource's history on the node; null if there is none.</summary>
    public static ResourceHistory? HistoryOf(PolicyResource resource, PolicyNode node)
    {
        foreach (var history in node.State?.History ?? [])
        {
            if (history.ResourceId == resource.HistoryId)
            {
                return history;
            }
        }

        return null;
    }

    /// <summary>Returns the last entry whose digest identifies the parameters in use; null if there is none.</summary>
    public static HistoryEntry? EntryOf(ResourceHistory? history)
    {
        HistoryEntry? last = null;
        foreach (var entry in history?.Entries ?? [])
        {
            if (entry is { Interval.Ticks: 0, Digest.Length: > 0, Operation: not (Tasks.Stop or Tasks.MigrateTo) }
                && entry.Status != OperationStatus.Pending)
            {
                last = entry;
            }
        }

        return last;
    }

    /// <summary>Returns the entry of the start on the node if the parameters have changed since; otherwise
    /// null.</summary>
    public static HistoryEntry? OutdatedEntryOf(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        EntryOf(HistoryOf(resource, node)) is { } entry
        && entry.Digest != OperationDigests.Of(run, resource, Tasks.Start, 0, node) ? entry : null;

    /// <summary>Returns true if the resource runs on the node with an earlier definition that a reload cannot replace.
    /// A live migration would not apply the new one.</summary>
    public static bool NeedsRestart(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        (HistoryOf(resource, node) is { } history && history.Agent != resource.Agent)
        || (OutdatedEntryOf(run, resource, node) is { } entry && (entry.RestartDigest is null
            || OperationDigests.Compare(run, resource, entry with { Operation = Tasks.Start }, node)
                == DigestResult.NeedsRestart));

    /// <summary>Returns the timeouts that earlier definitions set for an action, if the resource still runs on the node
    /// with an earlier agent or earlier parameters. The new timeout may be too short for that service.</summary>
    public static IEnumerable<string> FormerTimeouts(
        PolicyRun run, PolicyResource resource, PolicyNode node, string task) =>
        run.Cib.Status.Former.IsEmpty || HistoryOf(resource, node) is not { } history
        || (history.Agent == resource.Agent && !resource.IsRemoved && OutdatedEntryOf(run, resource, node) is null) ? []
        : from former in run.Cib.Status.Former
          where former.Id == InstanceId.ResourceOf(resource.Source.Id) && former.Agent == history.Agent
          from operation in former.Operations
          where operation.Name == task
          select operation.Attributes.GetValueOrDefault("timeout") ?? "0";

    /// <summary>Returns the parameters that have this digest. Returns null if they equal the current parameters or are
    /// no longer stored.</summary>
    public static IReadOnlyDictionary<string, string>? ParametersOf(
        PolicyRun run, PolicyResource resource, PolicyNode node, string digest) =>
        DefinitionOf(run, resource, node, digest) is { } former ? Read(run, resource, node, former) : null;

    /// <summary>Like <see cref="ParametersOf"/>, but returns the whole earlier definition.</summary>
    public static Primitive? DefinitionOf(PolicyRun run, PolicyResource resource, PolicyNode node, string digest)
    {
        if (run.Cib.Status.Former.IsEmpty || digest == OperationDigests.Of(run, resource, Tasks.Start, 0, node))
        {
            return null;
        }

        foreach (var former in run.Cib.Status.Former)
        {
            if (former.Id != InstanceId.ResourceOf(resource.Source.Id))
            {
                continue;
            }

            var values = Read(run, resource, node, former);
            var withOwn = new SortedDictionary<string, string>(values, StringComparer.Ordinal);
            foreach (var (name, value) in OperationDigests.OwnParameters(run, resource, Tasks.Start, 0))
            {
                withOwn[name] = value;
            }

            if (ParameterDigests.Of(withOwn) == digest || ParameterDigests.Of(values) == digest)
            {
                return former;
            }
        }

        return null;
    }

    private static SortedDictionary<string, string> Read(
        PolicyRun run, PolicyResource resource, PolicyNode node, Primitive former)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var input = run.RuleInput with { NodeAttribute = node.Attribute, Agent = former.Agent };
        Add(former.Parameters);
        for (var parent = resource.Parent; parent is not null; parent = parent.Parent)
        {
            Add(parent.Source.Parameters);
        }

        return values;

        void Add(ValueList<AttributeSet> sets)
        {
            foreach (var (name, pair) in AttributeSets.Unpack(sets, input, out _))
            {
                if (pair.Value is { } value)
                {
                    values.TryAdd(name, value);
                }
            }
        }
    }
}
