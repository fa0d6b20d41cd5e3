using System.CommandLine;
using Ha.Api;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha cluster sync-clock</c> command, which records a <see cref="ClockCorrection"/>.</summary>
internal static class ClockCommand
{
    // Both clocks are read in whole seconds, and not at the same moment.
    private const long PrecisionSeconds = 2;

    public static Command Create()
    {
        var flags = new ChangeFlags();
        var command = new Command("sync-clock", "Set the cluster clock, which date rules use, to this host's time");
        flags.AddTo(command);
        command.SetAction((parsed, cancel) => Run(parsed, flags, cancel));
        return command;
    }

    private static async Task<int> Run(ParseResult parsed, ChangeFlags flags, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        using var client = call.ConnectForChange();
        var (state, cib, error) = await client.ReadCib(cancel);
        if (state is null || cib is null)
        {
            return call.Fail(error!);
        }

        var wall = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var (now, former) = (state.Now ?? wall, ClockCorrection.Of(cib.Configuration));
        var correction = Math.Abs(wall - now - former) <= PrecisionSeconds ? former : wall - now;
        var change = ClockCorrection.Store(correction, parsed.GetValue(flags.Reason) ?? "");

        if (!parsed.GetValue(flags.Yes) && ClockConditions.WhyNotAdopt(cib, state.Node, correction) is { } doubt)
        {
            return call.Fail(ExitCode.Refused, $"{doubt} Nothing was changed. Check NTP on all hosts. If this host's time is right, add --yes.");
        }

        // No resource is named, so the guard refuses if a date rule would stop or move one at the corrected time.
        return await ChangeRun.Send(call, client, parsed, flags, state, cib, change, [], now, cancel);
    }
}
