using System.IO.Enumeration;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>A Pacemaker CIB, divided into configuration and state. Pacemaker keeps some state in its configuration
/// section. In a file, that would be out of date after the first failover, and no command could end a
/// standby.</summary>
/// <param name="Configuration">The configuration without the values of <paramref name="Changes"/>.</param>
/// <param name="Changes">The changes that give a cluster the state, each with its position in the CIB.</param>
public sealed record ImportedState(Configuration Configuration, IReadOnlyList<(CibChange Change, Origin At)> Changes)
{
    private const string Reason = "imported from Pacemaker";

    // The last three are what the agents pgsql and SAPHana store permanently.
    private static readonly string[] s_nodeState =
        ["standby", "maintenance", "master-*", "*-data-status", "lpa_*", "hana_*"];

    private static readonly string[] s_ownAttributes = ["#*", "shutdown", "terminate", "probe_complete"];
    private static readonly string[] s_oldOptions = ["default_*", "is_managed_default", "probe_complete"];
    private static readonly string[] s_stateConstraints = ["cli-ban-*", "cli-prefer-*", DrbdNames.BanPrefix + "*"];

    /// <summary>Divides a CIB.</summary>
    public static ImportedState Of(Cib cib)
    {
        var changes = new List<(CibChange, Origin)>();
        var configuration = AttributeLayers.Map(PacemakerView.WithoutDefaultOperations(cib.Configuration), layers =>
        {
            // An export of an earlier release has its overrides in sets of their own.
            var merged = layers.Overrides.IsEmpty ? layers : layers with { Configured = layers.Merged() };
            var state = merged.ConfiguredValues().Values.Where(pair => IsState(layers.Kind, pair.Name))
                .OrderBy(pair => pair.Name, StringComparer.Ordinal).ToList();
            changes.AddRange(state.Where(pair => pair.Value is not null && !IsSwitchedOff(pair))
                .SelectMany(pair => ChangesFor(merged, pair), (pair, change) => (change, pair.Origin)));
            return state.Count == 0
                ? merged.Configured : merged.With([.. state.Select(one => one with { Value = null })]);
        });
        changes.AddRange(
            from node in cib.Status.Nodes
            from pair in node.Attributes.SelectMany(set => set.Values)
            where pair.Value is not null && !Matches(s_ownAttributes, pair.Name)
            select (Transient(node.Name, pair), pair.Origin));
        changes.AddRange(cib.Status.Tickets.Select(ticket => (TicketChange(ticket), Origin.None)));
        return new ImportedState(configuration, changes);
    }

    /// <summary>True for a constraint that a move, a ban or DRBD's handler has left.</summary>
    public static bool IsState(Constraint constraint) => Matches(s_stateConstraints, constraint.Id)
        // The handler's option --id-prefix changes the start of the IDs.
        || (constraint is LocationConstraint { Resource: { } id, Rules: [{ Score: "-INFINITY" } rule] }
            && rule.Id.EndsWith($"-rule-{id}", StringComparison.Ordinal)
            && rule.Expressions.All(one => one is AttributeExpression { Operation: "ne" }));

    /// <summary>True if a change of an attribute or option is a change of state.</summary>
    public static bool IsState(CibChange change) => change switch
    {
        CibChange.SetProperty set => IsState(LayerKind.Options, set.Name, set.Value),
        CibChange.SetAttribute set => IsState(LayerKind.NodeAttributes, set.Name, set.Value),
        _ => change is CibChange.SetMeta set && IsState(LayerKind.Meta, set.Name, set.Value),
    };

    // An override with the value "off" would never expire, and would take precedence over "on" in a later file.
    internal static bool IsState(LayerKind kind, string name, string? value) =>
        IsState(kind, name) && !IsSwitchedOff(new NameValue(name, value));

    internal static bool IsState(LayerKind kind, string name) => kind switch
    {
        LayerKind.Options =>
            name == "maintenance-mode" || (PropertyCatalog.IsAgentProperty(name) && !Matches(s_oldOptions, name)),
        LayerKind.NodeAttributes => Matches(s_nodeState, name),
        LayerKind.Meta => name == "maintenance",
        _ => false,
    };

    private static bool IsSwitchedOff(NameValue pair) =>
        pair.Name is "standby" or "maintenance" or "maintenance-mode" && BooleanText.IsFalse(pair.Value);

    private static IEnumerable<CibChange> ChangesFor(AttributeLayers layers, NameValue pair)
    {
        var set = layers.Configured.First(one => one.Values.Contains(pair)).Id;
        if (layers.Kind == LayerKind.Options && set != OptionSets.Bootstrap
            && PropertyCatalog.IsAgentProperty(pair.Name))
        {
            yield return new CibChange.SetProperty(OptionSets.Prefix + pair.Name, set, Reason);
        }

        yield return layers.Override(pair.Name, pair.Value, Reason);
    }

    // A daemon restores what agents have set after its restart, but it clears the fail counts.
    private static CibChange Transient(string node, NameValue pair) => new CibChange.SetAttribute(
        node, pair.Name, pair.Value, IsPermanent: false,
        Matches(["fail-count-*", "last-failure-*"], pair.Name) ? Reason : CibChange.AgentReason);

    private static CibChange TicketChange(Ticket ticket) => new CibChange.SetTicket(
        ticket.Id, [.. ticket.AllAttributes().Remove("id").Select(pair => new NameValue(pair.Key, pair.Value))],
        Reason);

    private static bool Matches(string[] patterns, string name) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
}
