using System.CommandLine;
using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha restart</c> command: sets target-role to Stopped, waits for the stop, and then restores the
/// previous target-role.</summary>
internal static class RestartCommand
{
    private const string Role = "target-role";
    private const string Stopped = "Stopped";

    public static Command Make()
    {
        var name = Arguments.Name("resource", "What to stop and start again");
        var flags = new ChangeFlags();
        var command = new Command("restart", "Stop a resource, and let it run again") { name };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) => Restart(parsed, flags, parsed.GetRequiredValue(name), cancel));
        return command;
    }

    private static async Task<int> Restart(
        ParseResult parsed, ChangeFlags flags, string resource, CancellationToken cancel)
    {
        string? before = null;
        var isSent = false;
        var call = CommandRoot.InvocationOf(parsed);
        await using var first = new StringWriter();
        var code = await ChangeRun.Submit(
            parsed, flags, cancel, named: [resource],
            cib => NameLookup.UnknownResource(cib, resource) ?? ReadTargetRole(cib, resource, out before),
            (reason, _) =>
            {
                isSent = !parsed.GetValue(flags.DryRun);
                return new CibChange.SetMeta(resource, Role, Stopped, reason);
            },
            call with { Out = first }, mustWait: true);
        if (!isSent || code is not (ExitCode.Ok or ExitCode.TimedOut or ExitCode.ConnectionLost))
        {
            // Print the stop's output only if the restart ends here. Otherwise the start's result is printed instead.
            await call.Out.WriteAsync(first.ToString());
            return code;
        }

        // Restore the role even after Ctrl-C or a timeout, so that the resource is not left stopped.
        return await ChangeRun.Submit(
            parsed, flags, CancellationToken.None, named: [resource], _ => null,
            (reason, _) => new CibChange.SetMeta(resource, Role, before, reason),
            mustWait: !cancel.IsCancellationRequested && !parsed.GetValue(flags.NoWait));
    }

    // Reads the target-role that an earlier command such as ha start set (null if none), so that it can be restored
    // after the stop. Returns an error if the resource is disabled, since there is then nothing to restart.
    private static string? ReadTargetRole(Cib cib, string resource, out string? before)
    {
        var sets = NameLookup.AllResources(cib.Configuration).First(
            one => one.Id == InstanceId.ResourceOf(resource)).Meta;
        var roles = sets
            .SelectMany(set => set.Values.Where(pair => pair.Name == Role).Select(pair => (set.Id, pair.Value)))
            .ToList();
        before = roles.FirstOrDefault(role => role.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)).Value;
        return (before ?? roles.FirstOrDefault().Value) == Stopped
            ? $"{resource} is not to run: ha start {resource} lets it" : null;
    }
}
