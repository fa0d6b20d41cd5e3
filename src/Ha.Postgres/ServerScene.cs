using System.Diagnostics.CodeAnalysis;
using Ha.Resources.Agents;
using Ha.Resources.Database;
using Ha.Resources.Linux.Processes;
using Npgsql;

namespace Ha.Postgres;

/// <summary>One server on this host and all that is needed to work with it.</summary>
internal sealed class ServerScene : IDisposable
{
    // What is left of a limit for a server that does not end by itself: the kernel takes seconds to clear up much
    // memory.
    private static readonly TimeSpan s_killTime = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _opening = new(1, 1);

    private ServerSession? _session;
    private long _lookedAt;
    private int _configured;

    public ServerScene(
        PostgresSettings settings, ServerAccount account, InstanceFacts facts, TimeProvider time, Action<string> log)
    {
        (Account, Facts, Time, Log) = (account, facts, time, log);
        Process = new ServerProcess(settings.Data, account);
        Promise = new StandbyPromise(time);
        Take(settings);
        _lookedAt = time.GetTimestamp();
    }

    public PostgresSettings Settings { get; private set; }

    public ServerAccount Account { get; }

    public InstanceFacts Facts { get; }

    public TimeProvider Time { get; }

    public Action<string> Log { get; }

    public DataFolder Folder { get; private set; }

    public ServerProcess Process { get; }

    public ServerPrograms Programs { get; private set; }

    /// <summary>These settings are valid from now on: of the same data folder and account.</summary>
    [MemberNotNull(nameof(Settings), nameof(Folder), nameof(Programs))]
    public void Take(PostgresSettings settings)
    {
        if (Settings != settings || Folder is null || Programs is null)
        {
            Settings = settings;
            Folder = new DataFolder(settings, Account);
            Programs = new ServerPrograms(settings, Account, Folder, Facts.Cluster.Self);
        }
    }

    /// <summary>What the server said last; null since it does not run.</summary>
    public ServerLook? Last { get; private set; }

    /// <summary>How long it has not answered.</summary>
    public TimeSpan Silence => Time.GetElapsedTime(_lookedAt);

    /// <summary>Why it let nobody in the last time.</summary>
    public string Refusal { get; private set; } = "the server does not answer";

