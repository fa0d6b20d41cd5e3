using Ha.Actors.Messaging;
using Ha.Engine.Membership;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>What engines say to each other.</summary>
public abstract record EngineMessage
{
    private EngineMessage()
    {
    }

    /// <summary>Who I am and how I see the others: said to every node, now and then and at each change.</summary>
    /// <param name="Sender">The engine that says it.</param>
    /// <param name="Number">Counts its hellos: one that is overtaken by a later one says nothing any more.</param>
    /// <param name="Heard">Whose hellos it hears.</param>
    /// <param name="Mutual">Those of them who hear it, too.</param>
    /// <param name="Alive">Hosts that it reaches, though it is together with no program there.</param>
    /// <param name="Ring">The view that it is in; null before the first.</param>
    /// <param name="Last">Number of the last message that it gave this view: its leader as ordered, a member as
    /// said. What is missing up to here is lost.</param>
    /// <param name="Broken">A view that it cannot be in: it missed a message of it. Its leader makes another.</param>
    /// <param name="Led">The view, when it leads it.</param>
    /// <param name="IsLeaving">Its program ends in order.</param>
    public sealed record Hello(
        LinkMember Sender, long Number, ValueList<LinkMember> Heard, ValueList<LinkMember> Mutual,
        ValueList<uint> Alive, RingId? Ring, long Last, RingId? Broken, View? Led, bool IsLeaving) : EngineMessage
    {
        /// <summary>It says the same as another one, but for what is counted.</summary>
        internal bool SaysSameAs(Hello other) =>
            Sender == other.Sender && Broken == other.Broken && IsLeaving == other.IsLeaving
            && Led?.Ring == other.Led?.Ring && Heard == other.Heard && Mutual == other.Mutual && Alive == other.Alive;
    }

    /// <summary>The nodes as the sender knows them: whoever has an older list takes this one.</summary>
    public sealed record Nodes(NodeList List) : EngineMessage;

    /// <summary>Where the sender belongs in Akka.Cluster.</summary>
    public sealed record Belongs(Belonging Belonging) : EngineMessage;

    /// <summary>What Akka says to another program.</summary>
    /// <param name="Call">In which of its calls.</param>
    /// <param name="Number">Counts what each side says, from 1 on; 0 begins the call, a negative one ends it.</param>
    /// <param name="Bytes">What it says.</param>
    public sealed record Carried(Call Call, long Number, ReadOnlyMemory<byte> Bytes) : EngineMessage;

    /// <summary>A member to the leader: this wants a place in the order.</summary>
    /// <param name="Ring">The view that both are in.</param>
    /// <param name="Number">Counts what the member says in this view, from 1 on.</param>
    /// <param name="Bytes">The message.</param>
    public sealed record Say(RingId Ring, long Number, ReadOnlyMemory<byte> Bytes) : EngineMessage;

    /// <summary>The leader to each member: this comes next.</summary>
    /// <param name="Ring">The view.</param>
    /// <param name="Number">Its place, from 1 on.</param>
    /// <param name="Sender">Whose message it is.</param>
    /// <param name="Bytes">The message.</param>
    public sealed record Order(RingId Ring, long Number, LinkMember Sender, ReadOnlyMemory<byte> Bytes) : EngineMessage;
}

/// <summary>Who is together: made by its leader, taken by its members as it is.</summary>
/// <param name="Ring">Its name, which no other view ever has.</param>
/// <param name="Members">Programs, ordered; each has a link to the leader.</param>
/// <param name="Hosts">Nodes whose host is alive: those of the members, and those on which no program answers.</param>
public sealed record View(RingId Ring, ValueList<LinkMember> Members, ValueList<uint> Hosts)
{
    /// <summary>It is led by this program.</summary>
    public bool IsLedBy(LinkMember member) =>
        Ring.Representative == member.NodeId && (uint)(Ring.Sequence >> 32) == member.ProcessId;

    /// <summary>The name of a view.</summary>
    /// <param name="leader">Who leads it.</param>
    /// <param name="count">How many it made before, and this one.</param>
    public static RingId NameOf(LinkMember leader, uint count) =>
        new(leader.NodeId, ((ulong)leader.ProcessId << 32) | count);
}
