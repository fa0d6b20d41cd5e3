using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Api;

/// <summary>Limits and escapes text from users before it appears in a message.</summary>
internal static class UserText
{
    /// <summary>The maximum length of a node or resource name.</summary>
    public const int MaxNameLength = NameChecks.MaxLength;

    /// <summary>Escapes and truncates untrusted text so that it is safe for a terminal or log line.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxNameLength).Select(letter =>
            PlainText.IsUnsafe(letter) ? $"\\u{(int)letter:x4}" : letter.ToString()))
        + (text.Length > MaxNameLength ? "..." : "");
}
