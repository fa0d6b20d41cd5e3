using System.Globalization;
using System.Text;

namespace Ha.InformationBase.Model;

/// <summary>Formats times with date(1) patterns such as %H:%M:%S.%06N, which Pacemaker's alerts use.</summary>
public static class TimePattern
{
    private const int MaxWidth = 9;

    /// <summary>The supported format specifiers, for error messages.</summary>
    public const string Known = "%Y %y %m %d %e %j %H %I %p %M %S %N (with a width: %06N) %s %z %Z %a %A %b %B %F %T %D %R %%";

    /// <summary>Returns the first unsupported specifier in a pattern, or null if the pattern is valid.</summary>
    public static string? FirstInvalid(string pattern) =>
        TryFormat(pattern, DateTimeOffset.UnixEpoch, out var wrong) is null ? wrong : null;

    /// <summary>Formats a time. Returns an empty string if the pattern is invalid.</summary>
    public static string Format(string pattern, DateTimeOffset at) => TryFormat(pattern, at, out _) ?? "";

    private static string? TryFormat(string pattern, DateTimeOffset at, out string wrong)
    {
        var text = new StringBuilder();
        wrong = "";
        for (var index = 0; index < pattern.Length; index++)
        {
            if (pattern[index] != '%')
            {
                text.Append(pattern[index]);
                continue;
            }

            var begin = index++;
            while (index < pattern.Length && char.IsAsciiDigit(pattern[index]))
            {
                index++;
            }

            var digits = pattern[(begin + 1)..Math.Min(index, pattern.Length)];
            var part = index < pattern.Length && digits.Length <= 2 ? Part(pattern[index], digits, at) : null;
            if (part is null)
            {
                wrong = pattern[begin..Math.Min(index + 1, pattern.Length)];
                return null;
            }

            text.Append(part);
        }

        return text.ToString();
    }

    private static string? Part(char letter, string digits, DateTimeOffset at)
    {
        string In(string format) => at.ToString(format, CultureInfo.InvariantCulture);
        if (letter == 'N')
        {
            var width = digits.Length == 0 ? MaxWidth : int.Parse(digits, CultureInfo.InvariantCulture);
            return width is < 1 or > MaxWidth ? null : (In("fffffff") + "00")[..width];
        }

        return digits.Length > 0 ? null : letter switch
        {
            'Y' => In("yyyy"),
            'y' => In("yy"),
            'm' => In("MM"),
            'd' => In("dd"),
            'e' => In("%d").PadLeft(2),
            'j' => at.DayOfYear.ToString("000", CultureInfo.InvariantCulture),
            'H' => In("HH"),
            'I' => In("hh"),
            'p' => In("tt"),
            'M' => In("mm"),
            'S' => In("ss"),
            's' => at.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
            'z' => In("zzz").Replace(":", "", StringComparison.Ordinal),
            'Z' => at.Offset == TimeSpan.Zero ? "UTC" : In("zzz"),
            'a' => In("ddd"),
            'A' => In("dddd"),
            'b' => In("MMM"),
            'B' => In("MMMM"),
            'F' => In("yyyy-MM-dd"),
            'T' => In("HH:mm:ss"),
            'D' => In("MM/dd/yy"),
            'R' => In("HH:mm"),
            '%' => "%",
            _ => null,
        };
    }
}
