using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps for the requests in the log.</summary>
internal static class RequestedFencing
{
    public static void BeginPending(FencerStep step)
    {
        if (!step.View.IsActive)
        {
            return;
        }

        var pending = step.Cib.Status.Fencing.Where(request =>
            IsPendingHere(step, request) && request.Target != step.Self && step[request.Target].IsIdle);
        foreach (var request in pending.ToList())
        {
            Begin(step, request);
        }
    }

    /// <summary>Drops the jobs and results whose request has ended, and the jobs that another node has taken
    /// over.</summary>
    public static void CancelWithdrawn(FencerStep step)
    {
        foreach (var job in step.Jobs.Where(job => !job.IsForEpoch))
        {
            var request = Find(step.Cib, job.Id);
            if (!IsPendingHere(step, request))
            {
                step.Info($"This node stops trying to fence {job.Target}, because {WhyWithdrawn(request, job.Target)}.");
                CanceledJobs.Cancel(step, job);
            }
        }

        foreach (var (id, result) in step.State.Results)
        {
            var request = Find(step.Cib, id);
            if (request is { State: FencingState.Failed } && result.State == FencingState.Succeeded)
            {
                UnloggedResults.KeepOvertaken(step, request, result);
            }

            if (request is not { State: FencingState.Pending })
            {
                step.DropResult(id);
            }
        }
    }

    public static void OnResultAnswered(FencerStep step, string requestId, ChangeOutcome outcome)
    {
        step.AllowProposal(requestId);
        var isRejected = outcome is ChangeOutcome.Fail { IsLate: false } && step.View.IsActive;
        if (outcome is ChangeOutcome.Ok || isRejected)
        {
            step.DropResult(requestId);
        }

        BeginPending(step);
    }

    public static void StopIfTarget(FencerStep step, ReplicaEvent.StateChanged changed)
    {
        if (step.View.Epoch is not EpochState.Active active)
        {
            return;
        }

        var isNewTarget = changed.Changes.Any(committed => committed.Epoch == active.Number
            && committed.Refusal.Length == 0 && Targets(step.Cib, committed.Change, step.Self));
        var isNewSelfRequest = !isNewTarget && !step.State.HasSelfRequest && HasSelfRequest(step);
        if (isNewSelfRequest)
        {
            step.State = step.State with { HasSelfRequest = true };
        }

        if (isNewTarget || isNewSelfRequest)
        {
            step.Effects.Add(new FencerEffect.StopEverything("this node is being fenced"));
        }
    }

    private static void Begin(FencerStep step, FencingRecord request)
    {
        var target = request.Target;
        if (FencingFacts.ReportDueIn(step.Cib, request, step.ClusterTime) is { } wait)
        {
            step.After(wait, new FencerInput.ReportWaitOver(target));
            return;
        }

        if ((step.State.Unlogged.ResultOf(request.Id) ?? CanceledJobs.ResultOfLateHit(step, request)) is { } earlier)
        {
            step.KeepResult(earlier);
            step[target] = step[target] with { NotBefore = null };
        }

        if (step.State.Results.TryGetValue(request.Id, out var result))
        {
            step.ProposeOnce(request.Id, result);
            return;
        }

        if (TestFencing.WhyNotRepeated(step.Cib, request, step.Self) is { } why)
        {
            step.ProposeOnce(request.Id, TestFencing.Withdrawal(request, why, step.ClusterTime));
            return;
        }

        step.Warn($"Fencing {target} ({request.Action}): {request.Reason}");
        var forbidden = FencingFacts.ForbiddenDevices(step.Cib, step.Self, step.ClusterTime)
            .AddRange(TestFencing.OtherDevices(step.Cib.Configuration, request));
        var plan = FencingMachine.Plan(
            step.Cib.Configuration, target, request.Action, forbidden, step.View.SilenceOf(target).ReportedOffBy,
            isRunning: TestFencing.Includes(request), splits: !step.View.Hosts.Contains(target));
        FencingJobs.Start(step, new FencingJob(request.Id, request, IsForEpoch: false, plan), TimeSpan.Zero);
    }

    private static FencingRecord? Find(Cib cib, string id) => cib.Status.Fencing.FirstOrDefault(one => one.Id == id);

    private static bool IsPendingHere(FencerStep step, FencingRecord? request) =>
        request is { State: FencingState.Pending } && request.Executor == step.Self;

    private static string WhyWithdrawn(FencingRecord? request, string target) => request?.State switch
    {
        FencingState.Pending => "another node takes over the fencing request",
        FencingState.Succeeded => $"{target} is already fenced or confirmed to be powered off",
        _ => $"the fencing request failed or was canceled. Run 'ha status' to see whether {target} must still be fenced",
    };

    // A request names this node as both target and executor when no other node can fence it. It may be from any epoch:
    // if it is still pending after this incarnation has joined, it applies to this incarnation.
    private static bool HasSelfRequest(FencerStep step) => step.Cib.Status.Find(step.Self) is { } own
        && own.Incarnation.StartsWith($"{step.Context.Incarnation}.", StringComparison.Ordinal)
        && step.Cib.Status.Fencing.Any(request =>
            IsPendingHere(step, request) && request.Target == step.Self && request.Action != "on");

    private static bool Targets(Cib cib, CibChange change, string self) => change switch
    {
        CibChange.RequestFencing { Record.Action: not "on" } request => request.Record.Target == self,
        CibChange.AssignFencing assign when assign.Executor == self =>
            Find(cib, assign.RequestId) is { State: FencingState.Pending } request && request.Target == self,
        CibChange.RecordFencing { State: FencingState.Succeeded } result =>
            Find(cib, result.RequestId) is { Action: not "on" } request && request.Target == self,
        _ => false,
    };
}
