using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Cli.Commands.Procedures;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha restart</c> command: commits one request, which the cluster completes by itself.</summary>
internal static class RestartCommand
{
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

    private static Task<int> Restart(
        ParseResult parsed, ChangeFlags flags, string resource, CancellationToken cancel) => ChangeRun.Submit(
            parsed, flags, cancel, named: [resource],
            cib => NameLookup.UnknownResource(cib, resource) ?? WhyDisabled(cib, resource),
            (reason, _) => new CibChange.SetMeta(resource, RestartRequests.Attribute, "true", reason),
            mustWait: !parsed.GetValue(flags.NoWait));

    // A target-role that a command has set overrides that of the file.
    private static string? WhyDisabled(Cib cib, string resource)
    {
        var role = NameLookup.AllResources(cib.Configuration).First(one => one.Id == InstanceId.ResourceOf(resource))
            .Meta.OrderBy(set => !set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal))
            .SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == "target-role").Value;
        return string.Equals(role, "Stopped", StringComparison.OrdinalIgnoreCase)
            ? $"{resource} is disabled (target-role=Stopped), so it cannot be restarted. Run 'ha start {resource}' to start it." : null;
    }
}
