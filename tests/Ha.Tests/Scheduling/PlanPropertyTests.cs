using System.Xml.Linq;
using Ha.Benchmarks.Fuzz;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Tests.Tidy;

namespace Ha.Tests.Scheduling;

/// <summary>What must hold of every plan, over the recorded cases. The same is looked at over random clusters by
/// `tests/Ha.Benchmarks -- properties`.</summary>
public sealed class PlanPropertyTests
{
    [Fact, Requires(Need.RecordedCases)]
    public void Each_graph_can_be_carried_out()
    {
        var faults = new List<string>();
        foreach (var recorded in RecordedCase.All())
        {
            var cib = recorded.Read();
            var run = Scheduler.Run(cib, recorded.RequestFor(cib).Now);
            if (GraphChecks.FindProblem(GraphSelection.Select(run)) is { } fault)
            {
                faults.Add($"{recorded.Name}: {fault}");
            }
        }

        Assert.Empty(faults);
    }

    [Fact, Requires(Need.RecordedCases)]
    public void A_plan_that_was_carried_out_leaves_nothing_to_do_without_a_reason()
    {
        // The table in differences.md, beside this file, says why.
        var text = File.ReadAllText(Path.Combine(SourceTree.Root, "tests", "Ha.Tests", "Scheduling", "differences.md"));
        var table = text.Split("| why something is left |")[1].Split("\n\n")[0];
        var known = table.Split(['|', ',', '\n']).Select(word => word.Trim()).ToHashSet(StringComparer.Ordinal);
        var left = new List<string>();
        foreach (var recorded in RecordedCase.All())
        {
            var cib = recorded.Read();
            var request = recorded.RequestFor(cib) with { WithScores = false, AppliesAllEffects = true };
            var result = PolicySimulation.Run(cib, request);
            var again = PolicySimulation.Run(result.After, request with { WithExecution = false });
            var kinds = KindsOf(again.Graph);
            var isIncomplete = result.Summary.Contains("Transition failed", StringComparison.Ordinal);
            var isOfNewNodes = kinds is ["monitor"] && OnlyProbes(again.Graph);
            if (kinds.Count > 0 && !isIncomplete && !isOfNewNodes && !known.Contains(recorded.Name))
            {
                left.Add($"{recorded.Name}: {string.Join(' ', kinds)}");
            }
        }

        Assert.Empty(left);
    }

    [Fact, Requires(Need.RecordedCases)]
    public void Another_order_of_what_has_no_order_gives_the_same_bytes()
    {
        var different = new List<string>();
        foreach (var recorded in RecordedCase.All())
        {
            var cib = recorded.Read();
            var request = recorded.RequestFor(cib);
            var shuffled = ShuffledCib.Of(XDocument.Parse(recorded.Text()), seed: 7);
            var one = PolicySimulation.Run(cib, request);
            var other = PolicySimulation.Run(recorded.Read(shuffled.ToString()), request);
            if ((one.Graph, one.Summary, one.Scores) != (other.Graph, other.Summary, other.Scores))
            {
                different.Add(recorded.Name);
            }
        }

        Assert.Empty(different);
    }

    [Fact]
    public void A_graph_with_a_fault_is_found()
    {
        var (one, two, three) = (ActionOf("one"), ActionOf("two"), ActionOf("three"));
        Synapse Step(PolicyAction action, params PolicyAction[] inputs) => new(action, inputs, 0);
        Assert.Null(GraphChecks.FindProblem([Step(one), Step(two, one), Step(three, one, two)]));
        Assert.Equal("the action two waits for three, which is not in the transition graph",
            GraphChecks.FindProblem([Step(one), Step(two, one, three)]));
        Assert.Equal("the scheduler planned the action one twice", GraphChecks.FindProblem([Step(one), Step(one)]));
        Assert.Equal("a loop: two waits for three waits for two",
            GraphChecks.FindProblem([Step(one), Step(two, one, three), Step(three, two)]));
        one.IsRunnable = false;
        two.Before.Add(new PolicyLink { Action = one, Kind = OrderKind.UnrunnableFirstBlocks });
        Assert.Equal("the action two was scheduled although it must follow one, which is blocked", GraphChecks.FindProblem([Step(two)]));
    }

    private static PolicyAction ActionOf(string key) => new() { Id = 0, Task = "start", Key = key };

    private static List<string> KindsOf(string graph) => RealActionsOf(graph)
        .Select(action => (string)action.Attribute("operation")!).Distinct().Order(StringComparer.Ordinal).ToList();

    // Guests and remote nodes that came up with the plan are looked into by the next one.
    private static bool OnlyProbes(string graph) => RealActionsOf(graph)
        .All(action => ((string)action.Attribute("operation_key")!).EndsWith("_monitor_0", StringComparison.Ordinal));

    private static IEnumerable<XElement> RealActionsOf(string graph) => XDocument.Parse(graph)
        .Descendants("action_set").Select(set => set.Elements().First()).Where(action => action.Name != "pseudo_event");
}
