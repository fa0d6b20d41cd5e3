using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.Tests.Trial;

/// <summary>A kind of constraint as somebody would add one: so many of these resources may run at once.</summary>
internal sealed record LimitConstraint : Constraint
{
    public string? Resource { get; init; }

    public string? Reach { get; init; }

    public string? Score { get; init; }

    public bool? Strict { get; init; }

    public ValueList<ResourceSet> Sets { get; init; }

    public ValueList<Rule> Lifetime { get; init; }

    /// <summary>All that the program needs to know of it, but for what follows from it in a plan.</summary>
    public static ConstraintKind Table { get; } = new ConstraintKind<LimitConstraint>(
        "limit", "rsc_limit", "How many run at once",
        (id, at) => new LimitConstraint { Id = id, Origin = at },
        new ElementTable<LimitConstraint>("constraints.limit.ID", "So many may run at once")
            .Key("rsc", new TargetForm("write the resource that is limited"), "The resource",
                one => one.Resource, (one, name) => one with { Resource = name })
            .Key("reach", new WordForm(["node", "site"], "reach"), "Where they are counted",
                one => one.Reach, (one, reach) => one with { Reach = reach }, "node")
            .Key("score", new ScoreForm(), "How much", one => one.Score, (one, score) => one with { Score = score })
            .Key("strict", new FlagForm(), "Not even for a moment more",
                one => one.Strict, (one, flag) => one with { Strict = flag }, "false", before: "score")
            .Key("sets", new SetsForm(ConstraintTables.ResourceSet), "Or sets of resources",
                one => one.Sets, (one, sets) => one with { Sets = sets })
            .Key("lifetime", new RulesForm("lifetime"), "Rules that say when the constraint holds",
                one => one.Lifetime, (one, rules) => one with { Lifetime = rules }));
}
