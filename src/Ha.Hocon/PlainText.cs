using System.Globalization;
using System.Text;

namespace Ha.Hocon;

/// <summary>Sanitizes untrusted text for terminals, logs and email. Characters that could control a terminal, end a
/// line or change the text direction are written as \uXXXX escapes.</summary>
public static class PlainText
{
    /// <summary>True for control characters, line and paragraph separators, and Unicode bidirectional
    /// controls.</summary>
    public static bool IsUnsafe(char letter) => char.IsControl(letter)
        || letter is '\u2028' or '\u2029' or '\u061c' or '\u200e' or '\u200f'
            or (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');

    /// <summary>Sanitizes text for a single line, escaping newlines and tabs too.</summary>
    public static string Line(string text) => Of(text, keepsLines: false);

    /// <summary>Sanitizes multi-line text, keeping newlines and tabs.</summary>
    public static string Lines(string text) => Of(text, keepsLines: true);

    private static string Of(string text, bool keepsLines)
    {
        if (!text.Any(letter => IsUnsafe(letter) && !(keepsLines && letter is '\n' or '\t')))
        {
            return text;
        }

        var shown = new StringBuilder(text.Length + 16);
        foreach (var letter in text)
        {
            if (!IsUnsafe(letter) || (keepsLines && letter is '\n' or '\t'))
            {
                shown.Append(letter);
            }
            else
            {
                shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            }
        }

        return shown.ToString();
    }
}
