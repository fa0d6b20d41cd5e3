using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Policy;

namespace Ha.Cli.Commands.Procedures;

/// <summary>The <c>ha db schedule</c> command.</summary>
internal static class ScheduleCommand
{
    private const int DaySeconds = 24 * 3600;

    public static Command Create()
    {
        var action = new Argument<string>("action") { Description = "switchover, or restart for a rolling restart" };
        action.AcceptOnlyFromAmong("switchover", "restart");
        var name = Arguments.Name("resource", "The database resource");
        var time = new Argument<string>("time")
        {
            Description = "When to begin, in UTC unless you add an offset: 03:00, 2026-02-28T03:00+01:00, or 90m for 90 minutes from now",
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
            if (DelayOf(text, TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()) is not { } delay)
            {
                return call.Fail(ExitCode.Usage, $"'{UserText.Printable(text)}' is not a time. Use a form such as 03:00, 2026-02-28T03:00+01:00 or 90m.");
            }

            var kind = parsed.GetValue(action) == "restart" ? ScheduledProcedure.Restart : ScheduledProcedure.Switchover;
            var request = new ProcedureRequest(
                ProcedureRequest.Start, $"{kind.Name}/{parsed.GetRequiredValue(name)}", parsed.GetValue(dryRun),
                Reason: parsed.GetValue(reason), DelaySeconds: delay, To: parsed.GetValue(to));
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

    /// <summary>Returns the seconds until a time, or null if the text is none. A time of day is its next
    /// occurrence.</summary>
    internal static long? DelayOf(string text, long now)
    {
        if (Arguments.Duration(text) is { } duration)
        {
            // A bare number could also be meant as an hour.
            return char.IsAsciiDigit(text[^1]) ? null : (long)Math.Ceiling(duration.TotalSeconds);
        }

        var normalized = text.Trim().Replace(' ', 'T');
        var delay = SimulationTime.Parse(normalized, now) - now;
        var isTimeAlone = normalized.Contains(':') && !normalized.Contains('T');
        return isTimeAlone ? ((delay % DaySeconds) + DaySeconds) % DaySeconds : delay;
    }
}
