using Ha.Health;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>The words for the steps of a <see cref="ClusterTest"/>.</summary>
internal static class TestText
{
    private const string WrongPlug =
        "If a fence device switches the wrong host, the test can reset every host. The outage then lasts a whole boot.\n";

    public static string Of(TestStep step)
    {
        var node = step.Node.Length > 0 ? step.Node : $"the node of {step.Resource}";
        return step.Kind switch
        {
            TestStep.Inspect => $"check {node} and its access to the fence devices",
            TestStep.Health => "check that every service is healthy and can fail over",
            TestStep.Move => $"move {step.Resource} to {node}",
            TestStep.Kill => $"kill the processes of {step.Resource}{(step.Node.Length > 0 ? $" on {node}" : "")}",
            TestStep.RestartDaemon => $"restart the ha daemon on {node}",
            TestStep.Fence => $"drain {node}, and fence it with {step.Devices}",
            TestStep.Failover => $"fence {node} while it runs {(step.Node.Length > 0 ? step.Resource : "that service")}",
            TestStep.Isolate => $"cut {node} off from all networks, and kill its daemon",
            TestStep.HangDaemon => $"make the ha daemon hang on {node}",
            TestStep.CutLink => $"cut the cluster link of {node}",
            _ => step.Kind,
        };
    }

    /// <summary>Returns the numbered steps, each with the outage to expect.</summary>
    public static string PlanOf(TestRun run, HealthInput input) =>
        string.Concat(run.Steps.Select((step, index) => $"{index + 1,3}. {Sentence(Of(step))} {OutageOf(step, input)}".TrimEnd() + "\n"))
        + (run.Steps.Any(step => step.Kind == TestStep.Fence) ? WrongPlug : "")
        + string.Concat(run.NotTested.Select(text => $"Not tested: {text}\n"));

    public static string Sentence(string text) => $"{char.ToUpperInvariant(text[0])}{text[1..]}.";

    private static string OutageOf(TestStep step, HealthInput input) => step.Kind switch
    {
        TestStep.Move => "Outage: its stop and start.",
        TestStep.Kill => "Outage: until its monitor fails, and its restart.",
        TestStep.Fence when TestPlan.BoundTo(input, step.Node) is [_, ..] bound =>
            $"Outage: the whole reboot for {string.Join(", ", bound)}, which no other node can run, and the move of other services.",
        TestStep.Fence => "Outage: the move of its services.",
        TestStep.Failover => "Outage: the fencing, and the start on another node.",
        TestStep.Isolate => $"Outage: {input.View.DetectionTime.TotalSeconds:0.#} s, and the start on the other node. Logins to that host hang for {TestSteps.IsolationOf(input.View).TotalSeconds:0} s.",
        TestStep.HangDaemon => "Outage: as for a failover, once the hang is noticed.",
        TestStep.CutLink => $"Outage: {input.View.DetectionTime.TotalSeconds:0.#} s more than for a failover.",
        _ => "",
    };
}
