using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>What the actor of the membership is told.</summary>
internal abstract record MemberMessage
{
    private MemberMessage()
    {
    }

    /// <summary>Another program says where it belongs.</summary>
    public sealed record Heard(Belonging Belonging) : MemberMessage;

    /// <summary>A program is gone.</summary>
    public sealed record Ended(LinkMember Program) : MemberMessage;

    /// <summary>The nodes of the cluster.</summary>
    public sealed record Nodes(ValueList<uint> Numbers) : MemberMessage;

    /// <summary>Time to look.</summary>
    internal sealed record Look : MemberMessage;
}

/// <summary>Where the membership of a program is told.</summary>
internal interface IMemberEvents
{
    /// <summary>These programs are members, as this one knows.</summary>
    void OnMembers(ValueList<LinkMember> members);

    /// <summary>This program belongs there: the others want to know.</summary>
    void Say(Belonging belonging);

    /// <summary>Nothing leads on from here but another start.</summary>
    void BeginAnew();
}

/// <summary>Has Akka.Cluster join, and tells who its members are. It never says that somebody is lost: greetings do,
/// and sooner.</summary>
internal sealed class MemberActor : UntypedActor, IWithTimers
{
    // Until all are in, and then.
    private static readonly TimeSpan s_busy = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(1);

    // A join that was not answered is tried again, maybe with somebody else.
    private static readonly TimeSpan s_joinTimeout = TimeSpan.FromSeconds(1);

    // Who let somebody in tells the others within half a second. When it ends before, nobody else can: Akka believes
    // only members that it knows.
    private static readonly TimeSpan s_newsTimeout = TimeSpan.FromSeconds(3);

    private readonly SortedDictionary<uint, Belonging> _others = [];
    private readonly MemberName _self;
    private readonly IMemberEvents _events;
    private readonly Cluster _cluster;
    private ValueList<uint> _nodes;
    private ValueList<LinkMember> _members = [];
    private Belonging? _asked;
    private TimeSpan _askedAt;
    private MemberName? _founder;
    private TimeSpan _saidAt;
    private TimeSpan? _missesSince;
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

    private Belonging Own => new(_self, _founder);

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Say();
        Wake(s_busy);
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MemberMessage.Heard heard:
                var isNew = !_others.TryGetValue(heard.Belonging.Name.Program.NodeId, out var before)
                    || before.Name != heard.Belonging.Name;
                _others[heard.Belonging.Name.Program.NodeId] = heard.Belonging;
                if (isNew)
                {
                    // It may not have heard of this one yet.
                    Say();
                }

                break;
            case MemberMessage.Ended ended:
                if (_others.GetValueOrDefault(ended.Program.NodeId)?.Name.Program == ended.Program)
                {
                    _others.Remove(ended.Program.NodeId);
                }

                break;
            case MemberMessage.Nodes nodes:
                _nodes = nodes.Numbers;
                _others.Keys.Where(node => !_nodes.Contains(node)).ToList().ForEach(node => _others.Remove(node));
                break;
            case ThisActorSystemQuarantinedEvent:
                BeginAnew();
                return;
            case MemberMessage.Look or ClusterEvent.IMemberEvent:
                break;
            default:
                Unhandled(message);
                return;
        }

        Look();
    }

    private void Look()
    {
        if (_isOver)
        {
            return;
        }

        var state = _cluster.State;
        var isIn = state.Members.Any(member => member.UniqueAddress == _cluster.SelfUniqueAddress && IsIn(member));
        if (_cluster.IsTerminated || (_founder is not null && !isIn))
        {
            // The others believed that this program was gone.
            BeginAnew();
            return;
        }

        var before = _founder;
        _founder ??= isIn ? _asked?.Founder : null;
        Clear(state);
        Tell(state);
        _missesSince = JoinChecks.Misses(Own, _others.Values, _members) ? _missesSince ?? Now : null;
        if (Now - _missesSince > s_newsTimeout)
        {
            BeginAnew();
            return;
        }

        Join();
        if (_founder != before || (_members.Count < _nodes.Count && Now - _saidAt >= s_calm))
        {
            Say();
        }

        Wake(_members.Count == _nodes.Count ? s_calm : s_busy);
    }

    private static bool IsIn(Member member) =>
        member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    private void Say()
    {
        _saidAt = Now;
        _events.Say(Own);
    }

    private void Join()
    {
        if (_asked is not null && _founder is null && Now - _askedAt < s_joinTimeout)
        {
            return;
        }

        var (step, whom) = JoinChecks.Choose(Own, _others.Values);
        switch (step)
        {
            case JoinStep.Found:
                whom = new Belonging(_self, _self);
                break;
            case JoinStep.BeginAnew:
                BeginAnew();
                return;
            case JoinStep.Wait:
                return;
        }

        (_asked, _askedAt) = (whom, Now);
        _cluster.Join(whom!.Name.AddressBy(_cluster.SelfAddress.Protocol));
    }

    // Members that are no more would keep Akka waiting for their agreement.
    private void Clear(ClusterEvent.CurrentClusterState state)
    {
        foreach (var member in state.Members.Where(IsIn))
        {
            if (MemberName.Of(member.Address) is { } name && JoinChecks.IsOver(name, Own, _others.Values, _nodes))
            {
                _cluster.Down(member.Address);
            }
        }
    }

    private void Tell(ClusterEvent.CurrentClusterState state)
    {
        var members = state.Members.Where(IsIn)
            .Select(member => MemberName.Of(member.Address)?.Program).OfType<LinkMember>().Distinct().Order()
            .ToValueList();
        if (members != _members)
        {
            _members = members;
            _events.OnMembers(members);
        }
    }

    private void BeginAnew()
    {
        if (!_isOver)
        {
            _isOver = true;
            _events.BeginAnew();
        }
    }

    private void Wake(TimeSpan delay) =>
        Timers.After(nameof(MemberMessage.Look), new MemberMessage.Look(), delay);
}
