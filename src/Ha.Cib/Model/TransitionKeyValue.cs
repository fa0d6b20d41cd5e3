using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>A Pacemaker transition key ("action:transition:expected-exit-code:owner") or transition magic, which is a
/// key with the prefix "status:exit-code;". Values from large imported files are stored as parsed fields, because
/// thousands of entries share the owner string and the text is rarely needed. Other values are stored as text. Two
/// values are equal if their texts are.</summary>
internal readonly struct TransitionKeyValue : IEquatable<TransitionKeyValue>
{
    // The key's owner field if the value is stored in parsed form; otherwise the whole text.
    private readonly string? _text;
    private readonly Form _form;

    private TransitionKeyValue(string text, Form form)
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

    /// <summary>The action's number in its transition. This and the other numbers are valid only if
    /// <see cref="HasParts"/> is true.</summary>
    public int Action { get; private init; }

    /// <summary>The transition number.</summary>
    public int Transition { get; private init; }

    /// <summary>The expected exit code.</summary>
    public int Expected { get; private init; }

    /// <summary>The execution status, in a transition magic.</summary>
    public int Status { get; private init; }

    /// <summary>The actual exit code, in a transition magic.</summary>
    public int ExitCode { get; private init; }

    /// <summary>True if the value is stored in parsed form.</summary>
    public bool HasParts => _form != Form.Text;

    /// <summary>Wraps a text without parsing it.</summary>
    public static TransitionKeyValue Of(string text) =>
        string.IsNullOrEmpty(text) ? default : new TransitionKeyValue(text, Form.Text);

    /// <summary>Creates a transition key in parsed form.</summary>
    public static TransitionKeyValue Key(int action, int transition, int expected, string owner) =>
        new(owner, Form.Key) { Action = action, Transition = transition, Expected = expected };

    /// <summary>Returns the expected exit code in the text of a key, or -1 if the text is not a valid key.</summary>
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

    /// <summary>Creates the transition magic for this key, which must be in parsed form.</summary>
    public TransitionKeyValue Magic(int status, int exitCode) => new(_text!, Form.Magic)
    {
        Action = Action, Transition = Transition, Expected = Expected, Status = status, ExitCode = exitCode,
    };

    /// <inheritdoc/>
    public bool Equals(TransitionKeyValue other) => _form != other._form
        ? ToString() == other.ToString()
        : _text == other._text && (Action, Transition, Expected, Status, ExitCode)
            == (other.Action, other.Transition, other.Expected, other.Status, other.ExitCode);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is TransitionKeyValue other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(ToString(), StringComparison.Ordinal);

    /// <summary>Formats the value as Pacemaker writes it.</summary>
    public override string ToString() => _form switch
    {
        Form.Key => string.Create(CultureInfo.InvariantCulture, $"{Action}:{Transition}:{Expected}:{_text}"),
        Form.Magic => string.Create(
            CultureInfo.InvariantCulture, $"{Status}:{ExitCode};{Action}:{Transition}:{Expected}:{_text}"),
        _ => _text ?? "",
    };
}
