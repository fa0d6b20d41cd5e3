using System.Text;
using System.Text.RegularExpressions;

namespace Ha.Vrrp.Keepalived;

/// <summary>Words of a line of keepalived.conf, and of the command that a script's quoted text holds.</summary>
internal static class KeepalivedWords
{
    // Only lines with commands are read as a shell would.
    private static readonly Regex s_command = new(
        @"(^|[\s{])(script|notify|notify_(master|backup|fault|stop|deleted|master_rx_lower_pri|fifo_script))\s",
        RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);

    /// <summary>The words of a line. Braces are words of their own.</summary>
    public static IReadOnlyList<string> OfLine(string line) =>
        s_command.IsMatch(line) ? Of(line, hasBraces: true) : Plain(line);

    /// <summary>The words of a command: quotes keep blanks in them.</summary>
    public static IReadOnlyList<string> OfCommand(string text) => Of(text, hasBraces: false);

    // Double quotes alone hold words together, and each begins or ends one; whatever else there is stands for itself.
    private static List<string> Plain(string line)
    {
        var words = new List<string>();
        for (var at = 0; at < line.Length; at++)
        {
            if (char.IsWhiteSpace(line[at]))
            {
                continue;
            }

            var start = at;
            if (line[at] == '"')
            {
                var end = line.IndexOf('"', at + 1);
                at = end < 0 ? line.Length : end;
                words.Add(line[(start + 1)..at]);
            }
            else if (line[at] is '{' or '}')
            {
                words.Add(line[at].ToString());
            }
            else
            {
                while (at + 1 < line.Length && !char.IsWhiteSpace(line[at + 1]) && line[at + 1] is not ('"' or '{' or '}'))
                {
                    at++;
                }

                words.Add(line[start..(at + 1)]);
            }
        }

        return words;
    }

    private static List<string> Of(string line, bool hasBraces)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (quote, isWord) = ('\0', false);
        for (var at = 0; at < line.Length; at++)
        {
            var letter = line[at];
            if (letter == '\\' && at + 1 < line.Length)
            {
                word.Append(Escaped(line, ref at));
                isWord = true;
            }
            else if (quote != '\0')
            {
                if (letter == quote)
                {
                    quote = '\0';
                }
                else
                {
                    word.Append(letter);
                }
            }
            else if (letter is '"' or '\'')
            {
                (quote, isWord) = (letter, true);
            }
            else if (char.IsWhiteSpace(letter) || (hasBraces && letter is '{' or '}'))
            {
                End();
                if (!char.IsWhiteSpace(letter))
                {
                    words.Add(letter.ToString());
                }
            }
            else
            {
                word.Append(letter);
                isWord = true;
            }
        }

        End();
        return words;

        void End()
        {
            if (isWord)
            {
                words.Add(word.ToString());
                word.Clear();
                isWord = false;
            }
        }
    }

    // Like a shell's: \t and its kin, up to three octal digits, \x and hexadecimal ones; any other letter is itself.
    private static char Escaped(string line, ref int at)
    {
        var letter = line[++at];
        if (letter is >= '0' and <= '7')
        {
            return Digits(line, ref at, 8, 3);
        }

        if (letter == 'x' && at + 1 < line.Length && char.IsAsciiHexDigit(line[at + 1]))
        {
            at++;
            return Digits(line, ref at, 16, 4);
        }

        return letter switch
        {
            'a' => '\a',
            'b' => '\b',
            'E' => '\e',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            _ => letter,
        };
    }

    private static char Digits(string line, ref int at, int radix, int most)
    {
        var value = 0;
        for (var count = 0; count < most && at < line.Length; count++, at++)
        {
            var digit = char.IsAsciiHexDigit(line[at]) ? Convert.ToInt32(line[at].ToString(), 16) : radix;
            if (digit >= radix)
            {
                break;
            }

            value = (value * radix) + digit;
        }

        at--;
        return (char)value;
    }
}
