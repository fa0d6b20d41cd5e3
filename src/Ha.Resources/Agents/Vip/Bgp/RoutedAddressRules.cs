using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>The decisions about virtual IPs that are announced by BGP.</summary>
public static class RoutedAddressRules
{
    /// <summary>The node attribute that lists the address families for which the node has had a BGP session for at
    /// least <see cref="Grace"/>, or is "none". The scheduler and other releases read it.</summary>
    public const string SessionAttribute = "vip-bgp";

    /// <summary>The node attribute that lists the address families for which the node has no BGP session now, or is
    /// "none". The scheduler reads it.</summary>
    public const string OutageAttribute = "vip-bgp-down";

    /// <summary>With a resource's ID, the node attribute that is set while its last start on the node was not
    /// advertised despite a session. The scheduler reads it.</summary>
    public const string UnexportedPrefix = "#vip-unexported-";

    /// <summary>How long an address may go unadvertised before it fails over. A restart of the routing daemon must fit
    /// into it, and BIRD waits 5 s before it connects.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    internal const string AggregateNote =
        "FRR advertises only an aggregate for the virtual IP, so clients can reach any other node that advertises it, even a failed one; "
        + "export the address's own route too, for example by removing summary-only";

    internal const string CannotAdvertise = "the virtual IP cannot be advertised over BGP, because ";
    private const int StalledRounds = 4;
    private const string NotAdvertised = " is not advertised, because ";

    private static readonly TimeSpan s_restartWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_aggregateWait = TimeSpan.FromSeconds(1);

    // Covers the stops of the address and its dependents.
    private static readonly TimeSpan s_recoveryTime = TimeSpan.FromMinutes(5);

    // A metric and a MED are unsigned 32-bit numbers.
    private const long HighestMetric = 4_000_000_000;

    /// <summary>Returns the metric of a new holder's address. FRR sends it as the MED, and routers prefer the lowest.
    /// A later start therefore wins at once over the route of a fenced host, which lasts until BFD or the hold time
    /// removes it. The instances of a clone have equal metrics, so that routers use all of them.</summary>
    /// <param name="intendedAt">The log index of the start's intent.</param>
    /// <param name="isCloned">True for anycast.</param>
    public static uint Metric(long intendedAt, bool isCloned) =>
        (uint)(isCloned ? HighestMetric : Math.Max(1, HighestMetric - intendedAt));

    /// <summary>Returns the exit code of a start or monitor; null if <see cref="MonitorResult"/> decides.</summary>
    /// <remarks>A queued route is no failure. The next node would queue it too, until the address is banned from
    /// all.</remarks>
    internal static int? ImmediateCode(Advertisement advertisement, bool isStart) => advertisement switch
    {
        Advertisement.Sent or Advertisement.Aggregated => OcfExit.Ok,
        Advertisement.Queued => isStart ? OcfExit.Ok : OcfExit.Degraded,
        _ => isStart ? OcfExit.Failed : null,
    };

    /// <summary>Returns the exit code and status message of a monitor that finds the address unadvertised.</summary>
    /// <remarks>It fails only if a failover would help. If the routers themselves are down, a failure would stop the
    /// address and its dependents, and the failed starts would ban it from every node.</remarks>
    /// <param name="obstacleOf">Returns why the scheduler would not move the address; null if it would.</param>
    public static (int Code, string? Note) MonitorResult(
        TimeSpan unadvertisedFor, bool isCloned, bool hasBetterNode, Func<string?> obstacleOf) =>
        unadvertisedFor < Grace || isCloned || !hasBetterNode ? (OcfExit.Degraded, null)
        : obstacleOf() is { } obstacle ? (OcfExit.Degraded, ObstacleNote(obstacle)) : (OcfExit.Failed, null);

    /// <summary>True if the router has a new route, because a stalled session would have been detected.</summary>
    internal static bool HasArrived(Advertisement advertisement, TimeSpan sinceStart) =>
        advertisement is Advertisement.Sent or Advertisement.Aggregated && sinceStart >= Grace;

