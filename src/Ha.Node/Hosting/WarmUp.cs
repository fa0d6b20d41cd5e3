using Ha.Actors.Coordination;
using Ha.Actors.Replication;

namespace Ha.Node.Hosting;

/// <summary>Code that was never run is slow: the first takeover would wait a tenth of a second for its compiler. So
/// each program plays one on paper while it has nothing to do.</summary>
internal sealed class WarmUp(Func<ReplicaView> view, Func<long> now)
{
    // What a node does when it joins is over by then; the next host may be lost soon after.
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);

    private int _begun;

    /// <summary>The state has moved on. Returns at once.</summary>
    public void Hear()
    {
        var latest = view();
        if (latest.IsActive && !latest.Cib.Configuration.Resources.IsEmpty && Interlocked.Exchange(ref _begun, 1) == 0)
        {
            _ = Play();
        }
    }

    private async Task Play()
    {
        await Task.Delay(s_delay, TimeProvider.System).ConfigureAwait(false);
        PaperTakeover.Play(view(), now());
    }
}
