using System.Text;
using Ha.Hocon;

namespace Ha.Resources.Agents;

/// <summary>Sanitizes untrusted text for logs and terminals.</summary>
internal static class SafeText
{
    /// <summary>The length at which text is truncated.</summary>
    public const int MaxLength = 512;

    /// <summary>Returns the text truncated to about <see cref="MaxLength"/> characters, with control characters
    /// escaped.</summary>
    public static string Of(string text)
    {
        var safe = new StringBuilder();
        foreach (var letter in text)
        {
            if (safe.Length >= MaxLength)
            {
                break;
            }

            if (PlainText.IsUnsafe(letter))
            {
                safe.Append(letter is '\t' ? " " : letter > 0xff ? $"\\u{(int)letter:x4}" : $"\\x{(int)letter:x2}");
            }
            else
            {
                safe.Append(letter);
            }
        }

        return safe.ToString();
    }
}
