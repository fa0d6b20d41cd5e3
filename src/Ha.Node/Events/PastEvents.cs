using System.Globalization;
using Ha.Api.Replies;
using Ha.History;

namespace Ha.Node.Events;

/// <summary>Events as the interface tells them, and as the history keeps them.</summary>
internal static class PastEvents
{
    /// <summary>Longest text that is kept of an event: the rest is what an agent printed.</summary>
    public const int MaxTextLength = 2000;

    /// <summary>The event as it is kept.</summary>
    public static PastEvent Of(EventReply told) => new()
    {
        Number = told.Number,
        At = DateTimeOffset.ParseExact(
            told.At, ReplyTime.Format, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal),
        Kind = told.Kind,
        Transition = told.Transition,
        Node = told.Node,
        Resource = told.Resource,
        Text = Cut(told.Text),
        Who = told.Who,
        Why = Cut(told.Why),
    };

    /// <summary>The event as it is told.</summary>
    public static EventReply Of(PastEvent kept) => new()
    {
        Number = kept.Number,
        At = ReplyTime.Of(kept.At),
        Kind = kept.Kind,
        Transition = kept.Transition,
        Node = kept.Node,
        Resource = kept.Resource,
        Text = kept.Text,
        Cause = "",
        Who = kept.Who,
        Why = kept.Why,
    };

    // No letter is cut in two.
    private static string Cut(string text) => text.Length <= MaxTextLength
        ? text
        : $"{text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)]}...";
}
