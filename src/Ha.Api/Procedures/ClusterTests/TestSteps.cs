using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Health;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;
using static Ha.Api.Procedures.ClusterTests.TestState;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>The driver's part in each phase of a step of a <see cref="ClusterTest"/>. Pure functions.</summary>
internal static class TestSteps
{
    public const string Reason = FencingRecord.ClusterTest;

    // How long a problem may last when nothing is left to start, to boot or to catch up.
    private const int PatienceSeconds = 60;

    // A service that fails right after its start must not let the next step begin.
    private const int HealthySeconds = 3;

    public static ProcedureStep? Next(HealthInput input, TestState state)
    {
        var (procedure, step) = (state.Procedure, state.Step);
        if (procedure.Phase == Prepare)
        {
            return Begin(input, state);
        }

        // Hosts that have booted together do not join at the same moment.
        if (TestChecks.WrongReboot(input, state) is { } reboot)
        {
            var isComplete = state.Nodes.All(node => DaemonOf(input.Cib, node).Length > 0);
            return state.Fail(reboot) with
            {
                AfterSeconds = isComplete ? 0 : HealthySeconds, Changes = Miswired(input.Cib, step),
            };
        }

        if (TestChecks.UnplannedRestart(input.Cib, state) is { } restart)
        {
            return new TestState(procedure.With(IsInterrupted, "yes")).Fail(restart);
        }

        if (TestChecks.WrongLoss(input.Cib, state) is { } loss)
        {
            return state.Fail(loss) with { Changes = Miswired(input.Cib, step) };
        }

        if (TestChecks.Surprise(input, state) is { } surprise)
        {
            return state.Fail(surprise);
        }

        if (input.Now - state.Began > procedure.TimeoutSeconds)
        {
            return state.Fail(TestChecks.WhyOverdue(input, state), ExitCode.TimedOut);
        }

        // A single node has no observer, and a fence race may reset the one that there is.
        var isObserved = state.HasSameDaemon(input.Cib, procedure.Value(Observer));
        return procedure.Phase switch
        {
            Watch when !isObserved => AfterWatch(state),
            Drain => AwaitDrain(input, state),
            Act => Cause(input, state),
            Verify => AwaitEffect(input, state),
            Recover => AwaitHealth(input, state),
            Measure when !isObserved => state.End(Measured(input.Cib, step, null)),
            _ => null,
        };
    }

    /// <summary>Returns how long an isolated host stays away. Its new daemon stops the resources meanwhile.</summary>
    public static TimeSpan IsolationOf(ReplicaView view) => (4 * view.DetectionTime) + TimeSpan.FromSeconds(30);

    public static ProcedureStep AfterWatch(TestState state) => state.Step.Kind == TestStep.Fence
        ? new(state.Procedure.With(Drained, state.Step.Node) with { Phase = Drain }) : Enter(state, Act);

    public static CibChange Standby(string node, bool isOn) =>
        new CibChange.SetAttribute(node, AttributeName.Standby, isOn ? "on" : null, IsPermanent: true, Reason);

    public static CibChange.RequestMove MoveOf(string service, string node, long now) =>
        new(service, node, Reason, now);

    public static CibChange[] CleanupOf(Cib cib, TestStep kill) =>
    [
        .. from top in ServiceSet.Of(cib.Configuration, kill.Resource)?.Tops ?? []
           select new CibChange.Cleanup(top.Id, kill.Node, Reason),
    ];

