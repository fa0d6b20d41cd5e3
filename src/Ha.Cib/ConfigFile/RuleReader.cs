using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Reads the rules of a cluster configuration file, using Pacemaker's attribute names.</summary>
/// <remarks>The keys of an expression determine its kind. The key "expressions" makes it a nested rule, "attribute" a
/// node attribute test, and "name" an operation test. The keys "class", "provider" and "type" make it an agent test.
/// Anything else is a date test.</remarks>
internal static class RuleReader
{
    // Limits recursion. No real configuration nests rules this deeply.
    private const int MaxDepth = 16;

    /// <summary>Reads the rule in a field; null if the field is missing.</summary>
    public static Rule? Read(FileScope scope, string name) => scope.Object(name) is { } body ? RuleOf(body, 0) : null;

    /// <summary>Reads a field that holds a list of rules.</summary>
    public static ValueList<Rule> ReadAll(FileScope scope, string name) =>
        scope.ObjectList(name).Select(body => RuleOf(body, 0)).ToValueList();

    private static Rule RuleOf(FileScope body, int depth)
    {
        var rule = RuleTables.Rule.Read(body, new Rule
        {
            Id = body.Text("id") ?? "",
            Expressions = ExpressionsOf(body, depth).ToValueList(),
            Origin = body.At,
        });
        if (rule.Expressions.IsEmpty)
        {
            body.Diagnostics.Error(
                "HA2040", body.Place, $"{body.Path} has no expressions",
                "write expressions = [{ attribute = NAME, operation = eq, value = VALUE }]");
        }

        return rule;
    }

    private static IEnumerable<RuleExpression> ExpressionsOf(FileScope body, int depth)
    {
        foreach (var item in body.ObjectList("expressions"))
        {
            var names = item.Fields.Select(field => field.Name).ToHashSet(StringComparer.Ordinal);
            if (names.Contains("expressions") && depth >= MaxDepth)
            {
                body.Diagnostics.Error("HA2041", item.Place, $"rules are nested more than {MaxDepth} levels deep");
                continue;
            }

            yield return names.Contains("expressions") ? RuleOf(item, depth + 1)
                : names.Contains("attribute") ? AttributeOf(item)
                : names.Contains("name") ? OperationOf(item)
                : names.Contains("class") || names.Contains("provider") || names.Contains("type") ? AgentOf(item)
                : DateOf(item);
        }
    }

    private static AttributeExpression AttributeOf(FileScope body)
    {
        var test = RuleTables.AttributeTest.Read(body, new AttributeExpression
        {
            Id = body.Text("id") ?? "",
            Attribute = "",
            Operation = "",
            Origin = body.At,
        });
        if (test.Operation.Length == 0 || (test is { Value: null, Operation: not ("defined" or "not_defined") }))
        {
            body.Diagnostics.Error(
                "HA2042", body.Place, $"{body.Path} needs the keys 'operation' (the comparison) and 'value'",
                "write { attribute = NAME, operation = eq, value = VALUE }, or operation = defined");
        }

        return test;
    }

    private static DateExpression DateOf(FileScope body)
    {
        var test = RuleTables.DateTest.Read(
            body, new DateExpression { Id = body.Text("id") ?? "", Operation = "", Origin = body.At });
        if (test is { Specification: null, Start: null, End: null })
        {
            body.Diagnostics.Error(
                "HA2043", body.Place, $"{body.Path} has no condition",
                "add a condition with one of these keys: attribute (to match a node attribute); start, end or date-spec (to match a time); class, provider or type (to match a resource agent)");
        }

        return test.Operation.Length > 0 ? test : test with
        {
            Operation = test switch
            {
                { Specification: not null } => "date_spec",
                { Start: null } => "lt",
                { End: null, Duration: null } => "gt",
                _ => "in_range",
            },
        };
    }

    private static ResourceExpression AgentOf(FileScope body) => RuleTables.AgentTest.Read(
        body, new ResourceExpression { Id = body.Text("id") ?? "", Origin = body.At });

    private static OperationExpression OperationOf(FileScope body) => RuleTables.OperationTest.Read(
        body, new OperationExpression { Id = body.Text("id") ?? "", Name = "", Origin = body.At });
}
