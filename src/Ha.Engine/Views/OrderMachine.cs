using Ha.Actors.Messaging;

namespace Ha.Engine.Views;

/// <summary>One order for the messages of a view: each member says its own to the leader, the leader gives them their
/// places. Both ways are counted: what is missing is seen by the next message, or by the next hello, and breaks the
/// view.</summary>
internal static class OrderMachine
{
    /// <summary>So many messages are kept of a view that this program has not taken yet: more than all members may have
    /// under way. Without them the view breaks as soon as it is taken.</summary>
    private const int MostEarly = 256;

    public static ViewState OnMulticast(ViewState state, ReadOnlyMemory<byte> bytes, List<ViewEffect> effects)
    {
        Must.Hold(state.CanSend);
        if (state.IsLeading)
        {
            return Give(state, state.Self, bytes, effects);
        }

        var (ring, said) = (state.View!.Ring, state.Said + 1);
        effects.Add(new ViewEffect.Send(ring.Representative, new EngineMessage.Say(ring, said, bytes)));
        return state with { Said = said };
    }

    public static ViewState OnSay(ViewState state, uint from, EngineMessage.Say say, List<ViewEffect> effects)
    {
        if (!state.IsLeading || state.View!.Ring != say.Ring || state.Broken == say.Ring
            || state.View.Members.FirstOrDefault(member => member.NodeId == from) is not { NodeId: > 0 } sender)
        {
            return state;
        }

        var taken = state.Taken.GetValueOrDefault(from);
        return say.Number <= taken ? state
            : say.Number > taken + 1 ? state with { Broken = say.Ring }
            : Give(state with { Taken = state.Taken.SetItem(from, say.Number) }, sender, say.Bytes, effects);
    }

    public static ViewState OnOrder(ViewState state, uint from, EngineMessage.Order order, List<ViewEffect> effects)
    {
        if (from != order.Ring.Representative || from == state.Self.NodeId || state.Broken == order.Ring)
        {
            return state;
        }

        if (state.View?.Ring != order.Ring)
        {
            return Keep(state, order);
        }

        if (order.Number != state.Delivered + 1)
        {
            return order.Number <= state.Delivered ? state : state with { Broken = order.Ring };
        }

        effects.Add(new ViewEffect.Tell(new LinkEvent.Delivered(order.Sender, order.Bytes)));
        return state with { Delivered = order.Number };
    }

    /// <summary>What was kept of the view that this program has just taken.</summary>
    public static ViewState TakeEarly(ViewState state, List<ViewEffect> effects)
    {
        var leader = state.View!.Ring.Representative;
        var next = state with { Early = state.Early.RemoveAll(order => order.Ring.Representative == leader) };
        foreach (var order in state.Early)
        {
            next = order.Ring == state.View.Ring ? OnOrder(next, leader, order, effects) : next;
        }

        return next;
    }

    /// <summary>A hello says how many messages there were: the last ones may be missing, and no other will show it.
    /// </summary>
    public static ViewState OnCount(ViewState state, EngineMessage.Hello hello)
    {
        if (state.View is not { } view || view.Ring == state.Broken)
        {
            return state;
        }

        var isBroken = state.IsLeading
            ? hello.Broken == view.Ring
                || (hello.Ring == view.Ring && hello.Last > state.Taken.GetValueOrDefault(hello.Sender.NodeId))
            : view.IsLedBy(hello.Sender) && hello.Ring == view.Ring && hello.Last > state.Delivered;
        return isBroken ? state with { Broken = view.Ring } : state;
    }

    // A leader may see sooner than this program that the one before it is gone.
    private static ViewState Keep(ViewState state, EngineMessage.Order order)
    {
        if (state.Left.TryGetValue(order.Ring.Representative, out var left) && left == order.Ring)
        {
            return state;
        }

        var early = state.Early.RemoveAll(other =>
            other.Ring.Representative == order.Ring.Representative && other.Ring != order.Ring);
        return early.Count >= MostEarly ? state : state with { Early = early.Add(order) };
    }

    private static ViewState Give(
        ViewState state, LinkMember sender, ReadOnlyMemory<byte> bytes, List<ViewEffect> effects)
    {
        var order = new EngineMessage.Order(state.View!.Ring, state.Delivered + 1, sender, bytes);
        effects.Add(new ViewEffect.Tell(new LinkEvent.Delivered(sender, bytes)));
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
