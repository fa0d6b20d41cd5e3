using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>An alert definition: an external program or a built-in method that sends cluster events to
/// recipients.</summary>
public sealed record Alert
{
    /// <summary>The prefix of the built-in delivery methods.</summary>
    public const string BuiltInPrefix = "ha:";

    /// <summary>The built-in method that sends email.</summary>
    public const string Mail = "ha:mail";

    /// <summary>The built-in method that sends an HTTP request.</summary>
    public const string Webhook = "ha:webhook";

    /// <summary>The built-in methods that open and resolve incidents, and so send only conditions.</summary>
    public const string Alertmanager = "ha:alertmanager", PagerDuty = "ha:pagerduty";

    /// <summary>The built-in method that writes to the journal of the sending host.</summary>
    public const string Journal = "ha:journal";

    /// <summary>The default of <see cref="TimestampFormat"/>. Source: Pacemaker Explained, "Alerts".</summary>
    public const string DefaultTimestampFormat = "%H:%M:%S.%06N";

    /// <summary>The event types for the beginning and the end of all conditions, and of the critical ones.</summary>
    public const string Conditions = "conditions", Outages = "outages";

    /// <summary>Returns true for an event type that Pacemaker does not have.</summary>
    public static bool IsOwnEvent(string type) => type is Conditions or Outages;

    /// <summary>The alert's ID.</summary>
    public required string Id { get; init; }

    /// <summary>The path of the alert program, or the name of a built-in method.</summary>
    public required string Path { get; init; }

    /// <summary>The recipients. Each gets a separate delivery.</summary>
    public ValueList<string> Recipients { get; init; }

    /// <summary>The kinds of events to send: nodes, fencing, resources, attributes, conditions or outages. Empty means
    /// the first three.</summary>
    public ValueList<string> Events { get; init; }

    /// <summary>The timeout for one delivery.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The node attributes whose changes are sent; empty for all.</summary>
    public ValueList<string> Attributes { get; init; }

    /// <summary>The settings of a built-in method, or the environment variables for an alert program.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The format of the timestamp that is passed to an alert program, in the syntax of date(1).</summary>
    public string TimestampFormat { get; init; } = DefaultTimestampFormat;

    /// <summary>How long delivery to an unresponsive recipient is retried.</summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>Encodes the newer alert fields as NAME=VALUE strings in <see cref="Alert.Events"/>. Older releases reject
/// unknown fields in the log but preserve unknown strings in that list, so this keeps rolling upgrades
/// working.</summary>
internal static class AlertFieldEncoding
{
    // The default event kinds. An older release applies them only if the list is empty, so they must be listed
    // explicitly when encoded fields are added to the list.
    private static readonly string[] s_defaultEvents = ["nodes", "fencing", "resources"];
    private const string Usual = "usual=";
    private const string Attribute = "attribute=";
    private const string Timestamp = "timestamp-format=";
    private const string RetryFor = "retry-for=";
    private const string Parameter = "params.";

    /// <summary>Returns the alert's events followed by its encoded fields.</summary>
    public static ValueList<string> Join(Alert alert)
    {
        var plain = new Alert { Id = "", Path = "" };
        List<string> words =
        [
            .. alert.Attributes.Select(name => Attribute + name),
            .. alert.TimestampFormat == plain.TimestampFormat ? [] : (string[])[Timestamp + alert.TimestampFormat],
            .. alert.RetryFor == plain.RetryFor
                ? [] : (string[])[RetryFor + alert.RetryFor.Ticks.ToString(CultureInfo.InvariantCulture)],
            .. alert.Parameters.Select(pair => $"{Parameter}{pair.Key}={pair.Value}"),
        ];
        return words.Count == 0 ? alert.Events
            : alert.Events.IsEmpty ? [.. s_defaultEvents, Usual, .. words]
            : [.. alert.Events, .. words];
    }

    /// <summary>Returns an alert with the events and fields decoded from the list.</summary>
    public static Alert Split(ValueList<string> words)
    {
        var alert = new Alert { Id = "", Path = "" };
        var isUsual = words.Contains(Usual);
        return alert with
        {
            Events = isUsual ? [] : words.Where(word => !word.Contains('=', StringComparison.Ordinal)).ToValueList(),
            Attributes = After(words, Attribute).ToValueList(),
            TimestampFormat = After(words, Timestamp).FirstOrDefault() ?? alert.TimestampFormat,
            RetryFor = long.TryParse(
                After(words, RetryFor).FirstOrDefault(), NumberStyles.None, CultureInfo.InvariantCulture, out var ticks)
                ? TimeSpan.FromTicks(ticks) : alert.RetryFor,
            Parameters = After(words, Parameter).DistinctBy(text => text.Split('=')[0])
                .ToValueMap(text => text.Split('=')[0], text => text[Math.Min(text.Length, text.IndexOf('=') + 1)..]),
        };
    }

    private static IEnumerable<string> After(ValueList<string> words, string begin) => words
        .Where(word => word.StartsWith(begin, StringComparison.Ordinal) && word.Contains('=', StringComparison.Ordinal))
        .Select(word => word[begin.Length..]);
}
