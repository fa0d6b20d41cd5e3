using Ha.Api;

namespace Ha.Cli.Commands.Failover;

/// <summary>Measures the outage of a TCP or HTTP service.</summary>
/// <param name="Probe">The request.</param>
/// <param name="Length">How long requests are sent.</param>
/// <param name="Interval">The time between requests.</param>
/// <param name="Settle">How much longer they are sent if the service is down at the end.</param>
internal sealed record ServiceTest(ServiceProbe Probe, TimeSpan Length, TimeSpan Interval, TimeSpan Settle)
{
    /// <summary>The default time between requests.</summary>
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromMilliseconds(50);

    // The first request also loads code and resolves the name.
    private static readonly TimeSpan s_firstTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the test, prints the report, and returns the exit code.</summary>
    public async Task<int> Run(Invocation call, FaultInjection? fault, CancellationToken cancel)
    {
        if (await (Probe with { Timeout = s_firstTimeout }).Send() is { } error)
        {
            return call.Fail(
                ExitCode.Unreachable,
                $"The test cannot start, because the first request to {Probe.Name} failed ({UserText.Printable(error)}). Run 'ha status' to check that the service is running.");
        }

        call.Note($"Sending a request to {Probe.Name} every {Interval.TotalMilliseconds:0} ms for up to {Length.TotalSeconds:0.#} s."
            + (fault is null ? " Cause a failover now, for example with 'ha node drain NODE'." : ""));
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        enough.CancelAfter(Length);
        var injected = fault?.Inject(call, enough) ?? Task.FromResult<int?>(null);
        var (tally, began) = (new ServiceTally(), TimeProvider.System.GetTimestamp());
        await tally.Measure(Probe.Send, Interval, began, () => !cancel.IsCancellationRequested
            && !(enough.IsCancellationRequested && injected.IsCompleted));
        var end = TimeProvider.System.GetElapsedTime(began) + Settle;
        await tally.Measure(
            Probe.Send, Interval, began, () => !cancel.IsCancellationRequested && tally.IsDown
                && TimeProvider.System.GetElapsedTime(began) < end);
        var reply = tally.Reply(injected.IsCompleted ? await injected : null);
        call.Print(reply, AvailabilityJson.Default.AvailabilityReply, ServiceTally.Text);
        if (fault is not null && reply.RunExitCode is null)
        {
            return call.Fail(ExitCode.Failed, cancel.IsCancellationRequested
                ? "No failover was tested, because the test was interrupted before the command given with --run had finished."
                : "No failover was tested, because the test ended before the command given with --run was due to start. Lengthen the test (--for), or start that command earlier (--run-after).");
        }

        return reply.Good && reply.RunExitCode is null or 0 ? ExitCode.Ok : ExitCode.Failed;
    }
}
