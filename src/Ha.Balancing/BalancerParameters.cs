using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Balancing;

/// <summary>Converts between a balancer's keys and the parameters of ha:balancer, which are a stored format. A
/// parameter has the key's name with underscores. The value of an object is its HOCON text on one line.</summary>
internal static class BalancerParameters
{
    public static AgentMetadata Metadata { get; } = new()
    {
        Agent = BalancerReport.Agent,
        ShortDescription = "A load balancer that uses nftables. Define it in the 'balancers' section of the configuration. The cluster creates one resource for each entry in that section",
        Parameters = BalancerSchema.Balancer.Keys.Select(key => new AgentParameter
        {
            Name = NameOf(key.Name),
            ShortDescription = key.Meaning.Replace("; required", "", StringComparison.Ordinal)
                + (key.Kind == ValueKind.Object ? ". Write the value as an object in the syntax of cluster.conf (HOCON)" : ""),
            IsRequired = key.Name == "listen",
            IsReloadable = true,
        }).ToValueList(),
        Actions =
        [
            new AgentAction { Name = OperationName.Start, Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction { Name = OperationName.Stop, Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction
            {
                Name = OperationName.Monitor, Timeout = TimeSpan.FromSeconds(20), Interval = TimeSpan.FromSeconds(10),
            },
            new AgentAction { Name = OperationName.ReloadAgent, Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction { Name = "validate-all" },
        ],
    };

    /// <summary>Returns the parameters for a balancer in a file.</summary>
    public static IEnumerable<NameValue> Of(FileScope balancer) =>
        from field in balancer.Fields
        where field.Value is not HoconScalar { IsNull: true }
            && BalancerSchema.Balancer.Keys.Any(key => key.Name == field.Name)
        select new NameValue(
            NameOf(field.Name),
            field.Value is HoconScalar scalar ? Plain(field.Name, scalar.Text)
                : SectionValues.OneLine(CheckForms.Stored(field.Name, field.Value)),
            FileScope.OriginOf(field.At));

    /// <summary>Reads a resource's balancer. Parameters in sets with a rule are ignored.</summary>
    public static (Balancer? Balancer, ValueList<ParameterError> Errors) Read(Primitive primitive) => Read(
        primitive.Id, ValueMap<string>.Of(
            from parameter in Metadata.Parameters
            let value = primitive.Parameters.Where(set => set.Rule is null).EffectiveValue(parameter.Name)
            where value is not null
            select KeyValuePair.Create(parameter.Name, value)));

    /// <summary>Reads a balancer. Returns null and the errors if the parameters are invalid.</summary>
    public static (Balancer? Balancer, ValueList<ParameterError> Errors) Read(string id, ValueMap<string> parameters)
    {
        var fields = new List<(string, HoconValue)>();
        foreach (var key in BalancerSchema.Balancer.Keys)
        {
            if (parameters.GetValueOrDefault(NameOf(key.Name)) is not { } text)
            {
                continue;
            }

            if (ValueOf(key.Kind, text) is not { } value)
            {
                var error = new ParameterError(
                    NameOf(key.Name), $"{NameOf(key.Name)} has a syntax error: its value is not valid HOCON (the syntax of cluster.conf)",
                    "correct the value, or define the load balancer in the 'balancers' section of cluster.conf, where errors are reported with their line");
                return (null, [error]);
            }

            fields.Add((key.Name, value));
        }

        var context = new ReadContext();
        var balancer = BalancerReader.Read(id, new FileScope(HoconWriter.Object(fields), id, context));
        var errors = context.Diagnostics.Items.Where(item => item.Severity == Severity.Error)
            .Select(item => new ParameterError(NameIn(item.Message, id), item.Message, item.Fix));
        return (balancer, errors.ToValueList());
    }

    private static HoconValue? ValueOf(ValueKind kind, string text) => kind switch
    {
        ValueKind.Object => HoconDocument.ParseText(text).Root,
        ValueKind.List when text.StartsWith('[') => (HoconDocument.ParseText($"list = {text}").Root as HoconObject)?.Get("list"),
        _ => HoconWriter.Text(text),
    };

    // The reader's messages name a key by its path, such as web.servers.a.address.
    private static string NameIn(string message, string id) => NameOf(
        BalancerSchema.Balancer.Keys.Select(key => key.Name)
            .Where(key => message.Contains($"{id}.{key}", StringComparison.Ordinal)).MaxBy(key => key.Length) ?? "");

    private static string Plain(string key, string text) => key == "listen" && text.Split('/') is [var at, var protocol]
        ? $"{at}/{protocol.ToLowerInvariant()}" : PlainSpelling.Of(BalancerSchema.Balancer, key, text);

    private static string NameOf(string key) => key.Replace('-', '_');
}
