using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Converts imported rules to their configuration file form.</summary>
internal static class ImportedRules
{
    /// <summary>True if a configuration file can express the rule.</summary>
    public static bool IsSupported(Rule rule) => !rule.Expressions.IsEmpty
        && (rule.Score is null || Score.TryParse(rule.Score, out _))
        && (rule.Role is null || RoleForm.Normalize(rule.Role) is not null)
        && rule.Expressions.All(expression => expression switch
        {
            Rule inner => IsSupported(inner),
            AttributeExpression one => KeywordText.Parse(one.Operation, ComparisonForm.All) is not null
                && (one.Value is not null || one.Operation.EndsWith("defined", StringComparison.OrdinalIgnoreCase)),
            DateExpression one => one.Start is not null || one.End is not null || one.Specification is not null,
            ResourceExpression one => one.Class is not null || one.Provider is not null || one.Type is not null,
            _ => true,
        });

    /// <summary>Returns the rule with its keywords, roles and intervals in canonical form.</summary>
    public static Rule Normalize(Rule rule) => rule with
    {
        Role = rule.Role is null ? null : RoleForm.Normalize(rule.Role),
        Expressions = rule.Expressions.Select(expression => expression switch
        {
            Rule inner => Normalize(inner),
            AttributeExpression one => one with
            {
                Operation = one.Operation.ToLowerInvariant(),
                Type = one.Type?.ToLowerInvariant(),
                ValueSource = one.ValueSource?.ToLowerInvariant(),
            },
            OperationExpression { Interval: { } interval } one when IntervalText.TryParse(interval, out var length) =>
                one with { Interval = Hocon.HoconUnits.Show(length) },
            DateExpression one => one with { Operation = one.Operation.ToLowerInvariant() },
            _ => expression,
        }).ToValueList(),
    };
}
