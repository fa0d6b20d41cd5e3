using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Invariants;

/// <summary>Checks the replies to change requests: they are linearizable (invariant S11), final (S27) and arrive by
/// their deadline (L3).</summary>
internal sealed class AnswerChecker(SimulatedCluster cluster) : Checker(cluster)
{
    private readonly Dictionary<string, PendingRequest> _requests = new(StringComparer.Ordinal);
    private readonly HashSet<string> _effective = new(StringComparer.Ordinal);

    // One entry per successful reply: its time, and the highest log index acknowledged up to then. Both values only
    // increase along the list.
    private readonly List<(TimeSpan At, long Index)> _answers = [];

    public override void ChangeSubmitted(SimulatedHost host, string requestId, CibChange change, TimeSpan deadline) =>
        _requests.TryAdd(requestId, new PendingRequest(host, host.Incarnation, Now, deadline));

    public override void ChangeAnswered(SimulatedHost host, string requestId, ChangeOutcome outcome)
    {
        var question = _requests[requestId];
        Cluster.Evaluated("S27");
        if (question.Outcome is not null)
        {
            Violate("S27", $"{requestId} was answered twice: {question.Outcome}, then {outcome}");
        }

        question.Outcome = outcome;
        var late = Now - question.AskedAt - question.Deadline - TimeSpan.FromSeconds(1);
        Cluster.Evaluated("L3");
        if (late > TimeSpan.Zero && host.InterruptedAt <= question.AskedAt)
        {
            Violate("L3", $"{requestId} was answered {late.TotalSeconds + 1:0.0} s after its deadline");
        }

        switch (outcome)
        {
            case ChangeOutcome.Fail when _effective.Contains(requestId):
                Violate("S27", $"{requestId} was answered with a failure and is committed");
                break;
            case ChangeOutcome.Ok ok:
                CheckOrder(requestId, question, ok);
                break;
        }
    }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        foreach (var change in moved.Changes)
        {
            if (change.Refusal.Length == 0 && _requests.TryGetValue(change.RequestId, out var question))
            {
                _effective.Add(change.RequestId);
                if (question.Outcome is ChangeOutcome.Fail fail)
                {
                    Violate("S27", $"{change.RequestId} was answered with a failure ({fail.Reason}) and is committed at {change.Index}");
                }
            }
        }
    }

    public override void AtEnd()
    {
        foreach (var (id, question) in _requests)
        {
            if (question.Outcome is null && question.Host.Incarnation == question.Incarnation
                && Now > question.AskedAt + question.Deadline + TimeSpan.FromSeconds(1))
            {
                Violate("L3", $"{id} was submitted at {question.AskedAt.TotalSeconds:0.0} s and never answered");
            }
        }
    }

    // The log orders all writes. That order is linearizable if every write that was acknowledged before this request
    // was made has a lower log index.
    private void CheckOrder(string requestId, PendingRequest question, ChangeOutcome.Ok ok)
    {
        var earlier = 0L;
        for (var last = _answers.Count - 1; last >= 0 && earlier == 0; last--)
        {
            earlier = _answers[last].At < question.AskedAt ? _answers[last].Index : 0;
        }

        Cluster.Evaluated("S11", earlier > 0);
        if (ok.Index < earlier)
        {
            Violate("S11", $"{requestId} has log index {ok.Index}, but index {earlier} was acknowledged before it was submitted");
        }

        _answers.Add((Now, Math.Max(ok.Index, _answers.Count == 0 ? 0 : _answers[^1].Index)));
    }

    private sealed class PendingRequest(SimulatedHost host, int incarnation, TimeSpan askedAt, TimeSpan deadline)
    {
        public SimulatedHost Host => host;

        public int Incarnation => incarnation;

        public TimeSpan AskedAt => askedAt;

        public TimeSpan Deadline => deadline;

        public ChangeOutcome? Outcome { get; set; }
    }
}
