using Ha.Actors.Coordination;
using Ha.Actors.Replication;

namespace Ha.Daemon.Hosting;

/// <summary>JIT-compiles the failover code in advance by simulating one failover shortly after the node joins.
/// Otherwise the first real failover would spend about 100 ms in the JIT compiler.</summary>
internal sealed class WarmUp(Func<ReplicaView> view, Func<long> now)
{
    // The delay between joining and the simulated failover. It lets the join finish, but is short because a real
    // failure can follow soon.
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);

    private int _begun;

    /// <summary>Starts the warm-up once, when the node is first in an active epoch with resources configured. Does not
    /// block.</summary>
    public void OnStateChanged()
    {
        var latest = view();
        if (latest.IsActive && !latest.Cib.Configuration.Resources.IsEmpty && Interlocked.Exchange(ref _begun, 1) == 0)
        {
            _ = RunAfterDelay();
        }
    }

    private async Task RunAfterDelay()
    {
        await Task.Delay(s_delay, TimeProvider.System);
        WarmUpFailover.Simulate(view(), now());
    }
}
