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
    private static readonly WordForm s_orderedAction = new(s_actions, "action in an order", StringComparison.Ordinal);

    /// <summary>The keys of a resource set inside a constraint.</summary>
    public static ElementTable<ResourceSet> ResourceSet { get; } =
        new ElementTable<ResourceSet>("constraints.KIND.ID.sets[]", "A set of resources")
            .SchemaOnly("id", "Its id; derived where not set")
            .Key("members", new MembersForm("resource_ref"), "Ids of resources or tags; must be there",
                one => one.Members, (one, names) => one with { Members = names })
            .Key("sequential", s_flag, "One after the other",
                one => one.Sequential, (one, flag) => one with { Sequential = flag }, "true")
            .Key("require-all", s_flag, "All of them are needed",
                one => one.RequireAll, (one, flag) => one with { RequireAll = flag }, "true")
            .Key("role", s_role, "Their role", one => one.Role, (one, role) => one with { Role = role })
            .Key("action", new WordForm(s_actions, "action"), "Their action",
                one => one.Action, (one, action) => one with { Action = action }, before: "role")
            .Key("score", s_score, "Score of the set", one => one.Score, (one, score) => one with { Score = score })
            .Key("kind", new WordForm(s_kinds, "kind"), "Kind of an ordering set",
                one => one.Kind, (one, kind) => one with { Kind = kind })
            .Key("ordering", new WordForm(["group", "listed"], "ordering"), "Order of colocated members",
                one => one.Ordering, (one, ordering) => one with { Ordering = ordering }, "group", before: "action");

    private static readonly SetsForm s_sets = new(ResourceSet);

    private static readonly ConstraintKind<LocationConstraint> s_location = new(
        "location", "rsc_location", "Where resources run",
        (id, at) => new LocationConstraint { Id = id, Origin = at },
        new ElementTable<LocationConstraint>("constraints.location.ID", "Where a resource runs")
            .Key("rsc", new TargetForm("write the resource: rsc = NAME", "rsc-pattern"), "Resource or tag",
                one => one.Resource, (one, name) => one with { Resource = name })
            .Key("rsc-pattern", s_text, "Or a regular expression on ids; a leading ! negates",
                one => one.ResourcePattern, (one, pattern) => one with { ResourcePattern = pattern })
            .Key("sets", s_sets, "Or sets of resources", one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("node", new NodeForm(), "The node", one => one.Node, (one, node) => one with { Node = node })
            .Key("score", s_score, "How much it wants that node; -INFINITY forbids it",
                one => one.Score, (one, score) => one with { Score = score }, "0")
            .Key("role", s_role, "For this role only",
                one => one.Role, (one, role) => one with { Role = role }, "Started", before: "node")
            .Key("resource-discovery", new WordForm(["always", "never", "exclusive"]),
                "Whether it is looked for there",
                one => one.ResourceDiscovery, (one, word) => one with { ResourceDiscovery = word }, "always")
            .SchemaOnly("rule", "Instead of a node: a rule that gives a score to nodes", ValueKind.Object)
            .Key("rules", new RulesForm("rule", "rule"), "The same, several",
                one => one.Rules, (one, rules) => one with { Rules = rules })
            .Key("lifetime", s_lifetime, "Rules that say when the constraint holds",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        AfterReading = NodeOrRules,
        ImportError = one => one.Node is null && one.Rules.IsEmpty ? "it has neither a node nor a rule" : "",
        AfterImport = one => one.Rules.IsEmpty
            ? one with { Score = one.Score ?? "0" }
            : one with { Node = null, Score = null },
    };

    private static readonly ConstraintKind<ColocationConstraint> s_colocation = new(
        "colocation", "rsc_colocation", "What runs together or apart",
        (id, at) => new ColocationConstraint { Id = id, Origin = at },
        new ElementTable<ColocationConstraint>("constraints.colocation.ID", "A resource goes where another is")
            .Key("rsc", new TargetForm("write the resource that goes where another is"), "The resource that goes",
                one => one.Resource, (one, name) => one with { Resource = name })
            .Key("with-rsc", new TargetForm("write the resource that it goes with"), "The resource that it goes with",
                one => one.WithResource, (one, name) => one with { WithResource = name })
            .Key("rsc-role", s_role, "Role of the first",
                one => one.ResourceRole, (one, role) => one with { ResourceRole = role }, "Started")
            .Key("with-rsc-role", s_role, "Role of the second",
                one => one.WithResourceRole, (one, role) => one with { WithResourceRole = role }, "Started")
            .XmlOnly("rsc-instance", s_text, "single instances cannot be named",
                one => one.ResourceInstance, (one, number) => one with { ResourceInstance = number })
            .XmlOnly("with-rsc-instance", s_text, "single instances cannot be named",
                one => one.WithResourceInstance, (one, number) => one with { WithResourceInstance = number })
            .Key("score", s_score, "How much; -INFINITY keeps them apart",
                one => one.Score, (one, score) => one with { Score = score }, "INFINITY")
            .Key("node-attribute", s_text, "Same value of this node attribute is enough",
                one => one.NodeAttribute, (one, name) => one with { NodeAttribute = name })
            .Key("influence", s_flag, "Whether the first counts where the second goes; its meta attribute critical",
                one => one.Influence, (one, flag) => one with { Influence = flag })
            .Key("sets", s_sets, "Or sets of resources", one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("lifetime", s_lifetime, "Rules that say when the constraint holds",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        SetsOverrideNames = true,

        // The default score differs: INFINITY in a configuration file, but 0 in Pacemaker's XML.
        AfterReading = (_, one) => one with { Score = one.Score ?? "INFINITY" },
        AfterImport = one => one with { Score = one.Score ?? "0" },
    };

    private static readonly ConstraintKind<OrderConstraint> s_order = new(
        "order", "rsc_order", "What comes before what",
        (id, at) => new OrderConstraint { Id = id, Origin = at },
        new ElementTable<OrderConstraint>("constraints.order.ID", "An action comes before another")
            .Key("first", new TargetForm("write the resource that goes first"), "Resource of the first action",
                one => one.First, (one, name) => one with { First = name })
            .Key("then", new TargetForm("write the resource that goes later"), "Resource of the later action",
                one => one.Then, (one, name) => one with { Then = name })
            .Key("first-action", s_orderedAction, "The first action",
                one => one.FirstAction, (one, action) => one with { FirstAction = action }, "start")
            .Key("then-action", s_orderedAction, "The later action; the same as the first",
                one => one.ThenAction, (one, action) => one with { ThenAction = action })
            .XmlOnly("first-instance", s_text, "single instances cannot be named",
                one => one.FirstInstance, (one, number) => one with { FirstInstance = number })
            .XmlOnly("then-instance", s_text, "single instances cannot be named",
                one => one.ThenInstance, (one, number) => one with { ThenInstance = number })
            .Key("kind", new WordForm(s_kinds), "How strictly",
                one => one.Kind, (one, kind) => one with { Kind = kind }, "Mandatory")
            .XmlOnly("score", s_score, "", one => one.Score, (one, score) => one with { Score = score })
            .Key("symmetrical", s_flag, "The reverse holds for the opposite actions",
                one => one.Symmetrical, (one, flag) => one with { Symmetrical = flag }, "true")
            .Key("require-all", s_flag, "All instances of a clone must be active first",
                one => one.RequireAll, (one, flag) => one with { RequireAll = flag }, "true")
            .Key("sets", s_sets, "Or sets of resources", one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("lifetime", s_lifetime, "Rules that say when the constraint holds",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }))
    {
        SetsOverrideNames = true,
        AfterImport = one => one with { Kind = KindOf(one), Score = null },
    };

    private static readonly ConstraintKind<TicketConstraint> s_ticket = new(
        "ticket", "rsc_ticket", "What needs a ticket",
        (id, at) => new TicketConstraint { Id = id, Ticket = "", Origin = at },
        new ElementTable<TicketConstraint>("constraints.ticket.ID", "A resource needs a ticket")
            .Key("ticket", new RequiredForm("write the ticket's name"), "The ticket; must be there",
                one => one.Ticket, (one, name) => one with { Ticket = name ?? "" })
            .Key("rsc", new TargetForm("write the resource that needs the ticket"), "The resource",
                one => one.Resource, (one, name) => one with { Resource = name }, before: "ticket")
            .Key("rsc-role", s_role, "For this role only",
                one => one.ResourceRole, (one, role) => one with { ResourceRole = role }, "Started", before: "ticket")
            .Key("loss-policy", new WordForm(["stop", "demote", "fence", "freeze"], "loss-policy"),
                "What happens when the ticket is lost",
                one => one.LossPolicy, (one, policy) => one with { LossPolicy = policy }, "stop")
            .Key("sets", s_sets, "Or sets of resources", one => one.Sets, (one, sets) => one with { Sets = sets }))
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
                "HA2044", body.Place, $"{body.Path} has both a node and a rule", "write one of them");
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
