using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>Checks the invariants that every plan must satisfy, using only the plan itself.</summary>
internal static class PlanChecks
{
    /// <summary>Returns one sentence for each violated invariant; empty if the plan is valid.</summary>
    public static IReadOnlyList<string> Violations(Plan plan)
    {
        var actions = plan.Graph.Actions;
        var violations = new List<string>();
        for (var index = 0; index < actions.Count; index++)
        {
            var action = actions[index];
            if (action.Id != index)
            {
                violations.Add($"{action.Key}: the action has the ID {action.Id}, but is at index {index} of the graph");
            }

            if (action.Inputs.Any(input => input < 0 || input >= actions.Count))
            {
                violations.Add($"{action.Key} on {action.Node} waits for an action that is not in the graph");
                return violations;
            }
        }

        if (HasLoop(actions))
        {
            violations.Add("the actions in the graph wait for each other in a cycle");
            return violations;
        }

        var before = Closure(actions);
        CheckNodes(plan, violations);
        foreach (var start in actions.Where(
            action => action is { Kind: ActionKind.Operation, Task: OperationName.Start }))
        {
            CheckStart(plan, start, before, violations);
        }

        return violations;
    }

    private static void CheckNodes(Plan plan, List<string> violations)
    {
        var online = plan.Nodes.Where(node => node.IsOnline)
            .Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        violations.AddRange(plan.Graph.Actions
            .Where(action => action.Kind == ActionKind.Operation && !online.Contains(action.Node))
            .Select(action => $"{action.Key} is scheduled on {action.Node}, which is not online"));
        violations.AddRange(plan.Graph.Actions
            .Where(action => action.Kind == ActionKind.Operation && action.Task is OperationName.Start
                or OperationName.Stop)
            .GroupBy(action => (action.ResourceId, action.Node, action.Task))
            .Where(same => same.Count() > 1)
            .Select(same => $"{same.Key.Task} of {same.Key.ResourceId} on {same.Key.Node} is planned twice"));
    }

    // A resource must never run twice: before a start, it must be stopped on every node where it may be active, or that
    // node must be fenced.
    private static void CheckStart(Plan plan, GraphAction start, HashSet<int>[] before, List<string> violations)
    {
        var actions = plan.Graph.Actions;
        var colon = start.ResourceId.IndexOf(':', StringComparison.Ordinal);
        var id = colon < 0 ? start.ResourceId : start.ResourceId[..colon];
        var resource = plan.Resources.FirstOrDefault(item => item.Id == id);
        if (resource is null)
        {
            violations.Add($"{start.Key} starts a resource that is not in the configuration");
            return;
        }

        // A fence device may be active on two nodes, because its start must not wait for the fencing that needs the
        // device.
        foreach (var node in start.Agent?.Class == "stonith" || resource.IsCloned ? [] : resource.ActiveOn)
        {
            // A start that is already running on that node stays in the graph so that other actions wait for it.
            var isCleared = (start.HoldCode == Cause.Running && node == start.Node) || before[start.Id].Any(id =>
                (actions[id] is { Kind: ActionKind.Operation, Task: OperationName.Stop }
                    && actions[id].ResourceId == start.ResourceId
                    && actions[id].Node == node)
                || (actions[id].Kind == ActionKind.Fence && actions[id].Node == node));
            if (!isCleared)
            {
                violations.Add($"{start.Key} on {start.Node} does not wait for {start.ResourceId} to stop on {node}");
            }
        }

        if (!resource.IsCloned
            && actions.Any(action => action.Task == OperationName.Start && action.ResourceId == start.ResourceId
            && action.Id != start.Id))
        {
            violations.Add($"{start.ResourceId} is scheduled to start twice");
        }
    }

    private static bool HasLoop(ValueList<GraphAction> actions)
    {
        var state = new byte[actions.Count];
        for (var root = 0; root < actions.Count; root++)
        {
            var path = new Stack<(int Action, int Next)>();
            path.Push((root, 0));
            while (state[root] != 2 && path.Count > 0)
            {
                var (action, next) = path.Pop();
                state[action] = 1;
                if (next == actions[action].Inputs.Count)
                {
                    state[action] = 2;
                    continue;
                }

                path.Push((action, next + 1));
                var input = actions[action].Inputs[next];
                if (state[input] == 1)
                {
                    return true;
                }

                if (state[input] == 0)
                {
                    path.Push((input, 0));
                }
            }
        }

        return false;
    }

    // Returns, for each start action, all actions that must finish before it (the transitive closure of its inputs).
    // Other actions get an empty set.
    private static HashSet<int>[] Closure(ValueList<GraphAction> actions)
    {
        var before = new HashSet<int>[actions.Count];
        for (var root = 0; root < actions.Count; root++)
        {
            var all = new HashSet<int>();
            var open = new Stack<int>(actions[root].Inputs);
            while (actions[root].Task == OperationName.Start && open.TryPop(out var input))
            {
                if (all.Add(input))
                {
                    foreach (var next in actions[input].Inputs)
                    {
                        open.Push(next);
                    }
                }
            }

            before[root] = all;
        }

        return before;
    }
}
