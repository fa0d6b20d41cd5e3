using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Readiness;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>The part of <c>ha:vip</c> for <c>announce = bgp</c>. The agent puts the address on an interface, and the
/// host's routing daemon advertises it from there. This class verifies that it does.</summary>
/// <remarks>A missing route fails no operation, because a restart would not help. It makes the node not
/// ready.</remarks>
internal sealed class RoutedAddresses(
    IClusterFacts facts, Func<Cib> committed, TimeProvider time, IRoutingDaemon daemon) : IDisposable
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_reportWait = TimeSpan.FromSeconds(3);

    private readonly SessionWatch _sessions = new(facts, committed, time, daemon);

    // What the last start or monitor of each resource found. It outlasts a stop, until a cleanup causes a probe.
    private readonly ConcurrentDictionary<string, RouteState> _routes = new(StringComparer.Ordinal);

    // The timestamp of each resource's start, until its route has been advertised for long enough to have arrived.
    private readonly ConcurrentDictionary<string, long> _unconfirmedSince = new(StringComparer.Ordinal);

    /// <inheritdoc cref="BuiltIn.AgentContext.PublishReadiness"/>
    public Func<string, Task> PublishReadiness { get; init; } = static _ => Task.CompletedTask;

    public void WatchSessions() => _sessions.Start();

    public uint MetricOf(AgentRequest request) => RoutedAddressRules.Metric(
        request.IntendedAt, VipParameters.IsCloned(
            committed().Configuration, InstanceId.ResourceOf(request.ResourceId)));

    /// <summary>Returns the readiness. While the holder has a problem, it runs the monitor whatever its interval
    /// is.</summary>
    public Observation Observe(string id, VipParameters vip, Action<string> monitorNow)
    {
        var (route, sessions) = (_routes.GetValueOrDefault(id), _sessions.ReadinessOf(vip));
        var readiness = RoutedAddressRules.ReadinessOf(route, sessions);
        if (route is { IsRunning: true } && (readiness != ResourceReadiness.Ready || sessions.IsNotReady))
        {
            monitorNow(id);
        }

        return new Observation(readiness) { Interval = Observation.ShortInterval };
    }

    /// <summary>Delays a probe until this node has published the state of its sessions. The scheduler would otherwise
    /// start the address on a node that has just booted without one.</summary>
    public async Task PrepareProbe(AgentRequest request, CancellationToken cancel)
    {
        if (request is not { Action: OperationName.Monitor, Interval.Ticks: 0 })
        {
            return;
        }

        var (id, began) = (InstanceId.ResourceOf(request.ResourceId), time.GetTimestamp());
        _routes.TryRemove(id, out _);
        while (facts.IsActive && facts.Attribute(facts.Self, RoutedAddressRules.OutageAttribute) is null
            && time.GetElapsedTime(began) is var waited && waited < s_reportWait && waited < request.Timeout / 4)
        {
            await Task.Delay(s_firstPause, time, cancel);
        }

        await PublishReadiness(id);
    }

    /// <summary>Returns the result of an operation that has succeeded as far as the kernel is concerned.</summary>
    public async Task<(int Code, string Reason)> Verify(
        AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var (id, isStart) = (InstanceId.ResourceOf(request.ResourceId), request.Action == OperationName.Start);
        var route = _routes[id] = request.Action switch
        {
            OperationName.Start => await WaitForAdvertisement(request, vip, cancel),
            OperationName.Monitor => await Monitor(request, vip, cancel),
            _ => (_routes.GetValueOrDefault(id) ?? new(Advertisement.Unknown, "", false)) with { IsRunning = false },
        };
        _sessions.SetNote(id, RoutedAddressRules.NoteOf(route));
        if (isStart && route.Advertisement == Advertisement.None)
        {
            await PublishReadiness(id);
        }

        return !isStart && route is { IsRunning: true, Advertisement: Advertisement.None or Advertisement.Queued }
            ? (OcfExit.Degraded, route.Reason) : (OcfExit.Ok, "");
    }

    public void Dispose() => _sessions.Dispose();

    private async Task<RouteState> WaitForAdvertisement(
        AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        for (var pause = s_firstPause; ; pause = pause * 1.5 < s_longestPause ? pause * 1.5 : s_longestPause)
        {
            var route = await Query(vip, isNew: true, cancel);
            if (time.GetElapsedTime(began) >= RoutedAddressRules.StartWait(route.Advertisement, request.Timeout))
            {
                _unconfirmedSince[request.ResourceId] = time.GetTimestamp();
                return route;
            }

            await Task.Delay(pause, time, cancel);
        }
    }

    private async Task<RouteState> Monitor(AgentRequest request, VipParameters vip, CancellationToken cancel)
    {
        var isNew = _unconfirmedSince.TryGetValue(request.ResourceId, out var since);
        var route = await Query(vip, isNew, cancel);
        if (isNew && RoutedAddressRules.HasArrived(route.Advertisement, time.GetElapsedTime(since)))
        {
            _unconfirmedSince.TryRemove(request.ResourceId, out _);
        }

        return route;
    }

    // A stalled session counts only against a new route. The router keeps an older one, and would not receive its
    // withdrawal.
    private async Task<RouteState> Query(VipParameters vip, bool isNew, CancellationToken cancel)
    {
        var state = (await daemon.State(cancel)).WithStalled(isNew ? _sessions.StalledPeers : [])
            .ToRouters(vip.Peers, committed().Configuration);
        var hasSession = state.Problem(vip.Address.AddressFamily).Length == 0;
        var advertisement = state.IsUnknown ? Advertisement.Unknown
            : hasSession ? await daemon.AdvertisementOf(state, vip.Address, cancel) : Advertisement.None;
        return new(advertisement, RoutedAddressRules.WhyUnadvertised(state, vip.Address, advertisement), hasSession);
    }
}

/// <summary>What a start or a monitor has found out about an address's route.</summary>
internal sealed record RouteState(Advertisement Advertisement, string Reason, bool HasSession, bool IsRunning = true);
