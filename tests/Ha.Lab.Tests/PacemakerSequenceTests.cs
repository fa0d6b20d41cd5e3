namespace Ha.Lab.Tests;

/// <summary>A running cluster calls its agents as Pacemaker does; see deploy/lab/sequences.</summary>
public sealed class PacemakerSequenceTests
{
    [Fact, Requires(Need.Lab, Need.Corosync, Need.Pacemaker), Trait("Tier", "full/pacemaker")]
    public void Generated_sequences_cause_the_same_agent_calls()
    {
        var (code, output) = Lab.Sequences("--count", "9");
        Assert.True(code == 0, output);
        Assert.Contains("9 of 9 sequences agree", output, StringComparison.Ordinal);
    }
}
