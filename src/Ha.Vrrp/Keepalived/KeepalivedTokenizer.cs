using System.Text;
using System.Text.RegularExpressions;

namespace Ha.Vrrp.Keepalived;

/// <summary>Splits keepalived.conf lines, and the quoted commands of scripts, into words.</summary>
internal static class KeepalivedTokenizer
{
    // Matches the script, misc_path and notify lines, whose value is a command. Only those lines use shell-style
    // quoting and escapes.
    private static readonly Regex s_command = new(
        @"(^|[\s{])(script|misc_path|notify|notify_(master|backup|fault|stop|deleted|master_rx_lower_pri|fifo_script))\s",
        RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);

    /// <summary>Splits a line into words. Each brace is a separate word.</summary>
    public static IReadOnlyList<string> OfLine(string line) =>
        s_command.IsMatch(line) ? SplitWithShellRules(line, hasBraces: true) : SplitWithoutShellRules(line);

    /// <summary>Splits a command into arguments, honoring quotes and backslash escapes.</summary>
    public static IReadOnlyList<string> OfCommand(string text) => SplitWithShellRules(text, hasBraces: false);

    // Splits a line without shell rules: each double quote starts or ends a word, and single quotes and backslashes are
    // literal.
    private static List<string> SplitWithoutShellRules(string line)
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

    private static List<string> SplitWithShellRules(string line, bool hasBraces)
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

    // Decodes a shell-style escape: \t and similar, up to three octal digits, or \x with hexadecimal digits. Any other
    // character stands for itself.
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

    private static char Digits(string line, ref int at, int radix, int maxDigits)
    {
        var value = 0;
        for (var count = 0; count < maxDigits && at < line.Length; count++, at++)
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
