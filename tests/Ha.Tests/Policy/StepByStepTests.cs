using System.Xml.Linq;
using Ha.Benchmarks.Fuzz;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Tests.Scheduling;
using Ha.Tests.Tidy;
using Xunit.Abstractions;

namespace Ha.Tests.Policy;

/// <summary>A running cluster executes the operations of the one-shot graph, in an order that respects its edges, and
/// is then idle. Scheduling/differences.md lists the deliberate differences.</summary>
public sealed class StepByStepTests(ITestOutputHelper output)
{
    private const long Now = 1_800_000_000;
    private const int StatesPerSeed = 4;

    [Fact, Trait("Tier", "gate"), Requires(Need.RecordedCases)]
    public void Recorded_cases_run_as_planned()
    {
        var text = File.ReadAllText(Path.Combine(SourceTree.Root, "tests", "Ha.Tests", "Scheduling", "differences.md"));
        var known = text.Split("| why a running cluster differs |")[1].Split("\n\n")[0]
            .Split(['|', ',', '\n']).Select(word => word.Trim()).ToHashSet(StringComparer.Ordinal);
        AssertRunAsPlanned(
            from recorded in RecordedCase.All()
            where !known.Contains(recorded.Name)
            let cib = recorded.Read()
            select (recorded.Name, OneShotComparison.AsRecordedLive(cib), recorded.RequestFor(cib).Now),
            atLeast: 350);
    }

    [Fact, Trait("Tier", "gate")]
    public void Generated_cases_run_as_planned() => AssertRunAsPlanned(Generated(1, 30), atLeast: 110);

    [Fact, Trait("Tier", "full/sim")]
    public void Five_thousand_generated_cases_run_as_planned() =>
        AssertRunAsPlanned(Generated(31, 1300), atLeast: 5000);

    [Theory, Trait("Tier", "gate")]
    [InlineData(756, 2)]
    [InlineData(999, 3)]
    public void The_graph_that_restarts_a_promoted_instance_also_promotes_it(int seed, int state) =>
        AssertRunAsPlanned([Generated(seed, 1).ElementAt(state)], atLeast: 1);

    [Theory, Trait("Tier", "gate")]
    [InlineData(508, 0, 1910)]
    [InlineData(545, 1, 2059)]
    [InlineData(623, 3, 2373)]
    public void A_balanced_placement_settles_despite_frequent_aborts(int seed, int state, int abortSeed)
    {
        var cib = Generated(seed, 1).ElementAt(state).Cib;
        Assert.Null(new OneShotComparison(cib, Now).ProblemWithAborts(abortSeed, percent: 50));
        Assert.True(new SteppedCluster(cib, Now, abortSeed, abortPercent: 100).Run(limit: 300));
    }

    // Each seed gives a cluster at its first start, and then after rounds of random failures and changes.
    private static IEnumerable<(string Name, Cib Cib, long Now)> Generated(int first, int count)
    {
        for (var seed = first; seed < first + count; seed++)
        {
            var configuration = new RandomConfiguration(seed);
            var xml = configuration.Make();
            var events = new RandomEvents(new Random(seed + 1_000_000), configuration);
            for (var state = 0; state < StatesPerSeed; state++)
            {
                var cib = CibXmlReader.Read(xml.ToString(), "generated", new DiagnosticList())!;
                yield return ($"seed {seed}, state {state}", cib, Now);
                var after = PolicySimulation.Run(cib, new SimulationRequest { Now = Now, AppliesAllEffects = true })
                    .After;
                xml = XDocument.Parse(CibXmlWriter.Write(after));
                events.Happen(xml);
            }
        }
    }

    // The one-shot graph has Pacemaker's defaults, which a running cluster has only after an import.
    private static Cib AsImported(Cib cib) => cib with
    {
        Configuration = cib.Configuration with
        {
            ResourceDefaults = cib.Configuration.ResourceDefaults.Add(
                AttributeSet.Of("of-import", [new NameValue("keep-retrying", "false")])),
        },
    };

    private void AssertRunAsPlanned(IEnumerable<(string Name, Cib Cib, long Now)> cases, int atLeast)
    {
        var (count, replanned, differences) = (0, 0, new List<string>());
        foreach (var (name, cib, now) in cases.Where(one => OneShotComparison.IsSupported(one.Cib, one.Now)))
        {
            var comparison = new OneShotComparison(AsImported(cib), now);
            (count, replanned) = (count + 1, replanned + (comparison.IsReplanned ? 1 : 0));
            var difference = Enumerable.Range(0, 3).Select(comparison.DifferenceOf).FirstOrDefault(
                text => text is not null)
                ?? (comparison.ProblemWithAborts(count + 1, cib.Status.Nodes.Count > 5 ? 10 : 50) is { } problem
                    ? $"with aborts, {problem}" : null);
            if (difference is not null)
            {
                differences.Add($"{name}: {difference}");
            }
        }

        output.WriteLine($"{count} cases, of which {replanned} are planned again on purpose");
        Assert.True(differences.Count == 0, $"The differences are:\n{string.Join('\n', differences)}");
        Assert.True(count >= atLeast, $"only {count} cases are supported");
    }
}
