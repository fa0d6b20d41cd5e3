using Ha.Actors.Fencing;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Sources;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>Judges the cluster during a <see cref="ClusterTest"/>. Pure functions, whose texts are whole
/// sentences.</summary>
internal static class TestChecks
{
    private const string CorrectPlugs = "Correct the device's address or plug for each of these nodes.";

    /// <summary>Returns why the cluster is not ready for a further step, or null. The failure of an earlier test does
    /// not count.</summary>
    public static string? WhyUnhealthy(HealthInput input, Procedure procedure)
    {
        var cib = CibChanges.Apply(input.Cib, procedure.Remove(input.Cib.Configuration)).Cib;
        var status = StatusView.Of(input with { View = input.View with { Cib = cib } });
        if (PatchRules.WhyNotReady(status) is not { } why)
        {
            return HealthyTime.IsVerified(cib, HealthyTime.ServicesOf(cib))
                ? null : "The other nodes have not reached every service.";
        }

        return status.Conditions?.FirstOrDefault(one => !one.Accepted && one.Severity != Verdict.Info) is { } first
            ? $"The cluster is {status.State}. {first.Text}" : TestText.Sentence(why);
    }

    /// <summary>Returns why a service could not fail over, or null.</summary>
    public static string? WhyStuck(HealthInput input, TestState state) => (
        from id in state.Procedure.Words(TestState.Services)
        let targets = input.Targets.GetValueOrDefault(id)
        where targets is { Obstacles: [_, ..] }
        select $"{targets.Obstacles[0].Text}.").FirstOrDefault();

    /// <summary>Returns something that the step should not have caused, or null.</summary>
    public static string? Surprise(HealthInput input, TestState state) =>
        StartAtBoot(input.Cib, state) ?? Interference(input, state) ?? ServiceFailure(input, state);

    /// <summary>Names a daemon that has restarted although the step does not restart it, or returns null. What that
    /// daemon was doing for the step has ended with it.</summary>
    public static string? UnplannedRestart(Cib cib, TestState state)
    {
        var step = state.Step;

        // A node that is to be fenced may restart its daemon, and the result of the fencing then explains more.
        var isPlanned = step.Kind is TestStep.RestartDaemon or TestStep.Isolate
            ? state.Procedure.Phase != TestState.Watch
            : cib.Status.Fencing.Any(one => one.Id == TestFencing.IdOf(state.StepId, step.Devices));
        return (
            from node in state.Nodes
            where TestState.DaemonOf(cib, node).Length > 0 && !state.HasSameDaemon(cib, node)
                && !state.HasRebooted(cib, node) && !(isPlanned && node == step.Node)
            select $"The ha daemon on {node} has restarted, which this step does not cause. Run 'journalctl -u ha' there to see why, and repeat the test.")
            .FirstOrDefault();
    }

    /// <summary>Returns what an administrator has changed since the test began, or null.</summary>
    public static string? Interference(HealthInput input, TestState state)
    {
        if (input.Cib.Revision != state.Run.Revision)
        {
            return "The configuration was changed during the test.";
        }

        var own = state.Step.Kind == TestStep.Fence ? state.Step.Node : "";
        if (state.Run.HasOutages && Witnesses.OtherNodes(input.Cib.Configuration).FirstOrDefault(node =>
            node.Name != own && node.IsDrained) is { } drained)
        {
            return $"{drained.Name} was drained during the test. Run 'ha events' to see by whom.";
        }

        var stopped = state.Procedure.Words(TestState.Services).FirstOrDefault(id => !input.Targets.ContainsKey(id));
        return stopped is null ? null : $"{stopped} was stopped during the test. Run 'ha events' to see by whom.";
    }

