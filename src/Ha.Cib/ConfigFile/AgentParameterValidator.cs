using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Runs the parser of each built-in agent on the parameters of all its resources.</summary>
/// <remarks>A mistake that the cluster has already stored is only a warning. It would otherwise block a change that
/// repairs something else.</remarks>
/// <param name="agents">The metadata and the parser of each agent.</param>
public sealed class AgentParameterValidator(IReadOnlyList<(AgentMetadata Metadata, AgentParser Parser)> agents)
{
    internal IReadOnlyList<AgentMetadata> Metadata => [.. agents.Select(agent => agent.Metadata)];

    /// <summary>Returns why a change is refused, or null. This is for a configuration that need not come from a file,
    /// such as an earlier revision.</summary>
    public string? Refusal(Configuration committed, CibChange change)
    {
        // A backup must be restorable into a new cluster, whatever the release that wrote it has accepted.
        if (change is not CibChange.SetConfiguration set || committed.Resources.IsEmpty)
        {
            return null;
        }

        var diagnostics = new DiagnosticList();
        Check(set.Configuration, committed, diagnostics);
        return diagnostics.Items.FirstOrDefault(one => one.Severity == Severity.Error) is { } error
            ? PlainText.Line($"The new configuration is invalid, so nothing was changed. Resource {error.Message}{(error.Fix.Length > 0 ? $"; {error.Fix}" : "")}")
            : null;
    }

    /// <summary>Reports each mistake at its parameter.</summary>
    /// <param name="configuration">The new configuration.</param>
    /// <param name="committed">The cluster's configuration; null if it is unknown.</param>
    /// <param name="diagnostics">Receives the errors and warnings.</param>
    internal void Check(Configuration configuration, Configuration? committed, DiagnosticList diagnostics)
    {
        var found = Mistakes(configuration, skipsSections: diagnostics.HasErrors).ToList();
        var stored = found.Count == 0 || committed is null ? []
            : Mistakes(committed, skipsSections: false).Select(one => (one.Resource, one.Error.Text)).ToHashSet();
        foreach (var (resource, code, error, origin) in found)
        {
            diagnostics.Add(new Diagnostic(
                stored.Contains((resource, error.Text)) ? Severity.Warning : Severity.Error, code,
                new Position(origin.File ?? "", origin.Line, origin.Column), $"'{resource}': {error.Text}", error.Fix,
                Length: Math.Max(1, error.Name.Length)));
        }
    }

    private IEnumerable<Mistake> Mistakes(Configuration configuration, bool skipsSections)
    {
        var nodes = configuration.Nodes.SelectMany(node => node.Addresses.Select(AddressText.ParseStored)
            .OfType<IPAddress>().Select(address => (address, node.Name))).ToLookup(one => one.address, one => one.Name);
        return
            from variants in ParameterVariants.OfBuiltInAgents(configuration)
            from agent in agents
            where agent.Metadata.Agent == variants.Primitive.Agent && !(skipsSections && agent.Parser.RepeatsSection)
            from mistake in UnknownNames(variants.Primitive, agent.Metadata)
                .Concat(OfValues(variants, agent.Metadata, agent.Parser)).Concat(NodeAddresses(variants, nodes))
                .DistinctBy(one => (one.Error.Name, one.At.File, one.At.Line, one.At.Column, one.Error.Text))
            select mistake;
    }

    // The parameters of a group or a clone may be meant for another member.
    private static IEnumerable<Mistake> UnknownNames(Primitive primitive, AgentMetadata metadata) =>
        from pair in primitive.Parameters.SelectMany(set => set.Values)
        where !metadata.Parameters.Any(known => known.Name == pair.Name) && !AgentMetadataChecks.IsGeneric(pair.Name)
        let fix = Suggestion.For(pair.Name, metadata.Parameters.Select(known => known.Name))
        select new Mistake(
            primitive.Id, "HA2122", new(pair.Name, $"{primitive.Agent} has no parameter {pair.Name}", fix), pair.Origin);

    private static IEnumerable<Mistake> OfValues(ParameterVariants variants, AgentMetadata metadata, AgentParser parser)
    {
        var primitive = variants.Primitive;
        var names = metadata.Parameters.Select(one => one.Name).ToHashSet(StringComparer.Ordinal);
        var anywhere = variants.Pairs.Where(pair => names.Contains(pair.Name)).DistinctBy(pair => pair.Name).ToList();
        ValueList<ParameterError> ErrorsOf(IEnumerable<NameValue> pairs) => parser.ErrorsOf(
            primitive.Id, pairs.DistinctBy(pair => pair.Name).ToValueMap(pair => pair.Name, pair => pair.Value!));
        foreach (var pairs in variants.All(names))
        {
            // What a variant lacks may come from another rule.
            var errors = ErrorsOf(pairs);
            var completed = errors.IsEmpty || !variants.HasRules ? errors : ErrorsOf(pairs.Concat(anywhere));
            foreach (var error in errors.Where(error => completed.Any(other => other.Name == error.Name)))
            {
                if (pairs.Find(pair => pair.Name == error.Name) is not { Value: { } value } written)
                {
                    var isRequired = metadata.Parameters.Any(one => one.Name == error.Name && one.IsRequired);
                    yield return new Mistake(primitive.Id, isRequired ? "HA2121" : parser.Code, error, primitive.Origin);
                }
                else if (error.IsForAnyValue || !SecretChecks.IsReference(value))
                {
                    yield return new Mistake(primitive.Id, parser.Code, error, written.Origin);
                }
            }
        }
    }

    private static IEnumerable<Mistake> NodeAddresses(ParameterVariants variants, ILookup<IPAddress, string> nodes) =>
        from pair in variants.Pairs
        from address in VirtualAddresses.Of(variants.Primitive.Agent, [KeyValuePair.Create(pair.Name, pair.Value!)])
        from node in nodes[address].Take(1)
        select new Mistake(
            variants.Primitive.Id, "HA2154", AddressChecks.NodeAddressError(pair.Name, address, node), pair.Origin);

    private sealed record Mistake(string Resource, string Code, ParameterError Error, Origin At);
}