    /// <summary>Returns the primitives that a step would kill.</summary>
    public static string[] VictimsOf(Cib cib, TestStep step) =>
    [
        .. cib.Configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == step.Resource)
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => one.Id),
    ];

    /// <summary>Returns a step that has passed, with what the clients saw. That another resource kept answering says
    /// nothing about the one that was killed.</summary>
    public static TestStep Measured(Cib cib, TestStep step, IReadOnlyList<TestOutage>? outages)
    {
        var member = step.Resource;
        if (step.Kind != TestStep.Kill)
        {
            return step with { State = TestStep.Passed, Outages = outages };
        }

        bool IsOfMember(TestOutage one) => one.Service == member || (one.Rows is not null
            && ServiceSet.Of(cib.Configuration, one.Service) == ServiceSet.Of(cib.Configuration, member));
        var shown = outages?.Where(one => IsOfMember(one) || one is not { Ms: 0, Rows: null }).ToList();
        return step with
        {
            State = TestStep.Passed, Outages = shown,
            Text = shown?.Exists(IsOfMember) is true ? "" : $"No client measured the outage of {member}.",
        };
    }

    // Otherwise the next real fencing would reset the wrong host too.
    private static CibChange[] Miswired(Cib cib, TestStep step) =>
    [
        .. from device in PowerSwitches.LevelsOf(cib.Configuration, step.Node, []).SelectMany(level => level).Distinct()
           where step.Devices.Split('+').Contains(device.Id)
           select (WrongDevice.Of(device, step.Node) with { ResetsOther = true }).Store(),
    ];

    private static ProcedureStep Enter(TestState state, string phase, params CibChange[] changes) =>
        new(state.Procedure with { Phase = phase }, changes);

    private static ProcedureStep Begin(HealthInput input, TestState state)
    {
        var (step, services) = (state.Step, state.Procedure.Words(Services));
        if (step.Node.Length > 0 && DaemonOf(input.Cib, step.Node).Length == 0)
        {
            return state.Fail($"The ha daemon on {step.Node} is not running. Run 'systemctl status ha' there.")
                with { AfterSeconds = PatienceSeconds };
        }

        if (step.Kind == TestStep.Inspect)
        {
            return new(state.Begin(step, input.Cib, input.Now) with { Phase = Act });
        }

        if (TestChecks.Interference(input, state) is { } change)
        {
            return state.Fail(change);
        }

        if ((TestChecks.WhyUnhealthy(input, state.Procedure) ?? TestChecks.WhyStuck(input, state)) is { } problem)
        {
            return state.Fail(problem) with { AfterSeconds = PatienceSeconds };
        }

        if (step.Kind == TestStep.Health)
        {
            return state.End(step with { State = TestStep.Passed });
        }

        step = step.Node.Length > 0 ? step : step with { Node = TestPlan.HolderOf(input, step.Resource) };
        if (WhySkipped(input, state, step) is { } why)
        {
            return state.End(step with { State = TestStep.Skipped, Text = why });
        }

        var observer = state.Run.Hosts.Select(host => host.Node)
            .FirstOrDefault(node => node != step.Node && DaemonOf(input.Cib, node).Length > 0);
        var driver = TestPlan.TestsWatchdog(input.Cib, step)
            ? WatchdogProof.DriverOf(input.Cib.Status.Find(step.Node)) : null;
        var begun = services.Aggregate(
            state.Begin(step, input.Cib, input.Now).With(Observer, observer ?? "").With(Watchdog, driver ?? ""),
            (record, id) => record.With(Holder + id, TestPlan.HolderOf(input, id)));
        return new(begun with { Phase = Watch });
    }

    private static string? WhySkipped(HealthInput input, TestState state, TestStep step)
    {
        var isProved = state.Run.Steps.Any(one =>
            one is { Kind: TestStep.Fence, State: TestStep.Passed } && one.Node == step.Node);
        return step.Kind switch
        {
            _ when step.Node.Length == 0 => $"{step.Resource} does not run on exactly one node.",
            TestStep.Move when TestPlan.HolderOf(input, step.Resource) == step.Node => "It is already there.",
            TestStep.Move => FeasibilityView.WhyUnachievable(
                input.Cib, MoveOf(step.Resource, step.Node, input.Now), input.Now) is { } why ? $"{why}." : null,
            TestStep.Kill when MonitorsOf(input.Cib, step.Resource).Any(EscalatesFailure) =>
                "Its monitor's on-fail asks for more than a restart.",
            TestStep.Failover or TestStep.Isolate when state.Procedure.Words(FailedOver).Contains(step.Resource) =>
                "It has failed over in an earlier step.",
            TestStep.Failover or TestStep.HangDaemon or TestStep.CutLink when !isProved =>
                $"The fencing of {step.Node} has not been tested.",
            TestStep.Failover when input.Targets.GetValueOrDefault(step.Resource) is not { Nodes: [_, ..] } =>
                "No other node can run it.",
            _ => null,
        };

        static bool EscalatesFailure(OperationDefinition monitor) =>
            monitor.Attributes.GetValueOrDefault("on-fail") is not (null or "restart" or "demote");
    }

    private static IEnumerable<OperationDefinition> MonitorsOf(Cib cib, string service) =>
        (ServiceSet.Of(cib.Configuration, service)?.Members ?? []).SelectMany(member => member.Operations)
            .Where(one => one.Name == OperationName.Monitor);

    // The record names the node first, so that a cancellation finds every standby that the test has set.
    private static ProcedureStep? AwaitDrain(HealthInput input, TestState state)
    {
        var node = state.Step.Node;
        if (input.Cib.Configuration.Nodes.Any(one => one.Name == node && !one.IsDrained))
        {
            return new(null, Standby(node, isOn: true));
        }

        return input.IsSettled && StatusView.Of(input).Nodes.Any(one => one.Name == node && one.Tasks == 0)
            ? Enter(state, Act) with { AfterSeconds = 1 } : null;
    }

    // The other kinds are their node's own work. A fault can take effect before that node has recorded it.
    private static ProcedureStep? Cause(HealthInput input, TestState state) => state.Step.Kind switch
    {
        TestStep.Move => Enter(state, Verify, MoveOf(state.Step.Resource, state.Step.Node, input.Now)),
        TestStep.Fence or TestStep.Failover => Enter(state, Verify),
        TestStep.Inspect or TestStep.Kill => null,
        _ => state.Nodes.All(node => state.HasSameDaemon(input.Cib, node)) ? null : Enter(state, Verify),
    };

    private static ProcedureStep? AwaitEffect(HealthInput input, TestState state)
    {
        var (cib, step) = (input.Cib, state.Step);
        return step.Kind switch
        {
            TestStep.Move => AwaitMove(input, state),
            TestStep.Kill => AwaitRecovery(input, state),
            TestStep.Isolate => AwaitTakeover(input, state),
            TestStep.Fence or TestStep.Failover => AwaitFencing(input, state),
            TestStep.RestartDaemon => DaemonOf(cib, step.Node).Length > 0 && !state.HasSameDaemon(cib, step.Node)
                ? Enter(state, Recover) : null,
            _ => state.Nodes.FirstOrDefault(node => state.HasRebooted(cib, node)) is { } reset
                ? new(state.With(step with { Text = $"{reset} was reset." }) with { Phase = Recover }) : null,
        };
    }

    private static ProcedureStep? AwaitMove(HealthInput input, TestState state)
    {
        var step = state.Step;
        if (!input.IsSettled || input.Cib.Status.Moves.Any(one => one.ResourceId == step.Resource))
        {
            return null;
        }

        return TestPlan.HolderOf(input, step.Resource) == step.Node ? Enter(state, Recover)
            : state.Fail($"{step.Resource} did not move. Run 'ha why {step.Resource} --on {step.Node}'.")
                with { AfterSeconds = PatienceSeconds };
    }

    // If no monitor fails, something else has restarted the processes in time.
    private static ProcedureStep? AwaitRecovery(HealthInput input, TestState state)
    {
        var (step, members) = (state.Step, ServiceSet.Of(input.Cib.Configuration, state.Step.Resource)!.Members);
        var isNoticed = HealthyTime.FailureSince(input.Cib, members, state.Began) is not null;
        var interval = (input.Cib.Status.Find(step.Node)?.History ?? [])
            .Where(history => members.Any(member => member.Id == InstanceId.ResourceOf(history.ResourceId)))
            .SelectMany(history => history.Entries).Select(entry => entry.Interval).DefaultIfEmpty().Max();
        if (!isNoticed)
        {
            return input.Now - state.Procedure.ChangedAt > interval.TotalSeconds + HealthySeconds
                ? Enter(state, Recover) : null;
        }

        var isRunning = input.IsSettled && TestPlan.HolderOf(input, step.Resource).Length > 0;
        return isRunning ? Enter(state, Recover, CleanupOf(input.Cib, step)) with { AfterSeconds = 1 } : null;
    }

    private static ProcedureStep? AwaitFencing(HealthInput input, TestState state)
    {
        var (cib, step, id) = (input.Cib, state.Step, TestFencing.IdOf(state.StepId, state.Step.Devices));
        var request = cib.Status.Fencing.FirstOrDefault(one => one.Id == id);
        if (state.HasRebooted(cib, step.Node))
        {
            CibChange[] proof = request is not null && state.Procedure.Value(Watchdog) is [_, ..] driver
                ? [WatchdogProof.AfterReset(cib, step.Node, driver, input.Now)] : [];
            return input.IsSettled ? AfterReboot(state, proof) : null;
        }

        if (request is null && state.Procedure.State == ProcedureStates.Canceling)
        {
            return Enter(state, Recover);
        }

        if (request is null)
        {
            var record = new FencingRecord
            {
                Id = id, Target = step.Node, Action = "reboot", Reason = Reason, Origin = state.Procedure.StartedBy,
                RequestedAt = input.Now,
            };
            return state.HasSameDaemon(cib, step.Node) ? new(null, new CibChange.RequestFencing(record)) : null;
        }

        // If the device has reset another host instead, that one's boot ID names it.
        var isBack = state.Nodes.All(node => DaemonOf(cib, node).Length > 0) && !state.HasSameDaemon(cib, step.Node);
        return request.State switch
        {
            // The target's failure or return can overtake the result, so its boot ID gets time to arrive.
            FencingState.Failed => state.Fail($"The fencing of {step.Node} has failed: {request.Error}")
                with { AfterSeconds = HealthySeconds },
            FencingState.Succeeded when isBack => state.Fail(
                $"The fence device {request.Device} reported success, but {step.Node} was not reset, because it still has the same boot ID. Check the device's agent, address and plug."),
            _ => null,
        };
    }

    private static ProcedureStep? AwaitTakeover(HealthInput input, TestState state)
    {
        var step = state.Step;
        if (input.View.AssumedOff?.Node == step.Node)
        {
            return TestPlan.HolderOf(input, step.Resource) == input.View.Self ? new(AfterFailover(state)) : null;
        }

        return DaemonOf(input.Cib, step.Node).Length > 0 && !state.HasSameDaemon(input.Cib, step.Node)
            ? state.Fail($"{step.Resource} did not fail over while {step.Node} was cut off. Run 'journalctl -u ha' on the other node to see why.")
            : null;
    }

    private static Procedure AfterFailover(TestState state)
    {
        var procedure = state.Procedure;
        var failedOver = procedure.Words(Services).Where(id => procedure.Value(Holder + id) == state.Step.Node);
        return procedure.With(FailedOver, procedure.Words(FailedOver).Union(failedOver)) with { Phase = Recover };
    }

    private static ProcedureStep AfterReboot(TestState state, CibChange[] proof)
    {
        var (procedure, node) = (state.Procedure, state.Step.Node);
        return state.Step.Kind == TestStep.Fence
            ? new(procedure.With(Drained) with { Phase = Recover }, [Standby(node, isOn: false), .. proof])
            : new(AfterFailover(state));
    }

    private static ProcedureStep? AwaitHealth(HealthInput input, TestState state)
    {
        var (procedure, step) = (state.Procedure, state.Step);
        if (TestChecks.WhyUnhealthy(input, procedure) is { } problem)
        {
            // After a crash, a replica may need a long time to catch up.
            return input.IsSettled && step.Kind is TestStep.Move or TestStep.RestartDaemon
                ? state.Fail(problem) with { AfterSeconds = PatienceSeconds } : null;
        }

        if (step.Kind == TestStep.RestartDaemon && procedure.Words(Services)
            .FirstOrDefault(id => TestPlan.HolderOf(input, id) != procedure.Value(Holder + id)) is { } moved)
        {
            return state.Fail($"{moved} has moved, although a restart of the daemon should leave it running.");
        }

        return new(state.With(step with { Seconds = input.Now - state.Began }) with { Phase = Measure })
        {
            AfterSeconds = HealthySeconds,
        };
    }
}
