namespace Ha.Lab.Tests;

/// <summary>The faults of `lab faults`, on clusters that differ from the usual one of three hosts, the default token
/// and an immediate power switch.</summary>
[Requires(Need.Lab, Need.Corosync)]
public abstract class FaultMatrixTests(Engine engine)
{
    // `lab faults` leaves out corosync-killed on the embedded engine.
    private static readonly string[] s_timingFaults =
    [
        "host-killed", "host-cut", "host-deaf", "host-mute", "cable-pulled", "coordinator-killed", "corosync-killed",
        "program-killed",
    ];

    // Drain, move and service-killed depend on neither the token nor the power switch, so they run once for each
    // size. JudgedFaultTests and RandomFaultTests have them on three hosts.
    [Theory]
    [InlineData(2, 3000, 0, true)]
    [InlineData(2, 3000, 20, false)]
    [InlineData(5, 3000, 0, true)]
    [InlineData(3, 3000, 20, false)]
    [InlineData(3, 10_000, 0, false)]
    public void Only_the_failed_host_is_fenced_and_its_service_fails_over(
        int hosts, int tokenMs, int fenceSeconds, bool playsEveryFault)
    {
        string[] options =
            ["--runs", "1", "--hosts", $"{hosts}", "--token", $"{tokenMs}", "--fence-delay", $"{fenceSeconds}"];
        string[] words = [.. options, .. s_timingFaults];
        var (code, output) = Lab.Tool("faults", engine, playsEveryFault ? options : words);
        Assert.True(code == 0, output);
    }
}

// Two classes, so that the engines run side by side.
[Trait("Tier", "full/matrix")]
public sealed class EmbeddedFaultMatrixTests() : FaultMatrixTests(Engine.Embedded);

[Trait("Tier", "full/matrix")]
public sealed class CorosyncFaultMatrixTests() : FaultMatrixTests(Engine.Corosync);
