using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Reads and writes rules and their expressions in CIB XML.</summary>
internal static class RuleXml
{
    // The limit on the id-ref links followed for one rule, which can include other rules that way. Without it, a rule
    // that includes itself would overflow the stack. A chain of rules that each include the next one twice would also
    // grow exponentially.
    private const int MaxReferences = 100;

    /// <summary>Reads a rule element, following its id-ref. Returns null if the reference is broken.</summary>
    public static Rule? Read(CibScope scope, CibElement written)
    {
        var references = 0;
        var rule = Read(scope, written, depth: 0, ref references);
        if (references <= MaxReferences)
        {
            return rule;
        }

        scope.Error(
            "HA4010", written, $"the id-ref attributes of this rule form a cycle, or refer to more than {MaxReferences} rules",
            "remove the id-ref that leads back to this rule, or write the rules without id-ref");
        return null;
    }

    private static Rule? Read(CibScope scope, CibElement written, int depth, ref int references)
    {
        // Treat excessive nesting as too many references. The XML parser limits the depth of literal nesting, so only
        // id-ref links can exceed it.
        references += depth > CibXmlSource.MaxDepth ? MaxReferences + 1 : written["id-ref"] is null ? 0 : 1;
        if (references > MaxReferences || scope.Resolve(written) is not { } element)
        {
            return null;
        }

        var expressions = new List<RuleExpression>();
        foreach (var child in element.Children)
        {
            var expression = child.Name == "rule"
                ? Read(scope, child, depth + 1, ref references) : ExpressionOf(scope, child);
            if (expression is not null)
            {
                expressions.Add(expression);
            }
        }

        var rule = RuleTables.Rule.Read(scope, element, () => new Rule
        {
            Id = element.Id,
            Expressions = expressions.ToValueList(),
            Origin = written.Origin,
        });
        return rule with { ScoreAttribute = rule.ScoreAttribute ?? element["score-attribute-mangle"] };
    }

    /// <summary>Reads all rules that are direct children of an element.</summary>
    public static ValueList<Rule> ReadAll(CibScope scope, CibElement? parent)
    {
        var rules = new List<Rule>();
        foreach (var child in parent?.Children ?? [])
        {
            if (child.Name == "rule" && Read(scope, child) is { } rule)
            {
                rules.Add(rule);
            }
        }

        return rules.ToValueList();
    }

    private static RuleExpression? ExpressionOf(CibScope scope, CibElement element)
    {
        switch (element.Name)
        {
            case "expression":
                return RuleTables.AttributeTest.Read(scope, element, () => new AttributeExpression
                {
                    Id = element.Id,
                    Attribute = "",
                    Operation = "",
                    Origin = element.Origin,
                });
            case "date_expression":
                return RuleTables.DateTest.Read(scope, element, () => new DateExpression
                {
                    Id = element.Id,
                    Operation = "in_range",
                    Origin = element.Origin,
                });
            case "rsc_expression":
                return RuleTables.AgentTest.Read(
                    scope, element, () => new ResourceExpression { Id = element.Id, Origin = element.Origin });
            case "op_expression":
                return RuleTables.OperationTest.Read(scope, element, () => new OperationExpression
                {
                    Id = element.Id,
                    Name = "",
                    Origin = element.Origin,
                });
            default:
                scope.Warning("HA4015", element, "this element is not valid inside <rule> and is ignored");
                return null;
        }
    }

    public static void Write(CibOutput output, Rule rule, string owner)
    {
        var id = IdOf(rule, owner, "rule");
        output.Open("rule", id);
        RuleTables.Rule.Write(output, rule, id);
        foreach (var expression in rule.Expressions)
        {
            WriteExpression(output, expression, id);
        }

        output.Close();
    }

    public static void WriteAll(CibOutput output, ValueList<Rule> rules, string owner)
    {
        foreach (var rule in rules)
        {
            Write(output, rule, owner);
        }
    }

    private static string IdOf(RuleExpression expression, string owner, string kind) =>
        expression.Id.Length > 0 ? expression.Id : $"{owner}-{kind}";

    private static void WriteExpression(CibOutput output, RuleExpression expression, string owner)
    {
        switch (expression)
        {
            case Rule rule:
                Write(output, rule, owner);
                break;
            case AttributeExpression one:
                Write(output, RuleTables.AttributeTest, one, "expression", IdOf(one, owner, "expression"));
                break;
            case DateExpression one:
                Write(output, RuleTables.DateTest, one, "date_expression", IdOf(one, owner, "date"));
                break;
            case ResourceExpression one:
                Write(output, RuleTables.AgentTest, one, "rsc_expression", IdOf(one, owner, "rsc"));
                break;
            case OperationExpression one:
                Write(output, RuleTables.OperationTest, one, "op_expression", IdOf(one, owner, "op"));
                break;
        }
    }

    private static void Write<T>(CibOutput output, ElementTable<T> table, T expression, string element, string id)
    {
        output.Open(element, id);
        table.Write(output, expression, id);
        output.Close();
    }
}
