using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The next state and the effects, while one <see cref="FencerMachine.Step"/> builds them.</summary>
internal sealed class FencerStep(FencerContext context, FencerState state)
{
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(30);

    public FencerContext Context => context;

    public FencerState State { get; set; } = state;

    public List<FencerEffect> Effects { get; } = [];

    public string Self => context.Self;

    public TimeSpan Now => context.Now;

    /// <summary>Every other input follows from an event of the replica, so a view is known.</summary>
    public ReplicaView View => State.View!;

    public Cib Cib => View.Cib;

    /// <summary>The cluster clock, in Unix seconds.</summary>
    public long ClusterTime => View.Seconds(context.Now, context.WallClock);

    public IEnumerable<FencingJob> Jobs => State.Targets.Values.Select(target => target.Job).OfType<FencingJob>();

    public TargetState this[string target]
    {
        get => State.Targets.GetValueOrDefault(target) ?? TargetState.None;
        set => State = State with { Targets = State.Targets.SetItem(target, value) };
    }

    public FencingJob? JobOf(string target, string id) => this[target].Job is { } job && job.Id == id ? job : null;

    public void SetJob(FencingJob job) => this[job.Target] = this[job.Target] with { Job = job };

    public void KeepResult(CibChange.RecordFencing result) =>
        State = State with { Results = State.Results.SetItem(result.RequestId, result) };

    public void DropResult(string requestId) => State = State with { Results = State.Results.Remove(requestId) };

    public long TakeNumber()
    {
        State = State with { NextNumber = State.NextNumber + 1 };
        return State.NextNumber - 1;
    }

    public void Info(string text) => Effects.Add(new FencerEffect.Log(text, IsWarning: false));

    public void Warn(string text) => Effects.Add(new FencerEffect.Log(text, IsWarning: true));

    public void After(TimeSpan delay, FencerInput input) => Effects.Add(new FencerEffect.StartTimer(delay, input));

    public void Send(ReplicaMessage message) => Effects.Add(new FencerEffect.ToReplica(message));

    public void Propose(CibChange change, EpochState.Active? onlyIn = null)
    {
        var id = $"{context.Incarnation}-f{TakeNumber()}";
        var request = new ReplicaMessage.Propose(id, Self, change, s_changeDeadline);
        Send(onlyIn is null ? request : request with { OnlyInEpoch = onlyIn.Number });
    }

    /// <summary>Proposes nothing more about the subject until <see cref="AllowProposal"/>.</summary>
    public void ProposeOnce(string subject, CibChange change, EpochState.Active? onlyIn = null)
    {
        if (!State.Proposed.Contains(subject))
        {
            State = State with { Proposed = State.Proposed.Add(subject) };
            Propose(change, onlyIn);
        }
    }

    public void AllowProposal(string subject) =>
        State = State with { Proposed = State.Proposed.Where(other => other != subject).ToValueList() };
}
