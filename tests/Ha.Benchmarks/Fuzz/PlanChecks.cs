using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Graph;
using Ha.Tests.Scheduling;

namespace Ha.Benchmarks.Fuzz;

/// <summary>What must hold of every plan, without any oracle.</summary>
internal static class PlanChecks
{
    // Of orders that contradict themselves the reader has warned; no plan of them has an end.
    private const string OrdersLoop = "HA4064";
    private const string Loop = "a loop";

    /// <summary>The graph can be carried out to its end; the same cluster gives the same bytes again, and in other
    /// words.</summary>
    /// <returns>What does not hold; null when all does.</returns>
    public static string? Fault(XDocument document, OurPlan plan)
    {
        if (plan is not { Cib: { } cib, Result: { } result })
        {
            return "it cannot be read";
        }

        if (GraphChecks.FindProblem(GraphSelection.Select(Scheduler.Run(cib, Ours.Now))) is { } fault
            && !(fault.StartsWith(Loop, StringComparison.Ordinal) && Contradicts(plan)))
        {
            return fault;
        }

        // Planned again, from the same words in another order: both at once.
        return Ours.Read(ShuffledCib.Of(document, seed: 1)) is { } shuffled
            && Same(PolicySimulation.Run(shuffled, Ours.Request), result)
                ? null
                : "planned again, in another order of what has no order, it comes out differently";
    }

    /// <summary>Whether orders contradict each other: by themselves, which the reader has said, once it is known what
    /// starts in which guest, or as something restarts.</summary>
    public static bool Contradicts(OurPlan plan) =>
        HasLoop(plan.Diagnostics) || ContradictsInGuests(plan) || OrderContradictions.Exist(plan.Cib!);

    private static bool HasLoop(DiagnosticList diagnostics) =>
        diagnostics.Items.Any(item => item.Code == OrdersLoop);

    // A guest's host starts before all that starts in that guest. The reader is asked once more, with that as an order;
    // instances of clones are left out, for their clone may start elsewhere first.
    private static bool ContradictsInGuests(OurPlan plan)
    {
        var document = XDocument.Parse(CibXmlWriter.Write(plan.Cib!));
        var constraints = document.Descendants("constraints").First();
        var hosts = document.Descendants("nvpair").Where(pair => (string?)pair.Attribute("name") == "remote-node")
            .ToLookup(pair => (string?)pair.Attribute("value"), pair => (string?)pair.Parent!.Parent!.Attribute("id"));
        foreach (var id in document.Descendants("primitive").Where(one => !one.Ancestors("clone").Any())
            .Select(one => (string)one.Attribute("id")!).ToList())
        {
            var start = $"rsc start {id}_start_0 ";
            foreach (var host in plan.Answer.Actions.Where(action => action.StartsWith(start, StringComparison.Ordinal))
                .SelectMany(action => hosts[action[start.Length..]]))
            {
                constraints.Add(new XElement("rsc_order", new XAttribute("id", $"{host}-before-{id}"),
                    new XAttribute("first", host!), new XAttribute("then", id)));
            }
        }

        var diagnostics = new DiagnosticList();
        return CibXmlReader.Read(document.ToString(), "cib.xml", diagnostics) is not null && HasLoop(diagnostics);
    }

    /// <summary>What is to be done there, mostly once a plan was carried out: real actions, in the form of an answer's.
    /// </summary>
    public static List<string> Left(Cib after)
    {
        if (PolicySimulation.PlanOnly(after, Ours.Now) == 0)
        {
            return [];
        }

        var again = PolicySimulation.Run(after, Ours.Request with { WithExecution = false, WithScores = false });
        return Answer.Of(again.Graph, again.Summary).Actions.Where(IsReal).ToList();
    }

    /// <summary>Whether an answer's action is one that does something.</summary>
    public static bool IsReal(string action) => !action.StartsWith("pseudo ", StringComparison.Ordinal);

    private static bool Same(SimulationResult one, SimulationResult other) =>
        one.Graph == other.Graph && one.Summary == other.Summary && one.Scores == other.Scores;
}
