using Ha.InformationBase.Model;

namespace Ha.Policy;

/// <summary>The kind of an action in a transition graph.</summary>
public enum ActionKind
{
    /// <summary>A call of a resource agent.</summary>
    Operation,

    /// <summary>Fencing of a node.</summary>
    Fence,

    /// <summary>A bookkeeping action that calls no agent: cancel a recurring operation, clear a fail count or delete
    /// operation history.</summary>
    Event,

    /// <summary>A pseudo-action: it does nothing and serves only as an ordering point for other actions.</summary>
    Pseudo,
}

/// <summary>One action of a transition.</summary>
public sealed record GraphAction
{
    /// <summary>The action's zero-based index in the graph.</summary>
    public required int Id { get; init; }

    /// <summary>The kind of action.</summary>
    public required ActionKind Kind { get; init; }

    /// <summary>The action's name, such as start, stop, monitor, cancel, clear_failcount or lrm_delete. For fencing it
    /// is reboot, off or on.</summary>
    public required string Task { get; init; }

    /// <summary>The action key: <c>resource_task_interval</c>, or <c>task-node</c> for an action on a node.</summary>
    public required string Key { get; init; }

    /// <summary>The node that runs the action or is its target; empty if there is none.</summary>
    public string Node { get; init; } = "";

    /// <summary>The ID of the resource or instance; empty if there is none.</summary>
    public string ResourceId { get; init; } = "";

    /// <summary>The resource's agent; null if there is none.</summary>
    public AgentName? Agent { get; init; }

    /// <summary>The interval of a recurring operation; otherwise zero.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The action's timeout.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The delay before the first run of a recurring operation.</summary>
    public TimeSpan StartDelay { get; init; }

    /// <summary>The exit code that counts as success.</summary>
    public int TargetExitCode { get; init; }

    /// <summary>The parameters passed to the agent.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The meta attributes passed to the agent, without their <c>CRM_meta_</c> prefix.</summary>
    public ValueMap<string> Meta { get; init; }

    /// <summary>The MD5 digest of the parameters. It is recorded with the result, so that later plans can detect
    /// changed parameters.</summary>
    public string Digest { get; init; } = "";

    /// <summary>The dispatch priority. Higher values go first if not all ready actions can run at once.</summary>
    public int Priority { get; init; }

    /// <summary>The IDs of the actions that must finish before this one.</summary>
    public ValueList<int> Inputs { get; init; }

    /// <summary>Why the action must not start yet even if its inputs are done, for example because another operation of
    /// the resource is running on the node. Empty if the action is not held.</summary>
    public string Hold { get; init; } = "";

    /// <summary>The <see cref="Cause"/> code for <see cref="Hold"/>.</summary>
    public string HoldCode { get; init; } = Cause.None;

    /// <summary>The IDs of the actions after which the hold ends, provided that no operation of the resource is then
    /// running on the node. Null if only a new plan can end the hold.</summary>
    public ValueList<int>? HoldEndsAfter { get; init; }

    /// <summary>True if the scheduler has more to decide once this action is done, so the rest of the graph must be
    /// planned again then.</summary>
    public bool NeedsNewPlan { get; init; }

    /// <summary>The ID of the outermost group or clone that contains the resource, or of the resource itself; empty
    /// for pseudo-actions and fencing.</summary>
    public string TopLevelId { get; init; } = "";

    /// <summary>The <see cref="Cause"/> code for why the action is planned.</summary>
    public string Code { get; init; } = Cause.None;

    /// <summary>A human-readable explanation of why the action is planned.</summary>
    public string Reason { get; init; } = "";
}

/// <summary>The actions of a transition and their dependencies. The graph is acyclic, and every input refers to an
/// action in it.</summary>
public sealed record TransitionGraph
{
    /// <summary>A graph with no actions.</summary>
    public static TransitionGraph Empty { get; } = new();

    /// <summary>The actions. An action's ID is its index in this list.</summary>
    public ValueList<GraphAction> Actions { get; init; }

    /// <summary>The IDs of the top-level resources, in the order in which the scheduler assigned them. It is empty with
    /// the default placement-strategy, whose order does not depend on which resources are running.</summary>
    public ValueList<string> AssignmentOrder { get; init; }

    /// <summary>The maximum number of concurrent actions in the cluster; 0 for no limit.</summary>
    public int BatchLimit { get; init; }

    /// <summary>The maximum number of concurrent actions on one node; 0 for no limit.</summary>
    public int NodeActionLimit { get; init; }

    /// <summary>The maximum number of concurrent live migrations that involve one node; negative for no
    /// limit.</summary>
    public int MigrationLimit { get; init; } = -1;

    /// <summary>True if a concurrency limit is set, so a ready action may have to wait for another to finish.</summary>
    public bool HasLimits => BatchLimit > 0 || NodeActionLimit > 0 || MigrationLimit >= 0;

    /// <summary>The timeout for fencing.</summary>
    public TimeSpan FencingTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The Unix time in seconds at which to replan even if nothing changes; null for never.</summary>
    public long? RecheckAt { get; init; }

    /// <summary>True if nothing is left to do. The graph may still contain pseudo-actions, and clone notifications
    /// about actions that cannot run.</summary>
    public bool IsSettled
    {
        get
        {
            foreach (var action in Actions)
            {
                if (action.Kind != ActionKind.Pseudo
                    && action is not { Kind: ActionKind.Operation, Task: OperationName.Notify })
                {
                    return false;
                }
            }

            return true;
        }
    }

    /// <summary>Returns the actions that are not held and whose inputs are all done, in graph order. A pseudo-action
    /// counts as done once its own inputs are done.</summary>
    /// <param name="isDone">Returns true for an action that has already completed; null if none has.</param>
    public IEnumerable<GraphAction> Ready(Func<GraphAction, bool>? isDone = null)
    {
        var state = new byte[Actions.Count];
        foreach (var action in Actions)
        {
            if (action.Kind != ActionKind.Pseudo && action.Hold.Length == 0 && isDone?.Invoke(action) is not true
                && AreInputsDone(action, state, isDone))
            {
                yield return action;
            }
        }
    }

    private const byte Visiting = 1;
    private const byte Done = 2;
    private const byte NotDone = 3;

    private bool AreInputsDone(GraphAction action, byte[] state, Func<GraphAction, bool>? isDone)
    {
        foreach (var input in action.Inputs)
        {
            if (!IsDone(input, state, isDone))
            {
                return false;
            }
        }

        return true;
    }

    private bool IsDone(int index, byte[] state, Func<GraphAction, bool>? isDone)
    {
        if (state[index] == 0)
        {
            state[index] = Visiting;
            state[index] = isDone?.Invoke(Actions[index]) is true
                || (Actions[index].Kind == ActionKind.Pseudo && AreInputsDone(Actions[index], state, isDone))
                    ? Done : NotDone;
        }

        return state[index] == Done;
    }
}
