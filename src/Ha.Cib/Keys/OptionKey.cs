using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Keys;

/// <summary>Which cluster managers act on a cluster option.</summary>
public enum OptionSupport
{
    /// <summary>Both Pacemaker and HaCluster.</summary>
    Shared,

    /// <summary>Only HaCluster. After a takeover, Pacemaker's tools show it only if they wrote it.</summary>
    Own,

    /// <summary>As <see cref="Own"/>, and <c>ha takeover --undo</c> removes it.</summary>
    OwnUntilUndo,

    /// <summary>Only Pacemaker. A value other than the default causes a warning.</summary>
    Unsupported,

    /// <summary>Only Pacemaker, but without a warning. Most of these only tune Pacemaker's own daemons.</summary>
    Accepted,
}

/// <summary>A cluster option that users set. <see cref="OptionKeys"/> declares them all.</summary>
public abstract record OptionKey(PropertyDefinition Definition, OptionSupport Support)
{
    /// <summary>The current name.</summary>
    public string Name => Definition.Name;

    /// <summary>Returns the text under the current or the legacy name, without evaluating rules, or null.</summary>
    public string? TextOf(Configuration configuration) =>
        configuration.Property(Name) ?? (Definition.Alias is { } alias ? configuration.Property(alias) : null);

    /// <summary>Returns the first pair with the current name, for its position, or null.</summary>
    public NameValue? Find(Configuration configuration) => configuration.Properties.FindFirst(Name);
}

/// <summary>A cluster option with the type of its value.</summary>
/// <param name="Parse">Returns the default for a text that is missing or invalid.</param>
public sealed record OptionKey<T>(PropertyDefinition Definition, OptionSupport Support, Func<string?, T> Parse)
    : OptionKey(Definition, Support)
{
    /// <summary>The value of an option that is not set.</summary>
    public T Default => Parse(null);

    /// <summary>Returns the value, without evaluating rules.</summary>
    public T Of(Configuration configuration) => Parse(TextOf(configuration));

    /// <summary>Returns the value among options that have their current names.</summary>
    public T In(IReadOnlyDictionary<string, string> options) => Parse(options.GetValueOrDefault(Name));
}
