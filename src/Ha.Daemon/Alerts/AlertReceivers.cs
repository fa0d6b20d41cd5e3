using System.Globalization;
using Ha.Health.Alerts;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Proxy;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Alerts;

/// <summary>Delivers a notification through the channel that its alert specifies: an external program, mail, a webhook
/// or this host's journal.</summary>
/// <param name="secrets">Resolves the secrets that alerts refer to.</param>
/// <param name="journal">Writes a line to the journal.</param>
/// <param name="proxy">Makes the HTTP client.</param>
internal sealed class AlertReceivers(SecretStore secrets, Action<string> journal, SiteProxy proxy)
    : IAlertReceiver, IDisposable
{
    // A dummy parameter name under which the recipient is passed to the secret store together with the alert's
    // parameters. The space keeps it from colliding with a real parameter name.
    private const string Recipient = "a recipient";

    private readonly WebhookReceiver _web = new(proxy);
    private readonly MailReceiver _mail = new();

    /// <inheritdoc/>
    public async Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel) =>
        await Guarded(() => SendByPath(notification, cancel), cancel);

    /// <summary>Runs a delivery and returns any exception as a retryable failure. Mail and HTTP libraries throw many
    /// types, and none of them may end the delivery of later alerts.</summary>
    public static async Task<DeliveryResult> Guarded(Func<Task<DeliveryResult>> send, CancellationToken cancel)
    {
        try
        {
            return await send();
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            return new DeliveryResult($"{e.GetType().Name}: {e.Message.Split('\n')[0]}", IsFinal: false);
        }
    }

    private async Task<DeliveryResult> SendByPath(AlertNotification notification, CancellationToken cancel)
    {
        var alert = notification.Alert;
        // The recipient can also refer to a secret.
        var (error, found) = await secrets.Resolve(
            alert.Parameters.SetItem(Recipient, notification.Recipient), alert.Timeout, cancel);
        if (error.Length > 0)
        {
            // Retry: an administrator may still add the secret.
            return new DeliveryResult(error, IsFinal: false);
        }

        notification = notification.To(
            found[Recipient]) with { Alert = alert with { Parameters = found.Remove(Recipient) } };
        return alert.Path switch
        {
            Alert.Journal => WriteToJournal(notification),
            Alert.Mail => await SendWithTimeout(_mail, notification, cancel),
            Alert.Webhook or Alert.Alertmanager or Alert.PagerDuty => await SendWithTimeout(_web, notification, cancel),
            _ => await RunProgram(notification, cancel),
        };
    }

    /// <inheritdoc/>
    public void Dispose() => _web.Dispose();

    private static async Task<DeliveryResult> SendWithTimeout(
        IAlertReceiver receiver, AlertNotification notification, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(notification.Alert.Timeout);
        try
        {
            return await receiver.Send(notification, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new DeliveryResult($"no response within {notification.Alert.Timeout.TotalSeconds:0.###} s", IsFinal: false);
        }
    }

    private static async Task<DeliveryResult> RunProgram(AlertNotification notification, CancellationToken cancel)
    {
        if (AlertProgramChecks.Refusal(notification.Alert.Path) is { Length: > 0 } refusal)
        {
            return new DeliveryResult(refusal, IsFinal: false);
        }

        var variables = notification.Variables.Concat(notification.Alert.Parameters).DistinctBy(pair => pair.Key)
            .ToValueMap(pair => pair.Key, pair => pair.Value);
        var (error, mayTryAgain) = await AlertProgram.Call(
            AlertProgramChecks.CommandFor(notification.Alert.Path), variables, notification.Alert.Timeout, cancel);
        return new DeliveryResult(error, !mayTryAgain);
    }

    private DeliveryResult WriteToJournal(AlertNotification notification)
    {
        journal($"alert {notification.Alert.Id}: {AlertText.Of(notification.Event)} [{notification.Id}]");
        return DeliveryResult.Delivered;
    }
}

/// <summary>Formats alert events as human-readable text.</summary>
internal static class AlertText
{
    private const int MaxLength = 200;

    /// <summary>Returns a one-line description of the event.</summary>
    public static string Of(AlertEvent happened)
    {
        string Detail(string name) => happened.Details.GetValueOrDefault(name) ?? "";
        var text = PlainText.Line(happened.Kind switch
        {
            "node" when Detail(OutageEvents.TextDetail) is { Length: > 0 } full => full,
            "node" => $"{happened.Node} is {(Detail("desc") == "member" ? "a member" : Detail("desc"))}",
            "fencing" => $"fencing: {Detail("desc")}",
            "resource" => $"{Detail("task")} of {Detail("rsc")} on {happened.Node}: {Detail("desc")}",
            "attribute" => $"{Detail("attribute_name")} of {happened.Node} is '{Detail("attribute_value")}'",
            _ => Detail("desc"),
        });
        return text.Length <= MaxLength ? text : string.Create(CultureInfo.InvariantCulture, $"{text[..MaxLength]}...");
    }

    /// <summary>Returns the command that gives details on the event.</summary>
    public static string NextCommand(AlertEvent happened) => happened.Kind == ConditionAlerts.Kind ? "ha conditions list"
        : $"ha why {PlainText.Line(happened.Details.GetValueOrDefault("rsc") ?? happened.Node).Split(':')[0]}";
}
