using Ha.InformationBase.ConfigFile.Tables;

namespace Ha.InformationBase.Model;

/// <summary>Lists the contents of a constraint of any kind.</summary>
public static class ConstraintContent
{
    /// <summary>Returns the IDs of the resources and tags that a constraint references, including those in its
    /// sets.</summary>
    public static IEnumerable<string> NamesIn(Constraint constraint) =>
        ConstraintSection.Known.KindOf(constraint).NamesIn(constraint);

    /// <summary>Returns a constraint's rules: those that assign scores and those that decide when it applies.</summary>
    public static IEnumerable<Rule> RulesIn(Constraint constraint) =>
        ConstraintSection.Known.KindOf(constraint).RulesIn(constraint);
}
