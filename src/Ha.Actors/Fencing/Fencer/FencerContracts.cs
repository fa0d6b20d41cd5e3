using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Network;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The node and the moment of one step.</summary>
/// <param name="HasCarrier">A function, because only a fence race needs it, and it costs system calls.</param>
/// <param name="NextShare">Returns a random number between 0 and 1, for each delay of a device.</param>
internal sealed record FencerContext(
    string Self, string Incarnation, TimeSpan Now, DateTimeOffset WallClock, Func<bool> HasCarrier,
    Func<double> NextShare);

internal closed record FencerInput
{
    public sealed record Committed(ReplicaEvent.StateChanged Event) : FencerInput;

    public sealed record FencingNeeded(ReplicaView View, ValueList<string> Nodes) : FencerInput;

    public sealed record Answered(CibChange Change, ChangeOutcome Outcome) : FencerInput;

    public sealed record AgentEnded(string Target, FenceResult Result) : FencerInput;

    public sealed record PowerAnswered(PowerQuestion Question, string OffBy) : FencerInput;

    public sealed record NetworkAnswered(NetworkAnswer Answer) : FencerInput;

    public sealed record LinkProbed(LinkRound Round) : FencerInput;

    // Timers. One that names a job has no effect if the target has another job by then.
    public sealed record AttemptDue(string Target, string JobId) : FencerInput;

    public sealed record DeviceDue(string Target, string JobId) : FencerInput;

    public sealed record PowerQuestionDue(PowerQuestion Question) : FencerInput;

    public sealed record InquiryDue : FencerInput;

    public sealed record SwitchOnDue(string Target) : FencerInput;

    public sealed record ReportWaitOver(string Target) : FencerInput;

    public sealed record LateResetOver(string Target) : FencerInput;

    public sealed record PauseOver(string Subject) : FencerInput;
}

internal closed record FencerEffect
{
    /// <param name="Request">The call.</param>
    /// <param name="MustSilence">The address for the <see cref="PowerOffCheck"/>, if the call ends the host.</param>
    public sealed record RunAgent(FenceRequest Request, string? MustSilence = null) : FencerEffect;

    /// <summary>Ends the target's agent, which still reports <see cref="FencerInput.AgentEnded"/>.</summary>
    public sealed record EndAgent(string Target) : FencerEffect;

    /// <summary>Replaces only the timer of an equal input.</summary>
    public sealed record StartTimer(TimeSpan Delay, FencerInput Input) : FencerEffect;

    public sealed record ToReplica(ReplicaMessage Message) : FencerEffect;

    public sealed record AskPower(PowerQuestion Question) : FencerEffect;

    public sealed record AskNetwork(Cib Cib, TimeSpan WatchTime) : FencerEffect;

    public sealed record ProbeLink(PeerLink Link, bool Acknowledges) : FencerEffect;

    public sealed record KeepRunning(TimeSpan Time) : FencerEffect;

    public sealed record StopEverything(string Reason) : FencerEffect;

    /// <summary>Reports a result that is not in the log as an event of this node.</summary>
    public sealed record ReportUnlogged(FencingRecord Record) : FencerEffect;

    public sealed record Log(string Text, bool IsWarning) : FencerEffect;
}
