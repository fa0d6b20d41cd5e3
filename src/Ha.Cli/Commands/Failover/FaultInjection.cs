using System.Diagnostics;

namespace Ha.Cli.Commands.Failover;

/// <summary>A fault to inject during <c>ha test failover</c>.</summary>
/// <param name="Run">The shell command that causes the fault.</param>
/// <param name="After">How long after the clients start the command is run.</param>
/// <param name="Then">How long the clients continue after the command exits; null to continue until the test's normal
/// end.</param>
internal sealed record FaultInjection(string Run, TimeSpan After, TimeSpan? Then)
{
    /// <summary>Runs the command with its stdout redirected to stderr, so that stdout contains only the
    /// report.</summary>
    /// <param name="call">Receives the notes.</param>
    /// <param name="test">Ends the test when it is canceled.</param>
    /// <param name="end">Another signal that the test has ended.</param>
    /// <returns>The command's exit code; null if the test ended before it was due.</returns>
    public async Task<int?> Inject(Invocation call, CancellationTokenSource test, CancellationToken? end = null)
    {
        try
        {
            await Task.Delay(After, TimeProvider.System, end ?? test.Token);
        }
        catch (OperationCanceledException)
        {
            call.Note($"The command given with --run never started, because the test ended before its delay of {After.TotalSeconds:0.###} s had passed. Shorten the delay (--run-after) or lengthen the test (--for).");
            return null;
        }

        call.Note($"Running: {Run}");
        var status = await Process.RunAsync(
            "/bin/sh", ["-c", $"exec >&2\n{Run}"], silent: false, CancellationToken.None);
        if (status.ExitCode != 0)
        {
            call.Note($"The command given with --run failed with exit status {status.ExitCode}. The test continues, but the command may not have caused a failover.");
        }

        if (Then is { } rest)
        {
            test.CancelAfter(rest);
        }

        return status.ExitCode;
    }
}
