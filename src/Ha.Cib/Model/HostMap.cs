using System.Text;

namespace Ha.InformationBase.Model;

/// <summary>Parses and formats per-node maps such as pcmk_host_map ("n1:7;n2:8") and pcmk_delay_base. A backslash
/// escapes a following space, separator or backslash, as in "n1:My\ VM".</summary>
public static class HostMap
{
    private const string Ends = " ;\t\n";
    private const string Assigns = ":=";

    /// <summary>Returns the pairs in order, skipping items that are not pairs.</summary>
    public static ValueList<KeyValuePair<string, string>> Read(string text)
    {
        var pairs = new List<KeyValuePair<string, string>>();
        string? name = null;
        var part = new StringBuilder();
        for (var at = 0; at <= text.Length; at++)
        {
            if (at == text.Length || Ends.Contains(text[at], StringComparison.Ordinal))
            {
                if (name is not null)
                {
                    pairs.Add(KeyValuePair.Create(name, part.ToString()));
                }

                name = null;
                part.Clear();
            }
            else if (name is null && Assigns.Contains(text[at], StringComparison.Ordinal))
            {
                name = part.ToString();
                part.Clear();
            }
            else
            {
                at += IsEscape(text, at) ? 1 : 0;
                part.Append(text[at]);
            }
        }

        return pairs.ToValueList();
    }

    /// <summary>Formats one pair, escaping its value.</summary>
    public static string Write(string name, string value)
    {
        var text = new StringBuilder(name).Append(':');
        foreach (var letter in value)
        {
            text.Append(Ends.Contains(letter, StringComparison.Ordinal) || letter == '\\' ? "\\" : "").Append(letter);
        }

        return text.ToString();
    }

    // Before any other character, a backslash is literal, as in Windows domain names.
    private static bool IsEscape(string text, int at) => text[at] == '\\' && at + 1 < text.Length
        && (text[at + 1] == '\\' || Ends.Contains(text[at + 1], StringComparison.Ordinal)
            || Assigns.Contains(text[at + 1], StringComparison.Ordinal));
}
