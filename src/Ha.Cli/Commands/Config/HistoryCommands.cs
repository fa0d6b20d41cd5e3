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
            Description = "What this revision changed (default: list them all)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var other = new Argument<long?>("other")
        {
            Description = "What is different in this one instead",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("history", "Which configurations the cluster had: who made them when, from where and why")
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
                call.Note($"older revisions are missing: {historyError}");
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

        var lines = ConfigurationDiff.Of(old.Configuration, next.Configuration);
        call.Print(
            new PlanReply
            {
                Changes = [.. lines],
                Actions = [],
                Summary = lines.IsEmpty ? "No difference." : $"{lines.Count} differences.",
                Revision = to,
            },
            ReplyJson.Default.PlanReply,
            reply => $"rev {from} → {to}\n{string.Concat(reply.Changes.Select(line => line + "\n"))}{reply.Summary}\n");
        return ExitCode.Ok;
    }

    private static Command Rollback()
    {
        var revision = new Argument<long>("revision") { Description = "The revision to go back to, as ha history lists it" };
        var flags = new ChangeFlags();
        var command = new Command("rollback", "Make an earlier configuration the cluster's again") { revision };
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

            var reason = parsed.GetValue(flags.Reason) is { Length: > 0 } given ? given : $"back to revision {wanted}";
            // Make the change conditional on the current revision, so that the rollback cannot silently undo a
            // concurrent change.
            var restored = EditedConfiguration.WithCibadminConstraints(
                cib.Configuration,
                ClusterNodes.Of(cib.Configuration)?.Complete(old.Configuration) ?? old.Configuration);
            var change = new CibChange.SetConfiguration(restored, old.SourceText, cib.Revision, reason);
            var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
            var preview = PreviewView.Of(cib, change, now);
            if (!parsed.GetValue(flags.DryRun) || preview.Refusal.Length > 0)
            {
                return await ChangeRun.Send(call, client, parsed, flags, state, cib, change, null, now, cancel);
            }

            call.Print(
                preview.Reply with { Changes = [.. ConfigurationDiff.Of(cib.Configuration, restored)] },
                ReplyJson.Default.PlanReply,
                reply => $"rev {cib.Revision} → {reply.Revision}, as {wanted} was\n{PreviewText.Of(reply)}");
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<(Cib? Cib, int Code)> Read(
        Invocation call, NodeClient client, long revision, CancellationToken cancel)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"v1/revisions/{revision}");
        var answer = await client.Get(path, ReplyJson.Default.ConfigurationReply, cancel);
        return answer.Value is not { } reply ? (null, call.Fail(answer.Error!))
            : CibCodec.TryDecode(reply.Cib, out Cib? cib, out var bad) ? (cib, ExitCode.Ok)
            : (null, call.Fail(ExitCode.Failed, $"revision {revision} cannot be read: {bad}"));
    }
}
