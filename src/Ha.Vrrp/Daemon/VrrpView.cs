using System.Globalization;
using System.Text;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Ha.Vrrp.Notify;
using Ha.Vrrp.Protocol;
using Ha.Vrrp.Track;

namespace Ha.Vrrp.Daemon;

/// <summary>Builds the status of the virtual routers, as a JSON reply and as text.</summary>
internal static class VrrpView
{
    private const double NsPerUs = 1000;
    private const double NsPerMs = 1_000_000;
    private const double NsPerSecond = 1_000_000_000;

    public static VrrpReply Of(string host, ResolvedVrrpConfig config, VrrpLink link, IReadOnlyList<TrackState?> checks,
        long now) =>
        new()
        {
            Host = host,
            Routers = [.. config.Routers.Index().Select(item => RouterOf(config, item.Index, link, checks, now))],
            Waiting = config.Omitted.IsEmpty ? null : [.. config.Omitted],
            Timing = TimingOf(link),
            Foreign = link.UnmatchedPackets,
        };

    /// <summary>Formats the routers as a table, for <c>ha vrrp ls</c>.</summary>
    public static string Table(VrrpReply reply)
    {
        var text = new StringBuilder();
        text.Append("ROUTER               ROLE     PRIORITY  VRID  INTERFACE        SINCE       ADDRESSES\n");
        foreach (var router in reply.Routers)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"{router.Id,-20} {router.Role,-8} {router.Priority,8}  {router.Vrid,4}  {router.Interface,-15}  {FormatDuration(router.Since),-10}  {string.Join(' ', router.Addresses)}\n");
        }

        foreach (var name in reply.Waiting ?? [])
        {
            text.Append(CultureInfo.InvariantCulture, $"{name,-20} not started: this host lacks a network interface or IP address that the router needs; see the journal\n");
        }

        return text.ToString();
    }

    /// <summary>Formats all details of one router, for <c>ha vrrp show</c>.</summary>
    public static string Details(VrrpReply reply, VrrpRouterReply router)
    {
        var text = new StringBuilder();
        var peer = router.ActivePeer.Length > 0 ? $"{router.ActivePeer} (priority {router.ActivePriority})" : "none seen";
        text.Append(CultureInfo.InvariantCulture, $"""
            {router.Id}: {router.Role} for {FormatDuration(router.Since)}
              VRID        {router.Vrid} on {router.Interface}, VRRP version {router.Version}, {router.Family}, own address {(router.Source.Length > 0 ? router.Source : "none")}
              priority    {router.Priority} (configured {router.ConfiguredPriority}){(router.SyncGroup.Length > 0 ? $", in sync group {router.SyncGroup}" : "")}
              interval    {router.IntervalMs} ms
              addresses   {string.Join(' ', router.Addresses)}
              active peer {peer}
              counters    {string.Join(", ", router.Counters.Where(pair => pair.Value > 0).Select(pair => $"{pair.Key} {pair.Value}"))}

            """);
        if (router.Discarded.Count > 0)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"  discarded   {string.Join(", ", router.Discarded.Select(pair => $"{pair.Key} {pair.Value}"))}\n");
        }

        foreach (var check in router.Checks)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"  check       {check.Id}: {(check.Good ? "passing" : "failing")}{(check.Weight != 0 ? $", weight {check.Weight}" : "")}\n");
        }

        if (reply.Foreign > 0)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"  unmatched   {reply.Foreign} VRRP packets that match no router on this host\n");
        }

        var timing = reply.Timing;
        text.Append(CultureInfo.InvariantCulture,
            $"  timer delay (how late VRRP timers fire on this host) median {timing.LateP50Us} us, p99.9 {timing.LateP999Us} us, max {timing.LateWorstUs} us; "
            + $"these delays allow advertisement intervals of {timing.FloorMs} ms or more{(timing.RealTime ? "" : "; the VRRP process has NO real-time priority, so high CPU load can delay its advertisements")}\n");
        return text.ToString();
    }

    private static VrrpRouterReply RouterOf(
        ResolvedVrrpConfig config, int index, VrrpLink link, IReadOnlyList<TrackState?> checks, long now)
    {
        var router = config.Routers[index];
        var settings = router.Settings;
        var state = link.StateOf(index);
        var counters = link.CountersOf(index);
        var discarded = new SortedDictionary<string, long>(StringComparer.Ordinal);
        for (var reason = 0; reason < counters.Discarded.Length; reason++)
        {
            if (counters.Discarded[reason] > 0)
            {
                discarded[((VrrpDiscard)reason).ToString().ToLowerInvariant()] = counters.Discarded[reason];
            }
        }

        return new VrrpRouterReply
        {
            Id = settings.Id,
            Role = RoleChange.RoleName(state.Role),
            Since = counters.ChangedAt == 0 ? 0 : Math.Round((now - counters.ChangedAt) / NsPerSecond, 3),
            Vrid = settings.Vrid,
            Version = settings.Version,
            Family = settings.IsIpv6 ? "ipv6" : "ipv4",
            Interface = settings.Interface,
            Priority = VirtualRouterTimes.Priority(settings, state.Weight),
            ConfiguredPriority = settings.Priority,
            IntervalMs = VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs) / NsPerMs,
            Addresses =
            [
                .. settings.Addresses.Select(address => $"{address.Address}/{address.PrefixLength}"
                    + (address.Interface.Length > 0 ? $" dev {address.Interface}" : "")),
            ],
            Source = state.SourceAddress.IsNone ? "" : state.SourceAddress.ToString(),
            ActivePeer = state.ActivePeer.IsNone ? "" : state.ActivePeer.ToString(),
            ActivePriority = state.ActivePriority,
            Faults = state.Faults,
            SyncGroup = settings.SyncGroup,
            Class = settings.Class.ToString().ToLowerInvariant(),
            Holds = link.Holds(index),
            Epoch = state.GrantNumber,
            GrantMs = state.HasGrant && state.GrantEndsAt > now ? Math.Round((state.GrantEndsAt - now) / NsPerMs) : 0,
            Checks =
            [
                .. router.Checks.Select(check => new VrrpCheckReply(
                    config.Checks[check].Id, checks[check]?.IsGood ?? false, config.Checks[check].Weight)),
            ],
            Counters = CountersOf(counters),
            Discarded = discarded,
        };
    }

    private static SortedDictionary<string, long> CountersOf(RouterCounters counters) => new(StringComparer.Ordinal)
    {
        ["adverts-sent"] = counters.Sent,
        ["adverts-received"] = counters.Received,
        ["resigns-sent"] = counters.ResignsSent,
        ["resigns-received"] = counters.ResignsReceived,
        ["send-errors"] = counters.SendErrors,
        ["became-active"] = counters.BecameActive,
        ["left-active"] = counters.LeftActive,
        ["announced"] = counters.Announced,
        ["conflicts"] = counters.Conflicts,
    };

    private static VrrpHostReply TimingOf(VrrpLink link) => new()
    {
        RealTime = link.PriorityProblem.Length == 0,
        Measured = link.Lateness.Count,
        LateP50Us = link.Lateness.Quantile(0.5) / NsPerUs,
        LateP99Us = link.Lateness.Quantile(0.99) / NsPerUs,
        LateP999Us = link.Lateness.Quantile(0.999) / NsPerUs,
        LateWorstUs = Math.Round(link.Lateness.Worst / NsPerUs),
        FloorMs = link.Lateness.MinIntervalNs / NsPerMs,
        Collections = GC.CollectionCount(0),
        CollectionsUs = Math.Round(GC.GetTotalPauseDuration().TotalMicroseconds),
    };

    private static string FormatDuration(double seconds) => seconds switch
    {
        < 100 => string.Create(CultureInfo.InvariantCulture, $"{seconds:F1} s"),
        < 6000 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 60:F0} min"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{seconds / 3600:F1} h"),
    };
}
