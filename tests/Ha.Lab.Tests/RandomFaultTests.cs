namespace Ha.Lab.Tests;

/// <summary>Random, overlapping faults on Debian hosts at default settings, judged from outside.</summary>
/// <remarks>Together, the rounds have every fault; tests/runner_tests/test_random_faults.py checks that.</remarks>
[Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/random")]
public sealed class RandomFaultTests
{
    // The outage is bounded only for a fault that is alone in its round.
    private const string DeadPrimary = "0:dead:a:0";
    private const string LastPrimaryReboots = "0:dead:b:0 30:reboot:a:0";

    [Fact]
    public void A_pair_survives_random_faults() => Survive("pair", seed: 48, rounds: 5);

    [Fact]
    public void A_pair_without_fencing_survives_random_faults() =>
        Survive("unfenced", seed: 48, rounds: 4, "0:oneway:ab:25");

    [Fact, Requires(Need.RandomHosts)]
    public void A_pair_with_fence_ipmilan_survives_random_faults() => Survive("ipmi", seed: 3, rounds: 3, "0:dead:a:0");

    // The drain moves both fence devices to the host that is idle after the move.
    [Fact, Requires(Need.RandomHosts)]
    public void A_split_spares_the_active_host_if_the_other_runs_the_fence_devices() =>
        Survive("ipmi", seed: 1, rounds: 0, "0:drain:b:5", "0:move:a:0", "0:oneway:ab:35");

    [Fact, Requires(Need.RandomHosts)]
    public void A_pair_does_not_wait_for_the_fence_race_with_a_hung_host() =>
        Survive("ipmi", seed: 1, rounds: 0, "0:pause:a:40");

    // The checkers know the exact result of each of these steps only when it is alone in its round.
    [Fact]
    public void Three_hosts_survive_random_faults() => Survive(
        "trio", seed: 95, rounds: 4,
        "0:kill:a:0", "0:drain:a:5", "0:move:a:0", "0:kill-daemon:a:0", "0:apply:a:0", "0:pause:a:30");

    [Fact]
    public void Postgres_survives_random_faults() => Survive("pg", seed: 115, rounds: 5, DeadPrimary);

    [Fact, Requires(Need.RandomHosts)]
    public void Postgres_on_a_pair_survives_random_faults() =>
        Survive("pg-pair", seed: 2, rounds: 3, DeadPrimary, LastPrimaryReboots);

    [Fact]
    public void Postgres_with_a_witness_survives_random_faults() =>
        Survive("pg-witness", seed: 56, rounds: 2, "0:stun:a:2 8:loss:a:31", DeadPrimary, "0:dead:c:0 3:kill:n:0");

    [Fact]
    public void A_former_Postgres_primary_still_stays_out_if_its_successor_has_crashed() =>
        StillWrong("unhealthy", "pg-witness", "0:dead:a:0 12:cut:b:20");

    // The first round begins before the kernel has written the replicas' new copies back by itself.
    [Fact]
    public void Mariadb_survives_random_faults() =>
        Survive("mariadb", seed: 48, rounds: 5, "0:blackout:abc:2", DeadPrimary);

    [Fact, Requires(Need.RandomHosts)]
    public void Mariadb_on_a_pair_survives_random_faults() =>
        Survive("maria-pair", seed: 3, rounds: 3, DeadPrimary, LastPrimaryReboots, "0:full-root:b:20");

    [Fact]
    public void Redis_survives_random_faults() => Survive("redis", seed: 81, rounds: 5);

    [Fact, Requires(Need.RandomHosts)]
    public void Valkey_on_a_pair_survives_random_faults() =>
        Survive("redis-pair", seed: 1, rounds: 3, DeadPrimary, LastPrimaryReboots);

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
        var (code, output) = Play(layout, seed, rounds, []);
        Assert.True(code is 0 or 1 && output.Contains($"{layout}: {rounds} rounds, ", StringComparison.Ordinal), output);
    }

    // Pins a fault of the product. Once the last plan is right, this fails, and the plans belong in a call of Survive.
    private static void StillWrong(string checker, string layout, params string[] plans)
    {
        var (code, output) = Play(layout, seed: 1, rounds: 0, plans, "--limit=120");
        var label = $"{layout} plan/{plans.Length} ";
        var verdict = output.Split('\n').FirstOrDefault(line => line.StartsWith(label, StringComparison.Ordinal));
        var findings = (verdict ?? "").Split("WRONG ").Skip(1).Select(finding => finding.Split(':')[0]).ToHashSet();
        var summary = $"{layout}: {plans.Length} rounds, 1 wrong";
        Assert.True(code == 1 && output.Contains(summary, StringComparison.Ordinal), output);
        Assert.True(findings.Contains(checker) && findings.IsSubsetOf([checker, "slow"]), output);
    }

    private static void Survive(string layout, int seed, int rounds, params string[] plans)
    {
        var (code, output) = Play(layout, seed, rounds, plans);
        var summary = $"{layout}: {plans.Length + rounds} rounds, 0 wrong";
        Assert.True(code == 0 && output.Contains(summary, StringComparison.Ordinal), output);
    }

    private static (int Code, string Output) Play(
        string layout, int seed, int rounds, string[] plans, params string[] more)
    {
        string[] options = ["--name", Lab.NewPrefix(), "--seed", $"{seed}", "--rounds", $"{rounds}", .. more];
        return Lab.Script("random-faults", [layout, .. options, .. plans.Select(plan => $"--plan={plan}")]);
    }
}
