namespace Ha.Lab.Tests;

/// <summary>Every fault once, as `lab faults` judges it from outside.</summary>
[Requires(Need.Lab, Need.Corosync)]
public sealed class JudgedFaultTests
{
    [Fact]
    public void One_failover_works_on_corosync() => Judge(Engine.Corosync, ["host-killed"]);

    // On the embedded engine, RandomFaultTests has the faults that fence no host.
    [Theory, Trait("Tier", "full/lab")]
    [InlineData(Engine.Embedded, "host-killed", "host-cut", "host-deaf", "host-mute", "cable-pulled", "coordinator-killed")]
    [InlineData(Engine.Corosync, "host-killed", "host-cut", "host-deaf", "host-mute", "cable-pulled", "coordinator-killed")]
    [InlineData(Engine.Corosync, "corosync-killed", "service-killed", "drain", "move", "program-killed")]
    public void An_address_and_its_server_are_never_on_two_hosts_and_the_right_host_is_fenced(
        Engine engine, params string[] faults) => Judge(engine, faults);

    private static void Judge(Engine engine, string[] faults)
    {
        var (code, output) = Lab.Tool("faults", engine, ["--runs", "1", .. faults]);
        Assert.True(code == 0, output);
    }
}
