using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy;

/// <summary>Supplies the input of an agent's call that a node makes without a plan.</summary>
public static class UnplannedCalls
{
    /// <summary>Returns a primitive's parameters on a node.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="node">The node's name.</param>
    /// <param name="primitive">The primitive, completed by its template.</param>
    /// <param name="now">Unix time in seconds, for rules on dates.</param>
    public static ValueMap<string> ParametersOf(Cib cib, string node, Primitive primitive, long now)
    {
        var input = new RuleInput
        {
            Now = now, NodeAttribute = name => NextRuleChange.AttributeOf(cib, node, name), Agent = primitive.Agent,
        };
        return AttributeSets.Unpack(primitive.Parameters, input, out _).Values
            .ToValueMap(pair => pair.Name, pair => pair.Value ?? "");
    }

    /// <summary>Returns the longest timeout that the configuration has for an action.</summary>
    public static TimeSpan TimeoutOf(Configuration configuration, Primitive primitive, string action) =>
        primitive.Operations.Where(one => one.Name == action).Select(one => one.Attributes.GetValueOrDefault("timeout"))
            .Append(configuration.OperationDefaults.FindFirst("timeout")?.Value)
            .Select(text => TimeSpan.FromMilliseconds(ValueText.Milliseconds(text, otherwise: 0)))
            .Append(DefaultTimeouts.General).Max();
}
