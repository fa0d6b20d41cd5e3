using Ha.InformationBase.Model;

namespace Ha.Simulation.Rehearsal;

/// <summary>Outage statistics for one kind of fault or one resource.</summary>
/// <param name="Name">The kind of fault, or the resource.</param>
/// <param name="Runs">The number of runs.</param>
/// <param name="Median">The median outage among the runs that recovered.</param>
/// <param name="Worst">The longest outage among the runs that recovered.</param>
/// <param name="WorstSeed">The seed of the run with that outage; -1 if no run recovered.</param>
/// <param name="Lost">The number of runs that did not recover.</param>
/// <param name="LostSeed">The lowest seed that did not recover; -1 if there is none.</param>
/// <param name="Why">The reasons for not recovering, most frequent first.</param>
public sealed record OutageSummary(
    string Name, int Runs, TimeSpan Median, TimeSpan Worst, int WorstSeed, int Lost, int LostSeed,
        ValueList<string> Why);

/// <summary>The effect of losing two particular nodes, one after the other.</summary>
/// <param name="First">The node that is lost first.</param>
/// <param name="Second">The node that is lost second.</param>
/// <param name="Worst">The longest outage among the runs that recovered.</param>
/// <param name="Down">The resources that stayed down in any run.</param>
/// <param name="Why">Why resources stayed down; empty if all runs recovered.</param>
/// <param name="Seed">A seed that reproduces the result.</param>
public sealed record SecondFailure(
    string First, string Second, TimeSpan Worst, ValueList<string> Down, string Why, int Seed);

/// <summary>The summary of many failure simulations of one configuration.</summary>
/// <param name="Subject">The configuration under test.</param>
/// <param name="Outcomes">All runs, ordered by seed.</param>
/// <param name="ByFault">Outages by kind of fault.</param>
/// <param name="ByResource">Outages by resource.</param>
/// <param name="SecondFailures">The effect of losing two nodes, for each ordered pair.</param>
/// <param name="Advice">The weak points of the configuration.</param>
public sealed record RehearsalReport(
    RehearsalSubject Subject, ValueList<RehearsalOutcome> Outcomes, ValueList<OutageSummary> ByFault,
    ValueList<OutageSummary> ByResource, ValueList<SecondFailure> SecondFailures, ValueList<Advice> Advice)
{
    /// <summary>Total simulated hours.</summary>
    public double Hours => Outcomes.Sum(outcome => outcome.Length.TotalHours);

    /// <summary>The resources that, in some run, were not running even before the fault.</summary>
    public ValueList<string> NeverRan =>
        Outcomes.SelectMany(outcome => outcome.NeverRan).Distinct(StringComparer.Ordinal).ToValueList();

    /// <summary>The runs that violated a safety invariant. These indicate a bug in the cluster manager, not in the
    /// configuration.</summary>
    public ValueList<RehearsalOutcome> Problems =>
        Outcomes.Where(outcome => outcome.Problem.Length > 0).ToValueList();

    /// <summary>The run that is most useful to show in a chart; null if there are no runs. A run that did not recover
    /// is preferred, especially one with a single fault. Otherwise it is the run with the longest outage.</summary>
    public RehearsalOutcome? WorstRun => Outcomes
        .OrderBy(outcome => outcome.IsRecovered)
        .ThenBy(outcome => outcome.Schedule.Fault is RehearsalFault.LoseTwo)
        .ThenByDescending(outcome => outcome.Worst)
        .ThenBy(outcome => outcome.Schedule.Seed)
        .FirstOrDefault();

    /// <summary>Summarizes the results of the runs.</summary>
    public static RehearsalReport Of(RehearsalSubject subject, ValueList<RehearsalOutcome> outcomes) => new(
        subject,
        outcomes,
        outcomes.GroupBy(outcome => outcome.Schedule.Fault).OrderBy(group => group.Key)
            .Select(group => Sum(RehearsalSchedule.NameOf(group.Key), [.. group.Select(outcome =>
                (outcome.Schedule.Seed, outcome.Worst, outcome.IsRecovered, outcome.Why))]))
            .ToValueList(),
        subject.Resources
            .Select(resource => Sum(resource.Name, [.. outcomes.SelectMany(outcome => outcome.Outages
                .Where(outage => outage.Resource == resource.Name
                    && (outage.Down > TimeSpan.Zero || !outage.IsRecovered))
                .Select(outage => (outcome.Schedule.Seed, outage.Down, outage.IsRecovered, Why(outage))))]))
            .Where(summary => summary.Runs > 0)
            .ToValueList(),
        SummarizeSecondFailures(outcomes),
        RehearsalAdvice.Of(subject, outcomes));

    private static ValueList<string> Why(ResourceOutage outage) => outage.Why.Length == 0 ? [] : [outage.Why];

    private static OutageSummary Sum(
        string name, IReadOnlyList<(int Seed, TimeSpan Down, bool IsRecovered, ValueList<string> Why)> runs)
    {
        var recovered = runs.Where(run => run.IsRecovered).OrderBy(run => run.Down).ThenBy(run => run.Seed).ToList();
        var lost = runs.Where(run => !run.IsRecovered).OrderBy(run => run.Seed).ToList();
        return new OutageSummary(
            name, runs.Count,
            recovered.Count == 0 ? TimeSpan.Zero : recovered[recovered.Count / 2].Down,
            recovered.Count == 0 ? TimeSpan.Zero : recovered[^1].Down,
            recovered.Count == 0 ? -1 : recovered[^1].Seed,
            lost.Count, lost.Count == 0 ? -1 : lost[0].Seed,
            lost.SelectMany(run => run.Why).GroupBy(why => why, StringComparer.Ordinal)
                .OrderByDescending(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal)
                .Select(group => group.Key).ToValueList());
    }

    private static ValueList<SecondFailure> SummarizeSecondFailures(ValueList<RehearsalOutcome> outcomes) => outcomes
        .Where(outcome => outcome.Schedule.Fault == RehearsalFault.LoseTwo && outcome.Schedule.Nodes.Count == 2)
        .GroupBy(outcome => (First: outcome.Schedule.Nodes[0], Second: outcome.Schedule.Nodes[1]))
        .OrderBy(pair => pair.Key.First, StringComparer.Ordinal)
        .ThenBy(pair => pair.Key.Second, StringComparer.Ordinal)
        .Select(pair =>
        {
            var lost = pair.FirstOrDefault(outcome => !outcome.IsRecovered);
            var worst = pair.Where(outcome => outcome.IsRecovered).OrderByDescending(outcome => outcome.Worst)
                .FirstOrDefault();
            return new SecondFailure(
                pair.Key.First, pair.Key.Second, worst?.Worst ?? TimeSpan.Zero,
                pair.SelectMany(outcome => outcome.Outages).Where(outage => !outage.IsRecovered)
                    .Select(outage => outage.Resource).Distinct(StringComparer.Ordinal).ToValueList(),
                lost is null ? "" : string.Join("; ", lost.Why), (lost ?? worst)!.Schedule.Seed);
        })
        .ToValueList();
}
