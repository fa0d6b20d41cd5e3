using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Converts rules to their HOCON form in a cluster configuration file.</summary>
internal static class RuleTree
{
    public static TreeFields Of(Rule rule) =>
        RuleTables.Rule.Write(Named(rule), rule).List("expressions", rule.Expressions, ExpressionOf);

    private static TreeFields ExpressionOf(RuleExpression expression) => expression switch
    {
        Rule rule => Of(rule),
        AttributeExpression one => RuleTables.AttributeTest.Write(Named(one), one),
        DateExpression one => RuleTables.DateTest.Write(Named(one), one),
        ResourceExpression one => RuleTables.AgentTest.Write(Named(one), one),
        OperationExpression one => RuleTables.OperationTest.Write(Named(one), one),
        _ => new TreeFields(),
    };

    private static TreeFields Named(RuleExpression expression) =>
        new TreeFields().Text("id", expression.Id.Length == 0 ? null : expression.Id);
}
