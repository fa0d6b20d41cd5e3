using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Drops the IDs of rules, expressions and resource sets, which make a file hard to read.
/// <see cref="Layout.CibLayout"/> keeps them for Pacemaker's tools.</summary>
internal static class ImportedIds
{
    /// <summary>Returns a constraint without them. One that is state keeps them: it is in no file, and DRBD's handler
    /// finds its constraint by these IDs.</summary>
    public static Constraint Without(Constraint constraint) => constraint switch
    {
        _ when ImportedState.IsState(constraint) => constraint,
        LocationConstraint one =>
            one with { Sets = Without(one.Sets, one.Id), Rules = Without(one.Rules), Lifetime = Without(one.Lifetime) },
        ColocationConstraint one => one with { Sets = Without(one.Sets, one.Id), Lifetime = Without(one.Lifetime) },
        OrderConstraint one => one with { Sets = Without(one.Sets, one.Id), Lifetime = Without(one.Lifetime) },
        TicketConstraint one => one with { Sets = Without(one.Sets, one.Id) },
        _ => constraint,
    };

    public static Rule Without(Rule rule) => rule with
    {
        Id = "",
        Expressions = [.. rule.Expressions.Select(one => one is Rule inner ? Without(inner) : one with { Id = "" })],
    };

    private static ValueList<Rule> Without(ValueList<Rule> rules) => [.. rules.Select(Without)];

    private static ValueList<ResourceSet> Without(ValueList<ResourceSet> sets, string owner) =>
        [.. sets.Select((set, index) => set with { Id = SetsForm.IdOf(owner, index) })];
}
