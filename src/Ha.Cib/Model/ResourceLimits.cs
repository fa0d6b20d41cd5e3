using System.Globalization;
using Ha.Hocon;

namespace Ha.InformationBase.Model;

/// <summary>The cgroup limits for all processes of a resource.</summary>
/// <param name="MemoryBytes">The memory limit in bytes; null for no limit.</param>
/// <param name="Tasks">The maximum number of processes and threads; null for no limit.</param>
public sealed record ResourceLimits(long? MemoryBytes, long? Tasks)
{
    /// <summary>No limits.</summary>
    public static ResourceLimits None { get; } = new(null, null);

    /// <summary>Returns the limits of a primitive or one of its instances, from the meta attributes limit-memory and
    /// limit-tasks. An invalid value means no limit.</summary>
    public static ResourceLimits Of(Configuration configuration, string resourceId)
    {
        var meta = MaintenanceRules.MetaOf(configuration, resourceId);
        return new ResourceLimits(
            MetaValue("limit-memory") is { } memory && HoconUnits.TrySize(memory, out var bytes).Length == 0 && bytes > 0
                ? bytes : null,
            long.TryParse(MetaValue("limit-tasks"), CultureInfo.InvariantCulture, out var tasks) && tasks > 0 ? tasks : null);
        string? MetaValue(string name) =>
            meta.Select(sets => MaintenanceRules.FirstValue(sets, name)).FirstOrDefault(value => value is not null);
    }
}
