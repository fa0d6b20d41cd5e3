using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>How patient an engine is.</summary>
/// <param name="HelloInterval">How often it says hello.</param>
/// <param name="LostAfter">Who was silent for so long is gone: several hellos.</param>
public sealed record ViewConfig(TimeSpan HelloInterval, TimeSpan LostAfter)
{
    /// <summary>How long a leader waits for the others to see what it sees. All hear the last word of a lost host
    /// within one hello of each other; after this time they do see different things, as where one cable is
    /// broken.</summary>
    public TimeSpan Agreement => HelloInterval * 1.5;

    /// <summary>Who is silent for so long is asked whether its host is alive: the answer is there before it counts as
    /// lost.</summary>
    public TimeSpan SilentAfter => LostAfter / 2;

    /// <summary>A program that stands still for so long takes its host with it: for all that anybody can tell, whatever
    /// else runs there stands still, too. One that was ended comes back by itself, and has longer.</summary>
    public TimeSpan StalledAfter => LostAfter * 5;

    /// <summary>Views that mend a loss are at least so far apart: a bad wire must not keep everybody busy.</summary>
    public TimeSpan MendInterval => HelloInterval / 2;
}

/// <summary>What an engine knows.</summary>
public sealed record ViewState
{
    /// <summary>This program.</summary>
    public required LinkMember Self { get; init; }

    /// <summary>The configured nodes.</summary>
    public required ValueList<LinkNode> Nodes { get; init; }

    /// <summary>When it started.</summary>
    public required TimeSpan StartedAt { get; init; }

    /// <summary>Programs that are members of the cluster: no other one is in a view.</summary>
    public ValueList<LinkMember> Members { get; init; } = [];

    /// <summary>The last hello of each node, while it counts; also of programs that are no members.</summary>
    public ImmutableSortedDictionary<uint, Peer> Peers { get; init; } = ImmutableSortedDictionary<uint, Peer>.Empty;

    /// <summary>When the kernel of a host last answered, for hosts without a program that is heard.</summary>
    public ImmutableSortedDictionary<uint, TimeSpan> Alive { get; init; } =
        ImmutableSortedDictionary<uint, TimeSpan>.Empty;

    /// <summary>When programs were last heard that say nothing any more, and were not ended.</summary>
    public ImmutableSortedDictionary<uint, TimeSpan> Stalled { get; init; } =
        ImmutableSortedDictionary<uint, TimeSpan>.Empty;

    /// <summary>Who hears this program and is heard, itself among them.</summary>
    public ValueList<LinkMember> Mutual { get; init; } = [];

    /// <summary>Who is to lead.</summary>
    public LinkMember? Leader { get; init; }

    /// <summary>The view that it is in.</summary>
    public View? View { get; init; }

    /// <summary>A view of which a message is lost, or which this program left: it is not in it, nor will be.</summary>
    public RingId? Broken { get; init; }

    /// <summary>The last view of each leader that this program was in: it never comes back to one.</summary>
    public ImmutableSortedDictionary<uint, RingId> Left { get; init; } = ImmutableSortedDictionary<uint, RingId>.Empty;

    /// <summary>Since when the others see something else.</summary>
    public TimeSpan? DisagreesSince { get; init; }

    /// <summary>When it last judged whom it hears.</summary>
    public TimeSpan LookedAt { get; init; }

    /// <summary>How many messages of this view were delivered; for the leader, ordered.</summary>
    public long Delivered { get; init; }

    /// <summary>How many this program has said in this view.</summary>
    public long Said { get; init; }

    /// <summary>For the leader: how many it took from each member.</summary>
    public ImmutableSortedDictionary<uint, long> Taken { get; init; } = ImmutableSortedDictionary<uint, long>.Empty;

    /// <summary>Messages of a view that this program has not taken yet.</summary>
    public ImmutableList<EngineMessage.Order> Early { get; init; } = [];

    /// <summary>How many views it made.</summary>
    public uint ViewsMade { get; init; }

    /// <summary>When it last made one.</summary>
    public TimeSpan MadeAt { get; init; }

    /// <summary>How many hellos it said.</summary>
    public long Hellos { get; init; }

    /// <summary>When the next one is due.</summary>
    public TimeSpan HelloAt { get; init; }

    /// <summary>What it said in the last one beside numbers: another word goes out at once.</summary>
    public EngineMessage.Hello? LastHello { get; init; }

    /// <summary>All configured nodes were together since this program started: one of two may go on alone.</summary>
    public bool HasSeenAll { get; init; }

    /// <summary>Messages can be handed over.</summary>
    public bool CanSend => View is { } view && view.Ring != Broken;

    /// <summary>A member that is heard, and hears this program.</summary>
    public bool IsMutual(Peer peer) => Members.Contains(peer.Hello.Sender) && peer.Hello.Heard.Contains(Self);

    /// <summary>This program leads the view that it is in.</summary>
    public bool IsLeading => View is { } view && view.IsLedBy(Self);
}

/// <summary>Another node's engine.</summary>
/// <param name="Hello">What it said last.</param>
/// <param name="At">When.</param>
public sealed record Peer(EngineMessage.Hello Hello, TimeSpan At);

/// <summary>What can happen to an engine.</summary>
public abstract record ViewInput
{
    private ViewInput()
    {
    }

    /// <summary>A node's engine said something.</summary>
    public sealed record Received(uint From, EngineMessage Message) : ViewInput;

    /// <summary>The members of the cluster, as this program knows.</summary>
    public sealed record MembersKnown(ValueList<LinkMember> Members) : ViewInput;

    /// <summary>The kernel of a host answered.</summary>
    /// <param name="Node">Whose.</param>
    /// <param name="IsEmpty">It refused a connection, or ended one: the program that was there is not any more.</param>
    public sealed record HostAnswered(uint Node, bool IsEmpty) : ViewInput;

    /// <summary>All connections of this program were ended by its host: it is gone, and its host is there.</summary>
    public sealed record ProgramEnded(LinkMember Program) : ViewInput;

    /// <summary>This program has a message for all.</summary>
    public sealed record Multicast(ReadOnlyMemory<byte> Bytes) : ViewInput;

    /// <summary>The configured nodes are others now.</summary>
    public sealed record NodesChanged(ValueList<LinkNode> Nodes) : ViewInput;

    /// <summary>This program ends in order.</summary>
    public sealed record Leave : ViewInput;

    /// <summary>Time went by.</summary>
    public sealed record TimePassed : ViewInput;
}

/// <summary>What an engine wants done.</summary>
public abstract record ViewEffect
{
    private ViewEffect()
    {
    }

    /// <summary>To one node, in the order of the effects.</summary>
    public sealed record Send(uint To, EngineMessage Message) : ViewEffect;

    /// <summary>Find out whether the kernel of this node's host answers.</summary>
    public sealed record Ask(uint Node) : ViewEffect;

    /// <summary>To the program.</summary>
    public sealed record Tell(LinkEvent Event) : ViewEffect;
}
