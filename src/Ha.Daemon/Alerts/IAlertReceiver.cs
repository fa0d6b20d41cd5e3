using System.Globalization;
using Ha.Health.Alerts;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>One notification to one recipient.</summary>
/// <param name="Alert">The alert's settings.</param>
/// <param name="Recipient">The recipient; empty if the alert has none.</param>
/// <param name="Id">An ID for deduplication, identical on every node and for every retry.</param>
/// <param name="Event">The event.</param>
/// <param name="At">The time of the event.</param>
/// <param name="Cluster">The cluster name.</param>
/// <param name="Variables">The CRM_alert_* environment variables for an alert agent.</param>
internal sealed record AlertNotification(
    Alert Alert, string Recipient, string Id, AlertEvent Event, DateTimeOffset At, string Cluster,
    ValueMap<string> Variables)
{
    private const string Prefix = "CRM_alert_";
    private const string Recipients = "recipient";

    /// <summary>Builds the notification of an event, including the environment for an alert agent. The recipient is
    /// empty if the alert has none.</summary>
    public static AlertNotification Of(Alert alert, string recipient, AlertEntry entry, Cib cib)
    {
        var (number, happened, at, stamp) = entry;
        var id = string.Create(CultureInfo.InvariantCulture, $"{number}-{stamp}-{alert.Id}");
        // The status keeps the name as the ID of a node that joined before it was configured.
        var nodeId = cib.Configuration.Nodes.FirstOrDefault(node => node.Name == happened.Node)?.Id
            ?? cib.Status.Find(happened.Node)?.Id ?? "";
        return new(
            alert, recipient, id, happened, at, cib.Configuration.ClusterName,
            VariablesOf(alert, happened, recipient, nodeId, number, at)
                .SetItem(Prefix + "id", id));
    }

    // Builds the CRM_alert_* environment variables, as specified in "Pacemaker Explained", chapter "Alerts".
    private static ValueMap<string> VariablesOf(
        Alert alert, AlertEvent happened, string recipient, string nodeId, long sequence, DateTimeOffset at)
    {
        static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
        IEnumerable<(string Name, string Value)> all =
        [
            .. happened.Details.Select(pair => (pair.Key, pair.Value)),
            ("kind", happened.Kind),
            ("node", happened.Node),
            ("nodeid", nodeId),
            ("node_sequence", Text(sequence)),
            (Recipients, recipient),
            ("version", NodeBuild.Version),
            ("timestamp", TimePattern.Format(alert.TimestampFormat, at.ToLocalTime())),
            ("timestamp_epoch", Text(at.ToUnixTimeSeconds())),
            ("timestamp_usec", Text(at.Ticks % TimeSpan.TicksPerSecond / TimeSpan.TicksPerMicrosecond)),
        ];
        return all.ToValueMap(pair => Prefix + pair.Name, pair => pair.Value);
    }

    /// <summary>Returns a copy addressed to another recipient.</summary>
    public AlertNotification To(string recipient) => this with
    {
        Recipient = recipient,
        Variables = Variables.SetItem(Prefix + Recipients, recipient),
    };
}

/// <summary>The result of a delivery attempt.</summary>
/// <param name="Error">Why delivery failed; empty on success.</param>
/// <param name="IsFinal">True if a retry would be useless or could deliver the notification twice.</param>
internal sealed record DeliveryResult(string Error, bool IsFinal)
{
    public static DeliveryResult Delivered { get; } = new("", true);
}

/// <summary>A channel that delivers alert notifications. A slow or dead recipient delays only its own
/// notifications.</summary>
internal interface IAlertReceiver
{
    /// <summary>Delivers one notification.</summary>
    /// <param name="notification">The notification.</param>
    /// <param name="cancel">Cancels the delivery, at the latest after <see cref="Alert.Timeout"/>.</param>
    Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel);
}
