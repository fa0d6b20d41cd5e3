using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Defines the keys of rules and their expressions, which are named after Pacemaker's XML
/// attributes.</summary>
internal static class RuleTables
{
    private static readonly TextForm s_text = new();

    /// <summary>The keys of a rule. Its expressions are read and written separately.</summary>
    public static ElementTable<Rule> Rule { get; } =
        new ElementTable<Rule>("rule", "A condition that limits when or where a constraint or a set of settings applies. It can test node attributes and the time, "
            + "and for defaults also which agent a resource uses or which operation is run")
            .SchemaOnly("id", "An optional id")
            .Key("boolean-op", new BooleanOpForm(), "Whether all expressions must match (and), or at least one (or)",
                one => one.IsOr, (one, isOr) => one with { IsOr = isOr }, "and")
            .Key("score", new ScoreForm(), "In a location constraint, the score for the nodes that match",
                one => one.Score, (one, score) => one with { Score = score })
            .Key("score-attribute", s_text, "The name of a node attribute whose value is used as each node's score; an alternative to the key 'score'",
                one => one.ScoreAttribute, (one, name) => one with { ScoreAttribute = name })
            .Key("role", new RoleForm(), "Apply the rule only to this role of the resource, such as Promoted", one => one.Role, (one, role) => one with { Role = role })
            .SchemaOnly("expressions", "The rule's conditions: tests of a node attribute, the time, a resource's agent or an operation's name, or nested rules; required",
                ValueKind.List);

    /// <summary>The keys of a node attribute expression.</summary>
    public static ElementTable<AttributeExpression> AttributeTest { get; } =
        new ElementTable<AttributeExpression>("expressions[] with attribute", "A rule condition that tests a node attribute")
            .SchemaOnly("id", "An optional id")
            .Key("attribute", new RequiredForm("set the key 'attribute' to the name of the node attribute to test"),
                "The name of a node attribute, or a built-in one such as #uname (the node's name) or #kind (the node's type, which is 'cluster' for a cluster node)",
                one => one.Attribute, (one, name) => one with { Attribute = name ?? "" })
            .Key("operation", new ComparisonForm(), "How the node attribute is compared with the key 'value'. 'defined' and 'not_defined' test only whether the node has the attribute",
                one => one.Operation, (one, operation) => one with { Operation = operation ?? "" })
            .Key("value", s_text, "The value to compare the attribute with",
                one => one.Value, (one, value) => one with { Value = value })
            .Key("type", new WordForm(["string", "integer", "number", "version"]), "Whether the node attribute and the given value are compared as strings, numbers or versions",
                one => one.Type, (one, type) => one with { Type = type })
            .Key("value-source", new WordForm(["literal", "param", "meta"]),
                "How to read the key 'value': as the value itself (literal), or as the name of a resource parameter (param) or meta attribute (meta) that holds the value",
                one => one.ValueSource, (one, source) => one with { ValueSource = source }, "literal");

    /// <summary>The keys of a date-spec in a date expression. Each is a time unit that takes a number or a range, such
    /// as hours = "9-16".</summary>
    public static SchemaSection Ranges { get; } = new("date-spec", "Recurring times, such as hours = \"9-16\", weekdays = \"1-5\" (Monday to Friday). All given keys must match",
    [
        .. ((string[])["seconds", "minutes", "hours", "monthdays", "weekdays", "yeardays", "months", "weeks", "years",
            "weekyears", "moon"])
            .Select(name => new PropertyDefinition(name, ValueKind.Text, "", MeaningOfRange(name))),
    ]);

    private static string MeaningOfRange(string name)
    {
        var field = name switch
        {
            "seconds" => "second (0 to 59)",
            "minutes" => "minute (0 to 59)",
            "hours" => "hour (0 to 23)",
            "monthdays" => "day of the month (1 to 31)",
            "weekdays" => "day of the week (1 is Monday, 7 is Sunday)",
            "yeardays" => "day of the year (1 to 366)",
            "months" => "month (1 to 12)",
            "weeks" => "ISO week number (1 to 53)",
            "years" => "year",
            "weekyears" => "ISO week-numbering year",
            _ => null,
        };
        return field is null ? "In Pacemaker, the phase of the moon. Accepted for compatibility; has no effect"
            : $"Match only when the current {field} equals this number or is in this range (FIRST-LAST)";
    }

