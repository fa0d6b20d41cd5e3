using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Xml;

/// <summary>Converts a CIB to the form that Pacemaker's tools accept: one value for each name, the same node IDs in all
/// sections, and only names and units that Pacemaker 2.1 and 3.0 both know.</summary>
public static class PacemakerView
{
    // Pacemaker's schema has a fixed list of agent classes, so ha:vip appears as ocf:hacluster:vip.
    private const string BuiltInProvider = "hacluster";

    /// <summary>Returns the CIB to print. <see cref="Import.EditedOverrides"/> is the way back.</summary>
    public static Cib Of(Cib cib)
    {
        var merged = AttributeLayers.Map(cib.Configuration, layers => layers.Merged());
        var options = Values(OptionSets.Restore(WithDerivedOptions(merged)), PropertyCatalog.Cluster);
        var configuration = merged with
        {
            Properties = Pairs(options, pair => pair with { Name = OptionNames.ToPacemaker21(pair.Name) }),
            ResourceDefaults = Values(merged.ResourceDefaults, PropertyCatalog.Meta),
            OperationDefaults = Values(merged.OperationDefaults, PropertyCatalog.Operation),
            Resources = ResourceTree.Map(merged.Resources, WithValues),
            Templates = [.. merged.Templates.Select(WithValues).Cast<Template>()],
        };
        var status = cib.Status with
        {
            CoordinatorId = cib.FindCoordinator()?.Id ?? cib.Status.CoordinatorId,
            Nodes = [.. cib.Status.Nodes.Select(state => WithConfiguredId(state, configuration))],
        };

        // Most callers remove the records before they print the view.
        var root = cib.ImportedAttributes.IsEmpty && AdminEpoch.Of(cib.Configuration) is not null
            ? CibXmlWriter.VersionOf(cib) : cib.ImportedAttributes;
        return WithAgents(
            cib with { Configuration = configuration, Status = status, ImportedAttributes = root },
            agent => agent.Class == "ha" ? new AgentName("ocf", BuiltInProvider, agent.Type) : agent);
    }

    /// <summary>Returns the configuration without the operations that no user has written.</summary>
    public static Configuration WithoutDefaultOperations(Configuration configuration) => configuration with
    {
        Resources = ResourceTree.Map(configuration.Resources, one => one is not Primitive primitive ? one
            : primitive with { Operations = [.. primitive.Operations.Where(op => !DefaultMonitors.IsDefault(op))] }),
    };

    /// <summary>Returns a CIB that was read from XML, with the built-in agents under their own names.</summary>
    internal static Cib WithBuiltInAgents(Cib cib) =>
        cib.Configuration.Resources.SelectMany(ResourceTree.Of).Concat(cib.Configuration.Templates).Any(one =>
            one is Primitive { Agent.Provider: BuiltInProvider } or Template { Agent.Provider: BuiltInProvider })
            ? WithAgents(
                cib, agent => agent.Provider == BuiltInProvider ? new AgentName("ha", null, agent.Type) : agent)
            : cib;

    private static Cib WithAgents(Cib cib, Func<AgentName, AgentName> rename) => cib with
    {
        Configuration = cib.Configuration with
        {
            Resources = ResourceTree.Map(cib.Configuration.Resources, one =>
                one is Primitive { Agent: { } agent } primitive ? primitive with { Agent = rename(agent) } : one),
            Templates = [.. cib.Configuration.Templates.Select(one =>
                one.Agent is { } agent ? one with { Agent = rename(agent) } : one)],
        },
        Status = cib.Status with
        {
            Nodes = [.. cib.Status.Nodes.Select(state => state with
            {
                History = [.. state.History.Select(history => history with { Agent = rename(history.Agent) })],
            })],
        },
    };

    // Without have-watchdog, Pacemaker rejects a configuration whose only fencing is the watchdog.
    private static ValueList<AttributeSet> WithDerivedOptions(Configuration configuration)
    {
        NameValue[] derived =
        [
            new("cluster-name", configuration.ClusterName),
            new("have-watchdog", WatchdogPromise.ConfiguredTimeout(configuration) is null ? "" : "true"),
        ];
        return new AttributeLayers(LayerKind.Options, "", configuration.Properties, [])
            .With([.. derived.Where(pair => pair.Value != "")]);
    }

    private static NodeState WithConfiguredId(NodeState state, Configuration configuration)
    {
        var id = configuration.Nodes.FirstOrDefault(node => node.Name == state.Name)?.Id ?? state.Id;
        return state with
        {
            Id = id,
            Attributes = [.. state.Attributes.Select(set => set.Id == $"status-{state.Id}" ? set with { Id = $"status-{id}" } : set)],
        };
    }

    private static Resource WithValues(Resource resource) =>
        (resource with { Meta = Values(resource.Meta, PropertyCatalog.Meta) }) switch
        {
            Primitive primitive => primitive with { Operations = [.. primitive.Operations.Select(WithValues)] },
            Template template => template with { Operations = [.. template.Operations.Select(WithValues)] },
            var other => other,
        };

    private static OperationDefinition WithValues(OperationDefinition operation) => operation with
    {
        Attributes = operation.Attributes.ToValueMap(
            pair => pair.Key, pair => ValueOf(pair.Key, pair.Value, PropertyCatalog.Operation)),
    };

    private static ValueList<AttributeSet> Values(
        ValueList<AttributeSet> sets, IReadOnlyList<PropertyDefinition> catalog) =>
        Pairs(sets, pair => pair.Value is null ? pair : pair with { Value = ValueOf(pair.Name, pair.Value, catalog) });

    private static ValueList<AttributeSet> Pairs(ValueList<AttributeSet> sets, Func<NameValue, NameValue> map) =>
        [.. sets.Select(set => set with { Values = [.. set.Values.Select(map)] })];

    // Pacemaker has no unit for days.
    private static string ValueOf(string name, string value, IReadOnlyList<PropertyDefinition> catalog) =>
        name is "role" or "target-role" ? CibOutput.CurrentRole(value)
        : value is [.., 'm' or 'h' or 'd'] && catalog.Any(one => one.Name == name && one.Kind == ValueKind.Duration)
            && HoconUnits.TryDuration(value, "s", out var length).Length == 0 ? CibOutput.Show(length)
        : value;
}
