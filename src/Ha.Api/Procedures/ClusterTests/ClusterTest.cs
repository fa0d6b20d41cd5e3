using System.Text.Json;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>The procedure of <c>ha test cluster</c>, which causes one fault after another on the real cluster and stops
/// at the first surprise. It trusts no agent: a fenced host must return with a new boot ID, and every other host must
/// keep its own.</summary>
/// <remarks><see cref="TestPlan"/> chooses the steps, <see cref="TestSteps"/> drives each, and
/// <see cref="TestRestoration"/> ends the test. One node that the step leaves alone runs the clients.</remarks>
internal sealed class ClusterTest() : ProcedureKind(ProcedureNames.ClusterTest)
{
    // Every phase of every step writes the whole record. This many steps take hours.
    private const int MaxSteps = 300;
    private const int MaxOptionLength = 256;
    private const int ShortestLimitSeconds = 10;
    private const string Options = "options";

    public static ClusterTest Kind { get; } = new();

    /// <summary>A second request may have other options.</summary>
    public override bool IsShared => false;

    public static Procedure WithOptions(Procedure wanted, ProcedureRequest request) =>
        wanted.With(Options, JsonSerializer.Serialize(request.Test ?? new(), ReplyJson.Default.TestOptions));

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var options = JsonSerializer.Deserialize(wanted.Value(Options), ReplyJson.Default.TestOptions)!;
        if (WhyInvalid(options, wanted) is { } invalid)
        {
            return Refuse(invalid, ExitCode.Usage);
        }

        if (Procedure.Working(input.Cib.Configuration).FirstOrDefault() is { } other)
        {
            return Refuse($"{other.Key} is running. Wait for it with 'ha procedures wait {other.Key}'.");
        }

        // This run would replace the record, and with it the warning.
        var last = Procedure.AllOf(input.Cib.Configuration).FirstOrDefault(one => one.Key == wanted.Key);
        if (options.NoOutages && last is { State: ProcedureStates.Failed } && new TestState(last).Run.HasOutages)
        {
            return Refuse($"{last.Error} A test without outages cannot show that this is corrected. Run the full test again, or clear the failure with 'ha procedures cancel {last.Key}'.");
        }

        var services = TestPlan.ServicesOf(input, options.Only);
        if (options.Only is { } only && services is [])
        {
            return Refuse(NameLookup.UnknownResource(input.Cib, only) ?? $"{only} is not a service that should be running.", ExitCode.NoSuchObject);
        }

        if (!options.NoOutages && TestChecks.WhyUnhealthy(input, wanted) is { } problem)
        {
            return Refuse($"The test starts only while the cluster is HEALTHY and idle. {problem.TrimEnd('.')}. Run 'ha status' for details.");
        }

        var run = TestPlan.Of(input, wanted, options, services);
        if (run.Steps.Count > MaxSteps)
        {
            return Refuse($"The test would have {run.Steps.Count} steps, but the limit is {MaxSteps}. Test one service at a time, with --only.");
        }

