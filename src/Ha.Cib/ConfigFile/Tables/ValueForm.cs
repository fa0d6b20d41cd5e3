using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Describes how one kind of value is represented in the HOCON configuration file and in Pacemaker's
/// XML.</summary>
internal abstract class ValueForm
{
    /// <summary>The value type shown in reference.conf.</summary>
    public virtual ValueKind Kind => ValueKind.Text;

    /// <summary>The allowed keywords; empty if any value is allowed.</summary>
    public virtual ValueList<string> Words => default;

    /// <summary>The name of the XML child elements that hold the value; empty if the value is an attribute.</summary>
    public virtual string Child => "";
}

/// <summary>A <see cref="ValueForm"/> that reads and writes a typed value in both HOCON and XML.</summary>
internal abstract class ValueForm<TValue> : ValueForm
{
    /// <summary>False if the value is unset and therefore not written.</summary>
    public abstract bool IsSet(TValue value);

    /// <summary>Reads the value from a configuration file.</summary>
    /// <param name="body">The object that contains the key.</param>
    /// <param name="name">The key.</param>
    /// <param name="owner">The ID of the enclosing element, from which missing IDs are derived.</param>
    public abstract TValue Read(FileScope body, string name, string owner);

    /// <summary>Writes the value to a configuration file.</summary>
    public abstract void Write(TreeFields fields, string name, TValue value, string owner);

    /// <summary>Reads the value from XML.</summary>
    public abstract TValue Read(CibScope scope, CibElement element, string name);

    /// <summary>Writes the value to XML.</summary>
    public abstract void Write(CibOutput output, string name, TValue value, string owner);

    /// <summary>Converts a value read from XML to its configuration file form.</summary>
    /// <returns>The value and an empty string, or an unset value and the reason why the file cannot express
    /// it.</returns>
    public virtual (TValue Value, string Problem) Import(TValue value, string owner, ImportedNames names) =>
        (value, "");
}

/// <summary>Reads and writes an arbitrary string, as a HOCON field or an XML attribute. Null means unset.</summary>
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

/// <summary>Reads and writes a string that must be present. A missing value is reported as an error.</summary>
/// <param name="fix">The fix to suggest if the value is missing.</param>
internal sealed class RequiredForm(string fix) : TextForm
{
    public override string? Read(FileScope body, string name, string owner) => body.Required(name, fix);

    public override string? Read(CibScope scope, CibElement element, string name) => scope.Required(element, name);
}

/// <summary>Reads and writes a node name. The node must exist in the configuration.</summary>
internal sealed class NodeForm : TextForm
{
    public override string? Read(FileScope body, string name, string owner) => body.Name(name, NameKind.Node);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        names.NodeOf(value!) is { } node ? (node, "") : (null, $"there is no node '{value}'");
}

/// <summary>Reads and writes a value that must be one keyword from a fixed list.</summary>
/// <param name="words">The allowed keywords.</param>
/// <param name="noun">What to call the value in the import error for an unknown keyword, such as "action". If empty, an
/// import accepts any value.</param>
/// <param name="comparison">How an import compares keywords.</param>
internal class WordForm(
    ValueList<string> words, string noun = "", StringComparison comparison = StringComparison.OrdinalIgnoreCase)
    : TextForm
{
    public override ValueKind Kind => ValueKind.Word;

    public override ValueList<string> Words => words;

    public override string? Read(FileScope body, string name, string owner) => body.Keyword(name, [.. words]);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        noun.Length == 0 ? (value, "")
        : words.FirstOrDefault(word => word.Equals(value, comparison)) is { } known ? (known, "")
        : (null, $"'{value}' is not a valid {noun}");
}

/// <summary>Reads and writes a resource role. The legacy names Master and Slave are also accepted.</summary>
internal sealed class RoleForm() : WordForm(["Started", "Stopped", "Promoted", "Unpromoted"])
{
    /// <summary>All role names, including the legacy ones.</summary>
    public static readonly string[] All = ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"];

    /// <summary>Returns the modern name of a role; null if the text is not a role.</summary>
    public static string? Normalize(string text) => KeywordText.Parse(text, All) switch
    {
        "Master" => "Promoted",
        "Slave" => "Unpromoted",
        var known => known,
    };

    public override string? Read(FileScope body, string name, string owner) => body.Keyword(name, All);

    public override void Write(CibOutput output, string name, string? value, string owner) =>
        output.Role(name, value);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        Normalize(value!) is { } role ? (role, "") : (null, $"'{value}' is not a valid role");
}

/// <summary>Reads and writes a score. The text is validated but stored as written.</summary>
internal sealed class ScoreForm : TextForm
{
    public override ValueKind Kind => ValueKind.Score;

    public override string? Read(FileScope body, string name, string owner) => body.ScoreText(name);

    public override string? Read(CibScope scope, CibElement element, string name) => scope.ScoreText(element, name);

    public override (string? Value, string Problem) Import(string? value, string owner, ImportedNames names) =>
        Score.TryParse(value!, out _) ? (value, "") : (null, $"'{value}' is not a valid score");
}

/// <summary>Reads and writes a boolean; null means unset.</summary>
internal sealed class FlagForm : ValueForm<bool?>
{
    public override ValueKind Kind => ValueKind.Boolean;

    public override bool IsSet(bool? value) => value is not null;

    public override bool? Read(FileScope body, string name, string owner) => body.Boolean(name);

    public override void Write(TreeFields fields, string name, bool? value, string owner) => fields.Flag(name, value);

    public override bool? Read(CibScope scope, CibElement element, string name) => scope.Boolean(element, name);

    public override void Write(CibOutput output, string name, bool? value, string owner) => output.Flag(name, value);
}
