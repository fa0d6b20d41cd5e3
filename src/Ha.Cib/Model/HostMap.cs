using System.Text;

namespace Ha.InformationBase.Model;

/// <summary>Texts that give something to each of several nodes: pcmk_host_map ("n1:7;n2:8") and pcmk_delay_base. Whoever
/// reads or writes one does it here. A backslash takes the meaning from the blank, separator or backslash after it:
/// "n1:My\ VM".</summary>
public static class HostMap
{
    private const string Ends = " ;\t\n";
    private const string Assigns = ":=";

    /// <summary>The pairs of a text, in order. What is no pair is left out.</summary>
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

    /// <summary>One pair as a part of such a text.</summary>
    public static string Write(string name, string value)
    {
        var text = new StringBuilder(name).Append(':');
        foreach (var letter in value)
        {
            text.Append(Ends.Contains(letter, StringComparison.Ordinal) || letter == '\\' ? "\\" : "").Append(letter);
        }

        return text.ToString();
    }

    // Before anything else a backslash is itself, as in the names of a Windows domain.
    private static bool IsEscape(string text, int at) => text[at] == '\\' && at + 1 < text.Length
        && (text[at + 1] == '\\' || Ends.Contains(text[at + 1], StringComparison.Ordinal)
            || Assigns.Contains(text[at + 1], StringComparison.Ordinal));
}
