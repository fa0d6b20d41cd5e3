using Ha.InformationBase.Model;

namespace Ha.Policy.Rules;

/// <summary>The values that a rule is evaluated against. Only the time is required; an expression treats any member
/// left at its default as undefined.</summary>
public readonly record struct RuleInput
{
    /// <summary>The current Unix time in seconds.</summary>
    public required long Now { get; init; }

    /// <summary>The seconds to add to <see cref="Now"/> for the calendar time.</summary>
    public long CorrectionSeconds { get; init; }

    /// <summary>The offset of local time from UTC. Applies to times without an explicit offset and to date
    /// specifications.</summary>
    public TimeSpan LocalOffset { get; init; }

    /// <summary>Returns the value of a node attribute, or null if it is undefined. This includes #uname, #id, #kind,
    /// #is_dc, #cluster-name and #site-name. The function is null if the rule is not evaluated for a node.</summary>
    public Func<string, string?>? NodeAttribute { get; init; }

    /// <summary>Returns the value of a resource parameter, for expressions with value-source=param.</summary>
    public Func<string, string?>? Parameter { get; init; }

    /// <summary>Returns the value of a resource meta attribute, for expressions with value-source=meta.</summary>
    public Func<string, string?>? Meta { get; init; }

    /// <summary>The resource's agent; null if there is none.</summary>
    public AgentName? Agent { get; init; }

    /// <summary>The operation's name; null if there is none.</summary>
    public string? Operation { get; init; }

    /// <summary>The operation's interval.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The capture groups of the pattern that matched the resource's ID, starting with %0; null if there is no
    /// pattern.</summary>
    public IReadOnlyList<string>? Submatches { get; init; }

    /// <summary>Replaces %0 to %9 in a name with the pattern's capture groups. A missing group expands to an empty
    /// string.</summary>
    public string Expand(string name)
    {
        if (Submatches is null || !name.Contains('%', StringComparison.Ordinal))
        {
            return name;
        }

        var expanded = new System.Text.StringBuilder();
        for (var index = 0; index < name.Length; index++)
        {
            if (name[index] == '%' && index + 1 < name.Length && char.IsAsciiDigit(name[index + 1]))
            {
                var group = name[++index] - '0';
                expanded.Append(group < Submatches.Count ? Submatches[group] : "");
            }
            else
            {
                expanded.Append(name[index]);
            }
        }

        return expanded.ToString();
    }
}

/// <summary>The result of evaluating a rule, and when that result may change.</summary>
/// <param name="Holds">True if the rule is satisfied.</param>
/// <param name="ChangesAt">The Unix time at which the result may change through the passage of time; null for never.
/// Ranges in a date_spec are not included, because a running cluster reevaluates those every minute.</param>
public readonly record struct RuleOutcome(bool Holds, long? ChangesAt)
{
    /// <summary>Returns the earlier of two times, where null means never.</summary>
    public static long? Earlier(long? one, long? other) =>
        one is null ? other : other is null ? one : Math.Min(one.Value, other.Value);
}
