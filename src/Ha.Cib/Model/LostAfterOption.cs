using Ha.Hocon;

namespace Ha.InformationBase.Model;

/// <summary>The cluster option <c>lost-after</c>, the embedded engine's failure detection time. Each node copies it to
/// its nodes.conf, because the engine starts before the log is known. Without the option, nodes.conf decides.</summary>
public static class LostAfterOption
{
    /// <summary>The name of the option, and of the key in nodes.conf.</summary>
    public const string Name = "lost-after";

    /// <summary>The value for a new cluster. It covers the snapshot of a virtual machine and the failover of a switch,
    /// and equals corosync's default for three nodes.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(8);

    /// <summary>Below this value, ordinary pauses of virtual machines and switches get hosts fenced.</summary>
    public static readonly TimeSpan ShortestAdvised = TimeSpan.FromSeconds(5);

    /// <summary>Three of the shortest heartbeat intervals.</summary>
    public static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(150);

    /// <summary>The longest value. It is above the 66 s that Azure's settings for corosync amount to.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    /// <summary>Returns the configured value, or null. The configuration file takes precedence over a value that
    /// <c>ha cluster set</c> stored earlier.</summary>
    public static TimeSpan? Of(Configuration configuration) =>
        HoconUnits.Duration(InFile(configuration)?.Value ?? configuration.Property(Name), "s");

    /// <summary>Returns why a value cannot be used, or null if it can.</summary>
    public static string? ProblemOf(TimeSpan value) => value >= Shortest && value <= Longest ? null
        : $"{Name} must be between {HoconUnits.Show(Shortest)} and {HoconUnits.Show(Longest)}";

    /// <summary>Returns the setting in the configuration file, or null.</summary>
    public static NameValue? InFile(Configuration configuration) => configuration.Properties
        .Where(set => !set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)).ToValueList().FindFirst(Name);
}
