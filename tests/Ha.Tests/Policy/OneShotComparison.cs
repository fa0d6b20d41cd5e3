using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Graph;

namespace Ha.Tests.Policy;

/// <summary>Compares what a running cluster executes with the graph that the scheduler makes in one pass, without its
/// adaptations to a running cluster.</summary>
internal sealed class OneShotComparison
{
    private readonly Cib _cib;
    private readonly long _now;
    private readonly TransitionGraph _graph;
    private readonly List<GraphAction> _steps;
    private readonly bool _isComplete;

    public OneShotComparison(Cib cib, long now)
    {
        (_cib, _now) = (cib, now);
        var input = LiveInput.Of(cib, now);
        var run = Scheduler.Run(input, now);
        _graph = LiveGraph.Of(
            run, cib.Status, run.Nodes.Count == 0 ? [] : GraphSelection.Select(run),
            new LiveHolds(run, cib.Status, []));
        _steps = [.. Reachable(_graph).Where(action => action.Kind is ActionKind.Operation or ActionKind.Fence)];
        var request = new SimulationRequest { Now = now, AppliesAllEffects = true };
        var after = PolicySimulation.Run(input, request).After;
        _isComplete = PolicySimulation.Run(after, request with { WithExecution = false }).Actions == 0;
    }

    /// <summary>True if the cluster plans again part of the way through, on purpose.</summary>
    public bool IsReplanned => _graph.Actions.Any(action => action.NeedsNewPlan)
        || FailureStreaks.Of(_cib).Exists(streak => streak.Count > 1);

    /// <summary>Returns false for a state that a running cluster cannot be in, or a feature that it refuses.</summary>
    public static bool IsSupported(Cib cib, long now)
    {
        var run = Scheduler.Run(LiveInput.Of(cib, now), now);
        return !run.HasUnfencing && !run.Options.IsShutdownLock
            && !run.Nodes.Exists(node => node.IsRemoteKind || node.IsPending
                || (node.IsOnline && node.State is not { IsMember: true, IsProcessUp: true, Join: "member" })
                || (!node.IsOnline && node.State is { IsMember: true }))
            && !cib.Configuration.Resources.OfType<Bundle>().Any()
            && cib.Status.Nodes.All(state => state.History.All(
                history => history.Entries.All(entry => entry.Status != OperationStatus.Pending)));
    }

    /// <summary>Returns a CIB in the form that a running cluster keeps. Old Pacemaker releases, and simulated runs,
    /// number the history and the attributes of anonymous clone instances.</summary>
    public static Cib AsRecordedLive(Cib cib)
    {
        var anonymous = Scheduler.Run(cib, 0).All()
            .Where(resource => resource is { IsPrimitive: true, IsGloballyUnique: false })
            .Select(resource => InstanceId.ResourceOf(resource.Id)).ToHashSet(StringComparer.Ordinal);
        string Plain(string id) => anonymous.Contains(InstanceId.ResourceOf(id)) ? InstanceId.ResourceOf(id) : id;
        ResourceHistory Renamed(ResourceHistory history) => history with
        {
            ResourceId = Plain(history.ResourceId),
            Entries = history.Entries.Select(entry => entry with
            {
                Id = entry.Id.Replace(history.ResourceId, Plain(history.ResourceId), StringComparison.Ordinal),
                OperationKey = entry.OperationKey.Replace(
                    history.ResourceId, Plain(history.ResourceId), StringComparison.Ordinal),
            }).ToValueList(),
        };
        NameValue Unnumbered(NameValue pair) => pair.Name.Split(':') is [var head, var tail]
            && anonymous.Any(id => head.EndsWith($"-{id}", StringComparison.Ordinal))
                ? pair with { Name = head + string.Concat(tail.SkipWhile(char.IsAsciiDigit)) } : pair;

        var nodes = cib.Status.Nodes.Select(state => state with
        {
            History = state.History.OrderBy(history => ActivityChecks.Of(history) == Activity.Stopped).Select(Renamed)
                .DistinctBy(history => history.ResourceId).ToValueList(),
            Attributes = state.Attributes
                .Select(set => set with { Values = set.Values.Select(Unnumbered).ToValueList() }).ToValueList(),
        });
        return cib with { Status = cib.Status with { Nodes = nodes.ToValueList() } };
    }

    /// <summary>Returns how an undisturbed execution differs from the graph; null if it does not.</summary>
    public string? DifferenceOf(int seed)
    {
        var cluster = new SteppedCluster(_cib, _now, seed);
        var isIdle = cluster.Run(Limit);
        var executed = cluster.Executed.Select(step => step.Step).ToList();
        foreach (var action in _steps)
        {
            if (!executed.Remove(Step.Of(action)) && !IsAboutNothing(action) && !IsReplanned)
            {
                return $"{Step.Of(action)} did not run";
            }
        }

        // If the graph leaves work for a further plan, a running cluster goes on with that.
        return _isComplete && !IsReplanned && executed.Count > 0 ? $"{executed[0]} ran but is not in the graph"
            : _isComplete && !isIdle ? "the cluster does not become idle"
            : (IsReplanned ? null : BrokenEdge(cluster.Executed)) ?? UnsafeStep(cluster.Executed);
    }

