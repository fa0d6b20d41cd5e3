using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Defines every kind of constraint and its keys, which are named after Pacemaker's XML attributes. Reading,
/// writing, validating, importing and the reference text are all driven by these tables.</summary>
internal static class ConstraintTables
{
    private static readonly ValueList<string> s_actions = ["start", "stop", "promote", "demote"];
    private static readonly ValueList<string> s_kinds = ["Mandatory", "Optional", "Serialize"];

    private static readonly TextForm s_text = new();
    private static readonly FlagForm s_flag = new();
    private static readonly ScoreForm s_score = new();
    private static readonly RoleForm s_role = new();
    private static readonly RulesForm s_lifetime = new("lifetime");
    private static readonly WordForm s_orderedAction = new(s_actions, "action for an ordering constraint", StringComparison.Ordinal);

    /// <summary>The keys of a resource set inside a constraint.</summary>
    public static ElementTable<ResourceSet> ResourceSet { get; } =
        new ElementTable<ResourceSet>("constraints.KIND.ID.sets[]", "A resource set, which applies one constraint to several resources")
            .SchemaOnly("id", "The set's id (default: derived from the constraint's id)")
            .Key("members", new MembersForm("resource_ref"), "The ids of resources or tags; required",
                one => one.Members, (one, names) => one with { Members = names })
            .Key("sequential", s_flag, "Whether the constraint also applies between the members of the set, in their listed order",
                one => one.Sequential, (one, flag) => one with { Sequential = flag }, "true")
            .Key("require-all", s_flag, "Whether all members must be active before the next set starts. If false, one is enough",
                one => one.RequireAll, (one, flag) => one with { RequireAll = flag }, "true")
            .Key("role", s_role, "Apply the constraint to the set's members only while they have this role, such as Promoted", one => one.Role, (one, role) => one with { Role = role })
            .Key("action", new WordForm(s_actions, "action"), "In an ordering constraint, which action of the set's members is ordered, such as start or promote",
                one => one.Action, (one, action) => one with { Action = action }, before: "role")
            .Key("score", s_score, "In a colocation constraint, the score for keeping the members of the set on the same node", one => one.Score, (one, score) => one with { Score = score })
            .Key("kind", new WordForm(s_kinds, "kind"), "In an ordering constraint, how strict the order among the set's members is. The values mean the same as for the constraint's own 'kind'",
                one => one.Kind, (one, kind) => one with { Kind = kind })
            .Key("ordering", new WordForm(["group", "listed"], "ordering"),
                "In a colocation constraint, which member of the set follows which. For members = [a, b], 'group' colocates b with a, as in a resource group, and 'listed' colocates a with b",
                one => one.Ordering, (one, ordering) => one with { Ordering = ordering }, "group", before: "action");

    private static readonly SetsForm s_sets = new(ResourceSet);

