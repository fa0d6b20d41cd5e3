using System.Net;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Simulation.Fakes;

/// <summary>All virtual routers of a simulated cluster and the LAN between them, which has the same partitions as the
/// engine's network. Checks invariant S25: an address of class "fenced" is never on two hosts.</summary>
internal sealed class SimulatedRouters(SimulatedCluster cluster)
{
    private static readonly TimeSpan s_flight = TimeSpan.FromMilliseconds(1);

    private readonly List<SimulatedRouter> _routers = [];
    private long _number;

    /// <summary>For tests only: if true, demoting or stopping a router of class "fenced" reports success but does
    /// nothing.</summary>
    public bool ForgetsRelease { get; set; }

    public TimeSpan Now => cluster.Scheduler.Now;

    public DateTimeOffset WallClock => cluster.Scheduler.WallClock;

    /// <summary>Returns the hosts that currently hold the router's address.</summary>
    public IReadOnlyList<string> Holders(string id) =>
        [.. _routers.Where(router => router.Id == id && router.HoldsAddress).Select(router => router.Host.Name)];

    /// <summary>Returns the running router process for a resource on a host, or null.</summary>
    public SimulatedRouter? Find(SimulatedHost host, string id) =>
        _routers.Find(router => router.Host == host && router.Id == id && router.IsAlive);

    /// <summary>Starts a router process on a host.</summary>
    public void Start(SimulatedHost host, string id, ValueMap<string> parameters)
    {
        _routers.RemoveAll(router => !router.IsAlive);
        var (cluster, errors) = VirtualRouterParameters.Read(id, parameters);
        Must.Hold(errors.IsEmpty);
        var address = VrrpAddress.Of(VirtualAddresses.In(cluster!.Router.Addresses[0].Text).First());
        _routers.Add(new SimulatedRouter(this, host, cluster, new VirtualRouterSettings
        {
            Id = id,
            Vrid = (byte)cluster.Router.Vrid,
            Interface = "eth0",
            Addresses = [new VirtualAddress(address, 24, "", IsAdvertised: true)],
            Advertised = [address],
            Priority = (byte)(RouterTarget.BasePriority - host.Number),
            IntervalNs = cluster.Router.Interval.Ticks * 100,
            Preempt = false,
            Class = cluster.Class == "fenced" ? VipClass.Fenced : VipClass.Free,
        }));
    }

    public VrrpAddress AddressOf(SimulatedHost host) =>
        VrrpAddress.Of(new IPAddress([10, 0, 0, (byte)host.Number]));

    public bool IsFrozen(SimulatedHost host) => cluster.Network.IsFrozen(host.Number);

    public void After(TimeSpan delay, Action act) => cluster.Scheduler.After(delay, act);

    public void Record(string host, string text) => cluster.Record(host, text);

    public long NextNumber() => ++_number;

    /// <summary>Delivers an advertisement to every reachable peer of the same virtual router.</summary>
    public void Multicast(SimulatedRouter from, VrrpAdvert advert)
    {
        var source = AddressOf(from.Host);
        foreach (var other in _routers.Where(other => other != from && other.Id == from.Id && other.IsAlive).ToList())
        {
            if (cluster.Network.CanReceive(other.Host.Number, from.Host.Number))
            {
                After(s_flight, () => other.OnAdvert(advert, source));
            }
        }
    }

    /// <summary>Called when a router installs its address. Reports a violation if a fenced address is also on another
    /// host.</summary>
    public void Installed(SimulatedRouter router)
    {
        var holders = Holders(router.Id).Append(router.Host.Name).Distinct(StringComparer.Ordinal).ToList();
        cluster.Evaluated("S25", router.IsFenced);
        if (router.IsFenced && holders.Count > 1)
        {
            cluster.Violate($"S25: the fenced address of {router.Id} is on {string.Join(" and ", holders)}");
        }
    }

    public void Propose(SimulatedHost host, CibChange change, TimeSpan deadline, Action<bool> answered) =>
        cluster.Submit(host, new ReplicaMessage.Propose(
            $"{host.Name}-{host.Incarnation}-router-{NextNumber()}", host.Name, change, deadline),
            outcome => answered(outcome is ChangeOutcome.Ok));
}
