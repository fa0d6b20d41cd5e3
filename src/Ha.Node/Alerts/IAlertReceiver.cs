using System.Globalization;
using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Node.Alerts;

/// <summary>What one receiver is told.</summary>
/// <param name="Alert">How.</param>
/// <param name="Recipient">Whom; empty for nobody.</param>
/// <param name="Id">The same wherever and however often it is told.</param>
/// <param name="Happened">What.</param>
/// <param name="At">When.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Variables">The same for a program: CRM_alert_NAME.</param>
internal sealed record AlertNotice(
    Alert Alert, string Recipient, string Id, AlertEvent Happened, DateTimeOffset At, string Cluster,
    ValueMap<string> Variables)
{
    private const string Prefix = "CRM_alert_";
    private const string Recipients = "recipient";

    /// <summary>What a receiver is told; with it what a program finds in its environment.</summary>
    /// <param name="alert">How it is told.</param>
    /// <param name="recipient">Whom; empty for nobody.</param>
    /// <param name="entry">What it is told of.</param>
    /// <param name="cib">The cluster.</param>
    public static AlertNotice Of(Alert alert, string recipient, AlertEntry entry, Cib cib)
    {
        var (number, happened, at, stamp) = entry;
        var id = string.Create(CultureInfo.InvariantCulture, $"{number}-{stamp}-{alert.Id}");
        return new(
            alert, recipient, id, happened, at, cib.Configuration.ClusterName,
            VariablesOf(alert, happened, recipient, cib.Status.Find(happened.Node)?.Id ?? "", number, at)
                .SetItem(Prefix + "id", id));
    }

    // Source: Pacemaker Explained, alerts.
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
            ("timestamp", TimePattern.Show(alert.TimestampFormat, at.ToLocalTime())),
            ("timestamp_epoch", Text(at.ToUnixTimeSeconds())),
            ("timestamp_usec", Text(at.Ticks % TimeSpan.TicksPerSecond / TimeSpan.TicksPerMicrosecond)),
        ];
        return all.ToValueMap(pair => Prefix + pair.Name, pair => pair.Value);
    }

    /// <summary>The same for another recipient.</summary>
    public AlertNotice To(string recipient) => this with
    {
        Recipient = recipient,
        Variables = Variables.SetItem(Prefix + Recipients, recipient),
    };
}

/// <summary>What became of it.</summary>
/// <param name="Trouble">Why the receiver was not told; empty when it was.</param>
/// <param name="IsFinal">Trying again is of no use, or could tell it twice.</param>
internal sealed record AlertAnswer(string Trouble, bool IsFinal)
{
    /// <summary>It was told.</summary>
    public static AlertAnswer Told { get; } = new("", true);
}

/// <summary>The way out of the node: whatever is slow or dead there is waited for by nobody else.</summary>
internal interface IAlertReceiver
{
    /// <summary>Tells one receiver.</summary>
    /// <param name="notice">What.</param>
    /// <param name="cancel">Ends it, at the latest when <see cref="Alert.Timeout"/> is over.</param>
    Task<AlertAnswer> Tell(AlertNotice notice, CancellationToken cancel);
}
