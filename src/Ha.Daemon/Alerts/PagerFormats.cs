using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Alerts;

/// <summary>Builds the requests of Alertmanager's API v2 and PagerDuty's Events API v2. Pure functions.</summary>
internal static class PagerFormats
{
    /// <summary>Alertmanager forgets its alerts when it restarts, and expects clients to repeat them.</summary>
    public static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long an alert fires unless it is repeated. Alertmanager's default of five minutes would resolve the
    /// outage of a cluster that can no longer send anything.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    private const string AlertsPath = "/api/v2/alerts";
    private const string TestCode = "test";

    // PagerDuty's limits.
    private const int MaxKeyLength = 255, MaxSummaryLength = 1024;

    private static readonly TimeSpan s_testLifetime = TimeSpan.FromMinutes(5);

    /// <summary>Accepts Alertmanager's base URL, or that of its endpoint.</summary>
    public static Uri AlertmanagerUrl(Uri given)
    {
        var path = given.AbsolutePath.TrimEnd('/');
        var isEndpoint = path.EndsWith(AlertsPath, StringComparison.Ordinal);
        return new UriBuilder(given) { Path = isEndpoint ? path : path + AlertsPath }.Uri;
    }

    /// <summary>The labels identify the alert, so they have only what no update changes.</summary>
    public static JsonArray ForAlertmanager(AlertNotification notification)
    {
        var (record, isOver) = ChangeOf(notification);
        var lifetime = record.Code == TestCode ? s_testLifetime : Lifetime;

        // An end counts only if it is in the past by Alertmanager's clock. Of two starts, it keeps the earlier one.
        var at = isOver ? notification.At.AddSeconds(-ConditionMachine.EndDelaySeconds) : notification.At;
        return new JsonArray(new JsonObject
        {
            ["labels"] = Fields(
                ("alertname", record.Code), ("cluster", notification.Cluster), ("key", record.Key),
                ("subject", record.Subject), ("severity", record.Severity)),
            ["annotations"] = Fields(("summary", record.Text), ("description", record.Next), ("cause", record.Cause)),
            ["startsAt"] = ReplyTime.Of(at),
            ["endsAt"] = ReplyTime.Of(isOver ? at : at + lifetime),
        });
    }

    public static JsonObject ForPagerDuty(AlertNotification notification)
    {
        var (record, isOver) = ChangeOf(notification);
        var key = $"ha/{notification.Cluster}/{record.Key}";
        var body = Fields(
            ("routing_key", notification.Alert.Parameters.GetValueOrDefault("secret")?.Trim() ?? ""),
            ("event_action", isOver ? "resolve" : "trigger"),
            ("dedup_key", key.Length <= MaxKeyLength ? key : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key)))));
        if (isOver)
        {
            return body;
        }

        var source = notification.Cluster.Length > 0 ? notification.Cluster : "ha";
        var payload = body["payload"] = Fields(
            ("summary", string.Concat($"{source}: {record.Text}".EnumerateRunes().Take(MaxSummaryLength))),
            ("source", source), ("severity", record.Severity), ("timestamp", ReplyTime.Of(notification.At)),
            ("component", record.Subject), ("class", record.Code));
        payload["custom_details"] = Fields(("text", record.Text), ("next", record.Next), ("cause", record.Cause));
        return body;
    }

    // The only other event that a pager gets is that of 'ha alerts test'.
    private static ConditionChange ChangeOf(AlertNotification notification)
    {
        var (kind, node, details) = notification.Event;
        if (kind == ConditionAlerts.Kind)
        {
            return ConditionAlerts.ChangeOf(node, details.ToDictionary());
        }

        var text = AlertText.Of(notification.Event);
        return new(new ConditionRecord($"{TestCode}/{node}", TestCode, node, node, Verdict.Info, 0, "", text, ""), false);
    }

    private static JsonObject Fields(params (string Name, string Value)[] fields) => new(
        fields.Where(one => one.Value.Length > 0).Select(one => KeyValuePair.Create(one.Name, (JsonNode?)one.Value)));
}
