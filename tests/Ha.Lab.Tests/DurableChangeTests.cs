namespace Ha.Lab.Tests;

/// <summary>A minority crashes during a stream of `ha apply`.</summary>
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/lab")]
public sealed class DurableChangeTests
{
    [Theory]
    [InlineData(Engine.Embedded, "power-cut", "program-killed")]
    [InlineData(Engine.Embedded, "cut", "minority", "coordinator-cut")]
    [InlineData(Engine.Corosync, "power-cut", "program-killed", "corosync-killed")]
    [InlineData(Engine.Corosync, "cut", "minority", "coordinator-cut")]
    public void No_acknowledged_change_is_lost_and_no_refused_one_takes_effect(Engine engine, params string[] faults)
    {
        var (code, output) = Lab.Tool("durable", engine, ["--runs", "1", .. faults]);
        Assert.True(code == 0, output);
    }
}
