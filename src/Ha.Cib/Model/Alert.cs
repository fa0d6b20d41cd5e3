using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>A way to tell people of events: a program, or one that is built in.</summary>
public sealed record Alert
{
    /// <summary>Begins the names of those that are built in.</summary>
    public const string BuiltInPrefix = "ha:";

    /// <summary>Mail.</summary>
    public const string Mail = "ha:mail";

    /// <summary>An HTTP server.</summary>
    public const string Webhook = "ha:webhook";

    /// <summary>The journal of the host that tells.</summary>
    public const string Journal = "ha:journal";

    /// <summary>What <see cref="TimestampFormat"/> is where nothing is said. Source: Pacemaker Explained, alerts.
    /// </summary>
    public const string UsualTimestamp = "%H:%M:%S.%06N";

    /// <summary>Id of the alert.</summary>
    public required string Id { get; init; }

    /// <summary>The program, or the name of a built-in way.</summary>
    public required string Path { get; init; }

    /// <summary>Who is told, one call each.</summary>
    public ValueList<string> Recipients { get; init; }

    /// <summary>Kinds: nodes, fencing, resources, attributes. Empty for the first three.</summary>
    public ValueList<string> Events { get; init; }

    /// <summary>How long a call may take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Of node attributes only these; empty for all.</summary>
    public ValueList<string> Attributes { get; init; }

    /// <summary>Settings of a built-in way; what a program finds in its environment.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>How a program is told the time, in the words of date(1).</summary>
    public string TimestampFormat { get; init; } = UsualTimestamp;

    /// <summary>How long a receiver that does not answer is tried again.</summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Where it was written.</summary>
    public Origin Origin { get; init; }
}

/// <summary>An alert as the log has it. A release that came before some of its fields knows texts in
/// <see cref="Alert.Events"/> alone, keeps those that it does not understand, and refuses a field that it does not know:
/// so the new ones stand among the events, as NAME=VALUE.</summary>
internal static class AlertWords
{
    // Such a release takes an empty list for the usual events, and one with words for nothing else.
    private static readonly string[] s_usual = ["nodes", "fencing", "resources"];
    private const string Usual = "usual=";
    private const string Attribute = "attribute=";
    private const string Timestamp = "timestamp-format=";
    private const string RetryFor = "retry-for=";
    private const string Parameter = "params.";

    /// <summary>The events and the fields, as words.</summary>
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
            : alert.Events.IsEmpty ? [.. s_usual, Usual, .. words]
            : [.. alert.Events, .. words];
    }

    /// <summary>The alert with what its words say.</summary>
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
