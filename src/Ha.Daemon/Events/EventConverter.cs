using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Migrations;
using Ha.History;

namespace Ha.Daemon.Events;

/// <summary>Converts events between their API form and the form stored in the history.</summary>
internal static class EventConverter
{
    /// <summary>The maximum length of a stored event text. Longer texts consist mostly of agent output.</summary>
    public const int MaxTextLength = 2000;

    /// <summary>Converts an event to its stored form, truncating long texts.</summary>
    public static PastEvent Of(EventReply reply) => new()
    {
        Number = reply.Number,
        At = DateTimeOffset.ParseExact(
            reply.At, ReplyTime.Format, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal),
        Kind = reply.Kind,
        Code = reply.Code,
        Transition = reply.Transition,
        Node = reply.Node,
        Resource = reply.Resource,
        Text = Truncate(reply.Text),
        Who = new Author(reply.Who, reply.Login).Text,
        Why = Truncate(reply.Why),
    };

    /// <summary>Converts a stored event to its API form.</summary>
    public static EventReply Of(PastEvent stored) => new()
    {
        Number = stored.Number,
        At = ReplyTime.Of(stored.At),
        Kind = stored.Kind,
        Code = stored.Code ?? UncodedEvents.CodeOf(stored.Kind, stored.Node, stored.Text),
        Transition = stored.Transition,
        Node = stored.Node,
        Resource = stored.Resource,
        Text = stored.Text,
        Cause = "",
        Who = Author.Parse(stored.Who).Account,
        Login = Author.Parse(stored.Who).Login,
        Why = stored.Why,
    };

    // Truncates a long text without splitting a surrogate pair.
    private static string Truncate(string text) => text.Length <= MaxTextLength
        ? text
        : $"{text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)]}...";
}
