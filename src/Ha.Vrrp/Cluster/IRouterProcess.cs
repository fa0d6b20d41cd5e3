using Ha.InformationBase.Model;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>The daemon's handle to the real-time VRRP process of one virtual router resource. The process keeps running
/// without the daemon.</summary>
public interface IRouterProcess : IDisposable
{
    /// <summary>The role that the process last reported; null while there is no connection to it.</summary>
    VirtualRouterRole? Role { get; }

    /// <summary>The reason for the last role change.</summary>
    RoleCause Cause { get; }

    /// <summary>Checks whether a router with these parameters can run on this host.</summary>
    /// <returns>The problem, or empty if there is none.</returns>
    string Check(ValueMap<string> parameters);

    /// <summary>Starts the process and waits until it responds.</summary>
    /// <returns>An error message, or empty on success.</returns>
    Task<string> Start(ValueMap<string> parameters, TimeSpan limit, CancellationToken cancel);

    /// <summary>Stops the process, which resigns and removes its addresses. If it does not exit, kills it and waits for
    /// the addresses to expire.</summary>
    /// <returns>An error message, or empty on success.</returns>
    Task<string> Stop(TimeSpan limit);

    /// <summary>Returns true if the process was started with these parameters.</summary>
    bool RunsWith(ValueMap<string> parameters);

    /// <summary>Returns true if the process exists, even if it does not respond.</summary>
    bool IsAlive();

    /// <summary>Returns true if any address in the parameters is configured on this host.</summary>
    bool HoldsAddresses(ValueMap<string> parameters);

    /// <summary>Queries the process's status. Returns null if it does not respond.</summary>
    Task<RouterStatus?> GetStatus(CancellationToken cancel);

    /// <summary>Sends a command to the VRRP process.</summary>
    /// <returns>An error message, or empty on success.</returns>
    Task<string> Send(RouterOrder order, CancellationToken cancel);

    /// <summary>Returns a task that completes when the role changes or the VRRP process connects or
    /// disconnects.</summary>
    Task NextChange(CancellationToken cancel);
}

/// <summary>The status that a VRRP process reports.</summary>
/// <param name="Role">Active if all its routers are active; Fault if any has a fault.</param>
/// <param name="HoldsAddresses">True if any of its addresses is installed.</param>
/// <param name="GrantNumber">The number of the newest grant that it has received.</param>
/// <param name="GrantLeft">The time until its grant expires; zero if it has none.</param>
/// <param name="Activations">The number of times that it has become active.</param>
/// <param name="ActivePeer">The address of the active router that it saw last; empty for none.</param>
/// <param name="Source">The source address of its advertisements; empty for none.</param>
public sealed record RouterStatus(
    VirtualRouterRole Role, bool HoldsAddresses, ulong GrantNumber, TimeSpan GrantLeft, long Activations,
    string ActivePeer,
    string Source);

/// <summary>The commands that the daemon can send to a VRRP process. Each member names the properties of
/// <see cref="RouterOrder"/> that it uses.</summary>
public enum RouterOrderKind
{
    /// <summary>Give up the addresses, for a planned move.</summary>
    Yield,

    /// <summary>Become active, for a planned move.</summary>
    Take,

    /// <summary>Issue or renew a grant. <see cref="RouterOrder.GrantNumber"/> is the grant's number, and
    /// <see cref="RouterOrder.Length"/> is how long it stays valid.</summary>
    Grant,

    /// <summary>Revoke the grant.</summary>
    CallBack,

    /// <summary>Report whether the resource that the router is bound to is active on this node, in
    /// <see cref="RouterOrder.IsOn"/>.</summary>
    Bound,

    /// <summary>Report whether this partition has quorum, in <see cref="RouterOrder.IsOn"/>.</summary>
    Quorum,

    /// <summary>Set this node's rank, in <see cref="RouterOrder.Number"/>. The rank is its position in the order in
    /// which nodes take over, starting at 1.</summary>
    Rank,

    /// <summary>Report the state of the tracked resources. <see cref="RouterOrder.Number"/> is the count of required
    /// resources that are not running. <see cref="RouterOrder.Weight"/> is added to the VRRP priority.</summary>
    Track,
}

/// <summary>A command from the daemon to a VRRP process. <see cref="RouterOrderKind"/> documents which properties each
/// kind uses.</summary>
public readonly record struct RouterOrder(
    RouterOrderKind Kind, bool IsOn = true, ulong GrantNumber = 0, TimeSpan Length = default, int Number = 0,
    int Weight = 0);
