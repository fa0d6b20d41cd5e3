using System.Text;

namespace Ha.Hocon;

/// <summary>The severity of a diagnostic.</summary>
public enum Severity
{
    /// <summary>The input is usable, but probably does not do what the author intended.</summary>
    Warning,

    /// <summary>The input cannot be used.</summary>
    Error,
}

/// <summary>A position in a source file.</summary>
/// <param name="File">The path as the user gave it.</param>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Column">The 1-based column, counted in code points.</param>
public readonly record struct Position(string File, int Line, int Column)
{
    /// <summary>Returns the position as file:line:column.</summary>
    public override string ToString() => $"{File}:{Line}:{Column}";
}

/// <summary>A secondary position of a diagnostic, such as an earlier definition or an include statement.</summary>
/// <param name="At">The position.</param>
/// <param name="Note">The label, such as "first defined here".</param>
public sealed record RelatedPlace(Position At, string Note);

/// <summary>An error or warning about a source file, with its position and a suggested fix.</summary>
/// <param name="Severity">Error or warning.</param>
/// <param name="Code">The diagnostic code: HA1xxx for HOCON syntax, HA2xxx for the cluster configuration, HA4xxx for
/// CIB XML.</param>
/// <param name="At">The position.</param>
/// <param name="Message">What is wrong, and what was expected.</param>
/// <param name="Fix">The suggested fix; empty for none.</param>
/// <param name="Related">A secondary position; null for none.</param>
/// <param name="Length">The number of code points to underline.</param>
public sealed record Diagnostic(
    Severity Severity, string Code, Position At, string Message, string Fix = "", RelatedPlace? Related = null,
        int Length = 1)
{
    /// <summary>True if the source line contains a secret and must not be shown.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>True if something that works with Pacemaker would fail after a takeover.</summary>
    public bool PreventsTakeover { get; init; }

    /// <summary>The maximum number of errors, and separately of warnings, that one run reports.</summary>
    public const int Limit = 20;

    // Longer source lines are truncated, because a whole file may be on one line.
    private const int MaxShownColumns = 400;

    // The message quotes user input, so control characters are sanitized.
    private string Heading =>
        PlainText.Line($"{(Severity == Severity.Error ? "error" : "warning")} {At}: {Message}");

    /// <summary>Returns the diagnostic as "severity file:line:column: message; fix".</summary>
    public override string ToString() => $"{Heading}{(Fix.Length > 0 ? $"; {PlainText.Line(Fix)}" : "")}";

    /// <summary>Formats the diagnostic with its source line, carets under the position, and the fix. The source line is
    /// omitted if it contains a secret.</summary>
    /// <param name="source">The text of the source file.</param>
    public string Render(string source) => Render(source.Split('\n'));

    /// <summary>Does the same with a file that is already split into lines.</summary>
    public string Render(IReadOnlyList<string> lines)
    {
        var line = IsPrivate ? null : lines.ElementAtOrDefault(Math.Max(0, At.Line - 1))?.TrimEnd('\r');
        if (line is null || At.Column > MaxShownColumns || SecretNames.AreSetIn(line) || EmbeddedSecrets.AreIn(line))
        {
            return ToString();
        }

        var shown = new StringBuilder();
        var carets = new StringBuilder();
        foreach (var (index, rune) in line.EnumerateRunes().Take(MaxShownColumns).Index())
        {
            shown.Append(rune.IsBmp && PlainText.IsUnsafe((char)rune.Value) && rune.Value != '\t' ? "?" : rune.ToString());
            if (index < At.Column - 1)
            {
                carets.Append(rune.Value == '\t' ? '\t' : ' ');
            }
        }

        carets.Append('^', Math.Clamp(Length, 1, MaxShownColumns));
        var number = $"{At.Line,4}";
        var text = $"{Heading}\n{number} | {shown}\n     | {carets}{(Fix.Length > 0 ? $" {PlainText.Line(Fix)}" : "")}";
        return Related is null ? text : $"{text}\n       {PlainText.Line($"{Related.At}: {Related.Note}")}";
    }
}
