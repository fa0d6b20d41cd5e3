using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>One virtual router resource on this host. Implements the agent's actions and runs the background loop that
/// keeps the VRRP process and the cluster in sync.</summary>
internal sealed class RouterInstance : IDisposable
{
    private const int Ok = 0;

    private static readonly TimeSpan s_waitInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_goneInterval = TimeSpan.FromMilliseconds(2);

    private readonly IRouterFacts _facts;
    private readonly IRouterProcess _process;
    private readonly TimeProvider _time;
    private readonly Action<string> _log;
    private readonly RouterReconciler _reconciler;
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _end = new();
    private volatile ClusterRouter? _router;
    private ValueMap<string> _parameters = ValueMap<string>.Empty;
    private volatile bool _isWanted;

    public RouterInstance(IRouterFacts facts, IRouterProcess process, TimeProvider time, Action<string> log)
    {
        (_facts, _process, _time, _log) = (facts, process, time, log);
        _reconciler = new RouterReconciler(facts, process, time, log);
        _ = Task.Run(() => Watch(_end.Token));
    }

    /// <summary>True if the VRRP process exists.</summary>
    public bool IsAlive => _process.IsAlive();

    /// <summary>Updates the resource's configuration.</summary>
    public void Set(ClusterRouter router, ValueMap<string> parameters) => (_router, _parameters) = (router, parameters);

    /// <summary>Checks whether the router can run on this host.</summary>
    public (int Code, string Reason) Validate() =>
        _process.Check(_parameters) is { Length: > 0 } mistake ? (5, mistake) : (Ok, "");

    /// <summary>Starts the VRRP process, or reuses a running one that has the same parameters.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await AcquireLock(cancel);
        if (_process.Check(_parameters) is { Length: > 0 } mistake)
        {
            return (5, mistake);
        }

        if (await _process.GetStatus(cancel) is null || !_process.RunsWith(_parameters))
        {
            if (_process.IsAlive() && await _process.Stop(limit / 3) is { Length: > 0 } left)
            {
                return (OcfExit.Failed, left);
            }

            _reconciler.Reset();
            if (await _process.Start(_parameters, limit * 0.8, cancel) is { Length: > 0 } error)
            {
                return (OcfExit.Failed, error);
            }
        }

