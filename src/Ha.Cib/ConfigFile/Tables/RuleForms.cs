using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Reads and writes a list of rules. In XML the rules are either direct children or wrapped in another
/// element.</summary>
/// <param name="child">The name of the XML child: "rule", or the wrapper element.</param>
/// <param name="single">The configuration file key that takes a single rule instead of a list; empty for none.</param>
internal sealed class RulesForm(string child, string single = "") : ValueForm<ValueList<Rule>>
{
    private const string RuleElement = "rule";

    public override ValueKind Kind => ValueKind.List;

    public override string Child => child;

    public override bool IsSet(ValueList<Rule> value) => !value.IsEmpty;

    public override ValueList<Rule> Read(FileScope body, string name, string owner)
    {
        var one = single.Length == 0 ? null : RuleReader.Read(body, single);
        var rules = RuleReader.ReadAll(body, name);
        return one is null ? rules : [one, .. rules];
    }

    public override void Write(TreeFields fields, string name, ValueList<Rule> value, string owner) =>
        fields.List(name, value, RuleTree.Of);

    public override ValueList<Rule> Read(CibScope scope, CibElement element, string name) =>
        RuleXml.ReadAll(scope, child == RuleElement ? element : element.Child(child));

    public override void Write(CibOutput output, string name, ValueList<Rule> value, string owner)
    {
        if (child == RuleElement)
        {
            RuleXml.WriteAll(output, value, owner);
        }
        else if (!value.IsEmpty)
        {
            output.Open(child);
            RuleXml.WriteAll(output, value, owner);
            output.Close();
        }
    }

    public override (ValueList<Rule> Value, string Problem) Import(
        ValueList<Rule> value, string owner, ImportedNames names) =>
        value.All(ImportedRules.IsSupported)
            ? (value.Select(ImportedRules.Normalize).ToValueList(), "")
            : (default, "its rule has an invalid score, role or comparison, or a missing or incomplete expression");
}

/// <summary>Reads and writes a rule's boolean-op. The value is true for "or" and false for "and".</summary>
internal sealed class BooleanOpForm : ValueForm<bool>
{
    public override ValueKind Kind => ValueKind.Word;

    public override ValueList<string> Words { get; } = ["and", "or"];

    public override bool IsSet(bool value) => value;

    public override bool Read(FileScope body, string name, string owner) => IsOr(body.Keyword(name, [.. Words]));

    public override void Write(TreeFields fields, string name, bool value, string owner) =>
        fields.Text(name, value ? "or" : null);

    public override bool Read(CibScope scope, CibElement element, string name)
    {
        var text = element[name];
        if (text is not null && KeywordText.Parse(text, Words) is null)
        {
            scope.Warning("HA4023", element, $"its {name} '{text}' is invalid and is treated as 'and'", "use 'and' or 'or'");
        }

        return IsOr(text);
    }

    public override void Write(CibOutput output, string name, bool value, string owner) =>
        output.Text(name, value ? "or" : null);

    private static bool IsOr(string? text) => "or".Equals(text, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Reads and writes the comparison operator of a node attribute expression, such as eq or lt. In XML the
/// operator is required.</summary>
internal sealed class ComparisonForm() : WordForm(All)
{
    /// <summary>All comparison operators.</summary>
    public static readonly ValueList<string> All = ["lt", "gt", "lte", "gte", "eq", "ne", "defined", "not_defined"];

    public override string? Read(CibScope scope, CibElement element, string name) => scope.Required(element, name);
}

/// <summary>Reads and writes a duration. The text is validated but stored as written.</summary>
internal sealed class DurationForm : TextForm
{
    public override ValueKind Kind => ValueKind.Duration;

    public override string? Read(FileScope body, string name, string owner)
    {
        _ = body.Duration(name);
        return body.Text(name);
    }

    public override string? Read(CibScope scope, CibElement element, string name)
    {
        _ = scope.Interval(element, name);
        return element[name];
    }
}

/// <summary>Reads and writes the date_spec or duration of a date expression, as a map from time units to numbers or
/// ranges.</summary>
/// <param name="child">The XML element that holds the values.</param>
/// <param name="suffix">The suffix of that element's generated ID.</param>
/// <param name="units">The allowed units.</param>
internal sealed class UnitsForm(string child, string suffix, SchemaSection units) : ValueForm<ValueMap<string>?>
{
    public override ValueKind Kind => ValueKind.Object;

    public override string Child => child;

    public override bool IsSet(ValueMap<string>? value) => value is not null;

    public override ValueMap<string>? Read(FileScope body, string name, string owner) =>
        body.Object(name)?.Attributes("", units.Keys)?.ToMap();

    public override void Write(TreeFields fields, string name, ValueMap<string>? value, string owner) =>
        fields.Object(name, (value ?? ValueMap<string>.Empty).Aggregate(
            new TreeFields(), (all, pair) => all.Text(pair.Key, pair.Value)));

    public override ValueMap<string>? Read(CibScope scope, CibElement element, string name) =>
        (element.Child(child) is { } written ? scope.Resolve(written) : null)?.AttributesExcept("id");

    public override void Write(CibOutput output, string name, ValueMap<string>? value, string owner)
    {
        if (value is { } map)
        {
            output.Open(child, $"{owner}-{suffix}").All(map).Close();
        }
    }
}
