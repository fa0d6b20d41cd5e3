using Ha.InformationBase.ConfigFile.Tables;

namespace Ha.InformationBase.Model;

/// <summary>What constraints have in them, whatever their kind.</summary>
public static class ConstraintContent
{
    /// <summary>Ids of resources and tags, in its sets, too.</summary>
    public static IEnumerable<string> NamesIn(Constraint constraint) =>
        ConstraintSection.Known.KindOf(constraint).NamesIn(constraint);

    /// <summary>Its rules: those that give scores, and those that say when it holds.</summary>
    public static IEnumerable<Rule> RulesIn(Constraint constraint) =>
        ConstraintSection.Known.KindOf(constraint).RulesIn(constraint);
}
