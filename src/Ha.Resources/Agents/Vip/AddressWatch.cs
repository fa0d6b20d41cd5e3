using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Resources.Agents.Vip;

/// <summary>Hears from the kernel when an address that a resource holds goes, or the link that it is on: a reason to
/// look at the resource.</summary>
/// <param name="happened">Told the resource, on a thread that must not wait.</param>
public sealed class AddressWatch(Action<string> happened) : IDisposable
{
    private readonly EventThread _thread = new("addresses");
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (VrrpAddress Address, int Device)> _held = new(StringComparer.Ordinal);
    private KernelWatch? _kernel;

    /// <summary>Told the addresses that resources hold, whenever they are others.</summary>
    public Action<IReadOnlyCollection<IPAddress>> Holds { get; init; } = _ => { };

    /// <summary>Told an address that a resource has just brought here.</summary>
    public Action<IPAddress> Came { get; init; } = _ => { };

    /// <summary>An operation has ended: a resource with a parameter ip that runs is one that may hold an address.
    /// </summary>
    public void Ends(AgentRequest request, AgentResult result)
    {
        if (!IPAddress.TryParse(request.Parameters.GetValueOrDefault("ip"), out var address))
        {
            return;
        }

        address = VipChecks.WithoutScope(address);
        var isHere = result is { Status: OperationStatus.Done, ExitCode: 0 } && request.Action is "start" or "monitor";
        if (isHere ? Hold(request.ResourceId, address) : Drop(request.ResourceId))
        {
            Holds(Addresses());
            if (isHere && request.Action == "start")
            {
                Came(address);
            }
        }
    }

    /// <summary>Hears nothing any more.</summary>
    public void Dispose()
    {
        _thread.Dispose();
        _kernel?.Dispose();
    }

    // What else has such a parameter opens a port, or greets: it has no address of its own.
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

            _held[resource] = (VrrpAddress.Of(found.Address), found.Device);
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
            return [.. _held.Values.Select(held => held.Address.ToIPAddress())];
        }
    }

    private void Listen()
    {
        if (_kernel is null)
        {
            _kernel = new KernelWatch();
            var descriptor = NativeProcess.Control(_kernel.Descriptor, NativeProcess.DuplicateClosed, 0);
            _thread.Add(descriptor, NativeProcess.PollIn, Hear);
        }
    }

    private void Hear()
    {
        var told = new List<string>();
        lock (_gate)
        {
            while (_kernel!.TryTake(out var notice))
            {
                told.AddRange(_held.Where(pair => IsAbout(notice, pair.Value)).Select(pair => pair.Key));
                told.ForEach(resource => _held.Remove(resource));
            }
        }

        if (told.Count > 0)
        {
            Holds(Addresses());
        }

        told.ForEach(happened);
    }

    private static bool IsAbout(KernelNotice notice, (VrrpAddress Address, int Device) held) => notice.Kind switch
    {
        KernelNoticeKind.Link => notice.Link.Device == held.Device
            && notice.Link is not { IsGone: false, IsUp: true, HasCarrier: true },
        KernelNoticeKind.Address => !notice.Address.IsNew && notice.Address.Device == held.Device
            && notice.Address.Address == held.Address,
        _ => true,
    };
}
