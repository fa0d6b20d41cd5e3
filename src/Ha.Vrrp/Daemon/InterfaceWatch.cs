using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Daemon;

/// <summary>Detects that running routers still refer to a device that was deleted, and that a reload would repair
/// them.</summary>
internal sealed class InterfaceWatch(ResolvedVrrpConfig running)
{
    // The VRRP process creates the virtual MAC devices, so they may not exist during the first calls.
    private const int CallsUntilCreated = 10;

    private readonly Dictionary<string, int> _indexes =
        running.InterfaceNames.ToDictionary(name => name, Netlink.IndexOf);

    // How many more calls may find each virtual MAC device missing.
    private readonly Dictionary<string, int> _callsLeft = new(StringComparer.Ordinal);

    /// <summary>Returns the routers with an interface that was re-created or a virtual MAC device that was
    /// deleted.</summary>
    public List<string> OutdatedRouters() =>
        [.. running.Routers.Where(IsOutdated).Select(router => router.Source.Id)];

    /// <summary>Returns an interface's addresses, or null if it does not exist. An interface that the running routers
    /// use counts as existing: they continue without the device of an address or route, unless they track it.</summary>
    public IReadOnlyList<InterfaceAddress>? AddressesOf(string name) => InterfaceAddresses.Of(name)
        ?? (_indexes.ContainsKey(name) || running.Routers.SelectMany(router => router.Settings.Routes)
            .SelectMany(route => route.Hops).Any(hop => hop.Device == name) ? [] : null);

    private bool IsOutdated(ResolvedRouter router)
    {
        var settings = router.Settings;
        if (settings is { UsesVirtualMac: true, IsOwner: false })
        {
            var name = VirtualDevice.NameOf(settings, _indexes[settings.Interface]);
            var exists = Netlink.IndexOf(name) != 0;
            _callsLeft[name] = exists ? 0 : _callsLeft.GetValueOrDefault(name, CallsUntilCreated) - 1;
            if (_callsLeft[name] < 0)
            {
                return true;
            }
        }

        return settings.Addresses.Select(address => address.Interface).Prepend(settings.Interface)
            .Any(name => name.Length > 0 && LinkDevice.Find(name) is { } device && device.Index != _indexes[name]);
    }
}
