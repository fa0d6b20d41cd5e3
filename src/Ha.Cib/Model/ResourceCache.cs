using System.Runtime.CompilerServices;

namespace Ha.InformationBase.Model;

/// <summary>Caches a value that depends only on a configuration's resources, templates, constraints and tags. It stays
/// valid when cluster options change, which happens with every record.</summary>
public sealed class ResourceCache<T>(Func<Configuration, T> compute)
{
    private readonly ConditionalWeakTable<object, Entry> _entries = [];

    /// <summary>Returns the value for a configuration.</summary>
    public T Of(Configuration configuration)
    {
        var key = configuration.Resources.Identity;
        if (_entries.TryGetValue(key, out var known) && known.Source.Templates == configuration.Templates
            && known.Source.Constraints == configuration.Constraints && known.Source.Tags == configuration.Tags)
        {
            return known.Value;
        }

        var value = compute(configuration);
        _entries.AddOrUpdate(key, new Entry(configuration, value));
        return value;
    }

    private sealed record Entry(Configuration Source, T Value);
}
