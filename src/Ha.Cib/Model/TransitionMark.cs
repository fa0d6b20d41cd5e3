using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>Which action of which plan an operation was, as a history says it: "action:transition:expected exit
/// code:owner", and before it, in the longer form, "status:exit code;". From a large file it is kept in parts, for the
/// owner is the same in thousands of entries and nearly nobody asks for the text; from elsewhere as the text. Both are
/// equal where their texts are.</summary>
internal readonly struct TransitionMark : IEquatable<TransitionMark>
{
    // The owner where there are parts; otherwise the whole text.
    private readonly string? _text;
    private readonly Form _form;

    private TransitionMark(string text, Form form)
    {
        _text = text;
        _form = form;
    }

    private enum Form : byte
    {
        Text,
        Key,
        Magic,
    }

    /// <summary>Number of the action in its transition; so with the others, of which each counts only in parts.
    /// </summary>
    public int Action { get; private init; }

    /// <summary>Number of the transition.</summary>
    public int Transition { get; private init; }

    /// <summary>The exit code that was expected.</summary>
    public int Expected { get; private init; }

    /// <summary>How it ended.</summary>
    public int Status { get; private init; }

    /// <summary>The exit code that came.</summary>
    public int ExitCode { get; private init; }

    /// <summary>True when the parts are known.</summary>
    public bool HasParts => _form != Form.Text;

    /// <summary>A text, whatever it says.</summary>
    public static TransitionMark Of(string text) =>
        string.IsNullOrEmpty(text) ? default : new TransitionMark(text, Form.Text);

    /// <summary>The parts of a key.</summary>
    public static TransitionMark Key(int action, int transition, int expected, string owner) =>
        new(owner, Form.Key) { Action = action, Transition = transition, Expected = expected };

    /// <summary>The expected exit code that a key's text names; −1 for none.</summary>
    public static int ExpectedOf(string text)
    {
        var key = text.AsSpan();
        if (key.Count(':') != 3)
        {
            return -1;
        }

        var rest = key[(key.IndexOf(':') + 1)..];
        rest = rest[(rest.IndexOf(':') + 1)..];
        return int.TryParse(
            rest[..rest.IndexOf(':')], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var code)
            ? code
            : -1;
    }

    /// <summary>The longer form of this key, which has parts.</summary>
    public TransitionMark Magic(int status, int exitCode) => new(_text!, Form.Magic)
    {
        Action = Action, Transition = Transition, Expected = Expected, Status = status, ExitCode = exitCode,
    };

    /// <inheritdoc/>
    public bool Equals(TransitionMark other) => _form != other._form
        ? ToString() == other.ToString()
        : _text == other._text && (Action, Transition, Expected, Status, ExitCode)
            == (other.Action, other.Transition, other.Expected, other.Status, other.ExitCode);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is TransitionMark other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(ToString(), StringComparison.Ordinal);

    /// <summary>The text.</summary>
    public override string ToString() => _form switch
    {
        Form.Key => string.Create(CultureInfo.InvariantCulture, $"{Action}:{Transition}:{Expected}:{_text}"),
        Form.Magic => string.Create(
            CultureInfo.InvariantCulture, $"{Status}:{ExitCode};{Action}:{Transition}:{Expected}:{_text}"),
        _ => _text ?? "",
    };
}
