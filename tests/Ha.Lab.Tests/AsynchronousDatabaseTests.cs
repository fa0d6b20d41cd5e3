namespace Ha.Lab.Tests;

[Requires(Need.Lab, Need.Postgres), Trait("Tier", "full/databases")]
public sealed class AsynchronousDatabaseTests
{
    [Fact]
    public void The_chosen_risk_blocks_no_patch_and_a_lost_primary_is_one_problem()
    {
        using var lab = Lab.Up(3, Engine.Embedded);
        var parameters = $"{LabDatabase.Postgres.Parameters}, synchronous = \"off\", max_loss = 100000000";
        (LabDatabase.Postgres with { Parameters = parameters }).Start(lab, "postgres");
        lab.Until("a cluster that can be patched", () => lab.HaveAddress() is ["n1"]
            && lab.Ha(2, "node", "patch", "--dry-run", "--", "true")
                .Output.StartsWith("Would drain", StringComparison.Ordinal));
        lab.Until("only the chosen risk", () => Problems(lab) is ["database-asynchronous/db"]);

        Assert.Equal(0, lab.On(2, "/run/ha/tools/crm_attribute", "-n", "fencing-action", "-v", "off").Code);
        lab.Command("kill", "1");
        lab.Until("the failover", () => lab.HaveAddress() is ["n2" or "n3"]);
        lab.Until("one more problem", () => Problems(lab) is ["database-asynchronous/db", "node-down/n1"]);
        lab.Until("its event", () => lab.Events(2).Contains("WARNING: n1 is offline", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_that_choice_a_primary_that_has_no_replica_is_an_outage()
    {
        using var lab = Lab.Up(3, Engine.Embedded);
        LabDatabase.Postgres.Start(lab, "postgres");
        string? State() => lab.Status(1)?.GetProperty("state").GetString();
        lab.Until("a healthy database", () => State() == "HEALTHY" && lab.HaveAddress() is ["n1"]);
        Assert.Equal(0, lab.Ha(1, "node", "drain", "n2", "--wait=2m").Code);
        Assert.Equal("DEGRADED", State());

        Assert.Equal(0, lab.Ha(1, "node", "drain", "n3").Code);
        lab.Until("the alert", () => lab.Events(1).Contains("CRITICAL: db cannot commit writes", StringComparison.Ordinal));
        Assert.Equal("DOWN", State());
        Assert.Equal(0, lab.Ha(1, "node", "undrain", "n3").Code);
        lab.Until("its end", () => State() == "DEGRADED");
    }

    private static List<string?> Problems(Lab lab) => lab.Status(2) is not { } status ? [] :
    [
        .. status.GetProperty("conditions").EnumerateArray().Where(one => !one.TryGetProperty("cause", out _))
            .Select(one => one.GetProperty("key").GetString()).Order(StringComparer.Ordinal),
    ];
}