    /// <summary>The keys of a duration in a date expression.</summary>
    public static SchemaSection Length { get; } = new("duration", "The length of a period that begins at the date expression's 'start'. If several units are given, such as days and hours, they are added up",
    [
        .. ((string[])["seconds", "minutes", "hours", "days", "weeks", "months", "years"])
            .Select(name => new PropertyDefinition(name, ValueKind.Integer, "", $"The number of {name} in the period that begins at the date expression's 'start'")),
    ]);

    /// <summary>The keys of a date expression.</summary>
    public static ElementTable<DateExpression> DateTest { get; } =
        new ElementTable<DateExpression>("expressions[] with start, end or date-spec", "A rule condition that tests the current date and time")
            .SchemaOnly("id", "An optional id")
            .Key("operation", new WordForm(["gt", "lt", "in_range", "date_spec"]),
                "How the current time is tested: after 'start' (gt), before 'end' (lt), between them (in_range), or against 'date-spec' (date_spec). By default, the test depends on which of these keys are set",
                one => one.Operation, (one, operation) => one with { Operation = operation ?? "" })
            .Key("start", s_text, "The start of the period, as an ISO 8601 date and time", one => one.Start, (one, start) => one with { Start = start })
            .Key("end", s_text, "The end of the period, as an ISO 8601 date and time", one => one.End, (one, end) => one with { End = end })
            .Key("duration", new UnitsForm("duration", "duration", Length), "The length of the period, as an alternative to the key 'end'",
                one => one.Duration, (one, length) => one with { Duration = length })
            .Key("date-spec", new UnitsForm("date_spec", "spec", Ranges), "Recurring times, such as certain hours or weekdays",
                one => one.Specification, (one, ranges) => one with { Specification = ranges });

    /// <summary>The keys of a resource expression, which matches a resource's agent.</summary>
    public static ElementTable<ResourceExpression> AgentTest { get; } =
        new ElementTable<ResourceExpression>("expressions[] with class, provider or type",
                "A rule condition that matches resources by their agent, for use in resource defaults (rsc-defaults-sets) and operation defaults (op-defaults-sets)")
            .SchemaOnly("id", "An optional id")
            .Key("class", s_text, "The agent's class, such as ocf or systemd", one => one.Class, (one, name) => one with { Class = name })
            .Key("provider", s_text, "The agent's OCF provider, such as heartbeat",
                one => one.Provider, (one, name) => one with { Provider = name })
            .Key("type", s_text, "The agent's type, such as IPaddr2", one => one.Type, (one, name) => one with { Type = name });

    /// <summary>The keys of an operation expression.</summary>
    public static ElementTable<OperationExpression> OperationTest { get; } =
        new ElementTable<OperationExpression>("expressions[] with name", "A rule condition that matches operations by name and interval, for use in operation defaults (op-defaults-sets)")
            .SchemaOnly("id", "An optional id")
            .Key("name", new RequiredForm("set the key 'name' to the operation to match, such as start or monitor"),
                "The action, such as start or monitor, that an operation must have to match this rule condition (Pacemaker's op_expression)",
                one => one.Name, (one, name) => one with { Name = name ?? "" })
            .Key("interval", new DurationForm(), "The operation's interval",
                one => one.Interval, (one, interval) => one with { Interval = interval });

    /// <summary>The schemas of rules and all expressions, for reference.conf.</summary>
    public static IEnumerable<SchemaSection> Sections =>
    [
        Rule.Section, AttributeTest.Section, DateTest.Section, Ranges, Length, AgentTest.Section, OperationTest.Section,
    ];
}
