using Akka.Actor;
using Ha.Actors.Runtime;
using Ha.Simulation;
using Ha.Simulation.Daemons;

namespace Ha.Tests.Actors;

/// <summary>Actors under virtual time: what a seed decides, and what happens to a program that is paused or gone.
/// </summary>
public sealed class SimulatedDaemonTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly ProgramWorld _world = new();

    [Fact]
    public void The_same_seed_gives_the_same_order_and_other_seeds_give_others()
    {
        var orders = Enumerable.Range(1, 20).Select(Race).ToList();
        Assert.Equal(orders, Enumerable.Range(1, 20).Reverse().Select(Race).Reverse());
        Assert.True(orders.Distinct().Count() > 10);
    }

    [Fact]
    public void Virtual_time_goes_only_where_it_is_let()
    {
        var time = new SimulatedScheduler(1);
        var went = 0;
        time.After(TimeSpan.FromDays(1), () => went++);
        time.RunUntilIdle();
        Assert.Equal((0, TimeSpan.Zero), (went, time.Now));
        Assert.False(time.RunUntil(() => went == 1, TimeSpan.FromHours(23)));
        Assert.True(time.RunUntil(() => went == 1, TimeSpan.FromHours(2)));
        Assert.Equal(TimeSpan.FromDays(1), time.Now);
    }

    [Fact]
    public void A_delay_that_is_called_off_ends_at_once()
    {
        using var source = new CancellationTokenSource();
        var delay = _world.Time.Delay(TimeSpan.FromHours(1), source.Token);
        source.Cancel();
        Assert.True(delay.IsCanceled);
        _world.Time.RunFor(TimeSpan.FromHours(2));
    }

    [Fact]
    public void Timers_go_off_in_the_order_of_their_times_and_not_when_cancelled()
    {
        _world.Spawn("a").Tell(new ProgramWorld.Do((_, timers) =>
        {
            timers.After("late", "late", s_second * 3);
            timers.After("early", "early", s_second);
            timers.After("never", "never", s_second * 2);
            timers.Cancel("never");
        }));
        _world.Time.RunUntilIdle();
        Assert.Equal((0, 2), (_world.Said.Count, _world.Program.Timers));
        _world.Time.RunFor(s_second * 5);
        Assert.Equal(["early", "late"], _world.Said);
        Assert.Equal(0, _world.Program.Timers);
    }

    [Theory]
    [InlineData(false, "done 4")]
    [InlineData(true, "failed: bad")]
    public void The_end_of_work_comes_back_as_a_message(bool fails, string end)
    {
        _world.Spawn("a").Tell(new ProgramWorld.Do((context, _) => context.Run(
            async () =>
            {
                await _world.Time.Delay(s_second);
                return fails ? throw new IOException("bad") : 4;
            },
            result => $"done {result}", fault => $"failed: {fault.Message}")));
        _world.Time.RunUntilIdle();
        Assert.Empty(_world.Said);
        _world.Time.RunFor(s_second);
        Assert.Equal([end], _world.Said);
    }

    [Fact]
    public void Work_that_fails_at_once_fails_nobody()
    {
        _world.Spawn("a").Tell(new ProgramWorld.Do((context, _) => context.Run<int>(
            () => throw new IOException("bad"), _ => "done", fault => $"failed: {fault.Message}")));
        _world.Time.RunUntilIdle();
        Assert.Equal(["failed: bad"], _world.Said);
    }

    [Fact]
    public void What_becomes_due_while_a_program_stands_still_happens_when_it_goes_on()
    {
        var actor = _world.Spawn("a");
        actor.Tell(new ProgramWorld.Do((_, timers) => timers.After("t", "timer", s_second)));
        _world.Time.RunUntilIdle();
        actor.Tell("told before");
        _world.Program.Pause();
        actor.Tell("told after");
        _world.Time.RunFor(s_second * 2);
        Assert.Empty(_world.Said);
        _world.Program.Resume();
        _world.Time.RunUntilIdle();
        Assert.Equal(["told before", "told after", "timer"], _world.Said);
    }

    [Fact]
    public void Nothing_happens_any_more_in_a_program_that_is_gone()
    {
        var actor = _world.Spawn("a");
        actor.Tell(new ProgramWorld.Do((context, timers) =>
        {
            timers.After("t", "timer", s_second);
            context.Run(
                async () =>
                {
                    await _world.Time.Delay(s_second);
                    return 0;
                },
                _ => "work", fault => fault.Message);
        }));
        _world.Time.RunUntilIdle();
        actor.Tell("told before");
        _world.Program.Kill();
        actor.Tell("told after");
        _world.Time.RunFor(s_second * 2);
        Assert.True(_world.Program.End.IsCancellationRequested);
        Assert.Empty(_world.Said);
    }

    [Fact]
    public void A_wall_clock_jumps_and_the_programs_own_clock_goes_on()
    {
        _world.Time.RunFor(s_second * 5);
        var program = new SimulatedDaemon(_world.Time);
        var before = program.System.Scheduler.Now;
        program.WallClockJump = TimeSpan.FromHours(-5);
        _world.Time.RunFor(s_second);
        Assert.Equal(s_second, program.System.Scheduler.MonotonicClock);
        Assert.Equal(before + s_second - TimeSpan.FromHours(5), program.System.Scheduler.Now);
    }

    [Fact]
    public void Whoever_leaves_the_simulations_thread_is_found()
    {
        using var posted = new ManualResetEventSlim();
        var other = _world.Spawn("b");
        _world.Time.RunUntilIdle();
        _world.Spawn("a").Tell(new ProgramWorld.Do((context, timers) =>
        {
            Task.Run(() =>
            {
                other.Tell("from elsewhere");
                posted.Set();
            });
            posted.Wait();
        }));
        var fault = Assert.Throws<InvalidOperationException>(_world.Time.RunUntilIdle);
        Assert.Contains("another thread", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Whoever_sits_down_next_finds_nothing_of_the_one_before()
    {
        var before = _world.Spawn("a");
        _world.Time.RunUntilIdle();
        var heard = 0;
        _world.Program.Subscribe<string>(_ => heard++);
        before.Tell("unread");
        var system = _world.Program.System;
        _world.Program.Dispose();

        var next = new SimulatedDaemon(_world.Time);
        Assert.Same(system, next.System);
        next.System.EventStream.Publish("event");
        _world.Time.RunFor(s_second);
        Assert.Equal((0, 0), (heard, _world.Said.Count));
        var again = next.System.ActorOf(Props.Create(() => new Echo()), "a");
        again.Tell("hello", new CallbackRef(next.System, answer => _world.Said.Add($"{answer}")));
        _world.Time.RunUntilIdle();
        Assert.Equal(["hello"], _world.Said);
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }

    // Ten actors that are ready at the same moment: who goes first is the seed's choice.
    private static string Race(int seed)
    {
        var world = new ProgramWorld(seed);
        for (var number = 0; number < 10; number++)
        {
            world.Spawn($"{number}").Tell($"{number}");
        }

        world.Time.RunUntilIdle();
        return string.Join(' ', world.Said);
    }
}
