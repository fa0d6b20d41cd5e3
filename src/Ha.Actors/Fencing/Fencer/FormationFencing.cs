using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps without an active epoch, when half of the votes must fence the other half. They carry
/// out the target's pending request if there is one.</summary>
internal static class FormationFencing
{
    public static void OnNeeded(FencerStep step, FencerInput.FencingNeeded needed)
    {
        step.State = step.State with { View = needed.View, Needed = needed.Nodes };

        // Another node of this half has fenced these targets meanwhile.
        Cancel(step, job => job.IsBackup && !needed.Nodes.Contains(job.Target) && step[job.Target].Agent is null);
        BeginNeeded(step);
    }

    public static void BeginNeeded(FencerStep step)
    {
        // A worker leaves this to the voters, which decide the fence race between themselves.
        var configuration = step.Cib.Configuration;
        if (Witnesses.Contains(configuration, step.Self)
            || configuration.Nodes.Any(node => node.Name == step.Self && node.Votes == 0))
        {
            return;
        }

        if (UnfencedPair.IsOn(configuration))
        {
            UnfencedPeer.Ask(step);
            return;
        }

        // A host that is off cannot race.
        var mayRace = IdleTargets(step).Exists(target => step.View.SilenceOf(target).ReportedOffBy.Length == 0);
        if (!mayRace || ThirdPartyRules.ForRace(step.Cib, step.Self) is not [_, ..] addresses)
        {
            IdleTargets(step).ForEach(target => Begin(step, target, Reach.Unknown));
        }
        else if (!step.State.IsAskingThirdParties)
        {
            step.State = step.State with { IsAskingThirdParties = true };
            step.Effects.Add(new FencerEffect.AskThirdParties(step.Cib, addresses));
        }
    }

    public static void OnThirdPartiesAnswer(FencerStep step, Reach reach)
    {
        step.State = step.State with { IsAskingThirdParties = false };
        if (UnfencedPair.IsOn(step.Cib.Configuration))
        {
            UnfencedPeer.OnAnswer(step, reach);
            return;
        }

        IdleTargets(step).ForEach(target => Begin(step, target, reach));
    }

    public static void CancelNeedless(FencerStep step)
    {
        var hasLostQuorum = step.View.Epoch is EpochState.Inactive { IsQuorate: false };
        if (step.View.IsActive || hasLostQuorum)
        {
            step.State = step.State with { Needed = [], CutOff = null };
            Cancel(step, _ => true);
            return;
        }

        // A peer whose daemon has reconnected will be in the next epoch, which can take a moment to form. If it stays
        // silent or is lost again, the replica requests its fencing again.
        Cancel(step, job => job.WasAbsent && step.View.LinkMembers.Contains(job.Target));
    }

    public static void AskPower(FencerStep step, PowerQuestion question)
    {
        if (step.JobOf(question.Target, question.Id) is { IsInRace: true })
        {
            step.Effects.Add(new FencerEffect.AskPower(question));
        }
    }

    public static void OnPowerAnswer(FencerStep step, FencerInput.PowerAnswered answer)
    {
        var ((target, id), offBy) = answer;
        if (offBy.Length == 0)
        {
            step.After(FencerMachine.RetryInterval, new FencerInput.PowerQuestionDue(answer.Question));
        }
        else if (step.JobOf(target, id) is { IsInRace: true } job)
        {
            var reason = $"the fence device {offBy} reports that {target} is powered off";
            step.Info($"Fencing {target} now, without the delay that avoids a fence race, because {reason}.");

            // The new ID discards the timer of the delay.
            FencingJobs.BeginAttempt(step, job with { Id = NewJobId(step), Progress = Plan(step, job.Record, offBy) });
        }
    }

    public static void Retry(FencerStep step, FencingJob failed)
    {
        var (target, id) = (failed.Target, NewJobId(step));
        var turn = FenceRaceRules.RetryDelay(step.View, target, failed.RaceBegan, step.ClusterTime);
        var again = failed with { Id = id, Progress = Plan(step, failed.Record, offBy: "") };
        step.SetJob(again with { IsInRace = turn is not null, LogEpoch = step.View.LogEpoch });
        step.After(turn ?? FencerMachine.RetryInterval, new FencerInput.AttemptDue(target, id));
        step.After(FencerMachine.RetryInterval, new FencerInput.PowerQuestionDue(new PowerQuestion(target, id)));
    }

