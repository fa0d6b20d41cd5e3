using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Records;
using Ha.Api.Replies;
using Ha.Cli.Commands.Procedures;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha restart</c> command: commits one request, which the cluster completes by itself.</summary>
/// <remarks>Older releases ignore that request. While a member runs one, the command sets target-role to Stopped, waits
/// for the stop, and then restores the previous target-role.</remarks>
internal static class RestartCommand
{
    private const string Role = "target-role";
    private const string Stopped = "Stopped";

    public static Command Make()
    {
        var name = Arguments.Name("resource", "The resource to restart");
        var flags = new ChangeFlags();
        var rolling = new Option<bool>("--rolling") { Description = "Restart a clone on one node at a time, and stop at the first failure" };
        var command = new Command("restart", "Stop a resource and start it again") { name, rolling };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) => parsed.GetValue(rolling)
            ? Roll(parsed, flags, parsed.GetRequiredValue(name), cancel)
            : Restart(parsed, flags, parsed.GetRequiredValue(name), cancel));
        return command;
    }

    private static async Task<int> Roll(ParseResult parsed, ChangeFlags flags, string clone, CancellationToken cancel)
    {
        var key = $"{RollingRestart.Kind.Name}/{clone}";
        if (parsed.InvocationConfiguration is ChangeInterceptor caught)
        {
            caught.Intercept(parsed, flags, null, _ => $"Start the procedure {key} instead.", (_, _) => new CibChange.CheckDigest());
            return ExitCode.Ok;
        }

        var (call, request) =
            (CommandRoot.InvocationOf(parsed), DatabaseProcedureCommands.RequestOf(parsed, flags, key));
        var (answer, error) = await new ProcedureClient(call, cancel).Send(request);
        if (answer is null)
        {
            return call.Fail(error!);
        }

        if (request.DryRun)
        {
            call.Print(answer, ReplyJson.Default.ProcedureAnswer, one => $"{one.Text} Nothing was changed.\n");
            return ExitCode.Ok;
        }

        call.Note(answer.Text);
        return await DatabaseProcedureCommands.Follow(call, answer, !parsed.GetValue(flags.NoWait), cancel);
    }

    private static async Task<int> Restart(
        ParseResult parsed, ChangeFlags flags, string resource, CancellationToken cancel)
    {
        if (parsed.InvocationConfiguration is ChangeInterceptor)
        {
            return await Request(parsed, flags, resource, cancel);
        }

        var call = CommandRoot.InvocationOf(parsed);
        using var client = call.ConnectForChange();
        var (_, current, error) = await client.ReadCib(cancel);
        if (current is null)
        {
            return call.Fail(error!);
        }

        return !NodeBuild.CanCompleteRestarts(current)
            ? await RestartInTwoSteps(parsed, flags, resource, cancel)
            : await Request(parsed, flags, resource, cancel);
    }

    private static Task<int> Request(
        ParseResult parsed, ChangeFlags flags, string resource, CancellationToken cancel) => ChangeRun.Submit(
            parsed, flags, cancel, named: [resource],
            cib => NameLookup.UnknownResource(cib, resource) ?? ReadTargetRole(cib, resource, out _)
                ?? (NodeBuild.CanCompleteRestarts(cib) ? null
                    : $"Some nodes run an older version of ha, so the web UI and the API cannot restart a resource. Run 'ha restart {resource}' on the command line instead."),
            (reason, _) => new CibChange.SetMeta(resource, RestartRequests.Attribute, "true", reason),
            mustWait: !parsed.GetValue(flags.NoWait));

    private static async Task<int> RestartInTwoSteps(
        ParseResult parsed, ChangeFlags flags, string resource, CancellationToken cancel)
    {
        string? before = null;
        var isSent = false;
        var call = CommandRoot.InvocationOf(parsed);
        call.Note($"Some nodes run an older version of ha, so this command stops and starts {resource} in two steps. If it is interrupted, {resource} may stay stopped until you run 'ha start {resource}'.");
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
        if (!isSent || code is not (ExitCode.Ok or ExitCode.TimedOut or ExitCode.ConnectionLost
            or ExitCode.NotAchieved))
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
        return string.Equals(before ?? roles.FirstOrDefault().Value, Stopped, StringComparison.OrdinalIgnoreCase)
            ? $"{resource} is disabled (target-role=Stopped), so it cannot be restarted. Run 'ha start {resource}' to start it." : null;
    }
}
