using System.Text;
using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Benchmarks.Fuzz;

/// <summary>Why something is left to do after a plan was carried out on paper: reasons that
/// tests/Ha.Tests/Scheduling/differences.md lists, each shown for the cluster at hand.</summary>
internal static class Settling
{
    private const int MostPlans = 6;

    /// <summary>The reason, by the sorts of actions that are left.</summary>
    /// <param name="plan">Our plan.</param>
    /// <param name="left">What it leaves, real actions.</param>
    /// <param name="theirs">What the oracle plans after its own plan was carried out; asked only when it matters.
    /// </param>
    /// <param name="oracle">What the oracle plans for a cluster, and where that leads.</param>
    /// <returns>Null where it is not known.</returns>
    public static string? Reason(
        OurPlan plan, List<string> left, Func<Answer> theirs,
        Func<XDocument, (Answer Answer, XDocument? After)> oracle)
    {
        if (PlanChecks.Contradicts(plan))
        {
            return "orders contradict each other";
        }

        if (left.TrueForAll(theirs().Actions.Contains))
        {
            return $"the oracle leaves the same: {SortsOf(left)}";
        }

        var later = LaterThan(plan);
        if (PlanChecks.Left(later) is not { Count: > 0 } endless)
        {
            return $"nothing is left after further plans: {SortsOf(left)}";
        }

        var (first, after) = oracle(XDocument.Parse(CibXmlWriter.Write(later)));
        if (endless.TrueForAll(first.Actions.Contains))
        {
            return $"the oracle goes on in the same way: {SortsOf(endless)}";
        }

        var last = first;
        for (var further = 0; further < MostPlans && after is not null; further++)
        {
            (last, after) = oracle(after);
        }

        return last.Actions.Exists(PlanChecks.IsReal)
            ? $"the oracle does not end there either: {SortsOf(endless)}"
            : null;
    }

    /// <summary>Whether a few further plans leave nothing to do: what a plan brought up is looked at by the next one,
    /// and can be used by the one after that.</summary>
    public static bool IsDoneSoon(OurPlan plan) => PlanChecks.Left(LaterThan(plan)).Count == 0;

    // Where some further plans lead.
    private static Cib LaterThan(OurPlan plan)
    {
        var cib = plan.Result!.After;
        for (var further = 0; further < MostPlans; further++)
        {
            var next = PolicySimulation.Run(cib, new SimulationRequest { Now = Ours.Now, AppliesAllEffects = true });
            cib = next.After;
            if (next.Actions == 0)
            {
                break;
            }
        }

        return cib;
    }

    /// <summary>What is done after a plan, plan after plan.</summary>
    public static string Tell(OurPlan plan)
    {
        var text = new StringBuilder();
        var cib = plan.Result!.After;
        for (var further = 0; further < MostPlans; further++)
        {
            var next = PolicySimulation.Run(cib, Ours.Request);
            text.AppendLine(next.Summary);
            cib = next.After;
        }

        return text.ToString();
    }

    /// <summary>"monitor, start": what is done, once each.</summary>
    public static string SortsOf(List<string> actions) => string.Join(
        ", ", actions.Select(action => action.Split(' ')[1]).Distinct().Order(StringComparer.Ordinal));
}