    /// <summary>Returns what goes wrong if the transition is aborted again and again; null if nothing does. Placement
    /// may then differ from the graph, as it does in Pacemaker.</summary>
    public string? ProblemWithAborts(int seed, int percent)
    {
        var cluster = new SteppedCluster(_cib, _now, seed, percent);
        var isIdle = cluster.Run(Limit);
        return UnsafeStep(cluster.Executed)
            ?? (!isIdle && _isComplete && Settles(cluster.Cib) ? "the cluster does not become idle" : null);
    }

    // Generated ordering constraints can form a cycle. Neither Pacemaker nor we can execute the actions in or after it.
    private static IEnumerable<GraphAction> Reachable(TransitionGraph graph)
    {
        var reached = new HashSet<int>();
        for (var count = -1; count != reached.Count;)
        {
            count = reached.Count;
            reached.UnionWith(graph.Actions.Where(action => action.Inputs.All(reached.Contains)).Select(one => one.Id));
        }

        return graph.Actions.Where(action => reached.Contains(action.Id));
    }

    private int Limit => 100 + (4 * _graph.Actions.Count);

    // Some configurations have states from which the scheduler itself moves resources back and forth.
    private bool Settles(Cib cib)
    {
        var request = new SimulationRequest { Now = _now, AppliesAllEffects = true };
        var result = PolicySimulation.Run(LiveInput.Of(cib, _now), request);
        for (var plan = 0; plan < 4 && result.Actions > 0; plan++)
        {
            result = PolicySimulation.Run(result.After, request);
        }

        return result.Actions == 0;
    }

    // A running cluster sends no notification about an action that cannot run.
    private bool IsAboutNothing(GraphAction action) => action.Task == OperationName.Notify && !_steps.Exists(other =>
        other.Kind == ActionKind.Fence
            ? action.Meta["notify_operation"] is "stop" or "demote"
                && action.Meta.GetValueOrDefault($"notify_{action.Meta["notify_operation"]}_uname")!.Split(' ').Contains(other.Node)
            : other.TopLevelId == action.TopLevelId && other.Task == action.Meta["notify_operation"]);

    private string? BrokenEdge(List<ExecutedStep> executed)
    {
        var first = executed.DistinctBy(step => step.Step).ToDictionary(step => step.Step);
        var latest = new Dictionary<int, ExecutedStep?>();
        ExecutedStep? Own(GraphAction action) => action.Kind is ActionKind.Operation or ActionKind.Fence
            && !IsAboutNothing(action) ? first.GetValueOrDefault(Step.Of(action)) : null;

        // Returns the step that ends last among those that the action waits for.
        ExecutedStep? LatestInput(GraphAction action) => latest.TryGetValue(action.Id, out var known) ? known
            : latest[action.Id] = action.Inputs.Select(input => _graph.Actions[input])
                .Select(input => Own(input) ?? LatestInput(input)).MaxBy(step => step?.EndedAt ?? -1);

        return _steps.Where(action => Own(action) is { } own && LatestInput(action)?.EndedAt > own.BeganAt)
            .Select(action => $"{Step.Of(action)} began before {LatestInput(action)!.Step} had ended").FirstOrDefault();
    }

    // Checks that no resource starts while an earlier start is in effect elsewhere, and that a migration that has
    // begun consists of migrate_to, migrate_from and a stop on the source, one after the other.
    private string? UnsafeStep(List<ExecutedStep> executed)
    {
        var single = _cib.Configuration.Resources.Where(resource => resource is not Clone)
            .SelectMany(ResourceTree.Of).Select(resource => resource.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var group in executed
            .Where(step => step.Intent is { Agent.IsFencing: false, Entry: { Interval.Ticks: 0, Operation: not ("monitor" or "notify") } })
            .GroupBy(step => step.Intent!.ResourceId).Where(group => single.Contains(group.Key)))
        {
            var steps = group.ToList();
            for (var at = 0; at + 1 < steps.Count; at++)
            {
                var (one, next) = (steps[at].Intent!, steps[at + 1].Intent!);
                var isRight = one.Entry.Operation switch
                {
                    "migrate_to" => next.Entry.Operation == "migrate_from" && next.Node == one.Entry.MigrateTarget,
                    "migrate_from" => next.Entry.Operation == "stop" && next.Node == one.Entry.MigrateSource,
                    "start" => next.Node == one.Node || next.Entry.Operation == "stop",
                    _ => true,
                };
                if (!isRight
                    || (steps[at + 1].BeganAt < steps[at].EndedAt && next.Entry.Operation != one.Entry.Operation))
                {
                    return $"{steps[at + 1].Step} followed {steps[at].Step}{(isRight ? " too early" : "")}";
                }
            }
        }

        return null;
    }
}
