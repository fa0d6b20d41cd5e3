using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Xml;

/// <summary>Remembers the set in which an agent keeps a cluster option (<c>crm_attribute --set-name</c>). Pacemaker
/// looks for the option only in that set, so after a return to Pacemaker the agent would not find it in
/// another.</summary>
public static class OptionSets
{
    /// <summary>The prefix of the record, which the option's name follows. Its value is the set's ID.</summary>
    public const string Prefix = JsonRecords.Prefix + "option-set-";

    /// <summary>The ID of the set that Pacemaker's tools use by default. It takes precedence over all others.</summary>
    public const string Bootstrap = "cib-bootstrap-options";

    /// <summary>Returns the options in the sets that Pacemaker would have, without the records.</summary>
    internal static ValueList<AttributeSet> Restore(ValueList<AttributeSet> sets)
    {
        var values = sets.EffectiveValues();
        string SetOf(AttributeSet set, NameValue pair) =>
            set.Rule is null ? values.GetValueOrDefault(Prefix + pair.Name) ?? set.Id : set.Id;
        var restored = (
            from set in sets
            from pair in set.Values
            where !pair.Name.StartsWith(Prefix, StringComparison.Ordinal)
            group pair by SetOf(set, pair) into named
            let known = sets.FirstOrDefault(set => set.Id == named.Key)
            orderby known is null
            select (known ?? new AttributeSet { Id = named.Key }) with { Values = [.. named] }).ToValueList();
        var mayTakePrecedence = !restored.IsEmpty && restored[0].Id == "cluster-options"
            && restored.All(set => set.Id != Bootstrap)
            && restored[0].Values.All(pair => restored.Skip(1).FindFirst(pair.Name) is null);
        return mayTakePrecedence ? restored.SetItem(0, restored[0] with { Id = Bootstrap }) : restored;
    }
}
