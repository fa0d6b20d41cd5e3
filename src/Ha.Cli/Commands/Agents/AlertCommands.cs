using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Access;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Alerts;
using Ha.Health.Alerts;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Agents;

/// <summary>The <c>ha alerts</c> commands, which test alert delivery.</summary>
internal static class AlertCommands
{
    public static void AddTo(RootCommand root)
    {
        var name = Arguments.Name("name", "The name of the alert to test (default: all alerts)");
        name.Arity = ArgumentArity.ZeroOrOne;
        name.CompletionSources.Clear();
        var test = new Command("test", "Send a test alert to every recipient from this node")
        {
            name,
        };
        test.SetAction((parsed, cancel) => Test(CommandRoot.InvocationOf(parsed), parsed.GetValue(name), cancel));
        root.Add(new Command("alerts", "Test the delivery of alerts") { AdminRelay.Wrap(test) });
    }

    private static async Task<int> Test(Invocation call, string? name, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (state, cib, error) = await client.ReadCib(cancel);
        if (state is null || cib is null)
        {
            return call.Fail(error!);
        }

        var alerts = cib.Configuration.Alerts;
        if (name is not null && !alerts.Any(alert => alert.Id == name))
        {
            return call.Fail(ExitCode.NoSuchObject, NameLookup.NotFoundMessage("alert", name, [.. alerts.Select(alert => alert.Id)]));
        }

        if (alerts.IsEmpty)
        {
            return call.Fail(ExitCode.NoSuchObject, "No alert is configured. Add an alerts section to cluster.conf and run 'ha apply'.");
        }

        var (code, settings) = RunCommand.ReadSettings(call, null);
        if (settings is null)
        {
            return code;
        }

        using var receivers = new AlertReceivers(
            settings.OpenSecrets(), call.Error.WriteLine, settings.Proxy(isDaemon: false));
        var reply = await SendTest(
            receivers, alerts.Where(alert => name is null || alert.Id == name), cib, state.Node, cancel);
        call.Print(reply, ReplyJson.Default.AlertTestReply, TextOf);
        return reply.Results.All(result => result.Trouble.Length == 0) ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <summary>Sends a test notification to every recipient of the given alerts.</summary>
    internal static async Task<AlertTestReply> SendTest(
        IAlertReceiver receiver, IEnumerable<Alert> alerts, Cib cib, string node, CancellationToken cancel)
    {
        var now = TimeProvider.System.GetUtcNow();
        var happened = new AlertEvent("node", node, ValueMap<string>.Of(
            [new("desc", "sending a test alert")]));
        var calls = alerts.SelectMany(alert => alert.Recipients.DefaultIfEmpty("").Select(async recipient =>
        {
            var answer = await receiver.Send(
                AlertNotification.Of(alert, recipient, new AlertEntry(0, happened, now, now.ToUnixTimeSeconds()), cib),
                cancel);
            return new AlertTestResultReply(alert.Id, EmbeddedSecrets.HostOnly(recipient), answer.Error);
        }));
        return new AlertTestReply { From = node, Results = await Task.WhenAll(calls) };
    }

    private static string TextOf(AlertTestReply reply) => string.Concat(reply.Results.Select(result =>
        $"{(result.Trouble.Length == 0 ? "✔" : "✘")} {result.Alert,-16} {UserText.Printable(result.Recipient)}"
            .TrimEnd() + (result.Trouble.Length == 0 ? "\n" : $"  {UserText.Printable(result.Trouble)}\n")));
}
