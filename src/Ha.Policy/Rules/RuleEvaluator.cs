using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Policy.Rules;

/// <summary>Evaluates rules. An invalid rule or expression is false, as in Pacemaker 3.0 and later. Source: Pacemaker
/// Explained, "Rules".</summary>
public static class RuleEvaluator
{
    /// <summary>Evaluates a rule and its subexpressions. Evaluation short-circuits, and skipped expressions do not
    /// contribute to the time of the next change.</summary>
    public static RuleOutcome Evaluate(Rule rule, in RuleInput input)
    {
        long? changesAt = null;
        foreach (var expression in rule.Expressions)
        {
            var outcome = EvaluateExpression(expression, input);
            changesAt = RuleOutcome.Earlier(changesAt, outcome.ChangesAt);
            if (outcome.Holds == rule.IsOr)
            {
                return new RuleOutcome(rule.IsOr, changesAt);
            }
        }

        return new RuleOutcome(!rule.IsOr && !rule.Expressions.IsEmpty, changesAt);
    }

    /// <summary>Evaluates an optional rule. A null rule is always true.</summary>
    public static RuleOutcome EvaluateOptional(Rule? rule, in RuleInput input) =>
        rule is null ? new RuleOutcome(true, null) : Evaluate(rule, input);

    /// <summary>Evaluates a list of rules. The result is true if any rule is true or the list is empty.</summary>
    public static RuleOutcome EvaluateAny(ValueList<Rule> rules, in RuleInput input)
    {
        long? changesAt = null;
        foreach (var rule in rules)
        {
            var outcome = Evaluate(rule, input);
            changesAt = RuleOutcome.Earlier(changesAt, outcome.ChangesAt);
            if (outcome.Holds)
            {
                return new RuleOutcome(true, changesAt);
            }
        }

        return new RuleOutcome(rules.IsEmpty, changesAt);
    }

    /// <summary>Returns true if the rule's result depends on node attributes.</summary>
    public static bool DependsOnNode(Rule rule)
    {
        foreach (var expression in rule.Expressions)
        {
            if (expression is AttributeExpression || (expression is Rule inner && DependsOnNode(inner)))
            {
                return true;
            }
        }

        return false;
    }

    private static RuleOutcome EvaluateExpression(RuleExpression expression, in RuleInput input) => expression switch
    {
        Rule rule => Evaluate(rule, input),
        AttributeExpression attribute => new RuleOutcome(HoldsFor(attribute, input), null),
        DateExpression date => DateRules.Evaluate(date, input),
        ResourceExpression resource => new RuleOutcome(HoldsFor(resource, input.Agent), null),
        OperationExpression operation => new RuleOutcome(HoldsFor(operation, input), null),
        _ => new RuleOutcome(false, null),
    };

    private static bool HoldsFor(AttributeExpression expression, in RuleInput input)
    {
        if (expression.Attribute.Length == 0 || !IsValid(expression))
        {
            return false;
        }

        var actual = input.NodeAttribute?.Invoke(input.Expand(expression.Attribute));
        var reference = ReferenceOf(expression, input);
        return expression.Operation.ToLowerInvariant() switch
        {
            "defined" => actual is not null,
            "not_defined" => actual is null,
            "eq" => RuleValues.Compare(actual, reference, expression.Type ?? "string") == 0,
            "ne" => RuleValues.Compare(actual, reference, expression.Type ?? "string") != 0,
            _ when actual is null || reference is null => false,
            "lt" => Compare(expression, actual, reference) < 0,
            "lte" => Compare(expression, actual, reference) <= 0,
            "gt" => Compare(expression, actual, reference) > 0,
            "gte" => Compare(expression, actual, reference) >= 0,
            _ => false,
        };
    }

    // An unknown type or value source, or a missing value, makes the expression false, even for an operation such as
    // "ne" that would otherwise be true.
    private static bool IsValid(AttributeExpression expression) =>
        expression.Type?.ToLowerInvariant() is null or "string" or "integer" or "number" or "version"
        && expression.ValueSource?.ToLowerInvariant() is null or "literal" or "param" or "meta"
        && (expression.Value is not null || expression.Operation.ToLowerInvariant() is "defined" or "not_defined");

    private static string? ReferenceOf(AttributeExpression expression, in RuleInput input) =>
        (expression.Value, expression.ValueSource?.ToLowerInvariant()) switch
        {
            (null, _) => null,
            ({ } name, "param") => input.Parameter?.Invoke(name),
            ({ } name, "meta") => input.Meta?.Invoke(name),
            ({ } literal, _) => literal,
        };

    // Without a type, values are compared as floating-point numbers if either contains a decimal point, and otherwise
    // as integers.
    private static int Compare(AttributeExpression expression, string actual, string reference) =>
        RuleValues.Compare(actual, reference, expression.Type
            ?? (actual.Contains('.', StringComparison.Ordinal) || reference.Contains('.', StringComparison.Ordinal)
                ? "number"
                : "integer"));

    private static bool HoldsFor(ResourceExpression expression, AgentName? agent) =>
        (expression.Class is null || expression.Class == agent?.Class)
        && (expression.Provider is null || expression.Provider == agent?.Provider)
        && (expression.Type is null || expression.Type == agent?.Type);

    private static bool HoldsFor(OperationExpression expression, in RuleInput input) =>
        expression.Name == input.Operation
        && (expression.Interval is null
            || (IntervalText.TryParse(expression.Interval, out var interval) && interval == input.Interval));
}
