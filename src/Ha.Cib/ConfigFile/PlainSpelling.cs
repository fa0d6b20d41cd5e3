using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Chooses the spelling in which a value is stored where the CIB keeps the user's text. A plain spelling
/// stays, so that applying an unchanged file restarts nothing. Any other becomes a plain one, which every release
/// reads.</summary>
public static class PlainSpelling
{
    /// <summary>Returns a value in a plain spelling, or unchanged if it is invalid.</summary>
    public static string Of(ValueKind? kind, string text) => kind switch
    {
        ValueKind.Boolean when BooleanText.Parse(text) is { } flag =>
            KeywordText.Parse(text, "yes", "no", "on", "off") ?? (flag ? "true" : "false"),
        ValueKind.Duration => HoconUnits.PlainDuration(text),
        _ => text,
    };

    /// <summary>Returns the configuration with plain spellings in the parameters of built-in agents.</summary>
    public static Configuration Of(Configuration configuration, IReadOnlyList<AgentMetadata> agents)
    {
        ValueList<AttributeSet> Plain(AgentName? name, ValueList<AttributeSet> sets) =>
            agents.FirstOrDefault(one => one.Agent == name) is not { } agent ? sets
                : [.. sets.Select(set => set with { Values = [.. set.Values.Select(pair => Of(agent, pair))] })];
        return configuration with
        {
            Resources = ResourceTree.Map(configuration.Resources, resource => resource is Primitive one
                ? one with { Parameters = Plain(configuration.WithTemplate(one).Agent, one.Parameters) } : resource),
            Templates = [.. configuration.Templates.Select(
                one => one with { Parameters = Plain(one.Agent, one.Parameters) })],
        };
    }

    /// <summary>Does the same for the value of one of a section's keys.</summary>
    public static string Of(SchemaSection section, string key, string text) =>
        Of(section.Keys.FirstOrDefault(one => one.Name == key)?.Kind, text);

    private static NameValue Of(AgentMetadata agent, NameValue pair) => pair.Value is not { } text ? pair : pair with
    {
        Value = agent.Parameters.FirstOrDefault(one => one.Name == pair.Name) switch
        {
            { Type: "boolean" } => Of(ValueKind.Boolean, text),
            { Type: "select", Words: var words } => KeywordText.Parse(text, words) ?? text,

            // Before 1.2, this agent reads only a whole number with a short unit. Remove this case in 1.3.
            { Type: "second" } when agent.Agent.Type == "vip" && HoconUnits.Duration(text, "s") is { } length =>
                KeywordText.Parse(text.TrimStart("0123456789 ".ToCharArray()), "", "ms", "msec", "s", "sec", "m", "min", "h", "hr")
                    is not null ? text : HoconUnits.Show(length),
            { Type: "second" } => Of(ValueKind.Duration, text),
            _ => text,
        },
    };
}
