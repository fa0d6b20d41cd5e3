using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Procedures;
using Ha.Cli.Text;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Failover;

/// <summary>The <c>ha test cluster</c> and <c>ha test report</c> commands.</summary>
internal static class ClusterTestCommands
{
    private const string Key = ProcedureNames.ClusterTest;

    public static Command Cluster()
    {
        var only = new Option<string?>("--only") { Description = "Test only this service. The nodes are still restarted and fenced", HelpName = "RESOURCE" };
        var noOutages = new Option<bool>("--no-outages") { Description = "Run only the checks that interrupt nothing. This needs no confirmation" };
        var hang = new Option<bool>("--hang-daemon") { Description = "Also make a daemon hang, which must get its host fenced" };
        var cut = new Option<bool>("--cut-link") { Description = "Also cut a node's cluster link with nftables, which must get one host fenced" };
        var user = new Option<string?>("--db-user") { Description = "Write rows to each database as this user, who must be allowed to create a table" };
        var name = new Option<string?>("--db-name") { Description = "Write to this database (default: 'postgres' for PostgreSQL, 'test' for MariaDB, 0 for Redis)" };
        var secret = new Option<string?>("--db-secret") { Description = "The name of the secret with that user's password, as given to 'ha secret set'" };
        var within = Arguments.DurationOption("--within", "Fail if one step, including the boot of a host, takes longer than this (default: 10m)");
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation" };
        var noWait = new Option<bool>("--no-wait") { Description = "Return as soon as the test has started" };
        var (dryRun, reason) = (Arguments.DryRun(), Arguments.Reason());
        var command = new Command("cluster", "Prove on the real hosts that services move, restart and fail over, and that every node can be fenced")
        {
            only, noOutages, hang, cut, user, name, secret, within, yes, noWait, dryRun, reason,
        };
        command.SetAction((parsed, cancel) =>
        {
            var options = new TestOptions(
                parsed.GetValue(only), parsed.GetValue(noOutages), parsed.GetValue(hang), parsed.GetValue(cut),
                parsed.GetValue(user), parsed.GetValue(name), parsed.GetValue(secret));
            var request = new ProcedureRequest(
                ProcedureRequest.Start, Key, parsed.GetValue(dryRun), parsed.GetValue(yes), parsed.GetValue(reason),
                ProcedureClient.SecondsOf(Arguments.Duration(parsed.GetValue(within))), Test: options);
            return Run(CommandRoot.InvocationOf(parsed), request, !parsed.GetValue(noWait), cancel);
        });
        return command;
    }

    public static Command Report()
    {
        var noOutages = new Option<bool>("--no-outages") { Description = "Show the last test without outages instead" };
        var html = new Option<string?>("--html") { Description = "Also write the report to this file, as one HTML page", HelpName = "FILE" };
        var command = new Command("report", "Show the report of the last 'ha test cluster'") { noOutages, html };
        command.SetAction((parsed, cancel) =>
            Print(CommandRoot.InvocationOf(parsed), !parsed.GetValue(noOutages), parsed.GetValue(html), cancel));
        return command;
    }

    private static async Task<int> Run(Invocation call, ProcedureRequest request, bool waits, CancellationToken cancel)
    {
        var client = new ProcedureClient(call, cancel) { CancelsOnInterrupt = true };
        var (answer, error) = await client.Send(request with { DryRun = true });
        if (answer is null)
        {
            return call.Fail(error!);
        }

        if (request.DryRun)
        {
            call.Print(answer, ReplyJson.Default.ProcedureAnswer, _ => $"{answer.Text}\n{$"{answer.Warning} Nothing was changed.".TrimStart()}\n");
            return ExitCode.Ok;
        }

        if (answer.NeedsYes && Confirm(call, answer, request.Yes) is { } refusal)
        {
            return call.Fail(ExitCode.Refused, refusal);
        }

        (answer, error) = await client.Send(request with { Yes = true });
        if (answer is null)
        {
            return call.Fail(error!);
        }

        if (!waits)
        {
            call.Print(answer, ReplyJson.Default.ProcedureAnswer, _ => $"{ProcedureClient.Continues(Key)}\n");
            return ExitCode.Ok;
        }

        (_, error) = await client.Follow(answer.Procedure);
        return error is not null ? call.Fail(error) : await Print(call, !request.Test!.NoOutages, html: null, cancel);
    }

    private static string? Confirm(Invocation call, ProcedureAnswer plan, bool isConfirmed)
    {
        call.Note($"{plan.Text}\nThe cluster continues if this command ends with its host. Then run 'ha procedures wait {Key}' and 'ha test report' on any node.");
        return isConfirmed ? null
            : !call.Interactive ? $"{plan.Warning} There is no terminal to ask for confirmation, so add --yes to proceed."
            : call.Confirm(plan.Warning) ? null : "Canceled. Nothing was changed.";
    }

    private static async Task<int> Print(Invocation call, bool hasOutages, string? html, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (_, cib, error) = await client.ReadCib(cancel);
        if (cib is null)
        {
            return call.Fail(error!);
        }

        if (TestReportReply.Of(cib, hasOutages) is not { } report)
        {
            return call.Fail(ExitCode.NoSuchObject, $"There is no report yet. Run 'ha test cluster{(hasOutages ? "" : " --no-outages")}'.");
        }

        if (html is not null && !call.WriteFile(html, TestReportText.HtmlOf(report)))
        {
            return ExitCode.Failed;
        }

        call.Print(report, ReplyJson.Default.TestReportReply, TestReportText.Of);
        return ExitCode.Ok;
    }
}