    /// <summary>Returns what the step has been waiting for in vain.</summary>
    public static string WhyOverdue(HealthInput input, TestState state)
    {
        var (step, limit) = (state.Step, $"within {state.Procedure.TimeoutSeconds} s");
        if (state.Nodes.FirstOrDefault(node => TestState.DaemonOf(input.Cib, node).Length == 0) is { } absent)
        {
            return $"{absent} did not rejoin the cluster {limit}. "
                + (step.ResetsHost ? "Check that the host has booted, and that ha.service is enabled there." : "Run 'systemctl status ha' there.");
        }

        return state.Procedure.Phase switch
        {
            TestState.Drain => $"The resources of {step.Node} did not stop or move {limit}.",
            TestState.Verify when step.ResetsHost => $"No host was reset {limit}.",
            _ => $"The step did not end {limit}. {WhyUnhealthy(input, state.Procedure)}".TrimEnd(),
        };
    }

    /// <summary>Names the hosts that the step should not have reset, or returns null. Of a pair whose nodes have lost
    /// each other, either may win the fence race.</summary>
    public static string? WrongReboot(HealthInput input, TestState state)
    {
        var (step, nodes) = (state.Step, state.Nodes.ToList());
        var rebooted = nodes.FindAll(node => state.HasRebooted(input.Cib, node));
        var isRace = step.Kind is TestStep.HangDaemon or TestStep.CutLink && nodes.Count == 2;
        var wrong = rebooted.FindAll(node => isRace ? rebooted.Count > 1 : !step.ResetsHost || node != step.Node);
        if (wrong is [])
        {
            return null;
        }

        var names = string.Join(" and ", wrong);
        var extent = rebooted.Count == nodes.Count
            ? $" Every host was reset ({string.Join(", ", nodes)}), so all services were down for up to {input.Now - state.Began} s."
            : rebooted.Count > wrong.Count ? $" {step.Node} was reset too." : "";
        return step.Kind is TestStep.Fence or TestStep.Failover
            ? $"The fencing of {step.Node} has reset {names}.{extent} {CorrectPlugs}"
            : $"This step should not have reset {names}.{extent} Run 'ha fence history', and 'journalctl -b -1' there.";
    }

    /// <summary>Names a host that the fencing has hit instead of its target, or returns null. The step must not wait
    /// for its return, because the request and the drain keep the target from taking over.</summary>
    public static string? WrongLoss(Cib cib, TestState state) => (
        from node in state.Nodes
        where state is { Step.Kind: TestStep.Fence or TestStep.Failover, Procedure.Phase: TestState.Verify }
        where node != state.Step.Node && cib.Status.Find(node) is { IsMember: false }
        select $"The fencing of {state.Step.Node} has reset {node}, unless {node} failed at that very moment. {CorrectPlugs}")
        .FirstOrDefault();

    private static string? StartAtBoot(Cib cib, TestState state) => (
        from node in cib.Status.Nodes
        where state.HasRebooted(cib, node.Name) && state.Procedure.Phase == TestState.Verify
        from history in node.History
        where history.Entries.Any(entry =>
            entry is { IsProbe: true, Status: OperationStatus.Done, ExitCode: OcfExit.Ok or OcfExit.RunningPromoted })
        where ServiceSet.Of(cib.Configuration, history.ResourceId) is { IsClone: false }
        select $"{history.ResourceId} was running on {node.Name} after its boot, although the cluster had not started it. Keep the host from starting it, as with 'systemctl disable'.")
        .FirstOrDefault();

    // A database's agent reports a failure in the ordinary course of a failover.
    private static string? ServiceFailure(HealthInput input, TestState state)
    {
        var killed = state.Step.Kind == TestStep.Kill
            ? ServiceSet.Of(input.Cib.Configuration, state.Step.Resource) : null;
        var others = HealthyTime.ServicesOf(input.Cib).Where(one => one.Agent?.Class != "ha").Except(killed?.Members ?? []);
        if (state.Step.Kind != TestStep.RestartDaemon
            && HealthyTime.FailureSince(input.Cib, others, state.Began) is { } failure)
        {
            return $"{failure}.";
        }

        if (state.Step.Kind != TestStep.Move && state.Procedure.Phase != TestState.Drain)
        {
            return null;
        }

        return ServiceConditions.Unreached(input.Cib).FirstOrDefault()?.Text
            ?? input.Targets.Values.SelectMany(one => one.Obstacles).Where(one => one.NeedsCleanup)
                .Select(one => $"{one.Text}.").FirstOrDefault();
    }
}
