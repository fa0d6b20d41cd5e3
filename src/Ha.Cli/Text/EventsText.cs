using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Databases;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.Policy;

namespace Ha.Cli.Text;

/// <summary>Formats the output of <c>ha events</c> as text, with one line for each event.</summary>
internal static class EventsText
{
    private const int DateLength = 10;

    /// <summary>Formats events.</summary>
    /// <param name="events">The events.</param>
    /// <param name="withCause">True to show each event's transition and cause.</param>
    /// <param name="today">The current time. Events from other days also show their date and time zone.</param>
    /// <param name="zone">The zone in which times are shown; null for UTC.</param>
    public static string Of(EventsReply events, bool withCause, DateTimeOffset today, TimeZoneInfo? zone = null)
    {
        zone ??= TimeZoneInfo.Utc;
        if (events.Incidents is { } incidents)
        {
            return incidents.Count == 0 ? "The events show no outage.\n" : string.Join('\n', incidents.Select(one => Of(one, zone)));
        }

        var text = new StringBuilder();
        var date = TimeText.Show(today, zone)[..DateLength];
        foreach (var item in MembershipText.Visible(events.Events).Where(item => !IsDatabaseRecord(item)))
        {
            var at = InZone(item.At, zone);
            var time = at.Length < 23 ? at
                : at.StartsWith(date, StringComparison.Ordinal) ? at.Substring(DateLength + 1, 12)
                : $"{at[..DateLength]} {at[(DateLength + 1)..]}";
            var transition = withCause ? $"{item.Transition,-6} " : "";
            var line = string.Create(CultureInfo.InvariantCulture, $"{time}  {transition}{item.Kind,-8} {item.Text}");
            // Keep each event on one line, even if its text contains line breaks.
            text.Append(PlainText.Line(withCause && item.Cause.Length > 0 ? $"{line,-80} ← {item.Cause}" : line))
                .Append('\n');
        }

        return text.ToString();
    }

    private static string InZone(string at, TimeZoneInfo zone) =>
        ReplyTime.Parse(at) is { } time ? TimeText.Show(time, zone) : at;

    private static string Of(IncidentReply incident, TimeZoneInfo zone)
    {
        string Line(IncidentStepReply step, int index) => PlainText.Line(
            $"  {InZone(step.At, zone).Substring(DateLength + 1, 12)} {(index == 0 ? "" : $"+{step.Seconds:0.0} s"),10}  {step.Step,-9}  {step.Text}"
            + (step.Count > 1 ? $" ({step.Count} times)" : "")) + '\n';
        var bound = incident.Steps[0].Step == IncidentStepReply.LastSeen ? "up to" : "at least";
        var length = incident.Seconds is { } seconds ? $"was down for {bound} {seconds:0.0} s" : "went down, and the events show no end";
        var start = InZone(incident.Steps[0].At, zone);
        return $"{start[..DateLength]} (UTC{(start[^1] == 'Z' ? "" : start[^6..])}): {incident.Service} {length}\n{string.Concat(incident.Steps.Select(Line))}";
    }

    // True for an update of a database agent's internal record. The JSON output still has these events.
    private static bool IsDatabaseRecord(EventReply item) => item.Kind == "config"
        && item.Text.Split(' ', 4) is [_, "set", var name, _] && name.Split('-', 3) is [var type, var word, _]
        && DatabaseNames.AgentTypes.Contains(type)
        && word is DatabaseNames.Record or DatabaseNames.Stopped or DatabaseNames.Unchecked or DatabaseNames.Origin
            or DatabaseNames.LossyEra or DatabaseNames.Databases or DatabaseNames.Outdated;
}
