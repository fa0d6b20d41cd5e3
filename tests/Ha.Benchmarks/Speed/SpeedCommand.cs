using System.Globalization;
using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Benchmarks.Speed;

/// <summary>How long planning takes, ours and the installed `crm_simulate` in turn in one run. Both are CPU seconds,
/// medians of the pairs. Theirs is a whole process: start, reading the XML, planning, summary and graph as files. Ours
/// is given twice: the same for a whole process of `ha simulate`, and for one plan in this process, without the start
/// of a runtime.</summary>
internal static class SpeedCommand
{
    // What is compiled on the way is compiled well after so many plans.
    private const int WarmingPlans = 40;
    private const double WarmingSeconds = 4;

    // One alone may be the one in which the runtime collects what all of them left behind.
    private const int PlansEachPair = 5;

    // The first one after minutes of another program finds its memory in pieces, and takes half as long again.
    private const int StartsEachPair = 5;

    private static readonly (int Nodes, int Primitives)[] s_sizes =
        [(3, 20), (16, 250), (32, 500), (32, 1000), (32, 2000)];

    public static int Run(string[] arguments)
    {
        var programs = new SpeedPrograms(
            Text(arguments, "--program"),
            int.Parse(Text(arguments, "--runs") ?? "3", CultureInfo.InvariantCulture),
            int.Parse(Text(arguments, "--patience") ?? "300", CultureInfo.InvariantCulture));
        var largest = int.Parse(Text(arguments, "--up-to") ?? "2000", CultureInfo.InvariantCulture);
        var smallest = int.Parse(Text(arguments, "--from") ?? "0", CultureInfo.InvariantCulture);
        var folder = Directory.CreateTempSubdirectory("ha-speed").FullName;
        Console.WriteLine("CPU seconds, medians of pairs; with reading the XML and writing the graph unless it says so");
        Console.WriteLine("nodes x rsc  state       actions | crm_simulate s MB | ha s, ratio, MB | "
            + "warm: read, plan, graph, ratio (ratio of the plan alone)");
        foreach (var (nodes, primitives) in s_sizes)
        {
            if (primitives > largest || primitives < smallest)
            {
                continue;
            }

            var fresh = LargeCluster.Make(nodes, primitives, seed: 1);
            var steady = Settle(fresh);
            foreach (var (state, document) in new[]
                { ("first start", fresh), ("steady", steady), ("node failed", LargeCluster.Fail(steady, nodes / 2)) })
            {
                if (Text(arguments, "--write") is { } into)
                {
                    document.Save(Path.Combine(into, $"{nodes}x{primitives}-{state.Replace(' ', '-')}.xml"));
                    continue;
                }

                Measure($"{nodes} x {primitives}", state, document, folder, programs);
                if (arguments.Contains("--stages"))
                {
                    WriteStages(Path.Combine(folder, "cib.xml"));
                }
            }
        }

        Directory.Delete(folder, recursive: true);
        return 0;
    }

    private static string? Text(string[] arguments, string name)
    {
        var at = Array.IndexOf(arguments, name);
        return at >= 0 && at + 1 < arguments.Length ? arguments[at + 1] : null;
    }

    // Plans and carries out on paper until nothing is left.
    private static XDocument Settle(XDocument fresh)
    {
        var cib = CibXmlReader.Read(fresh.ToString(), "cib.xml", new DiagnosticList())!;
        for (var round = 0; round < 4; round++)
        {
            var result = PolicySimulation.Run(cib, new SimulationRequest { Now = WarmPlan.Now });
            if (result.Actions == 0)
            {
                break;
            }

            cib = result.After;
        }

        return XDocument.Parse(CibXmlWriter.Write(cib));
    }

    private static void Measure(string size, string state, XDocument document, string folder, SpeedPrograms programs)
    {
        var path = Path.Combine(folder, "cib.xml");
        document.Save(path);
        var xml = File.ReadAllBytes(path);
        var warmingEndsAt = CpuClock.ThreadSeconds() + WarmingSeconds;
        for (var number = 0; number < WarmingPlans && CpuClock.ThreadSeconds() < warmingEndsAt; number++)
        {
            WarmPlan.Take(xml);
        }

        List<ProcessCost> theirs = [], ours = [];
        List<WarmPlan> warm = [];
        string[] asked = [path, "-R", "-G", path + ".graph", "--summary", path + ".txt"];
        string[] askedThere = ["-x", path, "-R", "-Q", "-G", path + ".graph"];
        double MegabytesOf(string? program, string[] words) => program is null
            ? double.NaN : CpuClock.MegabytesOf(program, words, folder, programs.PatienceSeconds);
        var (theirSize, ourSize) = (
            MegabytesOf("crm_simulate", askedThere), MegabytesOf(programs.Program, ["simulate", .. asked]));
        for (var run = 0; run < programs.Runs; run++)
        {
            // What did not end once need not show it again.
            if (theirs.TrueForAll(cost => cost.IsWhole))
            {
                theirs.Add(CpuClock.OfProcess("crm_simulate", askedThere, folder, programs.PatienceSeconds));
            }

            for (var start = 0; programs.Program is { } program && start < StartsEachPair; start++)
            {
                ours.Add(CpuClock.OfProcess(program, ["simulate", .. asked], folder, programs.PatienceSeconds));
            }

            for (var plan = 0; plan < PlansEachPair; plan++)
            {
                warm.Add(WarmPlan.Take(xml));
            }
        }

        var their = Statistics.Median(theirs.Select(cost => cost.Seconds));
        var total = Statistics.Median(warm.Select(plan => plan.Total));
        var planning = Statistics.Median(warm.Select(plan => plan.Plan));
        var bound = theirs.TrueForAll(cost => cost.IsWhole) ? "" : ">";
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{size,-12} {state,-11} {warm[0].Actions,7} | {bound + their.ToString("F2", null),9} "
                + $"{theirSize,4:F0} | "
                + $"{Columns(ours, their, ourSize)} | {Statistics.Median(warm.Select(plan => plan.Read)),7:F4} {planning,6:F4} "
                + $"{Statistics.Median(warm.Select(plan => plan.Graph)),6:F4} {their / total,6:F0}x "
                + $"({their / planning:F0}x)"));
    }

    private static string Columns(List<ProcessCost> costs, double their, double megabytes)
    {
        if (costs.Count == 0)
        {
            return "-";
        }

        var seconds = Statistics.Median(costs.Select(cost => cost.Seconds));
        return string.Create(CultureInfo.InvariantCulture,
            $"{seconds,6:F3} {their / seconds,6:F1}x {megabytes,4:F0}");
    }

    private static void WriteStages(string path)
    {
        const int Runs = 15;
        var parts = WarmPlan.Stages(File.ReadAllBytes(path), Runs)
            .Select(part => string.Create(CultureInfo.InvariantCulture, $"{part.Stage} {part.Milliseconds:F2}"));
        Console.WriteLine($"    ms: {string.Join(", ", parts)}");
    }
}

/// <summary>What is measured, and how often.</summary>
/// <param name="Program">Path of `ha`; null to leave it out.</param>
/// <param name="Runs">How many pairs.</param>
/// <param name="PatienceSeconds">How long one process may take, by the clock.</param>
internal sealed record SpeedPrograms(string? Program, int Runs, int PatienceSeconds);
