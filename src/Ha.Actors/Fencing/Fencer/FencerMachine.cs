using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>Decides how this node executes the committed fencing requests that are assigned to it, and the fencing that
/// is needed before an epoch can form.</summary>
/// <remarks>The table "The fencer's races" in ARCHITECTURE.md has each rule, the failure that it prevents, and the
/// function that implements it.</remarks>
internal static class FencerMachine
{
    /// <summary>The pause before a device is tried or asked again.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_proposalPause = TimeSpan.FromMilliseconds(200);

    public static (FencerState Next, IReadOnlyList<FencerEffect> Effects) Step(
        FencerContext context, FencerState state, FencerInput input)
    {
        var step = new FencerStep(context, state);
        Handle(step, input);
        SilentPeer.Watch(step);
        PowerOffTimes.Watch(step);
        CanceledJobs.Report(step);
        UnfinishedReboots.UpdateRecords(step);
        return (step.State, step.Effects);
    }

    private static void Handle(FencerStep step, FencerInput input)
    {
        switch (input)
        {
            case FencerInput.Committed committed:
                OnCommitted(step, committed.Event);
                break;
            case FencerInput.FencingNeeded needed:
                FormationFencing.OnNeeded(step, needed);
                break;
            case FencerInput.Answered answered:
                OnAnswered(step, answered.Change, answered.Outcome);
                break;
            case FencerInput.AgentEnded ended:
                OnAgentEnded(step, ended.Target, ended.Result);
                break;
            case FencerInput.PowerAnswered { Question.Id: AbsentPeers.QuestionId } answer:
                AbsentPeers.OnAnswer(step, answer);
                break;
            case FencerInput.PowerQuestionDue { Question.Id: AbsentPeers.QuestionId } due:
                AbsentPeers.Ask(step, due.Question.Target);
                break;
            case FencerInput.PowerAnswered answer:
                FormationFencing.OnPowerAnswer(step, answer);
                break;
            case FencerInput.NetworkAnswered answered:
                FormationFencing.OnNetworkAnswer(step, answered.Answer);
                break;
            case FencerInput.LinkProbed probed:
                SilentPeer.OnRound(step, probed.Round);
                break;
            case FencerInput.InquiryDue:
                FormationFencing.BeginNeeded(step);
                break;
            case FencerInput.PowerQuestionDue due:
                FormationFencing.AskPower(step, due.Question);
                break;
            case FencerInput.AttemptDue due when step.JobOf(due.Target, due.JobId) is { } job:
                FencingJobs.BeginAttempt(step, job);
                break;
            case FencerInput.DeviceDue due
                when step[due.Target].Agent is null && step.JobOf(due.Target, due.JobId) is { } job:
                FencingJobs.RunDevice(step, job);
                break;
            case FencerInput.SwitchOnDue due when step[due.Target].SwitchOn is { } wanted:
                UnfinishedReboots.SwitchOnNext(step, wanted);
                break;
            case FencerInput.ReportWaitOver:
                RequestedFencing.BeginPending(step);
                break;
            case FencerInput.PauseOver over:
                step.AllowProposal(over.Subject);
                break;
        }
    }

    private static void OnCommitted(FencerStep step, ReplicaEvent.StateChanged changed)
    {
        step.State = step.State with { View = changed.View, Absences = step.State.Absences.After(changed, step.Now) };
        FormationFencing.CancelNeedless(step);
        UnloggedResults.AddToLog(step);
        InterruptedReboots.Resume(step);
        UnfinishedReboots.EndNeedless(step);
        RequestedFencing.CancelWithdrawn(step);
        RequestedFencing.BeginPending(step);
        RequestedFencing.StopIfTarget(step, changed);
        AbsentPeers.AskAboutNew(step);
    }

    private static void OnAnswered(FencerStep step, CibChange change, ChangeOutcome outcome)
    {
        switch (change)
        {
            case CibChange.RecordFencing result:
                RequestedFencing.OnResultAnswered(step, result.RequestId, outcome);
                break;
            case CibChange.RequestFencing request when outcome is not ChangeOutcome.Ok:
                UnloggedResults.OnNotLogged(step, request.Record.Id);
                break;
            case CibChange.SetProperty record:
                step.After(s_proposalPause, new FencerInput.PauseOver(record.Name));
                break;
            case CibChange.SetAttribute report:
                step.After(s_proposalPause, new FencerInput.PauseOver(report.Name));
                break;
        }
    }

    private static void OnAgentEnded(FencerStep step, string target, FenceResult result)
    {
        var before = step[target];
        step[target] = before with { Agent = null };
        switch (before.Agent)
        {
            case RunningAgent.OfJob when before.Job is { } job:
                FencingJobs.OnAgentEnded(step, job, result);
                break;
            case RunningAgent.OfCanceledJob canceled:
                CanceledJobs.OnAgentEnded(step, canceled.Job, result);
                break;
            case RunningAgent.SwitchingOn switching:
                UnfinishedReboots.OnAgentEnded(step, switching.Wanted, result);
                break;
        }

        RequestedFencing.BeginPending(step);
        FormationFencing.BeginNeeded(step);
    }
}
