using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Cli.CrmTools;

/// <summary>Has a node fenced, and waits for the end of it: who asked goes on as if the node were harmless.</summary>
internal static class ToolFencing
{
    private const long UsualSeconds = 120;
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(500);

    /// <summary>True for a command that may take longer than a request to the node.</summary>
    public static bool IsLong(string name, ToolOptions options) =>
        name == "stonith_admin" && (options.Has("fence") || options.Has("reboot") || options.Has("unfence"));

    /// <summary>Asks, and waits.</summary>
    /// <param name="client">The node.</param>
    /// <param name="step">What is asked for.</param>
    /// <param name="seconds">How long at most; 0 for the usual time.</param>
    public static async Task<ToolStep> Carry(NodeClient client, ToolStep.Fencing step, long seconds)
    {
        if (step.Wanted is { } wanted)
        {
            var sent = await client.Post(
                "v1/change", CibCodec.Encode(wanted), ReplyJson.Default.ChangeReply, default).ConfigureAwait(false);
            if (sent.Value is not { Outcome: "ok" })
            {
                return new ToolStep.Fail(sent.Error?.Code ?? ExitCode.Failed, sent.Error?.Text ?? sent.Value!.Text);
            }
        }

        var clock = TimeProvider.System;
        var start = clock.GetTimestamp();
        while (clock.GetElapsedTime(start) < TimeSpan.FromSeconds(seconds == 0 ? UsualSeconds : seconds))
        {
            var (_, cib, _) = await client.ReadCib(default).ConfigureAwait(false);
            switch (cib?.Status.Fencing.FirstOrDefault(record => record.Id == step.Id))
            {
                case { State: FencingState.Succeeded }:
                    return new ToolStep.Say("");
                case { State: FencingState.Failed } failed:
                    return new ToolStep.Fail(ExitCode.Failed, $"{failed.Target} was not fenced: {failed.Error}");
            }

            await Task.Delay(s_look, clock).ConfigureAwait(false);
        }

        return new ToolStep.Fail(ExitCode.TimedOut, "it is not fenced yet; it goes on: ha fence history");
    }
}
