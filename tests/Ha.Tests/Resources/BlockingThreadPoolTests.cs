using Ha.Resources.Linux.Processes;

namespace Ha.Tests.Resources;

public sealed class BlockingThreadPoolTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TaskFactory _tasks = new(new BlockingThreadPool());

    [Fact]
    public async Task No_task_waits_for_another()
    {
        foreach (var count in (int[])[3, 50, 10, 60])
        {
            using var all = new Barrier(count);
            var met = await Task.WhenAll(
                Enumerable.Range(0, count).Select(_ => _tasks.StartNew(() => all.SignalAndWait(s_patience))));
            Assert.All(met, Assert.True);
        }
    }

    [Fact]
    public async Task A_thread_that_is_done_takes_a_later_task()
    {
        var seen = new HashSet<Thread>();
        while (seen.Add(await _tasks.StartNew(() => Thread.CurrentThread)))
        {
            Assert.InRange(seen.Count, 0, 200);
        }
    }
}
