using Ha.InformationBase.Model;

namespace Ha.Policy.Rules;

/// <summary>A mutable table that collects name-value pairs from attribute sets. The first value added for a name wins.
/// Intended for use within one scheduler stage.</summary>
public sealed class AttributeTable
{
    private const string ResetToDefaultValue = "#default";
    private readonly Dictionary<string, NameValue> _values = new(StringComparer.Ordinal);

    /// <summary>The Unix time at which a rule of one of the sets may change its result; null for never.</summary>
    public long? ChangesAt { get; private set; }

    /// <summary>The value for a name; null if it is not set.</summary>
    public string? this[string name] => _values.TryGetValue(name, out var pair) ? pair.Value : null;

    /// <summary>Adds the values for names that are not set yet. Sets with a higher score take precedence. Among equal
    /// scores the last set wins, as in Pacemaker, so a primitive's own set overrides its template's.</summary>
    /// <param name="sets">The attribute sets of one object, in configuration order.</param>
    /// <param name="input">The input for evaluating the sets' rules.</param>
    /// <param name="firstId">The ID of a set that takes precedence regardless of its score, or null. For cluster
    /// options it is <see cref="AttributeSets.BootstrapId"/>.</param>
    public void Add(ValueList<AttributeSet> sets, in RuleInput input, string? firstId = null)
    {
        switch (sets.Count)
        {
            case 0:
                break;
            case 1:
                AddSet(sets[0], input);
                break;
            default:
                foreach (var set in AttributeSets.InOrder(sets, firstId))
                {
                    AddSet(set, input);
                }

                break;
        }
    }

    /// <summary>Adds a value if the name is not set yet. The value <c>#default</c> removes the name instead.</summary>
    public void Add(NameValue pair)
    {
        if (pair.Value is null)
        {
            return;
        }

        if (pair.Value.Equals(ResetToDefaultValue, StringComparison.OrdinalIgnoreCase))
        {
            _values.Remove(pair.Name);
        }
        else
        {
            _values.TryAdd(pair.Name, pair);
        }
    }

    /// <summary>Sets one value, replacing any existing value.</summary>
    public void Overwrite(NameValue pair) => _values[pair.Name] = pair;

    /// <summary>Returns the pairs with their origins, sorted by name.</summary>
    public ValueMap<NameValue> ToMap() => ValueMap<NameValue>.Of(_values);

    private void AddSet(AttributeSet set, in RuleInput input)
    {
        var outcome = RuleEvaluator.EvaluateOptional(set.Rule, input);
        ChangesAt = RuleOutcome.Earlier(ChangesAt, outcome.ChangesAt);
        if (outcome.Holds)
        {
            foreach (var pair in set.Values)
            {
                Add(pair);
            }
        }
    }
}
