using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Migrations;

/// <summary>Stores some fields of an alert as NAME=VALUE strings in <see cref="Alert.Events"/>. The digests of existing
/// logs depend on this form.</summary>
internal static class AlertFieldEncoding
{
    // The default event kinds. They are stored explicitly when the list also has encoded fields.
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