        _isWanted = true;
        await _reconciler.Reconcile(_router!, cancel);
        return (Ok, "");
    }

    /// <summary>Stops the VRRP process and waits until its addresses are gone. An active router resigns
    /// first.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await AcquireLock(cancel);
        _isWanted = false;
        var cleanup = _reconciler.Leave(cancel);
        var left = _process.IsAlive() ? await _process.Stop(limit * 0.8) : "";
        await cleanup;
        return left.Length > 0 ? (OcfExit.Failed, left)
            : _process.HoldsAddresses(_parameters) ? await AwaitRelease(limit / 2, cancel)
            : (Ok, "");
    }

    /// <summary>Makes the router active. For class "fenced", the committed intent to promote acts as the grant.
    /// <paramref name="grantNumber"/> is the grant's number, which is the intent's position among all committed
    /// changes.</summary>
    public async Task<(int Code, string Reason)> Promote(ulong grantNumber, TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await AcquireLock(cancel);
        var router = _router!;
        if (_process.Role is null)
        {
            return (OcfExit.NotRunning, "the VRRP process is not running");
        }

        if (router.Class == "fenced")
        {
            if (!_facts.IsFencingEnabled)
            {
                return (OcfExit.Failed, "fencing is disabled, but the agent parameter class = fenced (move the virtual IPs off a lost node only after it is fenced) requires fencing; "
                    + "enable fencing, or set class = free to let VRRP move the virtual IPs without fencing");
            }

            if (grantNumber == 0)
            {
                return (OcfExit.Failed, "the agent did not take the virtual IPs, because the CIB lists no pending promote action for this node, and another node may hold them. "
                    + "This happens if the agent is called by hand, or if the action was canceled. Run 'ha status' to see which node is promoted");
            }
        }

        await _reconciler.Reconcile(router, cancel);
        var order = router.Class == "fenced"
            ? _reconciler.BeginGrant(router, grantNumber)
            : new RouterOrder(RouterOrderKind.Take);
        if (_process.Role != VirtualRouterRole.Active
            && await _process.Send(order, cancel) is { Length: > 0 } error)
        {
            _reconciler.EndGrant();
            return (OcfExit.Failed, error);
        }

        if (await WaitForRole(role => role == VirtualRouterRole.Active, limit / 2, cancel))
        {
            _reconciler.Promoted();
            return (Ok, "");
        }

        var why = $"the virtual router (VRRP) did not become active and is in state {DescribeRole(_process.Role)}";
        if (router.Class == "fenced")
        {
            _reconciler.EndGrant();
            await _process.Send(new RouterOrder(RouterOrderKind.CallBack), cancel);
        }

        return (OcfExit.Failed, why);
    }

    /// <summary>Makes the router resign, so that its successor need not wait for a timeout. For class "fenced",
    /// succeeds only after the kernel no longer has the addresses.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await AcquireLock(cancel);
        var router = _router!;
        _reconciler.EndGrant();
        if (_process.Role is null && !_process.IsAlive())
        {
            return _process.HoldsAddresses(_parameters)
                ? await AwaitRelease(limit / 2, cancel) is (Ok, _)
                    ? (OcfExit.NotRunning, "the VRRP process exited") : (OcfExit.Failed, "the VRRP process exited, but its virtual IPs are still configured on this host")
                : (OcfExit.NotRunning, "the VRRP process exited");
        }

        _reconciler.OnDemote(_process.Role);
        var order = new RouterOrder(
            router.Class == "fenced" ? RouterOrderKind.CallBack : RouterOrderKind.Yield);
        if (await _process.Send(order, cancel) is { Length: > 0 } error)
        {
            return (OcfExit.Failed, error);
        }

        if (!await WaitForRole(role => role is not VirtualRouterRole.Active, limit / 2, cancel))
        {
            return (OcfExit.Failed, "the virtual router (VRRP) did not leave the active role in time, so this node may still hold the virtual IPs");
        }

        return router.Class == "fenced" ? await AwaitRelease(limit / 3, cancel) : (Ok, "");
    }

    /// <summary>Reports the current state. After a daemon restart, adopts the running process and its grant. A process
    /// with outdated parameters is stopped.</summary>
    public async Task<(int Code, string Reason)> Probe(CancellationToken cancel)
    {
        using var turn = await AcquireLock(cancel);
        if (!_process.IsAlive())
        {
            return (OcfExit.NotRunning, "");
        }

        if (await _process.GetStatus(cancel) is not { } status)
        {
            return (OcfExit.Failed, "the VRRP process is not responding");
        }

        if (!_process.RunsWith(_parameters))
        {
            return await _process.Stop(TimeSpan.FromSeconds(5)) is { Length: > 0 } left
                ? (OcfExit.Failed, left) : (OcfExit.NotRunning, "");
        }

        if (!_isWanted)
        {
            _log(status.Role == VirtualRouterRole.Active ? "The ha daemon found the VRRP process already running and manages it again. This node is the VRRP master and keeps the virtual IPs."
                : "The ha daemon found the VRRP process already running and manages it again. This node is not the VRRP master, so the resource is unpromoted here.");
            _reconciler.Adopt(_router!, status);
            _isWanted = true;
        }

        return (status.Role == VirtualRouterRole.Active ? OcfExit.RunningPromoted : Ok, "");
    }

    /// <summary>Runs the recurring monitor. Except for class "fenced", an unexpected role is not a failure, because the
    /// election decides the role and the reconciler reports it.</summary>
    /// <param name="expected">The exit code of the role that the cluster expects.</param>
    public (int Code, string Reason) Monitor(int expected)
    {
        if (_process.Role is not { } role)
        {
            return _process.IsAlive() ? (OcfExit.Failed, "the VRRP process is not responding") : (OcfExit.NotRunning, "the VRRP process exited");
        }

        var isFault = role == VirtualRouterRole.Fault;
        var reason = isFault ? $"the VRRP process is running, but this node cannot hold the virtual IPs; {DescribeFault()}" : "";
        if (_router!.Class != "fenced")
        {
            return expected == OcfExit.RunningPromoted
                ? (isFault ? OcfExit.DegradedPromoted : OcfExit.RunningPromoted, reason)
                : (isFault ? OcfExit.Degraded : Ok, reason);
        }

        return (expected == OcfExit.RunningPromoted, role) switch
        {
            (_, VirtualRouterRole.Active) => (OcfExit.RunningPromoted, ""),
            (true, VirtualRouterRole.Fault) => (OcfExit.DegradedPromoted, reason),
            (true, _) => (Ok, $"the virtual router (VRRP) should be promoted on this node, but runs unpromoted, in state {DescribeRole(role)}"),
            (false, VirtualRouterRole.Fault) => (OcfExit.Degraded, reason),
            _ => (Ok, ""),
        };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.Cancel();
        _process.Dispose();
    }

    private string DescribeFault() => _router!.Tracks.Where(track => track.Weight is null)
        .Select(track => track.ResourceId).FirstOrDefault(id => !_facts.IsActiveHere(id)) is { } missing
        ? $"the tracked resource {missing} does not run on this node"
        : $"the virtual router is in state {DescribeRole(VirtualRouterRole.Fault)}";

    private string DescribeRole(VirtualRouterRole? role) =>
        $"{role?.ToString().ToLowerInvariant() ?? "unknown"}; cause of its last state change: {DescribeCause(_process.Cause)}";

    private string DescribeCause(RoleCause cause) => cause == RoleCause.LinkDown
        ? $"the link of interface {_router!.Router.Interface} is down" : Ha.Vrrp.Notify.RoleChange.JournalText(cause);

    // Polls the kernel until the addresses are gone, instead of trusting the process's report.
    private async Task<(int Code, string Reason)> AwaitRelease(TimeSpan limit, CancellationToken cancel)
    {
        for (var began = _time.GetTimestamp(); _process.HoldsAddresses(_parameters);)
        {
            if (_time.GetElapsedTime(began) > limit)
            {
                return (OcfExit.Failed, "a virtual IP of the virtual router (VRRP) was not removed from this host in time");
            }

            await Task.Delay(s_goneInterval, _time, cancel);
        }

        return (Ok, "");
    }

    private async Task<bool> WaitForRole(Func<VirtualRouterRole?, bool> isSo, TimeSpan limit, CancellationToken cancel)
    {
        for (var began = _time.GetTimestamp(); _time.GetElapsedTime(began) < limit;)
        {
            // Subscribe before checking the role, so that a change in between is not missed.
            var news = _process.NextChange(cancel);
            if (isSo(_process.Role))
            {
                return true;
            }

            await Task.WhenAny(news, Task.Delay(s_waitInterval, _time, cancel));
            cancel.ThrowIfCancellationRequested();
        }

        return isSo(_process.Role);
    }

    private async Task Watch(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                var (change, news) = (_facts.NextChange(end), _process.NextChange(end));
                if (_isWanted && _router is { } router)
                {
                    using var turn = await AcquireLock(end);
                    if (_isWanted)
                    {
                        await _reconciler.Reconcile(router, end);
                    }
                }

                await Task.WhenAny(change, news, Task.Delay(RouterReconciler.ReconcileInterval, _time, end));
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or UnauthorizedAccessException)
            {
                if (e is not OperationCanceledException)
                {
                    _log("The ha daemon cannot exchange state (role, priority and quorum) with the VRRP process, and will retry. "
                        + $"Until that succeeds, the virtual IPs may not follow the cluster's decisions. Error: {SafeText.Of(e.Message)}");
                }
            }
        }
    }

    private async Task<IDisposable> AcquireLock(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        return new LockReleaser(_gate);
    }

    private sealed class LockReleaser(SemaphoreSlim gate) : IDisposable
    {
        public void Dispose() => gate.Release();
    }
}
