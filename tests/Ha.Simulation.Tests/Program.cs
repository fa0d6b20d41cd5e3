using System.Diagnostics;
using Ha.Simulation.Faults;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Runs seeds outside of the test runner, by hand: seeds FIRST COUNT, departures FIRST COUNT (those alone in
/// which programs are stopped and started in order), embedded FIRST COUNT (those alone that the embedded engine
/// carries), watchdogs FIRST COUNT (without any fencing device), lives FIRST COUNT HOURS, story SEED LINES [HOURS]
/// [embedded|corosync].</summary>
internal static class Program
{
    private const int LivesOfLine = 10;
    private const int SeedsOfLine = 100;

    private static int Main(string[] arguments)
    {
        if (arguments is ["story", var told, var lines, .. var more])
        {
            var length = TimeSpan.FromHours(more is [_, ..] && int.TryParse(more[0], null, out var hours) ? hours : 0);
            bool? isEmbedded = more.Contains("embedded") ? true : more.Contains("corosync") ? false : null;
            var run = new SeedRun(
                int.Parse(told, null), null, more.Contains("routers") ? Scenario.WithRouters : null, duration: length,
                isEmbedded: isEmbedded).Run();
            Console.WriteLine(run.Explain(int.Parse(lines, null)));
            return 0;
        }

        if (arguments is ["incident", var incident, .. var shown])
        {
            Console.WriteLine(
                AvailabilityTests.Run(int.Parse(incident, null), shown is [var last] ? int.Parse(last, null) : 60));
            return 0;
        }

        if (arguments is ["incidents", var start, var seeds])
        {
            return RunIncidents(int.Parse(start, null), int.Parse(seeds, null));
        }

        if (arguments is ["changes", var firstRun, var runCount, .. var tail])
        {
            return OperatorSeedTests.Print(
                int.Parse(firstRun, null), int.Parse(runCount, null), tail is [var one] ? int.Parse(one, null) : 0);
        }

        if (arguments is ["witnesses", var firstSeed, var seedCount])
        {
            return WitnessSeedTests.Print(int.Parse(firstSeed, null), int.Parse(seedCount, null));
        }

        if (arguments is ["storage", var storageSeed, var storageCount, .. var storageLines])
        {
            return StorageSeedTests.Print(
                int.Parse(storageSeed, null), int.Parse(storageCount, null),
                storageLines is [var n] ? int.Parse(n, null) : 0);
        }

        if (arguments is ["clients", var clientSeed, var clientCount, var clientLines])
        {
            return ClientSeedTests.Print(
                int.Parse(clientSeed, null), int.Parse(clientCount, null), int.Parse(clientLines, null));
        }

        if (arguments is ["pairs" or "networks", var pairSeed, var pairCount, var pairLines])
        {
            Func<int, int, int, int> print = arguments[0] == "pairs" ? PairSeedTests.Print : NetworkSeedTests.Print;
            return print(int.Parse(pairSeed, null), int.Parse(pairCount, null), int.Parse(pairLines, null));
        }

        if (arguments is ["stores", var storeSeed, var storeCount, var storeLines])
        {
            return StoreSeedTests.Print(
                int.Parse(storeSeed, null), int.Parse(storeCount, null), int.Parse(storeLines, null));
        }

        if (arguments is ["watchdogs", var dog, var dogs])
        {
            return WatchdogSeedTests.Print(int.Parse(dog, null), int.Parse(dogs, null));
        }

        if (arguments is ["traces", var kind, var traceSeed, var traceCount])
        {
            return SeedTraces.Print(kind, int.Parse(traceSeed, null), int.Parse(traceCount, null));
        }

        if (arguments is ["rehearse", var file, var runs])
        {
            var began = Stopwatch.StartNew();
            var subject = RehearsalTests.Subject(name: file);
            var report = Rehearsal.RehearsalBatch.Run(
                subject, Rehearsal.RehearsalSchedule.KindsFor(subject), int.Parse(runs, null));
            Console.WriteLine(string.Join('\n', report.ByFault.Select(line => line.ToString())
                .Concat(report.ByResource.Select(line => line.ToString()))
                .Concat(report.SecondFailures.Select(line => line.ToString()))
                .Concat(report.Advice.Select(line => line.ToString()))
                .Concat(report.Problems.Select(line => line.ToString()))));
            Console.WriteLine($"{report.Hours:0.0} hours in {began.Elapsed.TotalSeconds:0.0} s");
            return 0;
        }

        if (arguments is not ["seeds" or "departures" or "pauses" or "embedded" or "lives", var from, var count, .. var rest])
        {
            Console.Error.WriteLine(
                "usage: seeds|departures|pauses|embedded FIRST COUNT, or lives FIRST COUNT HOURS, "
                + "or story SEED LINES [HOURS] [embedded|corosync] [routers]");
            return 64;
        }

        var life = arguments[0] == "lives" ? TimeSpan.FromHours(int.Parse(rest[0], null)) : default;
        return Run(
            int.Parse(from, null), int.Parse(count, null), life,
            arguments[0] switch
            {
                "departures" => FaultSchedule.IsShutdownSeed,
                "pauses" => PauseSchedule.IsPauseSeed,
                "embedded" => seed => Knobs.Of(new SeedStreams(seed).Of("knobs")).IsEmbedded,
                _ => null,
            });
    }

    private static int RunIncidents(int from, int count)
    {
        var total = 0;
        for (var first = from; first < from + count; first += SeedsOfLine)
        {
            var seeds = Math.Min(SeedsOfLine, from + count - first);
            var problems = AvailabilityTests.Problems(first, seeds);
            total += problems.Count;
            Console.WriteLine(string.Join('\n', problems.Append($"{first + seeds - from} seeds, {total} problems")));
        }

        return total == 0 ? 0 : 1;
    }

    // Prints the totals from time to time, because a long run may be interrupted.
    private static int Run(int from, int count, TimeSpan life, Func<int, bool>? isWanted)
    {
        var watch = Stopwatch.StartNew();
        var step = life == default ? SeedsOfLine : LivesOfLine;
        var all = SeedBatch.None;
        for (var first = from; first < from + count; first += step)
        {
            var (seeds, used) = (all.Seeds, Environment.CpuUsage.TotalTime);
            all = all.Combine(SeedBatch.Run(
                first, Math.Min(step, from + count - first), maxProblems: 1000,
                onProblem: run => Console.WriteLine($"seed {run.Seed}: {run.Problem}"), life, default, isWanted));
            var each = (Environment.CpuUsage.TotalTime - used).TotalMilliseconds / Math.Max(1, all.Seeds - seeds);
            Console.WriteLine(
                $"{all} in {watch.Elapsed.TotalSeconds:0.0} s; the last {all.Seeds - seeds} took {each:0} ms of processor time each");
        }

        return all.Problems.IsEmpty ? 0 : 1;
    }
}
