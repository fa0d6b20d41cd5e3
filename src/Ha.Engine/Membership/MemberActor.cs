using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>A message to <see cref="MemberActor"/>.</summary>
internal closed record MemberMessage
{
    /// <summary>A peer announced its join status.</summary>
    public sealed record StatusReceived(JoinStatus Status) : MemberMessage;

    /// <summary>The last connection with a peer's daemon has ended.</summary>
    public sealed record Ended(LinkMember Daemon) : MemberMessage;

    /// <summary>The IDs of the configured nodes have changed.</summary>
    public sealed record Nodes(ValueList<uint> Numbers) : MemberMessage;

    /// <summary>A periodic tick on which the actor rechecks its membership and retries joining.</summary>
    internal sealed record ReconcileTick : MemberMessage;
}

/// <summary>The callbacks through which <see cref="MemberActor"/> reports to its owner.</summary>
internal interface IMemberEvents
{
    /// <summary>Reports the current members, as this daemon sees them.</summary>
    void OnMembers(ValueList<LinkMember> members);

    /// <summary>Broadcasts this daemon's join status to its peers.</summary>
    void Announce(JoinStatus status);

    /// <summary>Restarts the membership's actor system, because the current one cannot join.</summary>
    void Restart();
}

/// <summary>Joins Akka.Cluster and reports its members. It does not detect failures; the engine's heartbeats do that
/// faster.</summary>
internal sealed class MemberActor : UntypedActor, IWithTimers
{
    // The tick interval until all nodes are members. The idle interval applies afterward.
    private static readonly TimeSpan s_joiningInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_idleInterval = TimeSpan.FromSeconds(1);

    // The tick interval while no timeout is running. Every change of the membership arrives as a message.
    private static readonly TimeSpan s_settledInterval = TimeSpan.FromSeconds(10);

    // The time after which an unanswered join is retried, possibly through another peer.
    private static readonly TimeSpan s_joinTimeout = TimeSpan.FromSeconds(1);

    // How long a peer that claims to be in this Akka cluster may be missing from the local member list. After that,
    // this daemon restarts its membership. The member that admitted the peer normally gossips the join within half a
    // second. If that member exits first, this daemon never learns of the join, because Akka accepts gossip only from
    // known members.
    private static readonly TimeSpan s_gossipTimeout = TimeSpan.FromSeconds(3);

    private readonly SortedDictionary<uint, JoinStatus> _others = [];
    private readonly MemberName _self;
    private readonly IMemberEvents _events;
    private readonly Cluster _cluster;
    private readonly TimeSpan _startedAt = Now;
    private ValueList<uint> _nodes;
    private ValueList<LinkMember> _members = [];
    private JoinStatus? _asked;
    private TimeSpan _queriedAt;
    private MemberName? _founder;
    private TimeSpan _announcedAt;
    private TimeSpan? _missesSince;
    private bool _isAnnouncementDue;
    private bool _isOver;

    public MemberActor(MemberName self, ValueList<uint> nodes, IMemberEvents events)
    {
        _self = self;
        _nodes = nodes;
        _events = events;
        _cluster = Cluster.Get(Context.System);
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private JoinStatus Own => new(_self, _founder);

    private double Factor => EngineTiming.SizeFactor(_nodes.Count);

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Announce();
        Wake(s_joiningInterval);
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MemberMessage.StatusReceived received:
                var before = _others.GetValueOrDefault(received.Status.Name.Daemon.NodeId);
                _others[received.Status.Name.Daemon.NodeId] = received.Status;

                // A new peer may not have this daemon's status yet.
                _isAnnouncementDue |= before?.Name != received.Status.Name;
                if (Factor > 1 && _members.Count < _nodes.Count)
                {
                    // The next tick handles all the statuses that a large cluster sends while it starts.
                    return;
                }

                break;
            case MemberMessage.Ended ended:
                if (_others.GetValueOrDefault(ended.Daemon.NodeId)?.Name.Daemon == ended.Daemon)
                {
                    _others.Remove(ended.Daemon.NodeId);
                }

                break;
            case MemberMessage.Nodes nodes:
                _nodes = nodes.Numbers;
                _others.Keys.Where(node => !_nodes.Contains(node)).ToList().ForEach(node => _others.Remove(node));
                break;
            case ThisActorSystemQuarantinedEvent:
                Restart();
                return;
            case MemberMessage.ReconcileTick or ClusterEvent.IMemberEvent:
                break;
            default:
                Unhandled(message);
                return;
        }

