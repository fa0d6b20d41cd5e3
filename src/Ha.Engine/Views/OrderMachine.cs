using Ha.Actors.Messaging;

namespace Ha.Engine.Views;

/// <summary>Totally ordered multicast within one view, with the view's leader as a fixed sequencer. Members submit
/// their messages to the leader, which numbers them and sends them to all members.</summary>
/// <remarks>
/// <para>Only the leader assigns positions, and members deliver strictly in that order. All members of a view therefore
/// deliver a prefix of the same sequence, which the replication protocol relies on.</para>
/// <para>Messages are numbered in both directions, and duplicates are ignored. A gap marks the view as broken instead
/// of causing a retransmission. The leader then creates a new view, in which the replicas compare their logs, so no
/// loss goes unnoticed.</para>
/// <para>Heartbeats carry the message count. Otherwise the loss of the last message would stay undetected until another
/// one was sent.</para>
/// <para>A message is delivered only in the view in which it was ordered. Messages that arrive before their view is
/// installed are buffered; otherwise the new view would break at once.</para>
/// <para>Delivery is not a commit. The leader delivers a message to itself before any other member has received
/// it.</para>
/// </remarks>
internal static class OrderMachine
{
    /// <summary>The maximum number of messages buffered for views that are not installed yet. Further messages are
    /// dropped. The gap is detected after the view is installed, and a new view replaces it.</summary>
    private const int MaxBuffered = 256;

    public static ViewState OnMulticast(ViewState state, ReadOnlyMemory<byte> bytes, List<ViewEffect> effects)
    {
        Must.Hold(state.CanSend);
        if (state.IsLeading)
        {
            return AssignPosition(state, state.Self, bytes, effects);
        }

        var (ring, number) = (state.View!.Ring, state.Submitted + 1);
        effects.Add(new ViewEffect.Send(ring.Representative, new EngineMessage.OrderRequest(ring, number, bytes)));
        return state with { Submitted = number };
    }

    /// <summary>On the view's leader, assigns the next position to a member's multicast. A gap in the member's sequence
    /// numbers marks the view as broken, so that a new view replaces it.</summary>
    public static ViewState OnOrderRequest(
        ViewState state, uint from, EngineMessage.OrderRequest request, List<ViewEffect> effects)
    {
        if (!state.IsLeading || state.View!.Ring != request.Ring || state.Broken == request.Ring
            || state.View.Members.FirstOrDefault(member => member.NodeId == from) is not { NodeId: > 0 } sender)
        {
            return state;
        }

        var taken = state.Accepted.GetValueOrDefault(from);
        return request.Number <= taken ? state
            : request.Number > taken + 1 ? state with { Broken = request.Ring }
            : AssignPosition(
                state with { Accepted = state.Accepted.SetItem(from, request.Number) }, sender, request.Bytes, effects);
    }

    /// <summary>On a member, delivers the next ordered message. A gap in the leader's sequence numbers marks the view
    /// as broken, so that a new view replaces it.</summary>
    public static ViewState OnOrder(ViewState state, uint from, EngineMessage.Order order, List<ViewEffect> effects)
    {
        if (from != order.Ring.Representative || from == state.Self.NodeId || state.Broken == order.Ring)
        {
            return state;
        }

        if (state.View?.Ring != order.Ring)
        {
            return BufferEarly(state, order);
        }

        if (order.Number != state.Delivered + 1)
        {
            return order.Number <= state.Delivered ? state : state with { Broken = order.Ring };
        }

        effects.Add(new ViewEffect.Publish(new LinkEvent.Delivered(order.Sender, order.Bytes)));
        return state with { Delivered = order.Number };
    }

    /// <summary>Delivers the buffered messages of the view that was just installed, and discards those of its leader's
    /// other views.</summary>
    public static ViewState DeliverBuffered(ViewState state, List<ViewEffect> effects)
    {
        var leader = state.View!.Ring.Representative;
        var next = state with { Buffered = state.Buffered.RemoveAll(order => order.Ring.Representative == leader) };
        foreach (var order in state.Buffered)
        {
            next = order.Ring == state.View.Ring ? OnOrder(next, leader, order, effects) : next;
        }

        return next;
    }

    /// <summary>Compares the multicast count in a heartbeat with the local count, and marks the view as broken if
    /// messages are missing. This detects the loss of the latest messages, which leaves no gap in the sequence
    /// numbers.</summary>
    public static ViewState CheckCount(ViewState state, EngineMessage.Heartbeat heartbeat)
    {
        if (state.View is not { } view || view.Ring == state.Broken)
        {
            return state;
        }

        var isBroken = state.IsLeading
            ? heartbeat.Broken == view.Ring
                || (heartbeat.Ring == view.Ring && heartbeat.Last > state.Accepted.GetValueOrDefault(
                    heartbeat.Sender.NodeId))
            : view.IsLedBy(heartbeat.Sender) && heartbeat.Ring == view.Ring && heartbeat.Last > state.Delivered;
        return isBroken ? state with { Broken = view.Ring } : state;
    }

    // Buffers a message of a view that is not installed yet. A new leader may detect the old leader's failure, and
    // start ordering, before this daemon does.
    private static ViewState BufferEarly(ViewState state, EngineMessage.Order order)
    {
        if (state.Left.TryGetValue(order.Ring.Representative, out var left) && left == order.Ring)
        {
            return state;
        }

        var early = state.Buffered.RemoveAll(other =>
            other.Ring.Representative == order.Ring.Representative && other.Ring != order.Ring);
        return early.Count >= MaxBuffered ? state : state with { Buffered = early.Add(order) };
    }

    /// <summary>Assigns the next position to a message, delivers it locally and sends it to the other
    /// members.</summary>
    private static ViewState AssignPosition(
        ViewState state, LinkMember sender, ReadOnlyMemory<byte> bytes, List<ViewEffect> effects)
    {
        Must.Hold(state.IsLeading && state.CanSend);
        var order = new EngineMessage.Order(state.View!.Ring, state.Delivered + 1, sender, bytes);
        effects.Add(new ViewEffect.Publish(new LinkEvent.Delivered(sender, bytes)));
        foreach (var member in state.View.Members)
        {
            if (member != state.Self)
            {
                effects.Add(new ViewEffect.Send(member.NodeId, order));
            }
        }

        return state with { Delivered = order.Number };
    }
}
