using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.InformationBase.ConfigFile;

namespace Ha.Cli.Commands.Procedures;

/// <summary>The <c>ha procedures</c> commands.</summary>
internal static class ProcedureCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("procedures", "Follow or cancel a long operation, such as a rolling restart")
    {
        List(), Wait(), Cancel(),
    });

    private static Argument<string> Key() =>
        new("procedure") { Description = "The procedure, as 'ha procedures list' shows it" };

    private static Command List()
    {
        var command = new Command("list", "List the procedures that are running or have ended recently");
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (list, error) = await new ProcedureClient(call, cancel).List();
            if (list is null)
            {
                return call.Fail(error!);
            }

            call.Print(list, ReplyJson.Default.ProceduresReply, ProcedureText.Of);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Wait()
    {
        var key = Key();
        var command = new Command("wait", "Show a procedure's progress until it ends, and exit with its result") { key };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, wanted) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(key));
            var client = new ProcedureClient(call, cancel);
            var (list, error) = await client.List();
            if (list?.Procedures.FirstOrDefault(one => one.Key == wanted) is not { } procedure)
            {
                return error is not null ? call.Fail(error) : call.Fail(
                    ExitCode.NoSuchObject, $"There is no procedure '{NameChecks.ForDisplay(wanted)}'. Run 'ha procedures list' to see them.");
            }

            (var end, error) = await client.Follow(procedure);
            if (end is null)
            {
                return call.Fail(error!);
            }

            call.Print(list with { Procedures = [end] }, ReplyJson.Default.ProceduresReply, _ => $"{end.Text}\n");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Cancel()
    {
        var (key, dryRun, reason) = (Key(), Arguments.DryRun(), Arguments.Reason());
        var command = new Command("cancel", "Cancel a procedure, or clear the warning about one that has failed") { key, dryRun, reason };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, isDryRun) = (CommandRoot.InvocationOf(parsed), parsed.GetValue(dryRun));
            var (answer, error) = await new ProcedureClient(call, cancel)
                .Cancel(parsed.GetRequiredValue(key), isDryRun, parsed.GetValue(reason));
            if (answer is null)
            {
                return call.Fail(error!);
            }

            call.Print(answer, ReplyJson.Default.ProcedureAnswer, _ => isDryRun
                ? $"Would cancel {answer.Procedure.Key}. {answer.Text} Nothing was changed.\n" : $"{answer.Procedure.Text}\n");
            return ExitCode.Ok;
        });
        return command;
    }
}