    public static void ConfirmBasis(FencerStep step, string target, long logEpoch)
    {
        RemoveNeeded(step, target);
        step.Send(new ReplicaMessage.FenceBasisConfirmed(target) { LogEpoch = logEpoch });
    }

    private static List<string> IdleTargets(FencerStep step) =>
        [.. step.State.Needed.Where(target => step[target].IsIdle)];

    private static void Begin(FencerStep step, string target, Reach reach)
    {
        var (view, action) = (step.View, ActionOf(step.Cib.Configuration));
        if (CanceledJobs.IsLostByLateHit(step, target, action))
        {
            step[target] = step[target] with { FencedInEpoch = view.LogEpoch, NotBefore = null };
        }

        if (step[target].FencedInEpoch == view.LogEpoch)
        {
            ConfirmBasis(step, target, view.LogEpoch);
            return;
        }

        RemoveNeeded(step, target);
        var request = RequestFor(step, target, action) with { Executor = step.Self };
        step.Warn($"Fencing {target} ({request.Action}): {request.Reason}");
        UnloggedResults.Set(step, step.State.Unlogged.With(request));

        var priorityDelay = FencingFacts.PriorityDelay(step.Cib, view.LinkMembers, target, step.ClusterTime);
        var backupDelay = FenceRaceRules.BackupDelay(view, target);
        var offBy = view.SilenceOf(target).ReportedOffBy;
        var hasCarrier = reach != Reach.Unknown || step.Context.HasCarrier();
        var delay = priorityDelay
            ?? (offBy.Length > 0 ? TimeSpan.Zero : FenceRaceRules.Delay(view, target, hasCarrier));
        var isCutOff = reach is Reach.No or Reach.Partly && offBy.Length == 0;
        delay += isCutOff ? FenceRaceRules.CutOffDelay(view, target) : TimeSpan.Zero;
        var job = new FencingJob(NewJobId(step), request, IsForEpoch: true, Plan(step, request, offBy))
        {
            WasAbsent = !view.LinkMembers.Contains(target),
            IsInRace = priorityDelay is null && backupDelay == TimeSpan.Zero,
            IsBackup = backupDelay > TimeSpan.Zero,
            IsCutOff = isCutOff,
            RaceBegan = step.ClusterTime,
        };
        FencingJobs.Start(step, job, delay + backupDelay);
        AskPower(step, new PowerQuestion(target, job.Id));
    }

    private static FencingRecord RequestFor(FencerStep step, string target, string action) =>
        step.Cib.Status.Fencing.FirstOrDefault(known =>
            known.Target == target && known is { State: FencingState.Pending, Action: not "on" })
        ?? new FencingRecord
        {
            Id = $"{step.Context.Incarnation}-e{step.TakeNumber()}",
            Target = target,
            Action = action,
            Reason = "the node is unreachable, and the cluster cannot manage resources until it is fenced",
            Origin = step.Self,
            RequestedAt = step.ClusterTime,
        };

    private static void Cancel(FencerStep step, Func<FencingJob, bool> isNeedless)
    {
        foreach (var job in step.Jobs.Where(job => job.IsForEpoch && isNeedless(job)))
        {
            step.Info($"Fencing of {job.Target} was canceled because the membership changed. "
                + $"If {job.Target} still needs to be fenced, the cluster requests its fencing again.");
            CanceledJobs.Cancel(step, job);
            UnloggedResults.Set(step, step.State.Unlogged.WithoutPending(job.Record.Id));
        }
    }

    private static void RemoveNeeded(FencerStep step, string target) =>
        step.State = step.State with { Needed = step.State.Needed.Where(node => node != target).ToValueList() };

    private static string NewJobId(FencerStep step) => $"epoch-{step.TakeNumber()}";

    private static string ActionOf(Configuration configuration) =>
        OptionKeys.FencingAction.Of(configuration) is "off" or "poweroff" ? "off" : "reboot";

    private static FencingProgress Plan(FencerStep step, FencingRecord request, string offBy) =>
        FencingMachine.PlanForEpoch(
            step.Cib.Configuration, request.Target, request.Action,
            FencingFacts.ForbiddenDevices(step.Cib, step.Self, step.ClusterTime), offBy);
}
