using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Cli.Commands.Changes;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Procedures;

/// <summary>The <c>ha db restart</c> and <c>ha db reclone</c> commands.</summary>
internal static class DatabaseProcedureCommands
{
    public static Command Restart()
    {
        var (name, flags) = (Arguments.Name("resource", "The database resource"), new ChangeFlags());
        flags.Wait.Description = "Stop the rolling restart if one of its steps takes longer than this (default: 10m)";
        var command = new Command("restart", "Restart the replicas one at a time, then switch over and restart the old primary") { name };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, resource) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(name));
            var (answer, code) = await Start(
                parsed, flags, resource, $"{DatabaseRestart.Kind.Name}/{resource}",
                (database, now) => new CibChange.RequestMove(database.CloneId, null, "", now), cancel);
            if (answer is null)
            {
                return code;
            }

            return await Follow(call, answer, !parsed.GetValue(flags.NoWait), cancel);
        });
        return command;
    }

    public static Command Reclone()
    {
        var (name, target, flags) = (Arguments.Name("resource", "The database resource"), Arguments.Name("node", "The node"), new ChangeFlags());
        var command = new Command("reclone", "Rebuild a replica from the primary. The replica's old data is kept in a separate directory") { name, target };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, resource, node) =
                (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(name), parsed.GetRequiredValue(target));
            var (answer, code) = await Start(
                parsed, flags, resource, $"{DatabaseReclone.Kind.Name}/{resource}/{node}",
                (database, _) => DatabaseReclone.Kind.RequestOf(database, node, ""), cancel);
            if (answer is null)
            {
                return code;
            }

            // A script may look for the agent's request in the status as soon as the command has returned.
            var (requested, error) = await new ProcedureClient(call, cancel).Follow(
                answer.Procedure, one => one is { Code: null, Phase: not DatabaseReclone.Prepare });
            var text = $"Requested a rebuild of the replica on {node}. {ProcedureClient.Continues(answer.Procedure.Key)}";
            return requested is null ? call.Fail(error!) : await ChangeRun.Report(
                call, answer.Change! with { Text = text }, ChangeRun.WaitOf(call, parsed, flags), _ => [], cancel);
        });
        return command;
    }

    public static ProcedureRequest RequestOf(ParseResult parsed, ChangeFlags flags, string key) => new(
        ProcedureRequest.Start, key, parsed.GetValue(flags.DryRun), parsed.GetValue(flags.Yes),
        parsed.GetValue(flags.Reason), ProcedureClient.SecondsOf(Arguments.Duration(parsed.GetValue(flags.Wait))));

    /// <summary>Follows a rolling restart, and prints its result.</summary>
    public static async Task<int> Follow(Invocation call, ProcedureAnswer answer, bool waits, CancellationToken cancel)
    {
        var client = new ProcedureClient(call, cancel) { CancelsOnInterrupt = true };
        var (end, error) = await client.Follow(answer.Procedure, _ => !waits);
        if (end is null)
        {
            return call.Fail(error!);
        }

        var reply = answer.Change! with { Text = waits ? end.Text : ProcedureClient.Continues(end.Key) };
        call.Print(
            reply with { Settled = waits ? true : null }, ReplyJson.Default.ChangeReply, one => $"{one.Text}\n");
        return ExitCode.Ok;
    }

    // Returns no answer if the command ends here. A dry run prints the plan for the procedure's main change.
    private static async Task<(ProcedureAnswer? Answer, int Code)> Start(
        ParseResult parsed, ChangeFlags flags, string resource, string key, Func<DatabaseView, long, CibChange> main,
        CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        var request = RequestOf(parsed, flags, key);
        var (answer, error) = await new ProcedureClient(call, cancel).Send(request);
        if (answer is null || (answer.NeedsYes && !request.Yes))
        {
            return (null, error is null ? call.Fail(ExitCode.Refused, $"{answer!.Warning} To accept that, add --yes.") : call.Fail(error));
        }

        call.Note(answer.Warning.Length > 0 ? $"{answer.Text}\nWarning: {answer.Warning}" : answer.Text);
        if (!request.DryRun)
        {
            return (answer, ExitCode.Ok);
        }

        var (database, code) = await DatabaseCommands.Read(parsed, resource, cancel);
        return (null, database is null ? code
            : await ChangeRun.Submit(parsed, flags, cancel, named: null, _ => null, (_, now) => main(database, now)));
    }
}
