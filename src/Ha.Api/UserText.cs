using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Api;

/// <summary>Limits and escapes text from users before it appears in a message.</summary>
internal static class UserText
{
    /// <summary>Longest name of a node or resource that is looked at.</summary>
    public const int MaxNameLength = NameChecks.MaxLength;

    /// <summary>A text from outside, safe for a terminal and a log line; a long one is cut.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxNameLength).Select(letter =>
            PlainText.IsHidden(letter) ? $"\\u{(int)letter:x4}" : letter.ToString()))
        + (text.Length > MaxNameLength ? "..." : "");
}
