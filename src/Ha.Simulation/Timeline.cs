using System.Globalization;
using System.Text;

namespace Ha.Simulation;

/// <summary>The event log of a run, rendered with one line per event and one column per host.</summary>
public sealed class Timeline
{
    /// <summary>The oldest lines are dropped beyond this limit.</summary>
    private const int MaxLines = 20_000;
    private readonly Queue<(TimeSpan At, string Host, string Text)> _lines = new();

    /// <summary>Appends an event.</summary>
    public void Add(TimeSpan at, string host, string text)
    {
        _lines.Enqueue((at, host, text));
        if (_lines.Count > MaxLines)
        {
            _lines.Dequeue();
        }
    }

    /// <summary>Renders the last lines up to the first violation, with one column per host.</summary>
    /// <param name="hosts">The hosts, in column order.</param>
    /// <param name="lines">The maximum number of events to show.</param>
    /// <param name="width">The column width in characters.</param>
    public string Render(IReadOnlyCollection<string> hosts, int lines, int width = 44)
    {
        var shown = new List<(TimeSpan At, string Host, string Text)>();
        foreach (var line in _lines)
        {
            shown.Add(line);
            if (line.Text.StartsWith("VIOLATION", StringComparison.Ordinal))
            {
                break;
            }
        }

        var text = new StringBuilder();
        text.Append("         s  ").AppendJoin("  ", hosts.Select(host => host.PadRight(width))).AppendLine();
        foreach (var (at, host, what) in shown.TakeLast(lines))
        {
            text.Append(CultureInfo.InvariantCulture, $"{at.TotalSeconds,10:0.000}  ");
            var column = hosts.TakeWhile(name => name != host).Count();
            if (column == hosts.Count)
            {
                text.Append("== ").AppendLine(what);
                continue;
            }

            text.Append(' ', column * (width + 2)).AppendLine(Fold(what, width, 12 + (column * (width + 2))));
        }

        return text.ToString();
    }

    private static string Fold(string what, int width, int indent)
    {
        var flat = what.ReplaceLineEndings(" ");
        return flat.Length <= width
            ? flat
            : string.Join($"\n{new string(' ', indent)}", flat.Chunk(width).Take(4).Select(part => new string(part)));
    }
}
