using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Defines the keys of rules and their expressions, which are named after Pacemaker's XML
/// attributes.</summary>
internal static class RuleTables
{
    private static readonly TextForm s_text = new();

    /// <summary>The keys of a rule. Its expressions are read and written separately.</summary>
    public static ElementTable<Rule> Rule { get; } =
        new ElementTable<Rule>("rule", "When or where something holds")
            .SchemaOnly("id", "Its id")
            .Key("boolean-op", new BooleanOpForm(), "Whether all expressions must hold, or one",
                one => one.IsOr, (one, isOr) => one with { IsOr = isOr }, "and")
            .Key("score", new ScoreForm(), "Score that it gives, in a location constraint",
                one => one.Score, (one, score) => one with { Score = score })
            .Key("score-attribute", s_text, "Or the node attribute that holds the score",
                one => one.ScoreAttribute, (one, name) => one with { ScoreAttribute = name })
            .Key("role", new RoleForm(), "For this role only", one => one.Role, (one, role) => one with { Role = role })
            .SchemaOnly("expressions", "Tests of attributes, dates, agents or operations, and rules; must be there",
                ValueKind.List);

    /// <summary>The keys of a node attribute expression.</summary>
    public static ElementTable<AttributeExpression> AttributeTest { get; } =
        new ElementTable<AttributeExpression>("expressions[] with attribute", "A test of a node attribute")
            .SchemaOnly("id", "Its id")
            .Key("attribute", new RequiredForm("write the name of a node attribute"),
                "The attribute: any name, #uname, #kind, ...",
                one => one.Attribute, (one, name) => one with { Attribute = name ?? "" })
            .Key("operation", new ComparisonForm(), "The comparison",
                one => one.Operation, (one, operation) => one with { Operation = operation ?? "" })
            .Key("value", s_text, "What it is compared with",
                one => one.Value, (one, value) => one with { Value = value })
            .Key("type", new WordForm(["string", "integer", "number", "version"]), "Compare as",
                one => one.Type, (one, type) => one with { Type = type })
            .Key("value-source", new WordForm(["literal", "param", "meta"]),
                "Where the value comes from",
                one => one.ValueSource, (one, source) => one with { ValueSource = source }, "literal");

    /// <summary>The keys of a date-spec in a date expression. Each is a time unit that takes a number or a range, such
    /// as hours = "9-16".</summary>
    public static SchemaSection Ranges { get; } = new("date-spec", "Ranges such as hours = \"9-16\"",
    [
        .. ((string[])["seconds", "minutes", "hours", "monthdays", "weekdays", "yeardays", "months", "weeks", "years",
            "weekyears", "moon"])
            .Select(name => new PropertyDefinition(name, ValueKind.Text, "", "A number or a range")),
    ]);

    /// <summary>The keys of a duration in a date expression.</summary>
    public static SchemaSection Length { get; } = new("duration", "A length of time in a rule",
    [
        .. ((string[])["seconds", "minutes", "hours", "days", "weeks", "months", "years"])
            .Select(name => new PropertyDefinition(name, ValueKind.Integer, "", "A number of them")),
    ]);

    /// <summary>The keys of a date expression.</summary>
    public static ElementTable<DateExpression> DateTest { get; } =
        new ElementTable<DateExpression>("expressions[] with start, end or date-spec", "A test of the time")
            .SchemaOnly("id", "Its id")
            .Key("operation", new WordForm(["gt", "lt", "in_range", "date_spec"]),
                "The comparison; follows from the other keys",
                one => one.Operation, (one, operation) => one with { Operation = operation ?? "" })
            .Key("start", s_text, "ISO 8601", one => one.Start, (one, start) => one with { Start = start })
            .Key("end", s_text, "ISO 8601", one => one.End, (one, end) => one with { End = end })
            .Key("duration", new UnitsForm("duration", "duration", Length), "Length from the start",
                one => one.Duration, (one, length) => one with { Duration = length })
            .Key("date-spec", new UnitsForm("date_spec", "spec", Ranges), "Ranges of hours, days and so on",
                one => one.Specification, (one, ranges) => one with { Specification = ranges });

    /// <summary>The keys of a resource expression, which matches a resource's agent.</summary>
    public static ElementTable<ResourceExpression> AgentTest { get; } =
        new ElementTable<ResourceExpression>("expressions[] with class, provider or type", "A test of the agent")
            .SchemaOnly("id", "Its id")
            .Key("class", s_text, "ocf, systemd, ...", one => one.Class, (one, name) => one with { Class = name })
            .Key("provider", s_text, "heartbeat, ...",
                one => one.Provider, (one, name) => one with { Provider = name })
            .Key("type", s_text, "IPaddr2, ...", one => one.Type, (one, name) => one with { Type = name });

    /// <summary>The keys of an operation expression.</summary>
    public static ElementTable<OperationExpression> OperationTest { get; } =
        new ElementTable<OperationExpression>("expressions[] with name", "A test of the operation")
            .SchemaOnly("id", "Its id")
            .Key("name", new RequiredForm("write the name of an operation"), "start, monitor, ...",
                one => one.Name, (one, name) => one with { Name = name ?? "" })
            .Key("interval", new DurationForm(), "Its interval",
                one => one.Interval, (one, interval) => one with { Interval = interval });

    /// <summary>The schemas of rules and all expressions, for reference.conf.</summary>
    public static IEnumerable<SchemaSection> Sections =>
    [
        Rule.Section, AttributeTest.Section, DateTest.Section, Ranges, Length, AgentTest.Section, OperationTest.Section,
    ];
}
