using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Execution;

/// <summary>What a node does on its own, without an epoch: only stop. Pure.</summary>
public static class LocalStopMachine
{
    /// <summary>The committed state as this node alone sees it: no quorum, and nobody else there.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="self">This node.</param>
    /// <param name="stopAll">It is to stop everything, whatever the policy says.</param>
    /// <param name="results">What was done here and is not committed yet, in any order: it is true all the same, a start
    /// above all.</param>
    public static Cib AloneWithoutQuorum(
        Cib cib, string self, bool stopAll, IEnumerable<CibChange.RecordResult> results) => results
            .OrderBy(result => result.Entry.LastRun)
            .ThenBy(result => ResultMachine.IntendedAt(cib, self, result.ResourceId, result.Entry.TransitionKey))
            .Aggregate(
                AloneWithoutQuorum(cib, self, stopAll), static (alone, result) => CibChanges.Apply(alone, result).Cib);

    private static Cib AloneWithoutQuorum(Cib cib, string self, bool stopAll)
    {
        var nodes = cib.Status.Nodes
            .Select(node => node.Name == self
                ? node with { IsMember = true, IsProcessUp = true, Join = "member", Expected = "member", History = WithoutPending(node.History) }
                : new NodeState { Name = node.Name, Id = node.Id, IsMember = false, IsProcessUp = false, Join = "down", Expected = "down" })
            .ToValueList();
        var alone = cib with { Status = cib.Status with { Nodes = nodes, HasQuorum = false, Moves = [] } };
        if (alone.Configuration.Property("no-quorum-policy") is { } policy
            && policy is not ("stop" or "freeze" or "ignore" or "demote"))
        {
            // To fence itself it would have to ask others, and wait; to stop it need not.
            alone = CibChanges.Apply(alone, new CibChange.SetProperty("no-quorum-policy", "stop", "")).Cib;
        }

        // Nobody hears notices now, and a stop must not wait for them.
        foreach (var clone in alone.Configuration.Resources.OfType<Clone>())
        {
            alone = CibChanges.Apply(alone, new CibChange.SetMeta(clone.Id, "notify", "false", "")).Cib;
        }

        return stopAll
            ? CibChanges.Apply(alone, new CibChange.SetProperty("stop-all-resources", "true", "")).Cib
            : alone;
    }

    /// <summary>The stops that are ready, as intents; never anything else.</summary>
    public static ValueList<OperationIntent> Stops(Cib alone, string self, long serial, long now) =>
        PolicyEngine.Plan(alone, now, withReasons: false).Graph.Ready()
            .Where(action => action is { Kind: ActionKind.Operation, Task: "stop" or "demote" }
                && action.Node == self && !GoesOn(alone, action.Agent, action.Parameters))
            .Select(action => new OperationIntent
            {
                Node = self,
                ResourceId = action.ResourceId,
                Agent = action.Agent!,
                Entry = new HistoryEntry
                {
                    Id = action.Key,
                    Operation = action.Task,
                    OperationKey = action.Key,
                    TransitionKey = $"{action.Id}:{serial}:0:local",
                    Digest = action.Digest,
                },
                Timeout = action.Timeout,
                Parameters = action.Parameters,
                Meta = action.Meta,
            })
            .ToValueList();

    /// <summary>True for what goes on without quorum, since nothing is lost where it runs twice: a free virtual router
    /// that was not told otherwise. When the node itself is stopping, it stops, too.</summary>
    private static bool GoesOn(Cib alone, AgentName? agent, ValueMap<string> parameters) =>
        agent is { Class: "ha", Type: "virtual-router" }
        && (parameters.GetValueOrDefault("class") ?? "free") is "free" or ""
        && (parameters.GetValueOrDefault("without_quorum") ?? "keep") is "keep" or ""
        && alone.Configuration.Property("stop-all-resources") is not "true";

    /// <summary>Without fencing both sides of a split may believe that they go on: then this one ends soon. Where the
    /// engine sees every host, it is a program that is away, as while it is upgraded, and there is no other side.
    /// </summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="seen">Names of the hosts that the engine sees.</param>
    public static bool MayOthersGoOn(Cib cib, ValueList<string> seen) =>
        !cib.Configuration.IsFencingEnabled && cib.Configuration.Nodes.Any(node => !seen.Contains(node.Name));

    /// <summary>True when the policy for a lost quorum is to stop what runs.</summary>
    public static bool MustStop(Cib cib) =>
        cib.Configuration.Property("no-quorum-policy") is not ("ignore" or "freeze");

    private static ValueList<ResourceHistory> WithoutPending(ValueList<ResourceHistory> history) =>
        history
            .Select(item => item with
            {
                Entries = item.Entries.Where(entry => entry.Status != OperationStatus.Pending).ToValueList(),
            })
            .ToValueList();
}
