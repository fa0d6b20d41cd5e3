using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.Resources.Agents;

namespace Ha.Databases.Server;

/// <summary>What every database resource gets from its agent.</summary>
/// <param name="Account">The account that the server runs as.</param>
/// <param name="Facts">The resource's node attributes and sync record.</param>
/// <param name="Log">Writes a message to the daemon's log.</param>
internal sealed record ServerContext(ServerAccount Account, InstanceFacts Facts, TimeProvider Time, Action<string> Log);

/// <summary>The part of a local database server that is the same for all kinds: its process, and when it last
/// responded.</summary>
/// <param name="programs">The possible names of the server executable; null for PostgreSQL's.</param>
internal abstract class DatabaseServer(ServerContext context, string data, string[]? programs) : IDisposable
{
    private static readonly TimeSpan s_exitInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_appearInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_minKillTime = TimeSpan.FromSeconds(2);

    private Task _rotation = Task.CompletedTask;
    private long _logCheckedAt = context.Time.GetTimestamp();
    private long _repliedAt;
    private long _queriedAt;

    public ServerAccount Account => context.Account;

    public InstanceFacts Facts => context.Facts;

    public TimeProvider Time => context.Time;

    public Action<string> Log => context.Log;

    public ServerProcess Process { get; } = new(data, context.Account, programs);

    public CommonParameters Parameters { get; set; } = new();

    /// <summary>True if another agent has started the server, and handed it to this one.</summary>
    public bool IsHandedOver { get; set; }

    /// <summary>See <see cref="AgentRequest.RestartTimeout"/>.</summary>
    public Action? RestartTimeout { get; set; }

    /// <summary>Tracks how long this replica must stay disconnected from the old primary.</summary>
    public StandbyPromise Promise { get; } = new(context.Time);

    /// <summary>True while the server must stay disconnected from the old primary, because it has reported its position
    /// for a promotion.</summary>
    public bool MustStayDetached => Promise.IsInEffect(PromisedAgainst);

    /// <summary>The time since the server last responded; zero if it has not responded since it was started.</summary>
    public TimeSpan Silence => Volatile.Read(ref _repliedAt) is var at and not 0 ? Time.GetElapsedTime(at) : default;

    /// <summary>The part of <see cref="Silence"/> since the agent first asked without getting an answer. During the
    /// rest, the agent was doing other work.</summary>
    public TimeSpan Unanswered => Volatile.Read(ref _queriedAt) is var at and not 0 ? Time.GetElapsedTime(at) : default;

    /// <summary>Why the most recent failed request to the server failed.</summary>
    public string LastError { get; protected set; } = "the agent has received neither a reply nor an error from the server";

    /// <summary>Identifies the primary from which a promise keeps the server disconnected.</summary>
    protected string? PromisedAgainst => Facts.Record?.PromotionId;

    /// <summary>True if a server that used to respond has left the agent's queries unanswered for too long.</summary>
    public bool HasStoppedResponding(TimeSpan limit) => Silence > limit && Unanswered > limit;

    /// <summary>Returns the free space of the data's fullest disk.</summary>
    public virtual DiskUse Disk() => DiskSpace.Of(Account, data);

    /// <summary>Returns a warning if a disk of the data is nearly full, otherwise empty.</summary>
    public string DiskWarning() => Disk().Warning;

    /// <summary>Limits the size of the file that receives the running server's output. It checks once a minute, and in
    /// the background, so that the copy never delays a failover.</summary>
    public void LimitLog(string path)
    {
        if (_rotation.IsCompleted && Time.GetElapsedTime(_logCheckedAt) >= TimeSpan.FromMinutes(1))
        {
            _logCheckedAt = Time.GetTimestamp();
            _rotation = Account.ImpersonateAsync(() => LogFile.Rotate(path));
        }
    }

    /// <summary>Closes the connection and discards the cached status, because the server has exited or is being
    /// restarted.</summary>
    public virtual void ClearStatus() => Volatile.Write(ref _repliedAt, 0);

    /// <summary>Waits until a server that was just launched can be found. Returns false if it does not
    /// appear.</summary>
    public async Task<bool> WaitForProcess(TimeSpan limit)
    {
        for (var began = Time.GetTimestamp(); !Process.Find(); await Task.Delay(s_appearInterval, Time))
        {
            if (Time.GetElapsedTime(began) > limit)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Waits for a server that was asked to shut down, and kills it if it has written nothing for nearly
    /// the whole timeout.</summary>
    /// <param name="began">The timestamp at which the operation began.</param>
    /// <param name="limit">The operation's timeout.</param>
    public async Task<StopOutcome> WaitForExit(long began, TimeSpan limit)
    {
        var grace = MonitorRules.GraceOf(limit);
        var deadline = new ProgressDeadline(this, grace - Time.GetElapsedTime(began));
        while (Process.IsAlive() && !deadline.HasPassed(() => ProcessActivity.MebibytesWritten(Process.Id)))
        {
            await Task.Delay(s_exitInterval, Time);
        }

        return await Kill(
            Process.IsAlive() ? StopOutcome.TimedOut : StopOutcome.Clean, limit - grace);
    }

    /// <summary>Kills all remaining processes of the server, and returns the given outcome unless one
    /// survives.</summary>
    public async Task<StopOutcome> Kill(StopOutcome outcome, TimeSpan limit)
    {
        var isGone = await Process.KillAll(Time, limit > s_minKillTime ? limit : s_minKillTime);
        ClearStatus();
        return isGone ? outcome : StopOutcome.Stuck;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        ClearStatus();
        Process.Dispose();
    }

    /// <summary>Records that the server has responded, or must be treated as if it had until now.</summary>
    public void MarkReplied()
    {
        Volatile.Write(ref _repliedAt, Time.GetTimestamp());
        Volatile.Write(ref _queriedAt, 0);
    }

    /// <summary>Records that the agent is about to query the server.</summary>
    public void MarkQueried() => Interlocked.CompareExchange(ref _queriedAt, Time.GetTimestamp(), 0);
}
