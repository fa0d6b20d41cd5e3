using System.Globalization;
using System.Xml.Linq;
using Ha.Policy.Scheduling.Model;

namespace Ha.Benchmarks.Fuzz;

/// <summary>Random clusters, our answer against that of the installed `crm_simulate`. A seed is a story: a cluster
/// starts, and a few times something happens to it; each plan on the way is one comparison.</summary>
internal static class FuzzCommand
{
    private const int Steps = 4;
    private const int ShrinkCallLimit = 400;
    private const int TellEvery = 100;

    public static int Run(string[] arguments)
    {
        var first = Number(arguments, "--first", 1);
        var count = Number(arguments, "--count", 100);
        var folder = Text(arguments, "--out") ?? Directory.CreateTempSubdirectory("ha-fuzz").FullName;
        var isShrinking = arguments.Contains("--shrink");
        var isTelling = arguments.Contains("--tell");
        var kinds = KindsOf(arguments);
        Directory.CreateDirectory(folder);
        var tally = new Tally();
        var oracle = new Oracle(folder);
        if (Text(arguments, "--endless") is { } endless)
        {
            var small = Shrinker.Shrink(XDocument.Load(endless), IsEndless, ShrinkCallLimit * 5);
            small.Save(endless + ".small");
            Console.Write(Settling.Tell(Ours.Plan(small)));
            return 0;
        }

        if (Text(arguments, "--file") is { } file)
        {
            var earlier = Text(arguments, "--rules") is { } names ? Enum.Parse<EarlierRules>(names) : Explanation.All;
            return One(file, oracle, isShrinking ? Text(arguments, "--keep") ?? "" : null, isTelling ? earlier : null);
        }

        if (Text(arguments, "--again") is { } kept)
        {
            return Again(kept, oracle);
        }

        for (var seed = first; seed < first + count; seed++)
        {
            Story(seed, oracle, folder, isShrinking, isTelling, tally, kinds);
            if (isTelling && (seed - first) % TellEvery == TellEvery - 1)
            {
                Console.Write(tally.ToString());
            }
        }

        Console.Write(tally.ToString());
        return tally.IsGood ? 0 : 1;
    }

    private static int Number(string[] arguments, string name, int otherwise) =>
        int.TryParse(Text(arguments, name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : otherwise;

    private static string? Text(string[] arguments, string name)
    {
        var at = Array.IndexOf(arguments, name);
        return at >= 0 && at + 1 < arguments.Length ? arguments[at + 1] : null;
    }

    // Told are our scores and our plan by rules of 2.1.5: by all of them, or by those named (--rules A,B).
    // Made smaller is the cluster as long as some line that differs has the text to be kept.
    private static int One(string path, Oracle oracle, string? kept, EarlierRules? told)
    {
        var cib = XDocument.Load(path);
        if (told is { } earlier)
        {
            return Told(path, cib, oracle, kept, earlier);
        }

        var difference = DifferenceOf(oracle, cib);
        if (difference is null)
        {
            return Broken(path, cib, isShrinking: kept is not null);
        }

        if (kept is not null)
        {
            cib = Shrink(cib, difference, oracle, kept);
            cib.Save(path + ".small");
            difference = DifferenceOf(oracle, cib) ?? difference;
        }

        Console.Write(difference.Whole());
        return 1;
    }

    private static int Told(string path, XDocument cib, Oracle oracle, string? kept, EarlierRules earlier)
    {
        Difference? By(XDocument cib) => Ours.Read(cib) is { } known && oracle.Ask(cib) is { After: not null } theirs
            ? Difference.Between(Explanation.Ask(known, earlier), theirs.Answer)
            : null;
        var difference = By(cib);
        if (kept is not null && difference is not null)
        {
            cib = Shrinker.Shrink(
                cib, smaller => By(smaller) is { } smallest && smallest.IsOfSort(difference)
                    && smallest.Whole().Contains(kept, StringComparison.Ordinal),
                ShrinkCallLimit * 5);
            cib.Save(path + ".small");
            difference = By(cib);
        }

        Console.Write(Explanation.Tell(Ours.Read(cib)!, earlier));
        Console.WriteLine($"With these rules of 2.1.5: {difference?.Whole() ?? "equal"}");
        return difference is null ? 0 : 1;
    }

    // Where nothing differs: what does not hold of our plan alone. The cluster is made smaller as long as that is of
    // the same sort (its first two words).
    private static int Broken(string path, XDocument cib, bool isShrinking)
    {
        static string? FaultOf(XDocument cib) => PlanChecks.Fault(cib, Ours.Plan(cib));
        if (FaultOf(cib) is not { } fault)
        {
            Console.WriteLine("equal, or refused by the oracle");
            return 0;
        }

        if (isShrinking)
        {
            var sort = string.Join(' ', fault.Split(' ').Take(2));
            cib = Shrinker.Shrink(
                cib, smaller => FaultOf(smaller)?.StartsWith(sort, StringComparison.Ordinal) is true,
                ShrinkCallLimit * 5);
            cib.Save(path + ".small");
        }

        Console.WriteLine(FaultOf(cib));
        return 1;
    }

    // The clusters that an earlier run kept, judged by what the engine is now.
    private static int Again(string kept, Oracle oracle)
    {
        var tally = new Tally();
        foreach (var path in Directory.GetFiles(kept, "seed-*.xml").Order(StringComparer.Ordinal))
        {
            var cib = XDocument.Load(path);
            var (theirs, after) = oracle.Ask(cib, isKnownValid: true);
            if (theirs.Error.Length > 0 && after is null)
            {
                continue;
            }

            var plan = Ours.Plan(cib);
            tally.Add(plan);
            var difference = Compare(theirs, plan, tally, out _)?.ToString();
            if ((difference ?? Check(cib, plan, theirs, after, oracle, tally)) is { } what)
            {
                Console.WriteLine($"{Path.GetFileNameWithoutExtension(path)}: {what}");
            }
        }

        Console.Write(tally.ToString());
        return tally.IsGood ? 0 : 1;
    }

    // However often it is planned, and the plan carried out, something is left to do.
    private static bool IsEndless(XDocument cib) =>
        Ours.Plan(cib) is { Result: not null } plan && !PlanChecks.Contradicts(plan) && !Settling.IsDoneSoon(plan);

    private static XDocument Shrink(XDocument cib, Difference difference, Oracle oracle, string kept = "") =>
        Shrinker.Shrink(cib, smaller => DifferenceOf(oracle, smaller, isQuick: true) is { } smallest
            && smallest.IsOfSort(difference) && smallest.Whole().Contains(kept, StringComparison.Ordinal),
            ShrinkCallLimit);

    // --kind a,b: these and no other of the rarer features; --plain: none; else each seed draws its own.
    private static string[]? KindsOf(string[] arguments) =>
        arguments.Contains("--plain") ? null : Text(arguments, "--kind")?.Split(',') ?? [];

    private static void Story(
        int seed, Oracle oracle, string folder, bool isShrinking, bool isTelling, Tally tally, string[]? kinds)
    {
        var configuration = new RandomConfiguration(seed);
        var cib = configuration.Make();
        var extras = kinds is null ? null : new RandomExtras(seed, cib, kinds);
        extras?.Add();
        var events = new RandomEvents(new Random(seed + 1_000_000), configuration);
        for (var step = 0; step < Steps; step++)
        {
            var (theirs, after) = oracle.Ask(cib, isKnownValid: step > 0);
            if (theirs.Error.Length > 0 && after is null)
            {
                tally.Refused++;
                return;
            }

            var plan = Ours.Plan(cib);
            tally.Add(plan);
            var path = Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"seed-{seed}-{step}.xml"));
            if (Compare(theirs, plan, tally, out var left) is { } difference)
            {
                cib.Save(path);
                Console.WriteLine($"seed {seed} step {step}: {difference}");
                if (isShrinking)
                {
                    Shrink(cib, difference, oracle).Save(path);
                }
            }
            else if (isTelling && Tell(theirs, plan, left, tally) is { } told)
            {
                cib.Save(path);
                Console.WriteLine($"seed {seed} step {step}: {told}");
            }

            if (Check(cib, plan, theirs, after, oracle, tally) is { } fault)
            {
                cib.Save(path);
                Console.WriteLine($"seed {seed} step {step}: {fault}");
            }

            if (after is null)
            {
                return;
            }

            cib = after;
            events.Happen(cib);
            extras?.Happen(cib);
        }
    }

