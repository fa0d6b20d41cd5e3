using System.CommandLine;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Simulation;
using Ha.Cli.Text;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>The <c>ha why</c> command: explains the state of a resource or node, in the running cluster or in a
/// file.</summary>
internal static class WhyCommand
{
    private static readonly Argument<string> s_name = Arguments.Name("name", "The resource or node whose state you want explained");
    private static readonly Option<string> s_on = Arguments.NameOption("--on", "Explain why the resource does or does not run on this node");
    private static readonly Option<bool> s_promoted = new("--promoted") { Description = "Explain why the resource is or is not promoted" };

    private static readonly Option<string?> s_cib = new("--cib", "-x")
    {
        Description = "Use this HaCluster configuration file or Pacemaker CIB instead of the running cluster",
    };

    private static readonly Option<string?> s_at = new("--at", "-t")
    {
        Description = "Explain the state at a past time, such as 03:12:05, 'yesterday 16:00', or 20m for 20 minutes ago. With --cib, this only sets the time at which time-based rules are evaluated",
    };

    private static readonly Option<string[]> s_allow = new("--allow-env")
    {
        Description = "If --cib names a HaCluster configuration file (not XML), allow that file to read this environment variable as ${VARIABLE}",
    };

    public static Command Create()
    {
        var command = new Command("why", "Explain why a resource runs where it does, or why it is not running")
        {
            s_name, s_on, s_promoted, s_cib, s_at, s_allow,
        };
        command.SetAction((parsed, cancel) => parsed.GetValue(s_cib) is { } path
            ? Task.FromResult(InFile(CommandRoot.InvocationOf(parsed), parsed, path))
            : InCluster(CommandRoot.InvocationOf(parsed), parsed, cancel));
        return command;
    }

    private static async Task<int> InCluster(Invocation call, ParseResult parsed, CancellationToken cancel)
    {
        var at = parsed.GetValue(s_at);
        var moment = at is null ? null : TimeText.Until(at, TimeProvider.System.GetUtcNow(), TimeZoneInfo.Local);
        if (at is not null && moment is null)
        {
            return call.Fail(ExitCode.Usage, PastTimeOption.Refusal("--at", at));
        }

        using var client = call.Connect();
        var promoted = parsed.GetValue(s_promoted) ? "true" : "false";
        var query = $"v1/why/{Uri.EscapeDataString(parsed.GetRequiredValue(s_name))}?promoted={promoted}"
            + (parsed.GetValue(s_on) is { } node ? $"&on={Uri.EscapeDataString(node)}" : "")
            + (moment is { } then ? string.Create(CultureInfo.InvariantCulture, $"&atMs={then.ToUnixTimeMilliseconds()}") : "");
        var answer = await client.Get(query, ReplyJson.Default.WhyReply, cancel);
        if (answer.Value is not { } why)
        {
            return call.Fail(answer.Error!);
        }

        var output = await LogsCommand.LastOutput(call, at is null ? [why.Resource] : [], cancel);
        call.Print(why, ReplyJson.Default.WhyReply, reply => TextFor(call)(reply) + output);
        return ExitCode.Ok;
    }

    private static Func<WhyReply, string> TextFor(Invocation call) => call.Verbose ? WhyText.Verbose : WhyText.Of;

    private static int InFile(Invocation call, ParseResult parsed, string path)
    {
        var code = SimulationInput.Start(call, path, parsed.GetValue(s_allow), parsed.GetValue(s_at), out var start);
        if (start is null)
        {
            return code;
        }

        var name = parsed.GetRequiredValue(s_name);
        var on = parsed.GetValue(s_on);
        var report = PolicyReport.Of(start.Cib, start.Now);
        if (on is not null && !report.Nodes.Any(node => node.Name == on))
        {
            return call.Fail(
                ExitCode.NoSuchObject, NameLookup.NotFoundMessage("node", on, [.. report.Nodes.Select(node => node.Name)]));
        }

        var why = parsed.GetValue(s_promoted)
            ? InstancesWhy.OfPromotion(start.Cib, [.. report.Resources], name)
            : FileWhyView.Of(start.Cib, report, name, on);
        if (why is null)
        {
            return call.Fail(
                ExitCode.NoSuchObject,
                NameLookup.NotFoundMessage("resource or node", name, FileWhyView.Names(start.Cib, report)));
        }

        call.Print(
            WhyView.WithNextRuleChange(why, start.Cib, start.Now), ReplyJson.Default.WhyReply, TextFor(call));
        return ExitCode.Ok;
    }
}
