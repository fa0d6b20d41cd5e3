using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Divides an edit of a <see cref="PacemakerView"/> between the configuration and the runtime overrides.
/// State, such as standby, becomes an override. Any other new value becomes configuration and ends an override of its
/// name. A deleted name leaves both.</summary>
public static class EditedOverrides
{
    /// <summary>Returns the edited configuration without overrides, and the changes of the overrides.</summary>
    /// <param name="present">The stored configuration.</param>
    /// <param name="shown">Its view before the edit.</param>
    /// <param name="edited">The view after the edit.</param>
    public static (Configuration Configuration, IReadOnlyList<CibChange> Changes) Separate(
        Configuration present, Configuration shown, Configuration edited)
    {
        var (stored, before) = (AttributeLayers.AllOf(present), AttributeLayers.AllOf(shown));
        var changes = new List<CibChange>();
        var configuration = AttributeLayers.Map(edited, layers =>
        {
            var after = layers.Overrides.IsEmpty ? layers : layers with { Configured = layers.Merged() };
            return stored.TryGetValue(layers.Key, out var own) && before.TryGetValue(layers.Key, out var old)
                ? Separate(own, old, after, changes) : after.Configured;
        });
        return (configuration, changes);
    }

    private static ValueList<AttributeSet> Separate(
        AttributeLayers stored, AttributeLayers shown, AttributeLayers edited, List<CibChange> changes)
    {
        var (configured, before, after) =
            (stored.ConfiguredValues(), shown.ConfiguredValues(), edited.ConfiguredValues());
        var overrides = stored.Overrides.ToLookup(pair => stored.Canonical(pair.Name), StringComparer.Ordinal);
        var values = new List<NameValue>();
        foreach (var name in before.Keys.Union(after.Keys).Order(StringComparer.Ordinal))
        {
            var isState = ImportedState.IsState(stored.Kind, name);
            if (!isState && !overrides.Contains(name))
            {
                continue;
            }

            var value = after.GetValueOrDefault(name).Value;
            var kept = configured.GetValueOrDefault(name, new NameValue(name, null));
            if (value == before.GetValueOrDefault(name).Value)
            {
                values.Add(kept);
            }
            else if (value is not null && ImportedState.IsState(stored.Kind, name, value))
            {
                values.Add(kept);
                changes.Add(stored.Override(name, value, EditedConfiguration.Source));
            }
            else
            {
                values.Add(new NameValue(name, value));
                changes.AddRange(
                    overrides[name].Select(pair => stored.Override(pair.Name, null, EditedConfiguration.Source)));
            }
        }

        return values.Count == 0 ? edited.Configured : edited.With(values);
    }
}
