using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>How a kind of value stands in a cluster file and in Pacemaker's XML.</summary>
internal abstract class ValueForm
{
    /// <summary>What the reference calls it.</summary>
    public virtual ValueKind Kind => ValueKind.Text;

    /// <summary>The words that it may be; empty for any.</summary>
    public virtual ValueList<string> Words => default;

    /// <summary>Name of the elements that hold it in XML; empty where it is an attribute.</summary>
    public virtual string Child => "";
}

/// <summary>The same, with both directions of both forms.</summary>
internal abstract class ValueForm<TValue> : ValueForm
{
    /// <summary>False for what is not written at all.</summary>
    public abstract bool IsSet(TValue value);

    /// <summary>From a cluster file.</summary>
    /// <param name="body">The object that has the key.</param>
    /// <param name="name">The key.</param>
    /// <param name="owner">Id of the element, for ids that follow from it.</param>
    public abstract TValue Read(FileScope body, string name, string owner);

    /// <summary>Into a cluster file.</summary>
    public abstract void Write(TreeFields fields, string name, TValue value, string owner);

    /// <summary>From XML.</summary>
    public abstract TValue Read(CibScope scope, CibElement element, string name);

    /// <summary>Into XML.</summary>
    public abstract void Write(CibOutput output, string name, TValue value, string owner);

    /// <summary>What was read from XML, as a cluster file says it.</summary>
    /// <returns>With a sentence where it cannot be said: then there is no value.</returns>
    public virtual (TValue Value, string Problem) Import(TValue value, string owner, ImportedNames names) =>
        (value, "");
}

/// <summary>Any text.</summary>
internal class TextForm : ValueForm<string?>
{
    public override bool IsSet(string? value) => value is not null;

    public override string? Read(FileScope body, string name, string owner) => body.Text(name);

    public override void Write(TreeFields fields, string name, string? value, string owner) =>
        fields.Text(name, value);

    public override string? Read(CibScope scope, CibElement element, string name) => element[name];

    public override void Write(CibOutput output, string name, string? value, string owner) =>
        output.Text(name, value);
}

/// <summary>Text that must be there.</summary>
/// <param name="fix">What to write, for whoever did not.</param>
internal sealed class RequiredForm(string fix) : TextForm
{
    public override string? Read(FileScope body, string name, string owner) => body.Required(name, fix);

    public override string? Read(CibScope scope, CibElement element, string name) => scope.Required(element, name);
}

/// <summary>Name of a node.</summary>
internal sealed class NodeForm : TextForm
{
    public override string? Read(FileScope body, string name, string owner) => body.Name(name, NameKind.Node);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        names.IsNode(value!) ? (value, "") : (null, $"there is no node '{value}'");
}

/// <summary>One of several words.</summary>
/// <param name="words">The words.</param>
/// <param name="noun">What an import calls it when it refuses a word that is none of them; empty where it lets any pass.
/// </param>
/// <param name="comparison">How an import compares.</param>
internal class WordForm(
    ValueList<string> words, string noun = "", StringComparison comparison = StringComparison.OrdinalIgnoreCase)
    : TextForm
{
    public override ValueKind Kind => ValueKind.Word;

    public override ValueList<string> Words => words;

    public override string? Read(FileScope body, string name, string owner) => body.Word(name, [.. words]);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        noun.Length == 0 ? (value, "")
        : words.FirstOrDefault(word => word.Equals(value, comparison)) is { } known ? (known, "")
        : (null, $"'{value}' is no {noun}");
}

/// <summary>A role; its old names are read, too.</summary>
internal sealed class RoleForm() : WordForm(["Started", "Stopped", "Promoted", "Unpromoted"])
{
    /// <summary>The roles, with their old names.</summary>
    public static readonly string[] All = ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"];

    /// <summary>The role that a word means, under its present name; null for none.</summary>
    public static string? Of(string text) => ImportedValues.WordOf(text, All) switch
    {
        "Master" => "Promoted",
        "Slave" => "Unpromoted",
        var known => known,
    };

    public override string? Read(FileScope body, string name, string owner) => body.Word(name, All);

    public override void Write(CibOutput output, string name, string? value, string owner) =>
        output.Role(name, value);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        Of(value!) is { } role ? (role, "") : (null, $"'{value}' is no role");
}

/// <summary>A score, kept as written.</summary>
internal sealed class ScoreForm : TextForm
{
    public override ValueKind Kind => ValueKind.Score;

    public override string? Read(FileScope body, string name, string owner) => body.ScoreText(name);

    public override string? Read(CibScope scope, CibElement element, string name) => scope.ScoreText(element, name);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        Score.TryParse(value!, out _) ? (value, "") : (null, $"'{value}' is no score");
}

/// <summary>True or false; null where it is not said.</summary>
internal sealed class FlagForm : ValueForm<bool?>
{
    public override ValueKind Kind => ValueKind.Boolean;

    public override bool IsSet(bool? value) => value is not null;

    public override bool? Read(FileScope body, string name, string owner) => body.Boolean(name);

    public override void Write(TreeFields fields, string name, bool? value, string owner) => fields.Flag(name, value);

    public override bool? Read(CibScope scope, CibElement element, string name) => scope.Truth(element, name);

    public override void Write(CibOutput output, string name, bool? value, string owner) => output.Flag(name, value);
}
