using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Ha.Actors.Runtime;

namespace Ha.Tests.Actors;

/// <summary>The scheduler of a real node, on real time.</summary>
public sealed class ClockSchedulerTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly ClockScheduler _scheduler = new(Config.Empty, NoLogger.Instance);
    private readonly BlockingCollection<string> _order = [];

    private IActionScheduler Actions => ((IScheduler)_scheduler).Advanced;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Timers_go_off_once_in_order_not_early_and_not_when_cancelled()
    {
        var cancelled = new Cancelable(Actions);
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(20), () => _order.Add("cancelled"), cancelled);
        cancelled.Cancel();

        // This is further away than a thread can wait.
        Actions.ScheduleOnce(TimeSpan.FromDays(3650), () => _order.Add("late"));
        var (began, delay) = (_scheduler.MonotonicClock, TimeSpan.FromMilliseconds(250));
        Actions.ScheduleOnce(delay, () => _order.Add(_scheduler.MonotonicClock - began >= delay ? "due" : "too early"));
        Assert.Equal("due", Next());
        Assert.Empty(_order);
    }

    [Fact]
    public void Timers_that_are_overdue_fire_in_order_and_a_repeat_only_once()
    {
        using var paused = new ManualResetEventSlim();
        Actions.ScheduleOnce(TimeSpan.Zero, () => paused.Wait(s_patience));
        var interval = TimeSpan.FromMilliseconds(50);
        Actions.ScheduleRepeatedly(TimeSpan.Zero, interval, () => _order.Add("repeat"));
        Actions.ScheduleOnce(interval * 3, () => _order.Add("once"));
        var dueAt = _scheduler.MonotonicClock + (interval * 3);
        Eventually.True(() => _scheduler.MonotonicClock > dueAt);
        paused.Set();
        Assert.Equal(("repeat", "once", "repeat"), (Next(), Next(), Next()));
    }

    [Fact]
    public void A_repeated_timer_goes_on_until_it_is_cancelled()
    {
        var cancelable = new Cancelable(Actions);
        Actions.ScheduleRepeatedly(
            TimeSpan.Zero, TimeSpan.FromMilliseconds(5), () => _order.Add($"{_order.Count}"), cancelable);
        Assert.Equal(("0", true, true), (Next(), Next().Length > 0, Next().Length > 0));
        cancelable.Cancel();
    }

    [Fact]
    public void An_aligned_timer_repeats_at_the_nearest_whole_second()
    {
        var config = ConfigurationFactory.ParseString("akka.scheduler.align-repeats = on");
        using var scheduler = new ClockScheduler(config, NoLogger.Instance);
        var times = new BlockingCollection<TimeSpan>();
        var began = scheduler.MonotonicClock;
        var first = TimeSpan.FromSeconds(Math.Ceiling(began.TotalSeconds) - 0.4);
        ((IScheduler)scheduler).Advanced.ScheduleRepeatedly(
            first > began ? first - began : TimeSpan.Zero, TimeSpan.FromSeconds(1),
            () => times.TryAdd(scheduler.MonotonicClock));
        Assert.True(times.TryTake(out _, s_patience));
        Assert.True(times.TryTake(out var second, s_patience));
        scheduler.Dispose();
        Assert.InRange(second, first + TimeSpan.FromSeconds(1.39), TimeSpan.MaxValue);
    }

    [Fact]
    public void A_timer_that_nobody_keeps_still_fires_after_a_collection()
    {
        const int Timers = 50;
        using var left = new CountdownEvent(Timers);
        Forget(Timers, () => left.Signal());
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        Assert.True(left.Wait(s_patience), $"{left.CurrentCount} of {Timers} timers were collected");
    }

    [Fact]
    public void Nothing_happens_after_the_end()
    {
        using var other = new ClockScheduler(Config.Empty, NoLogger.Instance);
        ((IActionScheduler)other).ScheduleOnce(TimeSpan.FromMilliseconds(20), () => _order.Add("late"));
        other.Dispose();
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(60), () => _order.Add("after"));
        Assert.Equal("after", Next());
    }

    private string Next() => _order.TryTake(out var next, s_patience) ? next : "nothing";

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Forget(int count, Action callback)
    {
        for (var number = 0; number < count; number++)
        {
            Actions.ScheduleOnce(TimeSpan.FromSeconds(2), callback);
        }
    }
}
