namespace Ha.Vrrp.Protocol;

/// <summary>The timer and priority formulas of VRRP. All times are in nanoseconds.</summary>
public static class VirtualRouterTimes
{
    /// <summary>The priority of the address owner.</summary>
    public const byte OwnerPriority = 255;

    /// <summary>The priority with which the active router resigns.</summary>
    public const byte ResignPriority = 0;

    /// <summary>The deadline of a timer that is not running.</summary>
    public const long Never = long.MaxValue;

    /// <summary>How long a backup delays its takeover for each backup that is ahead of it in the takeover order
    /// (<see cref="VirtualRouterState.Rank"/>). The delay lets the preferred backup add its addresses and advertise
    /// first.</summary>
    public const long RankStepNs = 10_000_000;

    /// <summary>Nanoseconds per centisecond.</summary>
    public const long CentisecondNs = 10_000_000;

    private const long SecondNs = 1_000_000_000;

    // Extra time that a resigning router keeps its addresses beyond the successor's skew time, so that the successor
    // can complete the takeover.
    private const long HandoverMarginNs = 100_000_000;
    private const long LongestHandoverNs = 2 * SecondNs;

    // The times after a takeover at which gratuitous ARPs are sent. There are several because packets get lost, and
    // because the former active router may still have answered the first ones.
    private static readonly long[] s_announceAfterNs =
        [0, 20_000_000, 100_000_000, 500_000_000, 2 * SecondNs, 10 * SecondNs];

    /// <summary>Returns the RFC's Skew_Time, which is shorter for higher priorities.</summary>
    /// <remarks>RFC 9568, section 6.1: ((256 - priority) * Active_Adver_Interval) / 256. RFC 3768, section 6.1: (256 -
    /// priority) / 256 seconds, regardless of the interval.</remarks>
    public static long SkewNs(int version, byte priority, long activeIntervalNs) =>
        (256 - priority) * (version == 2 ? SecondNs : activeIntervalNs) / 256;

    /// <summary>Returns the RFC's Active_Down_Interval: how long the active router must be silent to be considered
    /// down.</summary>
    public static long DownNs(VirtualRouterSettings settings, byte priority, long activeIntervalNs) =>
        (settings.DownTimerAdverts * activeIntervalNs) + SkewNs(settings.Version, priority, activeIntervalNs);

    /// <summary>Returns how long a resigning router keeps its addresses if no successor appears. This covers a backup's
    /// skew time, which is less than one interval, or less than one second in version 2.</summary>
    public static long HandoverTimeoutNs(VirtualRouterSettings settings, long floorNs) => HandoverMarginNs + Math.Min(
        LongestHandoverNs, settings.Version == 2 ? SecondNs : IntervalNs(settings, floorNs));

    /// <summary>Returns the effective advertisement interval. It is the configured interval or
    /// <paramref name="floorNs"/>, the shortest that this host can sustain, whichever is longer. The result is rounded
    /// up to a value that the protocol version can encode. Version 2 ignores the floor, because its routers discard an
    /// advertisement whose interval differs from their own (RFC 3768, section 7.1).</summary>
    public static long IntervalNs(VirtualRouterSettings settings, long floorNs)
    {
        var (step, max, floor) = settings.Version == 2
            ? (SecondNs, VrrpCodec.MaxIntervalSeconds * SecondNs, 0)
            : (CentisecondNs, VrrpCodec.MaxIntervalCs * CentisecondNs, floorNs);
        var wanted = Math.Max(settings.IntervalNs, Math.Min(floor, max));
        return Math.Min(max, (wanted + step - 1) / step * step);
    }

    /// <summary>Returns the configured priority plus the checks' weight, clamped to the range 1 to 254. The owner's
    /// priority is always 255.</summary>
    public static byte Priority(VirtualRouterSettings settings, int weight) =>
        settings.IsOwner ? OwnerPriority : (byte)Math.Clamp(settings.Priority + weight, 1, 254);

    /// <summary>Returns the time of the next gratuitous ARP or neighbor advertisement, or
    /// <see cref="Never"/>.</summary>
    /// <param name="settings">The router's configuration.</param>
    /// <param name="sent">The number sent since the takeover; at least 1.</param>
    /// <param name="startedAtNs">The time of the takeover.</param>
    /// <param name="nowNs">The current time.</param>
    public static long NextAnnouncementAt(VirtualRouterSettings settings, int sent, long startedAtNs, long nowNs)
    {
        if (sent < settings.Announcements)
        {
            var last = s_announceAfterNs.Length - 1;
            return startedAtNs + (sent <= last
                ? s_announceAfterNs[sent] : s_announceAfterNs[last] * (sent - last + 1));
        }

        var repeatAt = settings.AnnounceRepeatNs == 0 ? Never : startedAtNs + settings.AnnounceRepeatNs;
        if (sent == settings.Announcements && repeatAt != Never)
        {
            return Math.Max(repeatAt, nowNs);
        }

        return settings.AnnounceRefreshNs == 0 ? Never : nowNs + settings.AnnounceRefreshNs;
    }
}
