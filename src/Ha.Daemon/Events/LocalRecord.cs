using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Migrations;
using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Events;

/// <summary>An event that one node observed outside the log. Its JSON form is stored in a file and in the node
/// attribute <see cref="AttributeKeys.LocalEvent"/>, so its property names are a format.</summary>
/// <param name="Id">A number that is unique for the observing node: the time in microseconds.</param>
/// <param name="Kind">The event's kind.</param>
/// <param name="Node">The node that the event concerns.</param>
/// <param name="Resource">The resource that it concerns; empty for none.</param>
/// <param name="Text">The description.</param>
internal sealed record LocalRecord(long Id, string Kind, string Node, string Resource, string Text)
{
    /// <summary>See <see cref="EventReply.Code"/>.</summary>
    public string? Code { get; init; }

    /// <summary>When the event happened.</summary>
    [JsonIgnore]
    public DateTimeOffset At => DateTimeOffset.UnixEpoch.AddTicks(Id * TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns the record that a change commits, or null if it commits no valid one.</summary>
    public static LocalRecord? Of(CibChange change) =>
        change is CibChange.SetAttribute { IsPermanent: false } set && set.Name == AttributeKeys.LocalEvent.Name
        && JsonRecords.Parse(set.Value, LocalJson.Default.LocalRecord) is { Id: > 0 and < 1L << 56 } record
            ? record : null;

    /// <summary>Returns the change that commits this record.</summary>
    public CibChange ToChange(string self) => new CibChange.SetAttribute(
        self, AttributeKeys.LocalEvent.Name, JsonSerializer.Serialize(this, LocalJson.Default.LocalRecord), IsPermanent: false, "");

    /// <summary>Returns the event for <c>ha events</c>.</summary>
    public EventReply ToEvent(string observer, long number) => new()
    {
        Number = number,
        At = ReplyTime.Of(At),
        Kind = PlainText.Line(Kind),
        Code = Code ?? (Kind == "member" ? null : UncodedEvents.CodeOf(Kind, Node, Text)),
        Transition = "",
        Node = PlainText.Line(Node),
        Resource = PlainText.Line(Resource),
        Text = PlainText.Line(observer == Node ? Text : $"{Text} (reported by {observer})"),
        Cause = "",
    };
}

/// <summary>A local event that is not committed yet, or whose alerts are not all delivered.</summary>
/// <param name="Record">The event.</param>
/// <param name="Number">Its provisional number in <c>ha events</c>; 0 if it is expected to commit at once.</param>
/// <param name="IsCommitted">True once it is in the log.</param>
/// <param name="AlertKind">The kind of its alert.</param>
/// <param name="Details">The variables of its alert.</param>
/// <param name="Recipients">The keys of the recipients that have not received the alert yet.</param>
internal sealed record PendingRecord(
    LocalRecord Record, long Number, bool IsCommitted, string AlertKind, Dictionary<string, string> Details,
    string[] Recipients);

/// <summary>JSON serializers for what a node stores about its own observations.</summary>
[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(List<PendingRecord>))]
[JsonSerializable(typeof(List<string>))]
[JsonSerializable(typeof(Dictionary<string, StateTime>))]
internal sealed partial class LocalJson : JsonSerializerContext;
