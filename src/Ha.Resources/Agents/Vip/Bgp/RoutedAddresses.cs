using System.Collections.Concurrent;
using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>The part of <c>ha:vip</c> for <c>announce = bgp</c>. The agent puts the address on an interface, and the
/// host's routing daemon advertises it from there. This class verifies that it does.</summary>
internal sealed class RoutedAddresses(
    IClusterFacts facts, Func<Cib> committed, TimeProvider time, IRoutingDaemon daemon) : IDisposable
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_reportWait = TimeSpan.FromSeconds(3);

    private readonly SessionWatch _sessions = new(facts, committed, time, daemon);
    private readonly long _origin = time.GetTimestamp();
    private readonly ConcurrentDictionary<string, RouteOutages> _outages = new(StringComparer.Ordinal);

    // The timestamp of each resource's last failed monitor, until its next start.
    private readonly ConcurrentDictionary<string, long> _failedAt = new(StringComparer.Ordinal);

    // The timestamp of each resource's start, until its route has been advertised for long enough to have arrived.
    private readonly ConcurrentDictionary<string, long> _unconfirmedSince = new(StringComparer.Ordinal);

    // Each resource's last prediction. A lasting outage must not run the scheduler for every monitor.
    private readonly ConcurrentDictionary<string, (Cib Cib, string? Obstacle)> _predicted = new(StringComparer.Ordinal);

    /// <inheritdoc cref="BuiltIn.AgentContext.FailoverObstacle"/>
    public Func<string, string?> FailoverObstacle { get; init; } = static _ => null;

    public void WatchSessions() => _sessions.Start();

    public uint MetricOf(AgentRequest request) => RoutedAddressRules.Metric(request.IntendedAt, IsCloned(request));

    /// <summary>Delays a probe until this node has published the state of its sessions. The scheduler would otherwise
    /// start the address on a node that has just booted without one.</summary>
    public async Task PrepareProbe(AgentRequest request, CancellationToken cancel)
    {
        if (request is not { Action: OperationName.Monitor, Interval.Ticks: 0 })
        {
            return;
        }

        _sessions.RecordProbe(request.ResourceId);
        var began = time.GetTimestamp();
        while (facts.IsActive && facts.Attribute(facts.Self, RoutedAddressRules.OutageAttribute) is null
            && time.GetElapsedTime(began) is var waited && waited < s_reportWait && waited < request.Timeout / 4)
        {
            await Task.Delay(s_firstPause, time, cancel);
        }
    }

    /// <summary>Returns the result of an operation that has succeeded as far as the kernel is concerned.</summary>
    public async Task<(int Code, string Reason)> Verify(
        AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var (advertisement, reason) = request.Action switch
        {
            OperationName.Start => await WaitForAdvertisement(request, vip, cancel),
            OperationName.Monitor => await Monitor(request, vip, cancel),
            _ => (Advertisement.Sent, ""),
        };
        var id = InstanceId.ResourceOf(request.ResourceId);
        var outages = _outages.GetValueOrDefault(id);
        if (RoutedAddressRules.ImmediateCode(advertisement, request.Action == OperationName.Start) is { } immediate)
        {
            _outages[id] = outages.Ended(isRecovered: request.Action == OperationName.Monitor);
            _predicted.TryRemove(id, out _);
            _sessions.SetNote(id, advertisement == Advertisement.Aggregated ? RoutedAddressRules.AggregateNote : null);
            return (immediate, immediate == OcfExit.Ok ? "" : reason);
        }

        var hasBetterNode = HasBetterNode(request, vip.Address);
        _outages[id] = outages = outages.Lost(time.GetElapsedTime(_origin), hasBetterNode);
        var (code, note) = RoutedAddressRules.MonitorResult(
            outages.Duration, IsCloned(request), hasBetterNode, () => ObstacleOf(id));
        _sessions.SetNote(id, note);
        if (code == OcfExit.Failed)
        {
            _failedAt[request.ResourceId] = time.GetTimestamp();
        }

        return (code, reason);
    }

    public void Dispose() => _sessions.Dispose();

    // It does not wait for a session that has been down for a while if another node has one.
    private async Task<(Advertisement, string Reason)> WaitForAdvertisement(
        AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        TimeSpan? sinceFailure = _failedAt.TryRemove(request.ResourceId, out var at) ? time.GetElapsedTime(at) : null;
        sinceFailure = _sessions.WasUnexported(request.ResourceId) ? TimeSpan.Zero : sinceFailure;
        for (var pause = s_firstPause; ; pause = pause * 1.5 < s_longestPause ? pause * 1.5 : s_longestPause)
        {
            var (advertisement, reason) = await Query(vip, isNew: true, cancel);
            var canMove = !IsCloned(request) && HasBetterNode(request, vip.Address);
            var isSuspect = advertisement == Advertisement.None && _sessions.IsStable(vip.Address.AddressFamily)
                && BetterNodes(request, vip.Address).Any(node => RoutedAddressRules.HasNoKnownFault(committed(), node));
            var limit = RoutedAddressRules.StartWait(request.Timeout, sinceFailure, canMove, isSuspect);
            var waited = time.GetElapsedTime(began);
            if (RoutedAddressRules.EndsStart(advertisement, waited) || waited >= limit
                || (canMove && _sessions.WasLostLongAgo(vip.Address.AddressFamily)))
            {
                _unconfirmedSince[request.ResourceId] = time.GetTimestamp();
                _sessions.RecordStart(
                    request.ResourceId, vip.Address.AddressFamily, advertisement != Advertisement.None);
                return (advertisement, reason);
            }

            await Task.Delay(pause, time, cancel);
        }
    }

    private async Task<(Advertisement, string Reason)> Monitor(
        AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var isNew = _unconfirmedSince.TryGetValue(request.ResourceId, out var since);
        var (advertisement, reason) = await Query(vip, isNew, cancel);
        if (isNew && RoutedAddressRules.HasArrived(advertisement, time.GetElapsedTime(since)))
        {
            _unconfirmedSince.TryRemove(request.ResourceId, out _);
        }

        return (advertisement, reason);
    }

    // A stalled session counts only against a new route. The router keeps an older one, and would not receive its
    // withdrawal.
    private async Task<(Advertisement, string Reason)> Query(VipParameters vip, bool isNew, CancellationToken cancel)
    {
        var state = (await daemon.State(cancel)).WithStalled(isNew ? _sessions.StalledPeers : [])
            .ToRouters(vip.Peers, committed().Configuration);
        var advertisement = state.Problem(vip.Address.AddressFamily).Length > 0 ? Advertisement.None
            : await daemon.AdvertisementOf(state, vip.Address, cancel);
        return (advertisement, RoutedAddressRules.WhyUnadvertised(state, vip.Address, advertisement));
    }

    private string? ObstacleOf(string id)
    {
        var cib = committed();
        if (!_predicted.TryGetValue(id, out var last) || !ReferenceEquals(last.Cib, cib))
        {
            _predicted[id] = last = (cib, FailoverObstacle(id));
        }

        return last.Obstacle;
    }

    private bool IsCloned(AgentRequest request) =>
        VipParameters.IsCloned(committed().Configuration, InstanceId.ResourceOf(request.ResourceId));

    private bool HasBetterNode(AgentRequest request, IPAddress address) => BetterNodes(request, address).Any();

    private IEnumerable<string> BetterNodes(AgentRequest request, IPAddress address) => facts.Members.Where(node =>
        node != facts.Self && !facts.IsUnmanaged(InstanceId.ResourceOf(request.ResourceId), node)
        && !BooleanText.IsTrue(facts.PermanentAttribute(node, "standby"))
        && !LocationBans.IsBanned(committed(), InstanceId.ResourceOf(request.ResourceId), node)
        && facts.Attribute(node, RoutedAddressRules.SessionAttribute) is { } families
        && families.Contains(RoutedAddressRules.NameOf(address.AddressFamily), StringComparison.Ordinal));
}
