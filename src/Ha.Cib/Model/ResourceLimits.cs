using System.Globalization;
using Ha.Hocon;

namespace Ha.InformationBase.Model;

/// <summary>What the processes of a resource may use together.</summary>
/// <param name="MemoryBytes">Memory; null for any.</param>
/// <param name="Tasks">Processes and threads; null for any number.</param>
public sealed record ResourceLimits(long? MemoryBytes, long? Tasks)
{
    /// <summary>Any.</summary>
    public static ResourceLimits None { get; } = new(null, null);

    /// <summary>Those of a primitive or an instance of one. What cannot be read is no limit.</summary>
    public static ResourceLimits Of(Configuration configuration, string resourceId)
    {
        var meta = HandsOffChecks.MetaOf(configuration, resourceId);
        return new ResourceLimits(
            Said("limit-memory") is { } memory && HoconUnits.TrySize(memory, out var bytes).Length == 0 && bytes > 0
                ? bytes : null,
            long.TryParse(Said("limit-tasks"), CultureInfo.InvariantCulture, out var tasks) && tasks > 0 ? tasks : null);
        string? Said(string name) =>
            meta.Select(sets => HandsOffChecks.Said(sets, name)).FirstOrDefault(value => value is not null);
    }
}
