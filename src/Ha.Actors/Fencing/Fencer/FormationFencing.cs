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
        step.State = step.State with { View = needed.View, Needed = needed.Nodes, NeededAt = step.Now };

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

        // A host that is off cannot race.
        var targets = IdleTargets(step);
        var mayRace = UnfencedPair.IsOn(configuration) ? !step.State.Needed.IsEmpty
            : targets.Exists(target => step.View.SilenceOf(target).ReportedOffBy.Length == 0);
        if (!mayRace)
        {
            targets.ForEach(target => Begin(step, target, NetworkFault.None));
        }
        else if (ThirdPartyReport.Of(step.Cib.Status.Find(step.Self)) is null)
        {
            OnNetworkAnswer(step, NetworkAnswer.Sound);
        }
        else if (!step.State.IsAskingNetwork && !SilentPeer.IsAwaited(step))
        {
            step.State = step.State with { IsAskingNetwork = true };
            step.Effects.Add(new FencerEffect.AskNetwork(step.Cib, WatchTime(step)));
        }
    }

    public static void OnNetworkAnswer(FencerStep step, NetworkAnswer answer)
    {
        step.State = step.State with { IsAskingNetwork = false };

        // The cluster may have a cable of its own, so its carrier counts only if the clients' network is unknown.
        var isUnplugged = ThirdPartyReport.Of(step.Cib.Status.Find(step.Self)) is not { Subnets: [_, ..] }
            && !step.Context.HasCarrier();
        answer = isUnplugged ? answer with { Fault = NetworkFault.NoAddress } : answer;
        if (UnfencedPair.IsOn(step.Cib.Configuration))
        {
            UnfencedPeer.OnAnswer(step, answer);
            return;
        }

        IdleTargets(step).ForEach(target => Begin(step, target, answer.Fault));
    }

    public static void CancelNeedless(FencerStep step)
    {
        var hasLostQuorum = step.View.Epoch is EpochState.Inactive { IsQuorate: false };
        if (step.View.IsActive || hasLostQuorum)
        {
            step.State = step.State with { Needed = [], Wait = null };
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

    private static TimeSpan WatchTime(FencerStep step) =>
        UnfencedPair.IsOn(step.Cib.Configuration) ? FenceRaceRules.ShortestDelay : FenceRaceRules.WatchTime(step.View);

    private static List<string> IdleTargets(FencerStep step) =>
        [.. step.State.Needed.Where(target => step[target].IsIdle)];

    private static void Begin(FencerStep step, string target, NetworkFault fault)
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
        var (presence, waited) = (SilentPeer.PresenceOf(step, target), step.Now - step.State.NeededAt);
        var delay = offBy.Length > 0 ? priorityDelay ?? TimeSpan.Zero
            : FenceRaceRules.Delay(view, target, fault, presence, priorityDelay);
        delay -= waited < delay / 2 ? waited : delay / 2;

        // If both nodes were switched off, neither could finish the reboot. So only one with evidence splits it.
        var splits = presence == Presence.Silent && fault == NetworkFault.None;
        var job = new FencingJob(NewJobId(step), request, IsForEpoch: true, Plan(step, request, offBy, splits))
        {
            WasAbsent = !view.LinkMembers.Contains(target),
            IsInRace = priorityDelay is null && backupDelay == TimeSpan.Zero,
            IsBackup = backupDelay > TimeSpan.Zero,
            Fault = offBy.Length > 0 ? NetworkFault.None : fault,
            Presence = presence,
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

    private static FencingProgress Plan(FencerStep step, FencingRecord request, string offBy, bool splits = false) =>
        FencingMachine.PlanForEpoch(
            step.Cib.Configuration, request.Target, request.Action,
            FencingFacts.ForbiddenDevices(step.Cib, step.Self, step.ClusterTime), offBy, splits);
}
