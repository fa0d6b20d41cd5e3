using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Health;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha conditions</c> commands.</summary>
internal static class ConditionCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("conditions", "List the cluster's problems, or acknowledge one")
    {
        List(),
        Change("ack", "Accept a warning until it ends, so that it does not block 'ha node patch'", isAck: true),
        Change("unack", "Withdraw an acknowledgment", isAck: false),
    });

    private static Command List()
    {
        var command = new Command("list", "List all current problems with their keys, grouped by cause");
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.Connect();
            var answer = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
            if (answer.Value?.Conditions is not { } conditions)
            {
                return answer.Error is { } error ? call.Fail(error)
                    : call.Fail(ExitCode.Failed, "The running ha daemon is older than this command. Run 'systemctl restart ha', or use 'ha status'.");
            }

            var reply = new ConditionsReply(conditions);
            call.Print(reply, ReplyJson.Default.ConditionsReply, _ => ConditionText.Full(conditions));
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Change(string verb, string description, bool isAck)
    {
        var key = new Argument<string>("key") { Description = "The problem's key, as 'ha conditions list' shows it" };
        var flags = new ChangeFlags();
        var command = new Command(verb, description) { key };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (wanted, seen) = (new Acknowledgment(parsed.GetRequiredValue(key)), Configuration.Empty);
            await (isAck ? AwaitRecord(CommandRoot.InvocationOf(parsed), wanted.Key, cancel) : Task.CompletedTask);
            return await ChangeRun.Submit(
                parsed, flags, cancel, named: null,
                cib => isAck ? WhyNotAcknowledgeable(cib.Configuration, wanted.Key)
                    : WhyNotKnown(seen = cib.Configuration, wanted),
                (reason, _) => isAck ? wanted.Store(reason) : wanted.Remove(seen, reason));
        });
        return command;
    }

    // The status shows a warning, and suggests this command, before the cluster has recorded it.
    private static async Task AwaitRecord(Invocation call, string key, CancellationToken cancel)
    {
        using var client = call.Connect();
        for (var second = 0; second < 2 * ConditionMachine.WarningDelaySeconds; second++)
        {
            var status = (await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel)).Value;
            if (status?.Conditions?.FirstOrDefault(one => one.Key == key)
                is not { Since: null, Cause: null, Severity: Verdict.Warning })
            {
                return;
            }

            if (second == 0)
            {
                call.Note($"Waiting up to {ConditionMachine.WarningDelaySeconds} s until the cluster has recorded {key}.");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancel);
        }
    }

    private static string? WhyNotAcknowledgeable(Configuration configuration, string key) =>
        ConditionRecord.AllOf(configuration).FirstOrDefault(one => one.Key == key) switch
        {
            null => $"The cluster has not recorded a problem with the key '{NameChecks.ForDisplay(key)}'. It records one after {ConditionMachine.WarningDelaySeconds} s, once all nodes are upgraded. "
                + "For a consequence, acknowledge its cause. Run 'ha conditions list' to see the keys.",
            { Severity: Verdict.Critical } =>
                $"{key} is an outage, and only warnings can be acknowledged. If the resource should stay down, stop it with 'ha stop'.",
            _ => null,
        };

    private static string? WhyNotKnown(Configuration configuration, Acknowledgment wanted) =>
        Acknowledgment.AllOf(configuration).Contains(wanted) ? null
        : $"'{NameChecks.ForDisplay(wanted.Key)}' has not been acknowledged. Run 'ha conditions list' to see the keys.";
}