        Reconcile();
    }

    private void Reconcile()
    {
        if (_isOver)
        {
            return;
        }

        var state = _cluster.State;
        var isIn = state.Members.Any(member => member.UniqueAddress == _cluster.SelfUniqueAddress && IsIn(member));
        if (_cluster.IsTerminated || (_founder is not null && !isIn))
        {
            // The other members removed this daemon from the Akka cluster.
            Restart();
            return;
        }

        var before = _founder;
        _founder ??= isIn ? _asked?.Founder : null;
        DownStaleMembers(state);
        var known = _members;
        PublishMembers(state);

        // Gossip that still brings news is working, and it needs more rounds in a larger cluster.
        _missesSince = !JoinChecks.HasUnknownMember(Own, _others.Values, _members) ? null
            : known != _members ? Now : _missesSince ?? Now;
        if (Now - _missesSince > s_gossipTimeout * Math.Max(1, _nodes.Count / 3) * Factor)
        {
            Restart();
            return;
        }

        Join();
        if (_founder != before || _isAnnouncementDue
            || (_members.Count < _nodes.Count && Now - _announcedAt >= s_idleInterval * Factor * Factor))
        {
            Announce();
        }

        Wake(IntervalFor(state));
    }

    private TimeSpan IntervalFor(ClusterEvent.CurrentClusterState state)
    {
        if (_members.Count != _nodes.Count)
        {
            // In a small cluster, the first peer's status is handled when it arrives.
            return _others.Count == 0 && Factor == 1 ? s_idleInterval : s_joiningInterval * Factor * Factor;
        }

        var isSettled = _missesSince is null && state.Members.Count == _nodes.Count
            && _others.Values.All(other => other.Founder == _founder);
        return isSettled ? s_settledInterval : s_idleInterval;
    }

    private static bool IsIn(Member member) =>
        member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    private void Announce()
    {
        (_announcedAt, _isAnnouncementDue) = (Now, false);
        _events.Announce(Own);
    }

    private void Join()
    {
        if (_asked is not null && _founder is null && Now - _queriedAt < s_joinTimeout * Factor * Factor)
        {
            return;
        }

        var (step, whom) = JoinChecks.Choose(Own, _others.Values);
        switch (step)
        {
            // Every surplus Akka cluster costs its members a restart, so a large cluster waits for its lowest node.
            case JoinStep.Found when Factor > 1 && _nodes.Min() != _self.Daemon.NodeId
                && Now - _startedAt < s_joinTimeout * Factor * Factor:
                return;
            case JoinStep.Found:
                whom = new JoinStatus(_self, _self);
                break;
            case JoinStep.BeginAnew:
                Restart();
                return;
            case JoinStep.Wait:
                return;
        }

        (_asked, _queriedAt) = (whom, Now);
        _cluster.Join(whom!.Name.AddressBy(_cluster.SelfAddress.Protocol));
    }

    // Downs stale members. Otherwise Akka would wait for them forever to reach gossip convergence.
    private void DownStaleMembers(ClusterEvent.CurrentClusterState state)
    {
        foreach (var member in state.Members.Where(IsIn))
        {
            if (MemberName.Of(member.Address) is { } name && JoinChecks.IsStale(name, Own, _others.Values, _nodes))
            {
                _cluster.Down(member.Address);
            }
        }
    }

    private void PublishMembers(ClusterEvent.CurrentClusterState state)
    {
        var members = state.Members.Where(IsIn)
            .Select(member => MemberName.Of(member.Address)?.Daemon).OfType<LinkMember>().Distinct().Order()
            .ToValueList();
        if (members != _members)
        {
            _members = members;
            _events.OnMembers(members);
        }
    }

    private void Restart()
    {
        if (!_isOver)
        {
            _isOver = true;
            _events.Restart();
        }
    }

    private void Wake(TimeSpan delay) =>
        Timers.After(nameof(MemberMessage.ReconcileTick), new MemberMessage.ReconcileTick(), delay);
}
