namespace Ha.Policy.Scheduling.Model;

/// <summary>Which rules of an earlier Pacemaker plans are made by.</summary>
public static class EarlierPacemaker
{
    private static readonly AsyncLocal<EarlierRules> s_rules = new();

    /// <summary>Those that hold now.</summary>
    public static EarlierRules Rules => s_rules.Value;

    /// <summary>Asks for something by these rules.</summary>
    public static T By<T>(EarlierRules rules, Func<T> ask)
    {
        var before = s_rules.Value;
        s_rules.Value = rules;
        try
        {
            return ask();
        }
        finally
        {
            s_rules.Value = before;
        }
    }
}