    /// <summary>Returns how long a start waits for its address to be advertised. The wait ends before the operation's
    /// timeout, so that the result has a reason.</summary>
    /// <param name="timeout">The operation's timeout.</param>
    /// <param name="sinceFailure">The time since the address last failed on this node for lack of an advertisement.
    /// The scheduler then restarts it in place first, and that attempt must not prolong the outage.</param>
    /// <param name="hasBetterNode">True if the address could fail over.</param>
    /// <param name="isExportSuspect">True if the route is not even queued although the session is stable, and another
    /// node has no failed export. The last node waits the whole time, in case all routing daemons are slow.</param>
    internal static TimeSpan StartWait(
        TimeSpan timeout, TimeSpan? sinceFailure, bool hasBetterNode, bool isExportSuspect = false)
    {
        var wait = !hasBetterNode ? timeout
            : sinceFailure < s_recoveryTime ? s_restartWait
            : isExportSuspect ? timeout / 5 : timeout;
        return wait < timeout * 0.9 ? wait : timeout * 0.9;
    }

    /// <summary>True if the node holds a routed address that its last monitor found unadvertised.</summary>
    /// <remarks>Maintenance mode deletes the monitors' results and leaves that of an earlier probe. It counts only if
    /// the node still lacks a session.</remarks>
    public static bool IsUnadvertised(Cib cib, string resource, string node) =>
        cib.Status.Find(node) is { } state && state.Attributes.FindFirst(SessionAttribute) is not null
        && state.History.Any(history => history.Agent == VipAgent.Metadata.Agent
            && InstanceId.ResourceOf(history.ResourceId) == resource
            && history.Entries.Where(entry => entry.Status == OperationStatus.Done).MaxBy(entry => entry.CallId)
                is { ExitCode: OcfExit.Degraded } last
            && (last.Interval > TimeSpan.Zero || state.Attributes.FindFirst(OutageAttribute)?.Value != "none"
                || !MaintenanceRules.IsUnmanaged(cib, resource, node)));

    /// <summary>True unless the node lacks a BGP session, or has failed to export an address.</summary>
    public static bool HasNoKnownFault(Cib cib, string node) => !(cib.Status.Find(node)?.Attributes ?? [])
        .SelectMany(set => set.Values).Any(pair => pair is { Name: OutageAttribute, Value: not (null or "none") }
            || pair.Name.StartsWith(UnexportedPrefix, StringComparison.Ordinal));

    /// <summary>Returns the cause in a message about a missing advertisement, and any other message unchanged. A holder
    /// reports the same cause twice: for its address and for its sessions.</summary>
    public static string CauseOf(string message) =>
        message.Split([CannotAdvertise, NotAdvertised], 2, StringSplitOptions.None)[^1];

    /// <summary>True if a start need not wait any longer. An aggregate may precede the address's own route, so it
    /// counts only after a second.</summary>
    internal static bool EndsStart(Advertisement advertisement, TimeSpan waited) => advertisement == Advertisement.Sent
        || (advertisement == Advertisement.Aggregated && waited >= s_aggregateWait);

    /// <summary>Counts the consecutive rounds, a second apart, in which each backlog was unchanged, and returns the
    /// peers that have made no progress for longer than ordinary packet loss explains.</summary>
    internal static (Dictionary<BgpBacklog, int> Rounds, List<IPAddress> Stalled) Stalls(
        Dictionary<BgpBacklog, int> before, IEnumerable<BgpBacklog> backlogs)
    {
        var rounds = backlogs.Distinct().ToDictionary(one => one, one => before.GetValueOrDefault(one) + 1);
        return (rounds, [.. rounds.Where(pair => pair.Value >= StalledRounds).Select(pair => pair.Key.Peer)]);
    }

    private static string ObstacleNote(string obstacle) =>
        $"the virtual IP does not fail over, because {obstacle}; repair BGP on this node, or remove the ban or failure that 'ha why' shows for a node with a BGP session";

    internal static string NameOf(AddressFamily family) => family == AddressFamily.InterNetwork ? "ipv4" : "ipv6";

    internal static string WhyUnadvertised(BgpState state, IPAddress address, Advertisement advertisement) =>
        advertisement == Advertisement.Sent ? "" : $"{address}{NotAdvertised}" + (
            advertisement == Advertisement.Queued ? "FRR delays the update until its advertisement-interval ends; set that interval to 0"
            : state.Problem(address.AddressFamily) is { Length: > 0 } problem ? problem
            : state.Sessions.FirstOrDefault(one => one.WithoutNextHop.Contains(address.AddressFamily)) is { } session
                ? $"BIRD has no next hop for it on the session {SafeText.Of(session.Name)}; set 'next hop address' in the session's {NameOf(address.AddressFamily)} channel"
            : $"{state.Daemon} does not export the route for this address to any BGP peer; configure {state.Daemon} as in /usr/share/doc/ha/docs/routed-addresses.md"
                + (state.Daemon == "FRR" ? ", and check that the address is not on lo" : ", and check its export limits and next hop"));
}
