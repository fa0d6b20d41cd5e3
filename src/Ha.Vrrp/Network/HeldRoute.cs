using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>A route or policy routing rule that is installed and removed together with a virtual router's
/// addresses.</summary>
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

    /// <summary>Returns a router's routes and then its rules, in installation order.</summary>
    public static HeldRoute[] AllOf(VirtualRouterSettings settings) =>
    [
        .. settings.Routes.Select(route => new HeldRoute(
            isNew => RouteMessages.Of(route, isNew, RouteTables.NumberOf(route.Table), Netlink.IndexOf))),
        .. settings.Rules.Select(rule => new HeldRoute(isNew => RouteMessages.Of(
            rule, isNew, rule.Priority ?? 0, rule.Table.Length > 0 ? RouteTables.NumberOf(rule.Table) : 0))),
    ];

    /// <summary>Installs the route or rule unless it already exists.</summary>
    /// <returns>0, or the errno.</returns>
    public int Set(NetlinkSocket kernel)
    {
        var error = kernel.Request(_add);
        if (error == NoSuchDevice)
        {
            // The interface may have been recreated with a new index, so rebuild the messages and retry.
            (_add, _remove) = (_messageOf(true), _messageOf(false));
            error = kernel.Request(_add);
        }

        return error == Netlink.Exists ? 0 : error;
    }

    /// <summary>Removes the route or rule if it exists.</summary>
    /// <returns>0, or the errno.</returns>
    public int Remove(NetlinkSocket kernel) =>
        kernel.Request(_remove) is var error && error is NoSuchDevice or NoSuchEntry or NoSuchRoute ? 0 : error;
}