    private static readonly ConstraintKind<LocationConstraint> s_location = new(
        "location", "rsc_location", "Constraints that place resources on nodes or ban them from nodes",
        (id, at) => new LocationConstraint { Id = id, Origin = at },
        new ElementTable<LocationConstraint>("constraints.location.ID", "Makes a resource prefer or avoid a node")
            .Key("rsc", new TargetForm("set rsc to the resource that the constraint applies to", "rsc-pattern"), "The id of the resource (or tag) to place",
                one => one.Resource, (one, name) => one with { Resource = name })
            .Key("rsc-pattern", s_text, "Instead of rsc, a regular expression that matches resource ids. A leading ! inverts the match",
                one => one.ResourcePattern, (one, pattern) => one with { ResourcePattern = pattern })
            .Key("sets", s_sets, "Resource sets, such as [{ members = [web, db] }], to use instead of single resource ids when the constraint covers several resources",
                one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("node", new NodeForm(), "The node that the resource prefers or avoids", one => one.Node, (one, node) => one with { Node = node })
            .Key("score", s_score, "Preference for the node. Positive scores attract the resource, negative ones repel it, and -INFINITY bans it",
                one => one.Score, (one, score) => one with { Score = score }, "0")
            .Key("role", s_role, "With Promoted, the constraint affects only where the resource is promoted. With Started or Unpromoted, it applies to all instances, including promoted ones",
                one => one.Role, (one, role) => one with { Role = role }, "Started", before: "node")
            .Key("resource-discovery", new WordForm(["always", "never", "exclusive"]),
                "Whether to probe the resource on the node. 'never' works only with a negative score. With 'exclusive', the resource is probed and run only on nodes for which it has such an 'exclusive' constraint",
                one => one.ResourceDiscovery, (one, word) => one with { ResourceDiscovery = word }, "always")
            .SchemaOnly("rule", "Instead of node, a rule that gives a score to the nodes that match it", ValueKind.Object)
            .Key("rules", new RulesForm("rule", "rule"), "Instead of a single node, a list of rules, each of which gives a score to the nodes that match it",
                one => one.Rules, (one, rules) => one with { Rules = rules })
            .Key("lifetime", s_lifetime, "Rules, such as date ranges, that limit when the constraint applies",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        AfterReading = NodeOrRules,
        ImportError = one => one.Node is null && one.Rules.IsEmpty ? "the location constraint has neither a node nor a rule" : "",
        AfterImport = one => one.Rules.IsEmpty
            ? one with { Score = one.Score ?? "0" }
            : one with { Node = null, Score = null },
    };

    private static readonly ConstraintKind<ColocationConstraint> s_colocation = new(
        "colocation", "rsc_colocation", "Constraints that keep resources on the same node or on different nodes",
        (id, at) => new ColocationConstraint { Id = id, Origin = at },
        new ElementTable<ColocationConstraint>("constraints.colocation.ID", "Places a resource on the same node as another resource, or away from it")
            .Key("rsc", new TargetForm("set rsc to the dependent resource"), "The dependent resource, which is placed relative to with-rsc",
                one => one.Resource, (one, name) => one with { Resource = name })
            .Key("with-rsc", new TargetForm("set with-rsc to the resource that the dependent resource (rsc) is colocated with"), "The resource that rsc is colocated with. The cluster places with-rsc first, and then rsc",
                one => one.WithResource, (one, name) => one with { WithResource = name })
            .Key("rsc-role", s_role, "The role of rsc to which the constraint applies",
                one => one.ResourceRole, (one, role) => one with { ResourceRole = role }, "Started")
            .Key("with-rsc-role", s_role, "The role that with-rsc must have, such as Promoted",
                one => one.WithResourceRole, (one, role) => one with { WithResourceRole = role }, "Started")
            .XmlOnly("rsc-instance", s_text, "constraints on individual clone instances are not supported",
                one => one.ResourceInstance, (one, number) => one with { ResourceInstance = number })
            .XmlOnly("with-rsc-instance", s_text, "constraints on individual clone instances are not supported",
                one => one.WithResourceInstance, (one, number) => one with { WithResourceInstance = number })
            .Key("score", s_score, "How strongly the resources prefer to run on the same node. INFINITY requires the same node, and -INFINITY requires different nodes",
                one => one.Score, (one, score) => one with { Score = score }, "INFINITY")
            .Key("node-attribute", s_text, "Treat nodes with the same value of this node attribute as the same location",
                one => one.NodeAttribute, (one, name) => one with { NodeAttribute = name })
            .Key("influence", s_flag, "Whether the location preferences of rsc influence the placement of with-rsc (default: the value of rsc's meta attribute 'critical')",
                one => one.Influence, (one, flag) => one with { Influence = flag })
            .Key("sets", s_sets, "Resource sets, such as [{ members = [web, db] }], to use instead of single resource ids when the constraint covers several resources",
                one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("lifetime", s_lifetime, "Rules, such as date ranges, that limit when the constraint applies",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        SetsOverrideNames = true,

        // The default score differs: INFINITY in a configuration file, but 0 in Pacemaker's XML.
        AfterReading = (_, one) => one with { Score = one.Score ?? "INFINITY" },
        AfterImport = one => one with { Score = one.Score ?? "0" },
    };

    private static readonly ConstraintKind<OrderConstraint> s_order = new(
        "order", "rsc_order", "Constraints on the order in which resources start, stop, are promoted and are demoted",
        (id, at) => new OrderConstraint { Id = id, Origin = at },
        new ElementTable<OrderConstraint>("constraints.order.ID", "Makes an action of one resource wait for an action of another")
            .Key("first", new TargetForm("set the key 'first' to the resource whose action runs first"), "The resource whose action runs first",
                one => one.First, (one, name) => one with { First = name })
            .Key("then", new TargetForm("set the key 'then' to the resource whose action runs afterwards"), "The resource whose action runs afterwards",
                one => one.Then, (one, name) => one with { Then = name })
            .Key("first-action", s_orderedAction, "The action of the 'first' resource that must finish before the 'then' resource acts",
                one => one.FirstAction, (one, action) => one with { FirstAction = action }, "start")
            .Key("then-action", s_orderedAction, "The action of the 'then' resource that waits for the 'first' resource (default: the same as first-action)",
                one => one.ThenAction, (one, action) => one with { ThenAction = action })
            .XmlOnly("first-instance", s_text, "constraints on individual clone instances are not supported",
                one => one.FirstInstance, (one, number) => one with { FirstInstance = number })
            .XmlOnly("then-instance", s_text, "constraints on individual clone instances are not supported",
                one => one.ThenInstance, (one, number) => one with { ThenInstance = number })
            .Key("kind", new WordForm(s_kinds),
                "How strict the order is. Mandatory: the 'then' action requires the 'first' action. Optional: the order applies only if both actions are scheduled. Serialize: the two never run at the same time",
                one => one.Kind, (one, kind) => one with { Kind = kind }, "Mandatory")
            .XmlOnly("score", s_score, "", one => one.Score, (one, score) => one with { Score = score })
            .Key("symmetrical", s_flag, "Whether the opposite actions run in reverse order, so that starting A before B also means stopping B before A",
                one => one.Symmetrical, (one, flag) => one with { Symmetrical = flag }, "true")
            .Key("require-all", s_flag, "If the 'first' resource is a clone, whether all its instances must be active before the 'then' resource starts. If false, one is enough",
                one => one.RequireAll, (one, flag) => one with { RequireAll = flag }, "true")
            .Key("sets", s_sets, "Resource sets, such as [{ members = [web, db] }], to use instead of single resource ids when the constraint covers several resources",
                one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("lifetime", s_lifetime, "Rules, such as date ranges, that limit when the constraint applies",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        SetsOverrideNames = true,
        AfterImport = one => one with { Kind = KindOf(one), Score = null },
    };

    private static readonly ConstraintKind<TicketConstraint> s_ticket = new(
        "ticket", "rsc_ticket", "Constraints that make resources depend on a ticket",
        (id, at) => new TicketConstraint { Id = id, Ticket = "", Origin = at },
        new ElementTable<TicketConstraint>("constraints.ticket.ID", "Lets a resource run only while a ticket is granted to this cluster, as in multi-site setups")
            .Key("ticket", new RequiredForm("set the key 'ticket' to the ticket's name"), "The name of the ticket; required",
                one => one.Ticket, (one, name) => one with { Ticket = name ?? "" })
            .Key("rsc", new TargetForm("set rsc to the resource that needs the ticket"), "The resource that depends on the ticket",
                one => one.Resource, (one, name) => one with { Resource = name }, before: "ticket")
            .Key("rsc-role", s_role, "Apply the constraint only to this role of the resource, such as Promoted",
                one => one.ResourceRole, (one, role) => one with { ResourceRole = role }, "Started", before: "ticket")
            .Key("loss-policy", new WordForm(["stop", "demote", "fence", "freeze"], "loss-policy"),
                "What happens to the resource when the ticket is revoked",
                one => one.LossPolicy, (one, policy) => one with { LossPolicy = policy }, "stop")
            .Key("sets", s_sets, "Resource sets, such as [{ members = [web, db] }], to use instead of single resource ids when the constraint covers several resources",
                one => one.Sets, (one, sets) => one with { Sets = sets }))
    {
        SetsOverrideNames = true,
    };

    /// <summary>All kinds of constraint, in configuration file order.</summary>
    public static IReadOnlyList<ConstraintKind> All { get; } = [s_location, s_colocation, s_order, s_ticket];

    private static LocationConstraint NodeOrRules(FileScope body, LocationConstraint one)
    {
        if (one.Node is null && one.Rules.IsEmpty)
        {
            body.Diagnostics.Error("HA2003", body.Place, $"{body.Path} has no node", "write node = NAME, or a rule");
        }
        else if (one.Node is not null && !one.Rules.IsEmpty)
        {
            body.Diagnostics.Error(
                "HA2044", body.Place, $"{body.Path} has both a node and a rule", "remove either the node or the rule");
        }

        return one.Node is null ? one : one with { Score = one.Score ?? "0" };
    }

    // Returns the kind of an imported order constraint; null means Mandatory, and is also returned for an unknown kind.
    // If the constraint has no kind, a legacy score of zero means Optional.
    private static string? KindOf(OrderConstraint one) =>
        one.Kind is { } kind ? s_kinds.FirstOrDefault(word => word.Equals(kind, StringComparison.OrdinalIgnoreCase))
        : one.Score is not null && Score.TryParse(one.Score, out var score) && score == Score.Zero ? "Optional"
        : null;
}
