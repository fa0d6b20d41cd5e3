using System.Collections.Concurrent;
using System.Security;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>Determines the time zone in which rules read dates and hours. It comes from the CIB, so that it does not
/// depend on which node is the coordinator.</summary>
public static class ClusterTimeZone
{
    /// <summary>The cluster option that names the zone.</summary>
    public const string Option = "time-zone";

    private const int MaxCached = 64;

    private static readonly ConcurrentDictionary<string, TimeZoneInfo?> s_zones = new(StringComparer.Ordinal);

    /// <summary>The IANA name of this host's time zone; null if it is UTC or has no name.</summary>
    public static string? OfHost => TimeZoneInfo.Local is var local
        && (local.BaseUtcOffset != TimeSpan.Zero || local.SupportsDaylightSavingTime) && Find(local.Id) is not null
            ? local.Id : null;

    /// <summary>Returns this host's time zone, also if it has changed since the process started.</summary>
    public static TimeZoneInfo ReadHostZone()
    {
        TimeZoneInfo.ClearCachedData();
        return TimeZoneInfo.Local;
    }

    /// <summary>Returns the zone's offset from UTC at a Unix time.</summary>
    public static TimeSpan OffsetAt(Cib cib, long now) => Of(cib).GetUtcOffset(
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(now, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds())));

    /// <summary>Returns the zone of the cluster option, or else the one that most nodes have published, or else
    /// UTC.</summary>
    public static TimeZoneInfo Of(Cib cib)
    {
        var name = cib.Configuration.Property(Option) ?? cib.ImportedAttributes.GetValueOrDefault(Option)
            ?? cib.Status.Nodes.Select(AttributeKeys.TimeZone.TextOf).OfType<string>()
                .GroupBy(zone => zone, StringComparer.Ordinal)
                .OrderByDescending(same => same.Count()).ThenBy(same => same.Key, StringComparer.Ordinal)
                .FirstOrDefault()?.Key;
        return (name is null ? null : Find(name)) ?? TimeZoneInfo.Utc;
    }

    /// <summary>Returns a CIB from a file with this host's zone as the default, as crm_simulate has it.</summary>
    public static Cib WithHostZone(Cib cib) =>
        OfHost is { } zone
        && cib.Status.Nodes.All(state => state.Attributes.FindFirst(AttributeKeys.TimeZone.Name) is null)
            ? cib with { ImportedAttributes = cib.ImportedAttributes.SetItem(Option, zone) } : cib;

    /// <summary>Returns the zone with an IANA name; null if this host does not have it.</summary>
    public static TimeZoneInfo? Find(string name)
    {
        if (s_zones.TryGetValue(name, out var zone))
        {
            return zone;
        }

        try
        {
            zone = name.Contains("..", StringComparison.Ordinal) ? null : TimeZoneInfo.FindSystemTimeZoneById(name);
        }
        catch (Exception e) when (
            e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException or ArgumentException)
        {
            zone = null;
        }

        return s_zones.Count < MaxCached ? s_zones[name] = zone : zone;
    }
}
