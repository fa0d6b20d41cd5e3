using Akka.Actor;
using Akka.Event;
using Ha.Actors.Runtime;

namespace Ha.Tests.Actors;

public sealed class MailboxTests
{
    private readonly ProgramWorld _world = new();

    [Fact]
    public void Messages_come_one_by_one_in_the_order_told()
    {
        var actor = _world.Spawn("a");
        Tell(actor, Enumerable.Range(0, 200).Select(number => $"{number}"));
        _world.Time.RunUntilIdle();
        Assert.Equal(Enumerable.Range(0, 200).Select(number => $"{number}"), _world.Said);
    }

    [Fact]
    public void An_urgent_message_overtakes_what_waits_even_in_the_middle_of_a_turn()
    {
        var actor = _world.Spawn("a");
        actor.Tell(new ProgramWorld.Do((context, _) => context.Self.Tell(new ProgramWorld.Hurry("stop"))));
        Tell(actor, ["one", "two"]);
        _world.Time.RunUntilIdle();
        Assert.Equal(["stop", "one", "two"], _world.Said);
    }

    [Fact]
    public void One_too_many_ends_the_actor_and_whoever_sends_does_not_wait()
    {
        const int Capacity = 65_536;
        var errors = new List<string>();
        var system = _world.Program.System;
        system.EventStream.Subscribe(new CallbackRef(system, line => errors.Add($"{line}")), typeof(Error));
        var actor = _world.Spawn("a");
        Tell(actor, Enumerable.Repeat("more", Capacity));
        _world.Time.RunUntilIdle();
        Assert.Equal((Capacity, 0), (_world.Said.Count, errors.Count));

        Tell(actor, Enumerable.Repeat("more", Capacity + 5));
        _world.Time.RunUntilIdle();
        Assert.Equal(Capacity, _world.Said.Count);
        Assert.Contains(nameof(ActorKilledException), Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_lane_has_its_own_room()
    {
        var queue = new UrgentFirstQueue(capacity: 2);
        foreach (var message in (object[])["one", "two", new ProgramWorld.Hurry("a"), new ProgramWorld.Hurry("b")])
        {
            queue.Enqueue(ActorRefs.Nobody, new Envelope(message, ActorRefs.NoSender));
        }

        Assert.Equal(4, queue.Count);
        Assert.True(queue.TryDequeue(out var first));
        Assert.Equal(new ProgramWorld.Hurry("a"), first.Message);
        queue.Enqueue(ActorRefs.Nobody, new Envelope("three", ActorRefs.NoSender));
        Assert.True(queue.TryDequeue(out _));
        Assert.True(queue.TryDequeue(out var kill));
        Assert.IsType<Kill>(kill.Message);
    }

    private static void Tell(IActorRef actor, IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            actor.Tell(text);
        }
    }
}
