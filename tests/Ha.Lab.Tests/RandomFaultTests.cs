namespace Ha.Lab.Tests;

/// <summary>Random, overlapping faults on Debian hosts at default settings, judged from outside.</summary>
/// <remarks>Together, the seeds draw every fault; tests/runner_tests/test_random_faults.py checks that.</remarks>
[Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/random")]
public sealed class RandomFaultTests
{
    // Few drawn rounds of a database have a dead host: with a second fault, it can be right to wait for it.
    private const string DeadPrimary = "0:dead:a:0";

    [Fact]
    public void A_pair_survives_random_faults() => Survive("pair", seed: 48, rounds: 5);

    [Fact]
    public void A_pair_without_fencing_survives_random_faults() =>
        Survive("unfenced", seed: 48, rounds: 4, "0:oneway:ab:25");

    // The checkers know the exact result of each of these steps only when it is alone in its round.
    [Fact]
    public void Three_hosts_survive_random_faults() =>
        Survive("trio", seed: 95, rounds: 4, "0:kill:a:0", "0:drain:a:5", "0:move:a:0", "0:kill-daemon:a:0");

    [Fact]
    public void Postgres_survives_random_faults() => Survive("pg", seed: 115, rounds: 5, DeadPrimary);

    [Fact]
    public void Postgres_with_a_witness_survives_random_faults() =>
        Survive("pg-witness", seed: 56, rounds: 5, DeadPrimary);

    // The first round begins before the kernel has written the replicas' new copies back by itself.
    [Fact]
    public void Mariadb_survives_random_faults() =>
        Survive("mariadb", seed: 48, rounds: 5, "0:blackout:abc:2", DeadPrimary);

    [Fact]
    public void Redis_survives_random_faults() => Survive("redis", seed: 81, rounds: 5);

    [Fact]
    public void Mariadb_with_a_witness_survives_a_full_disk() =>
        Survive("maria-witness", seed: 102, rounds: 1, "0:full-root:a:25");

    [Fact]
    public void Redis_with_a_witness_survives_a_full_disk() =>
        Survive("redis-witness", seed: 102, rounds: 1, "0:full-root:a:25");

    [Fact]
    public void The_rounds_of_the_pair_also_run_under_Pacemaker() => Compare("pacemaker", seed: 48, rounds: 5);

    [Fact]
    public void A_round_without_fencing_also_runs_under_Pacemaker() => Compare("pcmk-unfenced", seed: 48, rounds: 1);

    [Fact]
    public void A_round_on_three_hosts_also_runs_under_Pacemaker() => Compare("pcmk-trio", seed: 95, rounds: 1);

    // A wrong round of Pacemaker (exit code 1) is a result of the comparison, and no failure of ha.
    private static void Compare(string layout, int seed, int rounds)
    {
        var (code, output) = Play(layout, seed, rounds);
        Assert.True(code is 0 or 1 && output.Contains($"{layout}: {rounds} rounds, ", StringComparison.Ordinal), output);
    }

    private static void Survive(string layout, int seed, int rounds, params string[] plans)
    {
        var (code, output) = Play(layout, seed, rounds, plans);
        var summary = $"{layout}: {plans.Length + rounds} rounds, 0 wrong";
        Assert.True(code == 0 && output.Contains(summary, StringComparison.Ordinal), output);
    }

    private static (int Code, string Output) Play(string layout, int seed, int rounds, params string[] plans)
    {
        string[] options = ["--name", Lab.NewPrefix(), "--seed", $"{seed}", "--rounds", $"{rounds}"];
        return Lab.Script("random-faults", [layout, .. options, .. plans.Select(plan => $"--plan={plan}")]);
    }
}
