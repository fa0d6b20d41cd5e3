using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that tracks the definitions that this node's resources run with; see
/// <see cref="DefinitionRules"/>.</summary>
public sealed partial class ExecutorActor
{
    private static readonly TimeSpan s_ownProbePause = TimeSpan.FromSeconds(1);

    /// <summary>The requested probes that wait for one with an earlier definition, by operation ID.</summary>
    private readonly Dictionary<string, OperationIntent> _postponed = new(StringComparer.Ordinal);
    /// <summary>True if a resource may be running here that has no history and that the scheduler does not
    /// probe.</summary>
    private bool _mayNeedOwnProbes;
    /// <summary>The started resources that were cleaned up and have not been probed since.</summary>
    private readonly HashSet<string> _cleaned = new(StringComparer.Ordinal);
    private TimeSpan _nextOwnProbesAt;

    // Returns the operation to run for a requested one.
    private OperationIntent BeginWithDefinition(OperationIntent requested)
    {
        var known = _ports.Started.Find(requested.ResourceId);
        var intent = DefinitionRules.Adapt(requested, known, _view!.Cib);
        if (!ReferenceEquals(intent, requested)
            && intent.Entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 })
        {
            _postponed[intent.Id] = requested;
        }

        _ports.Started.Set(intent.ResourceId, DefinitionRules.AfterBegin(intent, known));
        return intent;
    }

    private void ExpectArrivals(CibChange.RecordIntent change)
    {
        foreach (var intent in change.Operations)
        {
            if (DefinitionRules.ArrivingAt(_self, intent) is { } definition)
            {
                _ports.Started.Set(intent.ResourceId, definition);
            }
        }
    }

    // Runs outside the actor.
    private Task<AgentResult> RunAgent(AgentRequest request, CancellationToken end)
    {
        _ports.Started.Flush();
        return _ports.Agents.Run(request, end);
    }

    // Returns the requested probe if the one with an earlier definition found nothing, and null if the result counts.
    private OperationIntent? EndWithDefinition(OperationIntent intent, AgentResult result)
    {
        // A cleanup is how an administrator states that an agent was uninstalled on purpose.
        if (intent.Entry.Interval == TimeSpan.Zero && _cleaned.Remove(intent.ResourceId) && result.IsAgentMissing
            && _postponed.Remove(intent.Id, out var current))
        {
            _ports.Started.Set(intent.ResourceId, null);
            return current;
        }

        _ports.Started.Set(
            intent.ResourceId, DefinitionRules.AfterEnd(intent, result, _ports.Started.Find(intent.ResourceId)));
        return _postponed.Remove(intent.Id, out var requested) && DefinitionRules.FindsNothing(result)
            ? requested : null;
    }

    // The node report of a new incarnation deletes the history, and an older release has left no other record.
    private void InheritDefinitions(Cib cib)
    {
        var state = cib.Status.Find(_self);
        foreach (var history in state is null || state.Incarnation == Incarnation || _ports.Started.WasKept
            ? [] : state.History)
        {
            if (!history.Agent.IsFencing && _ports.Started.Find(history.ResourceId) is null && _ports.InheritsResources
                && FormerDefinitions.Of(history, cib) is var (parameters, digest))
            {
                _ports.Started.Set(history.ResourceId, new StartedDefinition(history.Agent, parameters, digest));
            }
        }
    }

    private void FollowHistory(CibChange change)
    {
        _mayNeedOwnProbes |= change is CibChange.ReportNode or CibChange.Cleanup or CibChange.SetConfiguration
            or CibChange.ForgetHistory { OperationKey: null };

        // If the agent fails with a definition, an administrator must be able to correct it and clean up.
        foreach (var (resource, known) in change is not CibChange.Cleanup ? []
            : DefinitionRules.WithoutHistory(_ports.Started, _view!.Cib.Status.Find(_self)))
        {
            if (known.IsConfirmed || _running.Values.Any(one => one.ResourceId == resource))
            {
                _cleaned.Add(resource);
            }
            else
            {
                _ports.Started.Set(resource, null);
            }
        }
    }

    // The request precedes the results of this node's other probes in the log, so whatever waits for those finds it.
    private void ProposeOwnProbes()
    {
        if (!_mayNeedOwnProbes || _view is not { IsActive: true } view)
        {
            return;
        }

        var state = view.Cib.Status.Find(_self);
        var unseen = DefinitionRules.WithoutHistory(_ports.Started, state)
            .ExceptBy(DefinitionRules.ProbedByScheduler(view.Cib.Configuration), pair => pair.Key).ToList();
        _mayNeedOwnProbes = unseen.Count > 0;
        if (!_mayNeedOwnProbes || state?.Incarnation != Incarnation || Context.Now < _nextOwnProbesAt
            || _stopReason.Length > 0 || _leave is { IsClosed: true })
        {
            return;
        }

        _nextOwnProbesAt = Context.Now + s_ownProbePause;
        var probes = unseen
            .Select(pair => DefinitionRules.ProbeOf(_self, pair.Key, pair.Value, ++_serial, view.CommitIndex));
        var change = new CibChange.RecordIntent($"T{view.CommitIndex}", probes.ToValueList(), Now);
        _replica.Tell(new ReplicaMessage.Propose(
            $"{RequestPrefix}-probes-{_serial}", _self, change, s_changeDeadline));
    }
}
