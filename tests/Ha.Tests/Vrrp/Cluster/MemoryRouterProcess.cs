using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>A real-time process in memory: it obeys as the machine of virtual routers would, without a LAN.</summary>
internal sealed class MemoryRouterProcess : IRouterProcess
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ValueMap<string>? _parameters;
    private bool _isHolding;
    private bool _hasQuorum = true;

    public VirtualRouterRole? Role { get; private set; }

    public RoleCause Cause { get; private set; }

    public ulong Epoch { get; private set; }

    /// <summary>The kernel does not let go of the addresses.</summary>
    public volatile bool KeepsAddresses;

    public ConcurrentQueue<RouterOrder> Orders { get; } = new();

    public string Check(ValueMap<string> parameters) => "";

    public Task<string> Start(ValueMap<string> parameters, TimeSpan limit, CancellationToken cancel)
    {
        _parameters = parameters;
        Become(VirtualRouterRole.Backup, RoleCause.Started);
        return Task.FromResult("");
    }

    public Task<string> Stop(TimeSpan limit)
    {
        Die();
        _isHolding = false;
        return Task.FromResult("");
    }

    public bool RunsWith(ValueMap<string> parameters) => _parameters is { } own && own.Equals(parameters);

    public bool IsAlive() => Role is not null;

    public bool HoldsAddresses(ValueMap<string> parameters) => _isHolding || KeepsAddresses;

    public Task<RouterStatus?> GetStatus(CancellationToken cancel) => Task.FromResult(
        Role is { } role ? new RouterStatus(role, _isHolding, Epoch, TimeSpan.Zero, 0, "", "192.0.2.11") : null);

    public Task<string> Send(RouterOrder order, CancellationToken cancel)
    {
        switch (order.Kind)
        {
            case RouterOrderKind.Take:
                Become(VirtualRouterRole.Active, RoleCause.TakeoverOrdered);
                break;
            case RouterOrderKind.Grant when _hasQuorum && order.GrantNumber > Epoch:
                Epoch = order.GrantNumber;
                Become(VirtualRouterRole.Active, RoleCause.Granted);
                break;
            case RouterOrderKind.Yield or RouterOrderKind.CallBack when Role == VirtualRouterRole.Active:
                Become(VirtualRouterRole.Backup, RoleCause.YieldOrdered);
                break;
            case RouterOrderKind.Quorum:
                _hasQuorum = order.IsOn;
                if (!order.IsOn && Role == VirtualRouterRole.Active)
                {
                    Become(VirtualRouterRole.Backup, RoleCause.QuorumLost);
                }

                break;
        }

        Orders.Enqueue(order);
        return Task.FromResult("");
    }

    public Task NextChange(CancellationToken cancel) => Volatile.Read(ref _news).Task.WaitAsync(cancel);

    public void Become(VirtualRouterRole role, RoleCause cause)
    {
        (Role, Cause, _isHolding) = (role, cause, role == VirtualRouterRole.Active);
        Raise(ref _news);
    }

    public void Die()
    {
        Role = null;
        Raise(ref _news);
    }

    public void Dispose()
    {
        // It outlives the program.
    }

    private void Raise(ref TaskCompletionSource what)
    {
        TaskCompletionSource before;
        lock (_gate)
        {
            (before, what) = (what, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        before.TrySetResult();
    }
}
