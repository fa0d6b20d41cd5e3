using System.Text;
using System.Text.Unicode;

namespace Ha.Hocon;

/// <summary>The environment variables that HOCON substitutions may use.</summary>
/// <param name="Allowed">The names of the allowed variables; empty for none.</param>
/// <param name="Read">Returns a variable's value, or null if it is not set.</param>
public sealed record HoconEnvironment(IReadOnlySet<string> Allowed, Func<string, string?> Read)
{
    /// <summary>An environment that allows no variables.</summary>
    public static HoconEnvironment None { get; } = new(new HashSet<string>(), _ => null);
}

/// <summary>A parsed and resolved HOCON document with its diagnostics. This is the entry point of the HOCON library,
/// which follows the HOCON specification.</summary>
/// <param name="Root">The root value; null if there are errors.</param>
/// <param name="Diagnostics">The errors and warnings.</param>
public sealed record HoconDocument(HoconValue? Root, IReadOnlyList<Diagnostic> Diagnostics)
{
    /// <summary>The maximum size of an input file, in bytes.</summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>True if at least one diagnostic is an error.</summary>
    public bool HasErrors => Diagnostics.Any(item => item.Severity == Severity.Error);

    /// <summary>Parses a document.</summary>
    /// <param name="file">The path to use in messages. It must be relative to the configuration directory if the
    /// document includes other files.</param>
    /// <param name="bytes">The content, in UTF-8.</param>
    /// <param name="files">The source of included files.</param>
    /// <param name="environment">The environment variables that substitutions may use.</param>
    public static HoconDocument Parse(
        string file, ReadOnlySpan<byte> bytes, IHoconFiles? files = null, HoconEnvironment? environment = null) =>
        ParseAll([(file, bytes.ToArray())], files, environment);

    /// <summary>Parses several documents as if they were concatenated in one file, so that later ones override earlier
    /// ones.</summary>
    public static HoconDocument ParseAll(
        IReadOnlyList<(string File, byte[] Bytes)> parts, IHoconFiles? files = null,
            HoconEnvironment? environment = null)
    {
        var diagnostics = new DiagnosticList();
        var entries = new List<HoconNode.Entry>();
        HoconNode? only = null;
        var all = new HoconIncludes(files ?? new NoHoconFiles(), [], [[]]);
        foreach (var (file, bytes) in parts)
        {
            if (Decode(file, bytes, diagnostics) is not { } text)
            {
                continue;
            }

            var node = new HoconParser(new HoconText(file, text), all.ForTopLevelFile(file), diagnostics).Parse();
            if (node is HoconNode.Object body)
            {
                entries.AddRange(body.Entries);
            }
            else if (parts.Count == 1)
            {
                only = node;
            }
            else
            {
                diagnostics.Error("HA1203", new Position(file, 1, 1), $"'{file}' contains a list, but an object is expected (settings written as key = value)");
            }
        }

        if (diagnostics.HasErrors)
        {
            return new HoconDocument(null, diagnostics.Items);
        }

        var at = new Position(parts.Count > 0 ? parts[0].File : "", 1, 1);
        var root = new HoconResolver(diagnostics, environment ?? HoconEnvironment.None)
            .Resolve(only ?? new HoconNode.Object(at, entries));
        return new HoconDocument(diagnostics.HasErrors ? null : root, diagnostics.Items);
    }

    /// <summary>Parses a document from a string.</summary>
    public static HoconDocument ParseText(
        string text, string file = "text", IHoconFiles? files = null, HoconEnvironment? environment = null) =>
        Parse(file, Encoding.UTF8.GetBytes(text), files, environment);

    internal static string? Decode(string file, byte[] bytes, DiagnosticList diagnostics)
    {
        if (bytes.Length > MaxBytes)
        {
            diagnostics.Error(
                "HA1301", new Position(file, 1, 1), $"the file has {bytes.Length} bytes, but the limit is {MaxBytes} bytes");
            return null;
        }

        var text = BomText.Of(bytes);
        if (text.IndexOf(BomText.Invalid, StringComparison.Ordinal) is var at && (at < 0 || Utf8.IsValid(bytes)))
        {
            return text;
        }

        var lines = text[..at].Split('\n');
        diagnostics.Error(
            "HA1302", new Position(file, lines.Length, lines[^1].EnumerateRunes().Count() + 1),
            "the file is not valid UTF-8 at this position", "save the file as UTF-8");
        return null;
    }
}
