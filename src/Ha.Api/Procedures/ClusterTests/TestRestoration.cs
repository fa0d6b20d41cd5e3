using Ha.Actors.Fencing;
using Ha.Api.Views;
using Ha.Health;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ClusterTests.TestState;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>Returns every service to its node after a <see cref="ClusterTest"/> has passed, has failed or was canceled,
/// and stores the report. Pure functions.</summary>
internal static class TestRestoration
{
    public static ProcedureStep? Next(HealthInput input, TestState state)
    {
        var procedure = state.Procedure;
        if (procedure.Phase != Restore)
        {
            var stopped = state.Step.State == TestStep.Planned && procedure.Phase != Prepare
                ? state.With(state.Step with { State = TestStep.Canceled }) : procedure;
            return new(stopped with { Phase = Restore }, [.. Undo(input, state)]);
        }

        var displaced = TestPlan.ServicesOf(input, null)
            .Where(id => procedure.Value(Home + id) is [_, ..] home && TestPlan.HolderOf(input, id) != home).ToList();
        if (input.Now - procedure.ChangedAt > procedure.TimeoutSeconds)
        {
            return End(input, state, displaced);
        }

        if (IsBusy(input, state))
        {
            return null;
        }

        if (displaced.Except(procedure.Words(Restored)).FirstOrDefault() is not { } service)
        {
            var isObserved = state.Step.State == TestStep.Failed
                && state.HasSameDaemon(input.Cib, procedure.Value(Observer));
            return !isObserved ? End(input, state, displaced) with { AfterSeconds = state.Run.HasOutages ? 2 : 0 }
                : procedure.Value(IsMeasuring).Length == 0 ? new(procedure.With(IsMeasuring, "yes")) : null;
        }

        var move = TestSteps.MoveOf(service, procedure.Value(Home + service), input.Now);
        return new(
            procedure.With(Restored, procedure.Words(Restored).Append(service)),
            FeasibilityView.WhyUnachievable(input.Cib, move, input.Now) is null ? [move] : []);
    }

    /// <summary>Adds what the clients saw to a failed step, whose outage can last until the restoration.</summary>
    public static ProcedureStep AfterMeasuring(TestState state, TestOutcome seen)
    {
        var step = state.Step;
        var text = step.Text.Contains(seen.Error, StringComparison.Ordinal) ? step.Text : $"{step.Text} {seen.Error}";
        return new(state.With(step with { Text = text, Outages = seen.Outages }).With(Observer));
    }

    private static IEnumerable<CibChange> Undo(HealthInput input, TestState state)
    {
        foreach (var request in input.Cib.Status.Fencing
            .Where(one => one.State == FencingState.Pending && TestFencing.Includes(one)))
        {
            yield return TestFencing.Withdrawal(request, "withdrawn, because the cluster test has stopped", input.Now);
        }

        if (state.Procedure.Value(Drained) is [_, ..] node)
        {
            yield return TestSteps.Standby(node, isOn: false);
        }

        if (state is { Step: { Kind: TestStep.Kill, State: TestStep.Planned } kill, Procedure.Phase: Act })
        {
            foreach (var cleanup in TestSteps.CleanupOf(input.Cib, kill))
            {
                yield return cleanup;
            }
        }
    }

    // After a failure the cluster may never be healthy, and a node that the step has waited for may never return.
    private static bool IsBusy(HealthInput input, TestState state)
    {
        var (cib, procedure) = (input.Cib, state.Procedure);
        if (!state.Run.HasOutages)
        {
            return false;
        }

        if (!input.IsSettled || !cib.Status.Moves.IsEmpty
            || cib.Status.Fencing.Any(one => one.State == FencingState.Pending))
        {
            return true;
        }

        return procedure.Error.Length == 0 && TestChecks.Interference(input, state) is null
            ? TestChecks.WhyUnhealthy(input, procedure) is not null
            : procedure.Code != ExitCode.TimedOut && state.Nodes.Any(node => DaemonOf(cib, node).Length == 0);
    }

    private static ProcedureStep End(HealthInput input, TestState state, List<string> displaced)
    {
        var procedure = state.Procedure;
        var (verdict, final) = procedure switch
        {
            { State: ProcedureStates.Running } => (TestRun.Passed, ProcedureStates.Done),
            { Error.Length: > 0 } => (TestRun.Failed, ProcedureStates.Failed),
            _ => (state.Step.State == TestStep.Failed ? TestRun.Failed : TestRun.Canceled, ProcedureStates.Canceled),
        };
        var run = state.Run with
        {
            Verdict = verdict, EndedAt = input.Now, NotRestored = displaced is [] ? null : displaced,
        };
        return new(
            state.With(run) with { State = final, Phase = Ended }, [run.Store(), .. Proofs(input, state, verdict)]);
    }

    // Every failover depends on fencing, so a failed fencing step disproves them all. A colleague's change disproves
    // nothing, and neither does a daemon's restart.
    private static IEnumerable<CibChange> Proofs(HealthInput input, TestState state, string verdict)
    {
        var (cib, now) = (input.Cib, input.Now);
        IEnumerable<string> WithFollowers(IEnumerable<string> services) =>
            services.SelectMany(id => TestPlan.WithFollowers(cib, id)).Select(set => set.Tops[0].Id);
        if (!state.Run.HasOutages || state.Procedure.Value(IsInterrupted).Length > 0
            || (verdict == TestRun.Failed && TestChecks.Interference(input, state) is not null))
        {
            return [];
        }

        var (tested, failedOver) = (state.Procedure.Words(Services), state.Procedure.Words(FailedOver));
        return (verdict, state.Step) switch
        {
            (TestRun.Passed, _) =>
                [FailoverProof.AfterPass(cib, WithFollowers(tested), WithFollowers(failedOver), now)],
            (TestRun.Failed, { ResetsHost: true } or { Kind: TestStep.Isolate }) =>
                [FailoverProof.AfterFailure(cib, WithFollowers(TestPlan.ServicesOf(input, null)), now)],
            (TestRun.Failed, { Kind: TestStep.Move } move) =>
                [FailoverProof.AfterFailure(cib, WithFollowers([move.Resource]), now)],
            _ => [],
        };
    }
}