    /// <summary>The open connection; a new one where there is none. Null while the server lets nobody in.</summary>
    public async Task<ServerSession?> Session(CancellationToken cancel)
    {
        if (_session is { } open)
        {
            return open;
        }

        await _opening.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return _session ??= await ServerSession.Open(Settings, Account, "ha:postgresql").ConfigureAwait(false);
        }
        catch (Exception e) when (IsExpected(e))
        {
            Refusal = $"the server does not answer: {SafeText.Of(e.InnerException?.Message ?? e.Message)}";
            return null;
        }
        finally
        {
            _opening.Release();
        }
    }

    /// <summary>Asks the server how it is; null where it does not say.</summary>
    public async Task<ServerLook?> Look(CancellationToken cancel)
    {
        if (await Session(cancel).ConfigureAwait(false) is not { } session)
        {
            return null;
        }

        try
        {
            Last = await session.Look(cancel).ConfigureAwait(false);
            _lookedAt = Time.GetTimestamp();
            return Last;
        }
        catch (Exception e) when (IsExpected(e))
        {
            Drop();
            return null;
        }
    }

    /// <summary>Grows with each transaction that wrote and has ended: the server numbers them. Null where it does not
    /// say.</summary>
    public async Task<long?> Completed()
    {
        try
        {
            return await Session(CancellationToken.None).ConfigureAwait(false) is { } session
                ? await session.Number(
                    "select pg_snapshot_xmax(pg_current_snapshot())::text::bigint", CancellationToken.None).ConfigureAwait(false)
                : null;
        }
        catch (Exception e) when (IsExpected(e))
        {
            return null;
        }
    }

    /// <summary>The server is gone, or another will come: what it said counts no more.</summary>
    public void Forget()
    {
        Drop();
        Last = null;
        _lookedAt = Time.GetTimestamp();
    }

    /// <summary>The server was promoted: that is known without another look.</summary>
    public void SayPromoted() => Last = Last is { } look ? look with { IsPrimary = true } : null;

    /// <summary>Gives the server these settings. It reads them again only where they may be new to it: that keeps each
    /// of its processes busy.</summary>
    public void Configure(params IReadOnlyList<(string Name, string? Value)> values)
    {
        const int hangUp = 1;
        if (Folder.Set(values))
        {
            _configured = 0;
        }

        // One that was on its way up may have read what was there before.
        if (Process.IsAlive() && Process.Id != _configured)
        {
            Process.Signal(hangUp);
            _configured = Process.Id;
        }
    }

    /// <summary>Lets a standby follow the server at this address, or nobody (null), and gives it more
    /// settings.</summary>
    public void Follow(string? address, params IReadOnlyList<(string Name, string? Value)> more)
    {
        Folder.KeepPassword();
        Configure([.. ServerConfiguration.Following(Folder.Settings, Settings, Facts.Cluster.Self, address), .. more]);
    }

    /// <summary>Lets commits wait for standbys where they shall, also on a server that somebody else started.</summary>
    /// <returns>What a person should know while they do not; empty for nothing.</returns>
    public string KeepCommits(ServerLook look)
    {
        if (Settings.Rule.Needed == 0 || CommitChecks.IsPromised(look.Commit))
        {
            return "";
        }

        Configure(("synchronous_commit", "on"));
        return $"ACKNOWLEDGES WITHOUT A COPY: synchronous_commit is {look.Commit}";
    }

    /// <summary>How far this node's data reaches; null where that cannot be said now.</summary>
    public async Task<DataReport?> Report(CancellationToken cancel)
    {
        var self = Facts.Cluster.Self;
        if (Process.IsAlive())
        {
            return await Look(cancel).ConfigureAwait(false) is { } look
                ? new DataReport(self, look.SystemId, new WalPosition(Folder.LatestTimeline(), look.Lsn),
                    !look.IsPrimary)
                : null;
        }

        return Folder.State() switch
        {
            DataState.Empty => new DataReport(self, 0, default, IsAtRest: true),
            DataState.PrimaryAtRest when Folder.Control().Control is { } control =>
                new DataReport(self, control.SystemId, new WalPosition(control.Timeline, control.Checkpoint),
                    IsAtRest: true),
            _ => null,
        };
    }

    /// <summary>Given when this standby lets go of its primary for somebody else's promotion.</summary>
    public StandbyPromise Promise { get; }

    /// <summary>That promise still holds.</summary>
    public bool IsPromised => Promise.Holds(Facts.Record?.Primary);

    /// <summary>There may be replication slots here that only a primary needs.</summary>
    public bool HasSlots { get; set; } = true;

    /// <summary>Lets go of the primary, if this is a standby that runs: after that its log does not grow.</summary>
    /// <returns>False where it still receives.</returns>
    public async Task<bool> LetGo(CancellationToken cancel)
    {
        if (!Process.IsAlive() || await Session(cancel).ConfigureAwait(false) is not { } session)
        {
            return !Process.IsAlive();
        }

        Promise.Give(Facts.Record?.Primary);
        Follow(null);
        var began = Time.GetTimestamp();
        try
        {
            // A receiver that ended is not begun again once the server has read that there is no primary.
            while (!await session.Is(
                "select not pg_is_in_recovery() or (current_setting('primary_conninfo') = '' and not exists "
                + "(select from pg_stat_get_wal_receiver() where pid is not null))", cancel).ConfigureAwait(false))
            {
                if (Time.GetElapsedTime(began) > TimeSpan.FromSeconds(3))
                {
                    return false;
                }

                await Task.Delay(TimeSpan.FromMilliseconds(2), Time, cancel).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception e) when (IsExpected(e))
        {
            Drop();
            return false;
        }
    }

    /// <summary>Ends the server: asks it, and kills it when nearly all of the time is over. To write all that is in its
    /// memory can take a busy one minutes; one that is killed must recover, and its data may have to be
    /// rewound.</summary>
    /// <param name="limit">How long it may take in all.</param>
    /// <returns>False where a process cannot be ended.</returns>
    public async Task<bool> End(TimeSpan limit)
    {
        const int interrupt = 2;
        const int quit = 3;
        var killTime = Min(s_killTime, limit / 4);
        Drop();
        var began = Time.GetTimestamp();
        while (!Process.Find() && Process.IsBegun() && Time.GetElapsedTime(began) < limit / 2)
        {
            // One that was started a moment ago would be there when all others believe that it is not.
            await Task.Delay(TimeSpan.FromMilliseconds(2), Time).ConfigureAwait(false);
        }

        if (Process.Find())
        {
            Process.Signal(interrupt);
            if (!await Gone(limit - killTime).ConfigureAwait(false))
            {
                Log($"the server did not end in {(limit - killTime).TotalSeconds:0} s: it is killed, and must recover");
                Process.Signal(quit);
                await Gone(killTime / 10).ConfigureAwait(false);
            }
        }

        var left = limit - Time.GetElapsedTime(began);
        var isGone = await Process.KillAll(Time, left > killTime / 2 ? left : killTime / 2).ConfigureAwait(false);
        Forget();
        return isGone;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Drop();
        Process.Dispose();
    }

    /// <summary>What goes wrong with a server is expected to.</summary>
    public static bool IsExpected(Exception e) => e is NpgsqlException or IOException or TimeoutException
        or InvalidOperationException or ObjectDisposedException or System.Net.Sockets.SocketException;

    private void Drop()
    {
        var session = Interlocked.Exchange(ref _session, null);
        session?.Dispose();
    }

    private async Task<bool> Gone(TimeSpan limit)
    {
        var began = Time.GetTimestamp();
        (string Progress, long At)? drain = null;
        while (Process.IsAlive())
        {
            if (Time.GetElapsedTime(began) > limit)
            {
                return false;
            }

            if (IsPrimaryAtRest())
            {
                return true;
            }

            // Once all is written only standbys are waited for. The title of a sender says how far it is.
            if (drain is { } last ? Time.GetElapsedTime(last.At) > Settings.DrainTimeout
                : Folder.Control().Control is { IsAtRest: true })
            {
                var progress = Process.TitlesOf("walsender");
                if (progress.Length > 0 && progress == drain?.Progress)
                {
                    Log("a standby does not take the rest of the log: its sender is ended");
                    Process.SignalChildren(NativeProcess.Terminate, "walsender");
                }

                drain = (progress, Time.GetTimestamp());
            }

            await Task.Delay(TimeSpan.FromMilliseconds(2), Time).ConfigureAwait(false);
        }

        return true;
    }

    // All is written, and the standbys have it. What is left turns clients away, and does not end while they come.
    private bool IsPrimaryAtRest() => Folder.Control().Control is { State: DataState.PrimaryAtRest }
        && !Process.HasChild("checkpointer", "walsender", "archiver");

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
