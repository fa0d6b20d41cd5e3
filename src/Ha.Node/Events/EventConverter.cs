using System.Globalization;
using Ha.Api.Replies;
using Ha.History;

namespace Ha.Node.Events;

/// <summary>Converts events between their API form and the form stored in the history.</summary>
internal static class EventConverter
{
    /// <summary>The maximum length of a stored event text. Longer texts consist mostly of agent output.</summary>
    public const int MaxTextLength = 2000;

    /// <summary>Converts an event to its stored form, truncating long texts.</summary>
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
        Text = Truncate(told.Text),
        Who = told.Who,
        Why = Truncate(told.Why),
    };

    /// <summary>Converts a stored event to its API form.</summary>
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

    // Truncates a long text without splitting a surrogate pair.
    private static string Truncate(string text) => text.Length <= MaxTextLength
        ? text
        : $"{text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)]}...";
}
