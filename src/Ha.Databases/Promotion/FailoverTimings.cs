using System.Globalization;

namespace Ha.Databases.Promotion;

/// <summary>Measures each phase of a promotion, up to the first client commit, and publishes the timings for the event
/// log.</summary>
/// <param name="log">Receives the timings instead if the server fails before the first commit.</param>
/// <param name="completed">Returns a counter that increases with each commit, or null if the server does not
/// respond.</param>
internal sealed class FailoverTimings(
    InstanceFacts facts, TimeProvider time, Action<string> log, Func<Task<long?>> completed)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);

    // How long to wait for the first commit. An idle database never has one.
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromSeconds(10);

    private long _began;
    private long _chosen;
    private long _committed;

    /// <summary>Marks the start of the promote action.</summary>
    public void Begin() => _began = time.GetTimestamp();

    /// <summary>Marks the point at which the server is known to have every acknowledged transaction.</summary>
    public void Chosen() => _chosen = time.GetTimestamp();

    /// <summary>Marks the point at which the sync record is committed and synchronous replication is
    /// configured.</summary>
    public void Committed() => _committed = time.GetTimestamp();

    /// <summary>Marks the point at which the server accepts writes, and starts waiting in the background for the first
    /// commit.</summary>
    public void Promoted() => _ = PublishAfterFirstCommit(time.GetTimestamp());

    private async Task PublishAfterFirstCommit(long promoted)
    {
        var text = $"promoted: comparing the nodes' replication positions took {Ms(_began, _chosen)}, the CIB update took {Ms(_chosen, _committed)}, the server promotion took {Ms(_committed, promoted)}";
        var before = await completed();
        var now = before;
        while (now is not null && now == before && time.GetElapsedTime(promoted) < s_commitTimeout)
        {
            await Task.Delay(s_pollInterval, time);
            now = await completed();
        }

        if (now is null)
        {
            log($"{text}, and then the server stopped responding");
            return;
        }

        var end = now > before ? $"and clients made their first commit {Ms(promoted, time.GetTimestamp())} after the promotion" : "no client has committed a write yet";
        await facts.PublishEvent($"{text}, {end}", CancellationToken.None);
    }

    private string Ms(long from, long to) => string.Create(
        CultureInfo.InvariantCulture, $"{time.GetElapsedTime(from, to).TotalMilliseconds:0} ms");
}
