using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api.CrmTools;

/// <summary>Submits a fencing request for stonith_admin and waits for its result. Waiting is essential, because after a
/// success the caller assumes that the node is fenced.</summary>
internal static class ToolFencing
{
    private const long DefaultTimeoutSeconds = 120;
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Submits the request and polls until fencing succeeds, fails or times out.</summary>
    /// <param name="client">The client for the local daemon.</param>
    /// <param name="step">The fencing request.</param>
    /// <param name="seconds">The timeout in seconds; 0 for the default.</param>
    public static async Task<ToolOutcome> RequestAndWait(NodeClient client, ToolOutcome.Fencing step, long seconds)
    {
        if (step.Wanted is { } wanted)
        {
            var sent = await client.Submit(wanted, default);
            if (sent.Value is not { Outcome: "ok" })
            {
                return new ToolOutcome.Fail(sent.Error?.Code ?? ExitCode.Failed, sent.Error?.Text ?? sent.Value!.Text);
            }
        }

        var clock = TimeProvider.System;
        var start = clock.GetTimestamp();
        while (clock.GetElapsedTime(start) < TimeSpan.FromSeconds(seconds == 0 ? DefaultTimeoutSeconds : seconds))
        {
            var (_, cib, _) = await client.ReadCib(default);
            switch (cib?.Status.Fencing.Where(record => record.Id == step.Id)
                .Select(record => LateFencing.Corrected(record, cib.Status)).FirstOrDefault())
            {
                case { State: FencingState.Succeeded }:
                    return new ToolOutcome.Print("");
                case { State: FencingState.Failed } failed:
                    return new ToolOutcome.Fail(ExitCode.Failed, $"{failed.Target} was not fenced: {failed.Error}");
            }

            await Task.Delay(s_pollInterval, clock);
        }

        return new ToolOutcome.Fail(ExitCode.TimedOut, "Timed out waiting for fencing, which is still in progress. Run 'ha fence history' to see the result.");
    }
}
