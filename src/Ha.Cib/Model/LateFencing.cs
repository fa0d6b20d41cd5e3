using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>A fencing that was under way when the target rejoined and so canceled it. A command that has reached the
/// device cannot be recalled, and the log accepts no result for a canceled request. The node that ran the agent
/// therefore reports it in a transient attribute.</summary>
/// <param name="RequestId">The ID of the request.</param>
/// <param name="Target">The node that the agent acts on.</param>
/// <param name="IsImminent">True while the target may still be reset, or its reset may not have been detected
/// yet. The scheduler starts nothing there meanwhile.</param>
/// <param name="SucceededAt">When the agent reported success, in Unix seconds; zero if it has not.</param>
/// <param name="Device">The device that reported success.</param>
public sealed record LateFencing(string RequestId, string Target, bool IsImminent, long SucceededAt, string Device)
{
    /// <summary>The attribute. Its value has one word per report, with fields that are separated by commas.</summary>
    public const string Attribute = "#ha-late-fencing";

    private const string Imminent = "imminent";

    /// <summary>Returns the attribute's value for the reports, or null if there are none.</summary>
    public static string? TextOf(IEnumerable<LateFencing> reports) =>
        string.Join(' ', reports.Select(WordOf)) is { Length: > 0 } text ? text : null;

    /// <summary>Returns a node's reports.</summary>
    public static IEnumerable<LateFencing> Of(NodeState? reporter) =>
        reporter?.Attributes.FindFirst(Attribute)?.Value is { } text
            ? text.Split(' ').Select(word => Parse(word.Split(','))).OfType<LateFencing>() : [];

    /// <summary>Returns the nodes that a fence agent may be about to reset, each with the node that runs the
    /// agent.</summary>
    public static IEnumerable<(string Target, string Executor)> ImminentResets(Status status) =>
        from reporter in status.Nodes
        where reporter.IsProcessUp == true
        from report in Of(reporter)
        where report.IsImminent
        select (report.Target, reporter.Name);

    /// <summary>Returns a record for display: a canceled request whose agent succeeded is a success.</summary>
    public static FencingRecord Corrected(FencingRecord record, Status status) =>
        record.Error != FencingRecord.JoinedAgain ? record
        : Of(status.Find(record.Executor)).FirstOrDefault(one => one.RequestId == record.Id) switch
        {
            { SucceededAt: > 0 } late => record with
            {
                State = FencingState.Succeeded, Device = late.Device, Error = "", CompletedAt = late.SucceededAt,
            },
            { IsImminent: true } => record with { State = FencingState.Pending, Error = "", CompletedAt = 0 },
            _ => record with
            {
                Error = "canceled, because the node rejoined the cluster before its fencing was confirmed. A host that boots quickly can do that. "
                    + "A canceled fencing is listed as failed. To see whether the host was reset, run 'uptime' on it.",
            },
        };

    private static string WordOf(LateFencing one) => string.Join(
        ',', Uri.EscapeDataString(one.RequestId), Uri.EscapeDataString(one.Target), one.IsImminent ? Imminent : "over",
        one.SucceededAt.ToString(CultureInfo.InvariantCulture), Uri.EscapeDataString(one.Device));

    private static LateFencing? Parse(string[] fields) =>
        fields is [var id, var target, var phase, var at, var device, ..]
        && long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out var succeededAt)
            ? new LateFencing(
                Uri.UnescapeDataString(id), Uri.UnescapeDataString(target), phase == Imminent, succeededAt,
                Uri.UnescapeDataString(device))
            : null;
}