    private static Difference? DifferenceOf(Oracle oracle, XDocument cib, bool isQuick = false)
    {
        var (theirs, after) = oracle.Ask(cib);
        return theirs.Error.Length > 0 && after is null
            ? null
            : Compare(theirs, Ours.Plan(cib), new Tally(), out _, isQuick);
    }

    // What differs by the rules of today and by those of 2.1.5; what is left by those alone comes out, too.
    private static Difference? Compare(
        Answer theirs, OurPlan plan, Tally tally, out Difference? left, bool isQuick = false)
    {
        tally.Compared++;
        if (theirs.Error.Length > 0)
        {
            tally.TheirErrors++;
        }

        var ours = plan.Answer;
        var isSameActions = ours.Actions.SequenceEqual(theirs.Actions);
        var isSameStatus = ours.Revised.SequenceEqual(theirs.Revised);
        tally.Level2 += isSameActions ? 1 : 0;
        tally.Level1 += isSameStatus ? 1 : 0;
        tally.Equal += isSameActions && isSameStatus ? 1 : 0;
        var difference = Difference.Between(ours, theirs);
        left = plan.Cib is { } cib && (difference is not null || !isQuick)
            ? Difference.Between(Explanation.Ask(cib, Explanation.All), theirs)
            : difference;
        tally.EqualByEarlier += left is null ? 1 : 0;
        tally.Different += left is not null && difference is not null ? 1 : 0;
        return left is null ? null : difference;
    }

    // What differs by the rules of today or by those of 2.1.5, but not by both.
    private static string? Tell(Answer theirs, OurPlan plan, Difference? left, Tally tally)
    {
        if (left is not null || plan.Cib is null || Difference.Between(plan.Answer, theirs) is null)
        {
            return left is null ? null : $"not by the rules of 2.1.5: {left}";
        }

        var rules = Explanation.NeededFor(plan.Cib, theirs).ToString();
        Tally.Count(tally.Explained, rules);
        return $"by the rules of 2.1.5: {rules}";
    }

    // What must hold of ours alone, and what is left to do after it.
    private static string? Check(
        XDocument cib, OurPlan plan, Answer theirs, XDocument? after, Oracle oracle, Tally tally)
    {
        if (PlanChecks.Fault(cib, plan) is { } fault)
        {
            tally.Broken++;
            return fault;
        }

        if (PlanChecks.Left(plan.Result!.After) is not { Count: > 0 } left)
        {
            return null;
        }

        Answer Again() => after is null ? theirs : oracle.Ask(after, isKnownValid: true).Answer;
        if (Settling.Reason(plan, left, Again, cib => oracle.Ask(cib, isKnownValid: true)) is { } reason)
        {
            Tally.Count(tally.Left, reason);
            return null;
        }

        tally.Unsettled++;
        return $"left to do: {string.Join("; ", left.Take(6))}";
    }
}
