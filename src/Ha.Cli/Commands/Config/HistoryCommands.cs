using System.CommandLine;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Changes;
using Ha.Cli.Text;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Config;

/// <summary>The <c>ha history</c> and <c>ha rollback</c> commands, which list, compare and restore configuration
/// revisions.</summary>
internal static class HistoryCommands
{
    public static void AddTo(RootCommand root)
    {
        root.Add(History());
        root.Add(Rollback());
    }

    private static Command History()
    {
        var revision = new Argument<long?>("revision")
        {
            Description = "Show the changes that this revision made (default: list all revisions)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var other = new Argument<long?>("other")
        {
            Description = "A second configuration revision, to show the differences between the two",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("history", "List the revisions of the configuration, or show what one changed")
        {
            revision, other,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.Connect();
            if (parsed.GetValue(revision) is { } asked)
            {
                var (from, to) = parsed.GetValue(other) is { } second ? (asked, second) : (asked - 1, asked);
                return await Compare(call, client, from, to, cancel);
            }

            var answer = await client.Get("v1/revisions", ReplyJson.Default.RevisionsReply, cancel);
            if (answer.Value is not { } reply)
            {
                return call.Fail(answer.Error!);
            }

            if (reply.Trouble is { } historyError && !call.Json)
            {
                call.Note($"Older configuration revisions are missing from this list, because this node cannot read its history. Try 'ha history' on another node. The error was: {historyError}");
            }

            call.Print(reply, ReplyJson.Default.RevisionsReply, RevisionsText.Of);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<int> Compare(
        Invocation call, NodeClient client, long from, long to, CancellationToken cancel)
    {
        // Revision 0 is the empty configuration.
        var before = from == 0
            ? (Cib.Empty, ExitCode.Ok) : await Read(call, client, from, cancel);
        if (before.Item1 is not { } old)
        {
            return before.Item2;
        }

        var (next, code) = await Read(call, client, to, cancel);
        if (next is null)
        {
            return code;
        }

        var lines = ConfigurationDiff.WithDefaults(old.Configuration, next.Configuration);
        call.Print(
            new PlanReply
            {
                Changes = [.. lines],
                Actions = [],
                Summary = ChangeText.Summary(lines),
                Revision = to,
            },
            ReplyJson.Default.PlanReply,
            reply => $"Revision {from} → {to}\n{string.Concat(reply.Changes.Select(line => line + "\n"))}{reply.Summary}\n");
        return ExitCode.Ok;
    }

    private static Command Rollback()
    {
        var revision = new Argument<long>("revision") { Description = "The revision to restore, as listed by 'ha history'" };
        var flags = new ChangeFlags { CanRemove = true };
        var command = new Command("rollback", "Restore an earlier revision of the configuration") { revision };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var wanted = parsed.GetRequiredValue(revision);
            using var client = call.ConnectForChange();
            var (state, cib, error) = await client.ReadCib(cancel);
            if (state is null || cib is null)
            {
                return call.Fail(error!);
            }

            var (old, code) = await Read(call, client, wanted, cancel);
            if (old is null)
            {
                return code;
            }

            var reason = parsed.GetValue(flags.Reason) is { Length: > 0 } given ? given : $"rollback to revision {wanted}";
            // Make the change conditional on the current revision, so that the rollback cannot silently undo a
            // concurrent change.
            var restored = EditedConfiguration.RolledBack(cib.Configuration, old.Configuration);
            var change = new CibChange.SetConfiguration(restored, old.SourceText, cib.Revision, reason);
            var now = state.Now ?? TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
            code = await ChangeRun.Send(call, client, parsed, flags, state, cib, change, null, now, cancel);
            if (!parsed.GetValue(flags.DryRun) && old.SourceText != cib.SourceText
                && code is ExitCode.Ok or ExitCode.NotAchieved or ExitCode.TimedOut)
            {
                call.Note($"A rollback does not change files on disk, so your cluster.conf may now be out of date. Run 'ha config show --out {ClusterFileInput.DefaultPath}' to update it.");
            }

            return code;
        });
        return command;
    }

    private static async Task<(Cib? Cib, int Code)> Read(
        Invocation call, NodeClient client, long revision, CancellationToken cancel)
    {
        var (cib, error) = await Fetch(client, revision, cancel);
        return (cib, cib is null ? call.Fail(error!) : ExitCode.Ok);
    }

    /// <summary>Returns the configuration and file text of a revision, or an error.</summary>
    public static async Task<(Cib? Cib, ErrorReply? Error)> Fetch(
        NodeClient client, long revision, CancellationToken cancel)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"v1/revisions/{revision}");
        var answer = await client.Get(path, ReplyJson.Default.ConfigurationReply, cancel);
        return answer.Value is not { } reply ? (null, answer.Error)
            : CibCodec.TryDecode(reply.Cib, out Cib? cib, out var bad) ? (cib, null)
            : (null, new ErrorReply { Code = ExitCode.Failed, Text = $"Cannot read revision {revision} of the configuration: {bad}. Run 'ha version' to compare the nodes' versions, or try another node." });
    }
}
