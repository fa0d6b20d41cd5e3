namespace Ha.Simulation.Tests;

/// <summary>Changes to running resources, combined with maintenance mode, migrations and daemon restarts; see
/// <see cref="OperatorRun"/>.</summary>
[Collection("one world at a time")]
public sealed class OperatorSeedTests
{
    private const int StepsPerSeed = 12;

    private static readonly string[] s_kinds =
    [
        "identity ID", "identity ID", "level ID", "level vm", "agent ID", "remove ID", "add ID", "add vm fs app db web",
        "rule web", "pause all", "pause all", "resume all", "resume all", "pause TOP", "resume TOP", "stop TOP", "start TOP",
        "move TOP", "move vm", "move vm", "cleanup TOP", "drain NODE", "restart NODE", "restart ID", "kill NODE",
        "switchover", "pause NODE", "resume NODE", "pause TOP?", "resume TOP?", "bounce TOP", "shutdown NODE", "reset NODE",
        "carry", "clone",
    ];

    [Theory]
    [InlineData("pause all, remove web, restart web", "stop web")]
    [InlineData("pause all, remove web, upgrade web", "stop web")]
    [InlineData("pause all, remove web, restart web, wait 100, kill web, settle, restart web", "stop web")]
    [InlineData("pause all, remove fs app, settle, cleanup vm", "stop app, stop fs")]
    [InlineData("pause all, remove db, restart n1, restart n2, restart n3", "demote db, stop db, stop db, stop db")]
    [InlineData("rule web, wait 20000", "stop web, start web")]
    [InlineData("pause all, rule web, wait 20000, restart web", "stop web, start web")]
    [InlineData("pause all, identity web, upgrade web", "stop web, start web")]
    [InlineData("pause all, identity web, cleanup web", "stop web, start web")]
    [InlineData("pause all, agent web, restart web, kill web", "stop web, start web")]
    [InlineData("pause all, identity web, identity web, identity web, identity web, identity web, identity web", "stop web, start web")]
    [InlineData("pause all, level vm, restart vm", "reload-agent vm")]
    [InlineData("pause all, identity vm, move vm", "stop vm, start vm")]
    [InlineData("move vm, wait 20, identity vm", "migrate_to vm, migrate_from vm, stop vm, stop vm, start vm")]
    [InlineData("move vm, wait 20, level vm", "migrate_to vm, migrate_from vm, stop vm, reload-agent vm")]
    [InlineData("move vm, wait 20, pause all, settle, level vm", "migrate_to vm, reload-agent vm")]
    [InlineData("move vm, wait 20, pause all, settle, identity vm, restart vm", "migrate_to vm, stop vm, start vm")]
    [InlineData("move vm, wait 20, pause all, settle, remove vm", "migrate_to vm, stop vm")]
    [InlineData("pause vm?, identity vm, wait 70000", "stop vm, start vm")]
    [InlineData("move vm, wait 20, agent vm", "migrate_to vm, migrate_from vm, stop vm, stop vm, start vm")]
    [InlineData("pause all, switchover", "")]
    [InlineData("pause all, switchover, level db", "reload-agent db, reload-agent db, reload-agent db")]
    public void A_running_resource_gets_exactly_the_calls_that_a_change_needs(string steps, string calls)
    {
        using var run = new OperatorRun();
        run.Calls.Clear();
        run.Do($"{steps}, settle");
        run.Finish();
        Assert.Equal(calls, string.Join(", ", run.Calls));
    }

    [Theory]
    [InlineData("identity", "stop vm, start vm")]
    [InlineData("agent", "stop vm, start vm")]
    [InlineData("level", "migrate_to vm, migrate_from vm, stop vm, reload-agent vm")]
    public void A_change_that_coincides_with_a_drain_is_applied_to_a_guest(string change, string calls)
    {
        using var run = new OperatorRun();
        run.Calls.Clear();
        run.Do($"pause all, {change} vm, drain vm");
        run.Finish();
        Assert.Equal(calls, string.Join(", ", run.Calls.Where(call => call.EndsWith(" vm", StringComparison.Ordinal))));
    }

    [Fact]
    public void The_agent_of_a_clone_changes_while_one_of_its_instances_is_stopped()
    {
        using var run = new OperatorRun(seed: 3);
        run.Do("drain n1, settle");
        run.Calls.Clear();
        run.Do("agent db");
        run.Finish();

        // With this seed, the group depends on the promoted instance.
        Assert.Equal(
            "stop app, stop fs, demote db, stop db, stop db, start db, start db, promote db, start fs, start app",
            string.Join(", ", run.Calls));
    }

    // 183: a cleanup of the promotable clone. 317: a reloadable change during a migration. 238: the same after
    // maintenance mode has interrupted the migration.
    [Theory]
    [InlineData(183)]
    [InlineData(238)]
    [InlineData(317)]
    public void A_seed_with_a_rare_order_of_results_stops_nothing_needlessly(int seed) =>
        Assert.Null(ProblemOf(seed, 50));

    [Fact]
    public void Random_changes_stop_nothing_needlessly_and_forget_nothing() => Assert.Empty(Problems(1, 30, 50));

    [Fact, Trait("Tier", "full/sim")]
    public void Many_random_changes_stop_nothing_needlessly_and_forget_nothing() => Assert.Empty(Problems(31, 470, 50));

    /// <summary>Prints the seeds that fail, each with the given number of lines from its timeline.</summary>
    internal static int Print(int first, int count, int lines)
    {
        var problems = 0;
        foreach (var problem in Problems(first, count, lines))
        {
            Console.WriteLine(problem);
            problems++;
        }

        Console.WriteLine($"{count} seeds, {problems} problems");
        return problems == 0 ? 0 : 1;
    }

    private static IEnumerable<string> Problems(int first, int count, int lines) =>
        Enumerable.Range(first, count).Select(seed => ProblemOf(seed, lines)).OfType<string>();

    private static string? ProblemOf(int seed, int lines)
    {
        var random = new Random(seed);
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        using var run = new OperatorRun(seed);
        run.Scene.Lines = lines;
        try
        {
            for (var step = 0; step < StepsPerSeed; step++)
            {
                run.Do(string.Join(' ', Any(s_kinds).Split(' ').Select(word => word switch
                {
                    "ID" => Any("vm", "vm", "fs", "app", "db", "web"),
                    "TOP" => Any("vm", "g", "ms", "web"),
                    "TOP?" => Any("vm?", "g?", "ms?", "web?"),
                    "NODE" => Any("n1", "n2", "n3"),
                    _ => word,
                })));
                run.Do(Any("settle", "settle", $"wait {random.Next(50)}", $"wait {random.Next(400)}", $"wait {random.Next(2000)}"));
            }

            run.Finish();
            return null;
        }
        catch (Xunit.Sdk.XunitException e)
        {
            var planned = Policy.PolicyEngine.Plan(run.Scene.Cib, run.Scene.Now).Graph.Actions
                .Select(action => $"{action.Key} {action.Node} {action.Reason} {action.Hold}".TrimEnd());
            return $"seed {seed}: {string.Join(", ", run.Steps)}\n{e.Message}\nThe plan: {string.Join("; ", planned)}";
        }
    }
}
