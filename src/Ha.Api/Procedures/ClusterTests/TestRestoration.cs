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
            return new(procedure with { Phase = Restore }, [.. Undo(state)]);
        }

        var displaced = procedure.Words(Services)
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
            return End(input, state, displaced) with { AfterSeconds = state.Run.HasOutages ? 2 : 0 };
        }

        var move = TestSteps.MoveOf(service, procedure.Value(Home + service), input.Now);
        return new(
            procedure.With(Restored, procedure.Words(Restored).Append(service)),
            FeasibilityView.WhyUnachievable(input.Cib, move, input.Now) is null ? [move] : []);
    }

    private static IEnumerable<CibChange> Undo(TestState state)
    {
        if (state.Procedure.Value(Drained) is [_, ..] node)
        {
            yield return TestSteps.Standby(node, isOn: false);
        }

        if (state is { Step: { Kind: TestStep.Kill, State: TestStep.Planned } kill, Procedure.Phase: Act })
        {
            yield return TestSteps.CleanupOf(kill);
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

        return procedure.Error.Length == 0 ? TestChecks.WhyUnhealthy(input, procedure) is not null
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
        var proved = verdict == TestRun.Passed
            ? procedure.Words(FailedOver).SelectMany(id => TestPlan.WithFollowers(input.Cib, id)).ToList() : [];
        return new(
            state.With(run) with { State = final, Phase = Ended },
            proved is [] ? [run.Store()]
                : [run.Store(), FailoverProof.Store(input.Cib, proved.Select(set => set.Tops[0].Id), input.Now)]);
    }
}
