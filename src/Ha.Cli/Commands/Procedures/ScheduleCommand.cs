using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Policy;

namespace Ha.Cli.Commands.Procedures;

/// <summary>The <c>ha db schedule</c> command.</summary>
internal static class ScheduleCommand
{
    public static Command Create()
    {
        var action = new Argument<string>("action") { Description = "switchover, or restart for a rolling restart" };
        action.AcceptKeywords("switchover", "restart");
        var name = Arguments.Name("resource", "The database resource");
        var time = new Argument<string>("time")
        {
            Description = $"When to begin, in this host's time zone unless you name another: {TimeText.FutureForms}",
        };
        var to = new Option<string?>("--to") { Description = "The node of the new primary, for a switchover" };
        var (dryRun, reason) = (Arguments.DryRun(), Arguments.Reason());
        var command = new Command("schedule", "Schedule a switchover or a rolling restart for a later time")
        {
            action, name, time, to, dryRun, reason,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, text) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(time));
            if (TimeText.Next(text, TimeProvider.System.GetUtcNow(), TimeZoneInfo.Local) is not { } at)
            {
                return call.Fail(ExitCode.Usage, $"'{UserText.Printable(text)}' is not a time. Use a form such as {TimeText.FutureForms}.");
            }

            var kind = parsed.GetValue(action) == "restart" ? ScheduledProcedure.Restart : ScheduledProcedure.Switchover;
            var request = new ProcedureRequest(
                ProcedureRequest.Start, $"{kind.Name}/{parsed.GetRequiredValue(name)}", parsed.GetValue(dryRun),
                Reason: parsed.GetValue(reason), To: parsed.GetValue(to), At: TimeText.Show(at, TimeZoneInfo.Utc));
            var (answer, error) = await new ProcedureClient(call, cancel).Send(request);
            if (answer is null)
            {
                return call.Fail(error!);
            }

            var lines = request.DryRun ? $"Nothing was changed. Without --dry-run: {answer.Procedure.Text}" : answer.Text;
            call.Print(answer, ReplyJson.Default.ProcedureAnswer, _ =>
                answer.Warning.Length > 0 ? $"{lines}\nWarning: {answer.Warning}\n" : $"{lines}\n");
            return ExitCode.Ok;
        });
        return command;
    }
}
