using System.Text;

namespace Ha.Cli.Text;

/// <summary>A column of a <see cref="TextTable"/>.</summary>
/// <param name="Width">Its least width.</param>
/// <param name="Gap">The spaces after it.</param>
/// <param name="IsNumber">True to align its cells to the right.</param>
internal readonly record struct TextColumn(int Width, int Gap = 2, bool IsNumber = false);

/// <summary>Formats rows in columns that grow with their longest cell.</summary>
/// <param name="columns">All columns but the last, which is free text.</param>
internal sealed class TextTable(params TextColumn[] columns)
{
    // A list of all nodes in one line would make every row of its table that wide.
    private const int MaxListWidth = 40;

    private readonly List<string[]> _rows = [];

    /// <summary>Joins names with commas to a cell, which has several lines if they are long or many.</summary>
    public static string List(IEnumerable<string> names)
    {
        var lines = new List<string>();
        foreach (var name in names)
        {
            if (lines.Count > 0 && lines[^1].Length + name.Length < MaxListWidth)
            {
                lines[^1] += $",{name}";
            }
            else
            {
                lines.Add(name);
            }
        }

        return string.Join(",\n", lines);
    }

    /// <summary>Adds a row with a cell for each column, and the free text. A cell continues in its column after a line
    /// break.</summary>
    public void Add(params string[] cells)
    {
        var lines = Array.ConvertAll(cells, cell => cell.Split('\n'));
        _rows.AddRange(Enumerable.Range(0, lines.Max(cell => cell.Length))
            .Select(index => Array.ConvertAll(lines, cell => cell.ElementAtOrDefault(index) ?? "")));
    }

    /// <summary>Adds a line that ignores the columns.</summary>
    public void AddLine(string line) => _rows.Add([line]);

    /// <inheritdoc/>
    public override string ToString()
    {
        var widths = Enumerable.Range(0, columns.Length).Select(WidthOf).ToList();
        var text = new StringBuilder();
        foreach (var row in _rows)
        {
            var cells = row[..^1].Select((cell, index) =>
                (columns[index].IsNumber ? cell.PadLeft(widths[index]) : cell)
                    .PadRight(widths[index] + columns[index].Gap));
            text.Append((string.Concat(cells) + row[^1]).TrimEnd()).Append('\n');
        }

        return text.ToString();
    }

    private int WidthOf(int column) => _rows.Where(row => row.Length > 1).Select(row => row[column].Length)
        .Append(columns[column].Width).Max();
}
