using Ha.Actors.Execution;
using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Tests.Policy;

/// <summary>An operation or a fencing, identified as in a transition graph.</summary>
internal readonly record struct Step(string Key, string Node)
{
    public static Step Of(GraphAction action) => new(action.Kind == ActionKind.Fence ? "fence" : action.Key, action.Node);

    public override string ToString() => $"{Key} on {Node}";
}

/// <summary>One execution of a step, with the positions of its beginning and end among all events.</summary>
internal sealed record ExecutedStep(Step Step, OperationIntent? Intent, int BeganAt)
{
    public int EndedAt { get; set; } = int.MaxValue;
}

/// <summary>Executes plans with the coordinator's code and the replicated state machine. Every operation succeeds, and
/// the results arrive in an order that the seed chooses.</summary>
/// <param name="cib">The initial state.</param>
/// <param name="now">The time, which does not advance unless the plan waits for it.</param>
/// <param name="seed">0 for the order in which the operations began, 1 for the reverse, and otherwise a random
/// order.</param>
/// <param name="abortPercent">The probability that a result aborts the transition, as an attribute change
/// would.</param>
internal sealed class SteppedCluster(Cib cib, long now, int seed, int abortPercent = 0)
{
    private readonly Random _random = new(seed);
    private readonly List<(ExecutedStep Step, string Id)> _pending = [];
    private RunningTransition _running = RunningTransition.None;
    private int _events;

    public Cib Cib { get; private set; } = cib;

    public List<ExecutedStep> Executed { get; } = [];

    /// <summary>Runs until the cluster is idle. Returns false if it is still busy after this many steps.</summary>
    public bool Run(int limit)
    {
        for (var round = 0; round < limit; round++)
        {
            var index = Cib.Status.Sequence + 1;
            var changes = TransitionMachine.Next(
                order => PolicyEngine.Plan(Cib, now, withReasons: false, order), Cib, $"T{index}", index, "", now,
                ref _running);
            foreach (var change in changes)
            {
                Begin(change);
            }

            if (_pending.Count > 0)
            {
                var at = seed switch { 0 => 0, 1 => _pending.Count - 1, _ => _random.Next(_pending.Count) };
                Finish(_pending[at].Step, _pending[at].Id);
                _pending.RemoveAt(at);
                _running = _random.Next(100) < abortPercent ? _running.Abort() : _running;
            }
            else if (changes.IsEmpty)
            {
                if (!_running.Graph.Actions.Any(action => action.HoldCode == Cause.Flapping))
                {
                    return true;
                }

                now = _running.Graph.RecheckAt!.Value;
            }
        }

        return false;
    }

    private void Begin(CibChange change)
    {
        Apply(change);
        if (change is CibChange.RequestFencing { Record: var record })
        {
            Add(new Step("fence", record.Target), null, record.Id);
        }

        foreach (var intent in (change as CibChange.RecordIntent)?.Operations ?? [])
        {
            Add(new Step(intent.Entry.OperationKey, intent.Node), intent, intent.Id);
        }

        void Add(Step step, OperationIntent? intent, string id)
        {
            Executed.Add(new ExecutedStep(step, intent, _events++));
            _pending.Add((Executed[^1], id));
        }
    }

    private void Finish(ExecutedStep step, string id)
    {
        step.EndedAt = _events++;
        Apply(step.Intent is not { } intent
            ? new CibChange.RecordFencing(id, FencingState.Succeeded, "power", "", now)
            : ResultRules.Record(
                intent, new AgentResult(OperationStatus.Done, ResultRules.Expected(intent.Entry), "", TimeSpan.Zero),
                intent.Node, isStartFailureFatal: true, now));
    }

    private void Apply(CibChange change)
    {
        var result = CibChanges.Apply(Cib, change);
        Cib = result.IsRefused ? throw new InvalidOperationException($"refused: {result.Refusal}") : result.Cib;
        _running = _running.Observe(change, Cib.Status.Sequence, isRefused: false);
    }
}