        // A drain also moves the services that are not under test.
        var procedure = TestPlan.ServicesOf(input, null).Aggregate(
            TestState.Of(wanted with { Phase = TestState.Prepare, Values = null }, run, options)
                .With(TestState.Services, services),
            (record, id) => record.With(TestState.Home + id, run.HasOutages ? TestPlan.HolderOf(input, id) : ""));
        var resets = run.Steps.Count(step => step.ResetsHost);
        return new(procedure, TestText.PlanOf(run, input).TrimEnd())
        {
            NeedsYes = run.HasOutages,
            Warning = !run.HasOutages ? ""
                : $"This test interrupts the services{(resets == 0 ? "" : $", and resets a host up to {resets} times, including this one")}.",
        };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure) => procedure.Phase == TestState.Restore
        ? TestRestoration.Next(input, new(procedure)) : TestSteps.Next(input, new(procedure));

    public override ProcedureStep? NextHere(HealthInput input, Procedure procedure, OwnHost host)
    {
        var (state, self) = (new TestState(procedure), input.View.Self);
        if (!input.View.IsActive || !state.HasSameDaemon(input.Cib, self))
        {
            return null;
        }

        var (step, isObserver) = (state.Step, procedure.Value(TestState.Observer) == self);
        ProcedureStep Do(string kind, string[] services, Func<TestOutcome, ProcedureStep> then) => new(null)
        {
            Test = (new TestAction(state.StepId, kind, services, state.Login), outcome =>
                outcome.Error.Length > 0 ? state.Fail(TestChecks.Interference(input, state) ?? outcome.Error)
                : outcome.Skipped.Length > 0 ? state.End(step with { State = TestStep.Skipped, Text = outcome.Skipped })
                : then(outcome)),
        };

        var all = procedure.Words(TestState.Services);
        return (procedure.Phase, step.Kind) switch
        {
            (TestState.Watch, _) when isObserver => Do(TestAction.StartClients, all, _ => TestSteps.AfterWatch(state)),
            (TestState.Measure, _) when isObserver => Do(
                TestAction.StopClients, all,
                seen => state.End(TestSteps.Measured(input.Cib, step, seen.Outages))),
            (TestState.Act, TestStep.Inspect) when step.Node == self => Do(step.Kind, all, found =>
                new TestState(state.With(state.Run with { Hosts = [.. state.Run.Hosts, found.Host!] }))
                    .End(step with { State = TestStep.Passed })),
            (TestState.Act, TestStep.Kill or TestStep.RestartDaemon or TestStep.HangDaemon or TestStep.CutLink
                or TestStep.Isolate) when step.Node == self =>
                Do(step.Kind, TestSteps.VictimsOf(input.Cib, step), _ => Enter(procedure, TestState.Verify)),
            _ => null,
        };
    }

    public override ProcedureStep? NextUndoHere(HealthInput input, Procedure procedure)
    {
        var (state, self) = (new TestState(procedure), input.View.Self);
        if (!input.View.IsActive || procedure.Value(TestState.IsMeasuring).Length == 0
            || procedure.Value(TestState.Observer) != self || !state.HasSameDaemon(input.Cib, self))
        {
            return null;
        }

        var stop = new TestAction(state.StepId, TestAction.StopClients, [], state.Login);
        return new(null) { Test = (stop, seen => TestRestoration.AfterMeasuring(state, seen)) };
    }

    // A fault that has been caused takes its course first. Canceling a test that has failed only clears its warning.
    public override ProcedureStep? NextUndo(HealthInput input, Procedure procedure) => procedure switch
    {
        { Phase: TestState.Ended } => base.NextUndo(input, procedure),
        { Phase: TestState.Verify, Error: "" } => TestSteps.Next(input, new(procedure)),
        _ => TestRestoration.Next(input, new(procedure)),
    };

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) => [];

    public override string Describe(Procedure procedure)
    {
        var state = new TestState(procedure);
        return procedure.State == ProcedureStates.Done ? "The cluster test has passed. Run 'ha test report' for its report."
            : procedure.Phase == TestState.Restore
                ? state.Run.HasOutages ? "Returning each service to its node." : "Storing the report."
            : $"Step {state.Index + 1} of {state.Run.Steps.Count}: {TestText.Sentence(TestText.Of(state.Step))}";
    }

    public override string DescribeCancel(Procedure procedure) => new TestState(procedure).Run.Verdict == TestRun.Failed
        ? "The warning about the failed test is cleared. Correct its cause, and run 'ha test cluster' again."
        : "No further step begins, and each service returns to its node. Run 'ha test report' for the results.";

    private static string? WhyInvalid(TestOptions options, Procedure wanted)
    {
        string?[] texts = [options.Only, options.DbUser, options.DbName, options.DbSecret];
        return texts.OfType<string>().Any(text => text.Length is 0 or > MaxOptionLength || PlainText.Line(text) != text)
                ? $"A name must be one line of 1 to {MaxOptionLength} characters."
            : options.DbUser is null && (options.DbName ?? options.DbSecret) is not null
                ? "--db-name and --db-secret need --db-user."
            : options.NoOutages && (options.HangDaemon || options.CutLink || options.DbUser is not null)
                ? "--no-outages causes no fault and writes to no database, so it takes none of --hang-daemon, --cut-link and --db-user."
            : wanted.TimeoutSeconds < ShortestLimitSeconds ? $"--within must be at least {ShortestLimitSeconds}s." : null;
    }
}
