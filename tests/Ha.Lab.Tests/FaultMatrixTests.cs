namespace Ha.Lab.Tests;

/// <summary>All faults of `lab faults`, on clusters that differ from the usual one of three hosts, a 1 s token and an
/// immediate power switch.</summary>
[Requires(Need.Lab, Need.Corosync)]
public abstract class FaultMatrixTests(Engine engine)
{
    [Theory]
    [InlineData(2, 3000, 0)]
    [InlineData(2, 3000, 20)]
    [InlineData(5, 3000, 0)]
    [InlineData(3, 3000, 20)]
    [InlineData(3, 10_000, 0)]
    public void Only_the_failed_host_is_fenced_and_its_service_fails_over(int hosts, int tokenMs, int fenceSeconds)
    {
        var (code, output) = Lab.Tool(
            "faults", engine, "--runs", "1", "--hosts", $"{hosts}", "--token", $"{tokenMs}",
            "--fence-delay", $"{fenceSeconds}");
        Assert.True(code == 0, output);
    }
}

// xunit runs two classes side by side, but not two tests of one class.
[Trait("Tier", "full/matrix")]
public sealed class EmbeddedFaultMatrixTests() : FaultMatrixTests(Engine.Embedded);

[Trait("Tier", "full/matrix")]
public sealed class CorosyncFaultMatrixTests() : FaultMatrixTests(Engine.Corosync);
