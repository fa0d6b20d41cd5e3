namespace Ha.InformationBase.Model;

/// <summary>A condition in a rule. It tests a node attribute, the date, an agent or an operation, or combines other
/// conditions.</summary>
public closed record RuleExpression
{
    private protected RuleExpression()
    {
    }

    /// <summary>The expression's ID.</summary>
    public string Id { get; init; } = "";

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>A list of conditions combined with AND or OR.</summary>
public sealed record Rule : RuleExpression
{
    /// <summary>True if one matching condition suffices; false if all must match.</summary>
    public bool IsOr { get; init; }

    /// <summary>The score that a location rule assigns to matching nodes; null if there is none.</summary>
    public string? Score { get; init; }

    /// <summary>The node attribute that supplies the score; null if there is none.</summary>
    public string? ScoreAttribute { get; init; }

    /// <summary>The role that the rule is limited to; null for any role.</summary>
    public string? Role { get; init; }

    /// <summary>The conditions, in file order.</summary>
    public ValueList<RuleExpression> Expressions { get; init; }
}

/// <summary>A condition on a node attribute.</summary>
public sealed record AttributeExpression : RuleExpression
{
    /// <summary>The name of the node attribute.</summary>
    public required string Attribute { get; init; }

    /// <summary>The operator: lt, gt, lte, gte, eq, ne, defined or not_defined.</summary>
    public required string Operation { get; init; }

    /// <summary>The value to compare with; null for defined and not_defined.</summary>
    public string? Value { get; init; }

    /// <summary>The type of comparison: string, integer, number or version. If null, the type is inferred.</summary>
    public string? Type { get; init; }

    /// <summary>How to interpret <see cref="Value"/>: literal, param (a resource parameter) or meta (a meta attribute).
    /// Null means literal.</summary>
    public string? ValueSource { get; init; }
}

/// <summary>A condition on the date and time.</summary>
public sealed record DateExpression : RuleExpression
{
    /// <summary>The operator: gt, lt, in_range or date_spec.</summary>
    public required string Operation { get; init; }

    /// <summary>The start of the range in ISO 8601 format; null if there is none.</summary>
    public string? Start { get; init; }

    /// <summary>The end of the range in ISO 8601 format; null if there is none.</summary>
    public string? End { get; init; }

    /// <summary>The length of the range from its start, in years, months, weeks, days, hours, minutes and seconds; null
    /// if there is none.</summary>
    public ValueMap<string>? Duration { get; init; }

    /// <summary>The ranges of a date_spec: seconds, minutes, hours, monthdays, weekdays, yeardays, months, weeks,
    /// years, weekyears and moon. Null if there is none.</summary>
    public ValueMap<string>? Specification { get; init; }
}

/// <summary>A condition on a resource's agent, used in resource and operation defaults.</summary>
public sealed record ResourceExpression : RuleExpression
{
    /// <summary>The agent class to match; null for any.</summary>
    public string? Class { get; init; }

    /// <summary>The agent provider to match; null for any.</summary>
    public string? Provider { get; init; }

    /// <summary>The agent type to match; null for any.</summary>
    public string? Type { get; init; }
}

/// <summary>A condition on an operation, used in operation defaults.</summary>
public sealed record OperationExpression : RuleExpression
{
    /// <summary>The operation name to match.</summary>
    public required string Name { get; init; }

    /// <summary>The interval to match, as written; null for any.</summary>
    public string? Interval { get; init; }
}
