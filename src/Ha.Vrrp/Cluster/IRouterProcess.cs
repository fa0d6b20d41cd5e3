using Ha.InformationBase.Model;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>The real-time process of one resource: what it can be asked. It goes on when nobody asks.</summary>
public interface IRouterProcess : IDisposable
{
    /// <summary>What it is, as it last said by itself; null while nobody is heard.</summary>
    VirtualRouterRole? Role { get; }

    /// <summary>Why it became that.</summary>
    RoleCause Cause { get; }

    /// <summary>Looks on this host whether a router could run.</summary>
    /// <returns>What stands against it; empty for nothing.</returns>
    string Check(ValueMap<string> parameters);

    /// <summary>Starts it, and waits until it answers.</summary>
    /// <returns>Empty, or why it does not.</returns>
    Task<string> Begin(ValueMap<string> parameters, TimeSpan limit, CancellationToken cancel);

    /// <summary>Ends it: it resigns, and its addresses go. One that does not end is killed, and its addresses waited
    /// for.</summary>
    /// <returns>Empty, or what is left.</returns>
    Task<string> End(TimeSpan limit);

    /// <summary>It runs with these parameters.</summary>
    bool RunsWith(ValueMap<string> parameters);

    /// <summary>True while there is a process, whether it answers or not.</summary>
    bool IsAlive();

    /// <summary>True while an address of its parameters is set on this host.</summary>
    bool HoldsAddresses(ValueMap<string> parameters);

    /// <summary>What it is now; null where it does not answer.</summary>
    Task<RouterLook?> Look(CancellationToken cancel);

    /// <summary>Asks for something.</summary>
    /// <returns>Empty, or why it is not done.</returns>
    Task<string> Ask(RouterOrder order, CancellationToken cancel);

    /// <summary>Completes when its role changes, or it comes or goes.</summary>
    Task NextNews(CancellationToken cancel);
}

/// <summary>What a real-time process says of itself.</summary>
/// <param name="Role">Active where all of its routers are; Fault where one is.</param>
/// <param name="HoldsAddresses">An address is set.</param>
/// <param name="Epoch">The newest grant that it had.</param>
/// <param name="GrantLeft">How long its grant holds; zero for none.</param>
/// <param name="Activations">How often it became active.</param>
/// <param name="ActivePeer">The active router that it heard last; empty for none.</param>
/// <param name="Source">Where its adverts come from; empty for nowhere.</param>
public sealed record RouterLook(
    VirtualRouterRole Role, bool HoldsAddresses, ulong Epoch, TimeSpan GrantLeft, long Activations, string ActivePeer,
    string Source);

/// <summary>What a real-time process can be asked for.</summary>
public enum RouterOrderKind
{
    /// <summary>Give the addresses up, for a planned move.</summary>
    Yield,

    /// <summary>Take them.</summary>
    Take,

    /// <summary>A grant: Epoch, Length.</summary>
    Grant,

    /// <summary>The grant is over.</summary>
    CallBack,

    /// <summary>IsOn: the resource that it is bound to is active here.</summary>
    Bound,

    /// <summary>IsOn: the partition has quorum.</summary>
    Quorum,

    /// <summary>Number: place among the candidates.</summary>
    Rank,

    /// <summary>Number: resources that are missed; Weight: what is added to the priority.</summary>
    Track,
}

/// <summary>One order.</summary>
public readonly record struct RouterOrder(
    RouterOrderKind Kind, bool IsOn = true, ulong Epoch = 0, TimeSpan Length = default, int Number = 0, int Weight = 0);
