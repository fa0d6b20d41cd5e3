using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Resources.Agents.Vip;

/// <summary>Detects through netlink when an IP address held by a resource is removed or its link goes down, so that a
/// monitor runs immediately.</summary>
/// <param name="happened">Called with the resource's ID. It must not block.</param>
public sealed class AddressWatch(Action<string> happened) : IDisposable
{
    private readonly EventThread _thread = new("addresses");
    private readonly Lock _gate = new();
    private readonly Dictionary<string, HeldAddress> _held = new(StringComparer.Ordinal);
    private KernelWatch? _kernel;

    /// <summary>Called with all addresses that resources hold on this node, whenever that set changes.</summary>
    public Action<IReadOnlyCollection<IPAddress>> OnAddressesChanged { get; init; } = _ => { };

    /// <summary>Called with an address that a resource has just added to this node by starting.</summary>
    public Action<IPAddress> OnAddressAdded { get; init; } = _ => { };

    /// <summary>Updates the watched addresses after an operation has ended. Any running resource with an <c>ip</c>
    /// parameter may hold that address.</summary>
    public void AfterOperation(AgentRequest request, AgentResult result)
    {
        if (VipParameters.AddressIn(request.Parameters) is not { } address)
        {
            return;
        }

        address = VipChecks.WithoutScope(address);
        var isHere = result is { Status: OperationStatus.Done, ExitCode: 0 } && request.Action is OperationName.Start
            or OperationName.Monitor;
        if (isHere ? Hold(request.ResourceId, address) : Drop(request.ResourceId))
        {
            OnAddressesChanged(Addresses());
            if (isHere && request.Action == OperationName.Start)
            {
                OnAddressAdded(address);
            }
        }
    }

    /// <summary>Stops watching and closes the netlink socket.</summary>
    public void Dispose()
    {
        _thread.Dispose();
        _kernel?.Dispose();
    }

    // Watches the address only if it is assigned on this host. Other agents with an ip parameter, such as those that
    // unblock a port or send ARP, hold no address.
    private bool Hold(string resource, IPAddress address)
    {
        lock (_gate)
        {
            Listen();
            if (_held.ContainsKey(resource)
                || Netlink.List(out _).FirstOrDefault(one => one.Address.Equals(address)) is not { } found)
            {
                return false;
            }

            _held[resource] = new HeldAddress(found.Address, found.Device);
            return true;
        }
    }

    private bool Drop(string resource)
    {
        lock (_gate)
        {
            return _held.Remove(resource);
        }
    }

    private IReadOnlyCollection<IPAddress> Addresses()
    {
        lock (_gate)
        {
            return [.. _held.Values.Select(held => held.Address)];
        }
    }

    private void Listen()
    {
        if (_kernel is null)
        {
            _kernel = new KernelWatch();
            var descriptor = Libc.fcntl(_kernel.Descriptor, NativeProcess.DuplicateCloseOnExec, 0);
            _thread.Add(descriptor, NativeProcess.PollIn, OnNetlinkEvent);
        }
    }

    private void OnNetlinkEvent()
    {
        var affected = new List<string>();
        lock (_gate)
        {
            while (_kernel!.TryTake(out var notice))
            {
                affected.AddRange(_held.Where(pair => IsAbout(notice, pair.Value)).Select(pair => pair.Key));
                affected.ForEach(resource => _held.Remove(resource));
            }
        }

        if (affected.Count > 0)
        {
            OnAddressesChanged(Addresses());
        }

        affected.ForEach(happened);
    }

    private static bool IsAbout(KernelNotice notice, HeldAddress held) => notice.Kind switch
    {
        KernelNoticeKind.Link => notice.Link.Device == held.Device
            && notice.Link is not { IsGone: false, IsUp: true, HasCarrier: true },
        KernelNoticeKind.Address => !notice.Address.IsNew && notice.Address.Device == held.Device
            && notice.Address.Address == VrrpAddress.Of(held.Address),
        _ => true,
    };

    // A class, because collections of such a struct would be compiled during the first failover.
    private sealed record HeldAddress(IPAddress Address, int Device);
}
