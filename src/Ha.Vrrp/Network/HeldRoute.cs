using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>A route or a rule that comes and goes with a virtual router's addresses.</summary>
internal sealed class HeldRoute
{
    private const int NoSuchDevice = 19;
    private const int NoSuchEntry = 2;
    private const int NoSuchRoute = 3;

    private readonly Func<bool, byte[]> _messageOf;
    private byte[] _add;
    private byte[] _remove;

    private HeldRoute(Func<bool, byte[]> messageOf) =>
        (_messageOf, _add, _remove) = (messageOf, messageOf(true), messageOf(false));

    /// <summary>All of a router, in the order in which they come.</summary>
    public static HeldRoute[] AllOf(VirtualRouterSettings settings) =>
    [
        .. settings.Routes.Select(route => new HeldRoute(
            isNew => RouteMessages.Of(route, isNew, RouteTables.NumberOf(route.Table), Netlink.IndexOf))),
        .. settings.Rules.Select(rule => new HeldRoute(isNew => RouteMessages.Of(
            rule, isNew, rule.Priority ?? 0, rule.Table.Length > 0 ? RouteTables.NumberOf(rule.Table) : 0))),
    ];

    /// <summary>Sets it, unless it is there.</summary>
    /// <returns>0, or the kernel's error number.</returns>
    public int Set(NetlinkSocket kernel)
    {
        var error = kernel.Ask(_add);
        if (error == NoSuchDevice)
        {
            // An interface that was made anew has another number.
            (_add, _remove) = (_messageOf(true), _messageOf(false));
            error = kernel.Ask(_add);
        }

        return error == Netlink.Exists ? 0 : error;
    }

    /// <summary>Takes it away, if it is there.</summary>
    /// <returns>0, or the kernel's error number.</returns>
    public int Remove(NetlinkSocket kernel) =>
        kernel.Ask(_remove) is var error && error is NoSuchDevice or NoSuchEntry or NoSuchRoute ? 0 : error;
}
