using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Model;

namespace Ha.Benchmarks.Fuzz;

/// <summary>Differences whose cause is known: the engine, asked once more with all rules of 2.1.5, gives the oracle's
/// answer to the last line. Each rule is a row of tests/Ha.Tests/Scheduling/differences.md.</summary>
internal static class Explanation
{
    /// <summary>All rules of 2.1.5 that are not those of today.</summary>
    public static EarlierRules All { get; } =
        Enum.GetValues<EarlierRules>().Aggregate((one, other) => one | other);

    /// <summary>Which of the rules it takes for the oracle's answer, no more of them than that; to be asked only where
    /// all of them give it.</summary>
    public static EarlierRules NeededFor(Cib cib, Answer theirs)
    {
        var rules = All;
        foreach (var rule in Enum.GetValues<EarlierRules>())
        {
            if (Difference.Between(Ask(cib, rules & ~rule), theirs) is null)
            {
                rules &= ~rule;
            }
        }

        return rules;
    }

    /// <summary>Our plan by rules of an earlier Pacemaker.</summary>
    public static Answer Ask(Cib cib, EarlierRules earlier)
    {
        var result = EarlierPacemaker.By(
            earlier, () => PolicySimulation.Run(cib, new SimulationRequest { Now = Ours.Now, WithGraph = true }));
        return Answer.Of(result.Graph, result.Summary);
    }

    /// <summary>Scores and summary by rules of an earlier Pacemaker, for a person who compares.</summary>
    public static string Tell(Cib cib, EarlierRules earlier)
    {
        var result = EarlierPacemaker.By(
            earlier, () => PolicySimulation.Run(cib, new SimulationRequest { Now = Ours.Now, WithScores = true }));
        return result.Scores + result.Summary;
    }
}
