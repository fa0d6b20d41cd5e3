using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Ha.Resources.Agents;
using Ha.Resources.Database;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;
using MySqlConnector;

namespace Ha.Mariadb;

/// <summary>One server on this host and all that is needed to work with it.</summary>
internal sealed class MariadbScene : IDisposable
{
    private static readonly TimeSpan s_quick = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(2);
    private static readonly string s_boot = BootOf();

    // A thread of the server that waits for nobody has ended by then.
    private static readonly TimeSpan s_hurryInterval = TimeSpan.FromMilliseconds(15);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private MariadbSession? _session;
    private long _lookedAt;

    public MariadbScene(
        MariadbSettings settings, ServerAccount account, InstanceFacts facts, TimeProvider time, Action<string> log)
    {
        (Account, Facts, Time, Log) = (account, facts, time, log);
        Process = new ServerProcess(settings.Data, account, MariadbPrograms.ProcessNames);
        Promise = new StandbyPromise(time);
        Lineage = new LineageWords(this);
        Take(settings);
        _lookedAt = time.GetTimestamp();
    }

    public MariadbSettings Settings { get; private set; }

    public ServerAccount Account { get; }

    public InstanceFacts Facts { get; }

    public TimeProvider Time { get; }

    public Action<string> Log { get; }

    public MariadbFolder Folder { get; private set; }

    public MariadbPrograms Programs { get; private set; }

    public ServerProcess Process { get; }

    public LineageWords Lineage { get; }

    /// <summary>Given when this replica lets go of its primary for somebody else's promotion.</summary>
    public StandbyPromise Promise { get; }

    /// <summary>That promise still holds.</summary>
    public bool IsPromised => Promise.Holds(Era);

    /// <summary>What the server said last; null since it does not run.</summary>
    public MariadbLook? Last { get; private set; }

    /// <summary>How long it has not answered.</summary>
    public TimeSpan Silence => Time.GetElapsedTime(_lookedAt);

    /// <summary>Why it let nobody in the last time.</summary>
    public string Refusal { get; private set; } = "the server does not answer";

    // One promotion: also where the same node was promoted again.
    private string? Era => Facts.Record is { } record
        ? string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}") : null;

    /// <summary>This run of the server, known by its process.</summary>
    public string Run => string.Create(CultureInfo.InvariantCulture, $"{s_boot}.{Process.Id}.{GroupProcess.Find(Process.Id)?.StartedAt}");

    /// <summary>The data has every row that this server ever acknowledged: also those that it had received from a
    /// primary when it ended, and not applied.</summary>
    public bool IsComplete => Folder.Mark is { } mark
        && (mark.Run == DataMark.Rest || (Process.IsAlive() && mark.Run == Run));

    /// <summary>These settings are valid from now on: of the same data folder and account.</summary>
    [MemberNotNull(nameof(Settings), nameof(Folder), nameof(Programs))]
    public void Take(MariadbSettings settings)
    {
        if (Settings != settings || Folder is null || Programs is null)
        {
            Settings = settings;
            Folder = new MariadbFolder(settings, Account, Facts.Cluster.Self);
            Programs = new MariadbPrograms(settings, Account, Folder, Facts.Cluster.Self);
        }
    }

    /// <summary>Asks the server how it is; null where it does not say.</summary>
    public async Task<MariadbLook?> Look(CancellationToken cancel)
    {
        if (await With(session => session.Look(cancel), cancel).ConfigureAwait(false) is not { } look)
        {
            return null;
        }

        (Last, _lookedAt) = (look, Time.GetTimestamp());
        return look;
    }

    /// <summary>Does something, in the words of the server that runs.</summary>
    /// <returns>Empty, or why it was not done; after the time it may still be done.</returns>
    public async Task<string> Do(Func<ServerDialect, string> text, TimeSpan timeout, CancellationToken cancel)
    {
        var isDone = await With(
            async session =>
            {
                await session.Do(text(session.Dialect), timeout, cancel).ConfigureAwait(false);
                return "";
            },
            cancel).ConfigureAwait(false);
        return isDone ?? Refusal;
    }

    /// <summary>The same for what takes milliseconds.</summary>
    public Task<string> Do(Func<ServerDialect, string> text, CancellationToken cancel) => Do(text, s_quick, cancel);

    /// <summary>The same for what all servers understand.</summary>
    public Task<string> Do(string text, CancellationToken cancel) => Do(_ => text, cancel);

    /// <summary>Asks for one text; null where the server does not say.</summary>
    public Task<string?> Text(string text, TimeSpan timeout, CancellationToken cancel) =>
        With<string>(async session => await session.Text(text, timeout, cancel).ConfigureAwait(false), cancel);

    /// <summary>Asks for the first column of all rows; null where the server does not say.</summary>
    public Task<IReadOnlyList<string>?> Texts(string text, CancellationToken cancel) =>
        With(session => session.Texts(text, cancel), cancel);

    /// <summary>Closes the connections of all clients: of this agent, and of replicas, none. A replica that is just
    /// saying where it wants to begin would connect again, and begin anywhere.</summary>
    /// <param name="cancel">Ends the waiting.</param>
    /// <param name="spared">A condition on the process list: who else stays.</param>
    /// <returns>False where one may be left.</returns>
    public async Task<bool> SendClientsAway(CancellationToken cancel, string spared = "false")
    {
        var clients = await Texts(
            $"select id from information_schema.processlist where id <> connection_id() and ({spared}) is not true and command not in "
            + "('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker') and user not in ('system user', "
            + $"'event_scheduler', 'unauthenticated user', {MariadbSession.Quoted(Settings.ReplicationUser)})",
            cancel).ConfigureAwait(false);
        var areGone = clients is not null;
        foreach (var id in clients ?? [])
        {
            areGone &= (await Do($"kill connection {id}", cancel).ConfigureAwait(false)).Length == 0
                || await Texts($"select id from information_schema.processlist where id = {id}", cancel).ConfigureAwait(false) is [];
        }

        return areGone;
    }

    /// <summary>The server is gone, or another will come: what it said counts no more.</summary>
    public void Forget()
    {
        Drop();
        (Last, _lookedAt) = (null, Time.GetTimestamp());
    }

    /// <summary>How far this node's data reaches; null where that cannot be said now, as while it may lack rows that it
    /// acknowledged.</summary>
    public async Task<DataReport?> Report(CancellationToken cancel)
    {
        var self = Facts.Cluster.Self;
        var (kind, mark) = (Folder.Kind, Folder.Mark);
        if (kind is DataKind.None or DataKind.Fresh)
        {
            return new DataReport(self, 0, default, IsAtRest: true);
        }

        var identity = mark?.Identity ?? Folder.OwnIdentity;
        if (!Process.IsAlive())
        {
            return mark is { Run: DataMark.Rest, Gtid.Length: > 0 }
                ? new DataReport(self, identity, new WalPosition(mark.Era, GtidText.NumberOf(mark.Gtid)),
                    IsAtRest: true) : null;
        }

        if (await Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return null;
        }

        if (mark is not null && !IsComplete)
        {
            Refusal = "the server ended with rows that it had acknowledged and not applied; a primary must give them to it again";
            return null;
        }

        if (Lineage.Errant(look) is { Length: > 0 } errant)
        {
            Refusal = errant;
            return null;
        }

        return new DataReport(
            self, identity, new WalPosition(mark?.Era ?? 0, look.Number),
                IsAtRest: look is { IsReadOnly: true, IsWaiting: false });
    }

    /// <summary>Lets go of the primary, if this is a replica that runs: after that it receives nothing more. What it
    /// has received it goes on to apply; to stop that, too, would throw it away.</summary>
    /// <returns>False where it still receives.</returns>
    public async Task<bool> LetGo(CancellationToken cancel)
    {
        if (!Process.IsAlive())
        {
            return true;
        }

        Promise.Give(Era);
        return (await Do(sql => $"set global {sql.Acknowledging} = 0", cancel).ConfigureAwait(false)).Length == 0
            && (await StopReceiving(cancel).ConfigureAwait(false)).Length == 0;
    }

    /// <summary>Ends the thread that receives and acknowledges, and waits for its end. MariaDB's first connects to its
    /// primary once more, to say good-bye, and would wait a second for a host that is gone: that is cut.</summary>
    /// <returns>Empty, or why it may still receive.</returns>
    public async Task<string> StopReceiving(CancellationToken cancel)
    {
        var stopping = Do(sql => $"stop {sql.Replica} io_thread", cancel);
        while (await IsSlow(stopping).ConfigureAwait(false) && IPAddress.TryParse(Last?.Source?.Host, out var primary))
        {
            ServerConnections.Cut(Process.Id, new IPEndPoint(primary, Settings.Port));
        }

        return await stopping.ConfigureAwait(false);
    }

    /// <summary>Ends the threads that apply: after <see cref="Apply"/>, since what is left is thrown away.</summary>
    /// <returns>Empty, or why they may still run.</returns>
    public async Task<string> StopApplying(CancellationToken cancel)
    {
        var stopping = Do(sql => $"stop {sql.Replica}", cancel);
        while (Last?.Dialect.LingeringText is { } text && await IsSlow(stopping).ConfigureAwait(false))
        {
            try
            {
                // With one of them all give up, and take back the half: nobody was told of that.
                using var side = await MariadbSession.Open(Settings, Account).ConfigureAwait(false);
                if (await side.Texts(text, cancel).ConfigureAwait(false) is [var id, ..])
                {
                    await side.Do($"kill connection {id}", s_quick, cancel).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (IsExpected(e))
            {
                // It has ended by itself, or the statement will say why not.
            }
        }

        return await stopping.ConfigureAwait(false);
    }

    /// <summary>Waits until all that was received is applied.</summary>
    /// <returns>Empty, or why it is not.</returns>
    public async Task<string> Apply(TimeSpan limit, CancellationToken cancel)
    {
        if (await Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return Refusal;
        }

        if (look.Source is not { Received.Length: > 0 } source
            || GtidText.NumberOf(GtidText.Both(source.Received, look.Applied)) <= GtidText.NumberOf(look.Applied))
        {
            return "";
        }

        if (source.Applying != "Yes")
        {
            return $"the server does not apply what it has received: {source.ApplyError.Text}";
        }

        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"select {look.Dialect.WaitFunction}({MariadbSession.Quoted(GtidText.Own(source.Received))}, {limit.TotalSeconds})");
        return await Text(text, limit + s_quick, cancel).ConfigureAwait(false) switch
        {
            "0" => "",
            null => Refusal,
            _ => $"the server has not applied all that it has received after {limit.TotalSeconds:0} s",
        };
    }

    /// <summary>Ends the server: one that stops cleanly where that is right, any other at once.</summary>
    /// <param name="isClean">It has nothing that waits for others, and may write all that is in its memory.</param>
    /// <param name="limit">How long it may take in all.</param>
    /// <returns>False where a process cannot be ended.</returns>
    public async Task<bool> End(bool isClean, TimeSpan limit)
    {
        Drop();
        var began = Time.GetTimestamp();
        if (isClean && Process.Find())
        {
            Process.Signal(NativeProcess.Terminate);
            while (Process.IsAlive() && Time.GetElapsedTime(began) < limit * 0.75)
            {
                await Task.Delay(s_pollInterval, Time).ConfigureAwait(false);
            }
        }

        var left = limit - Time.GetElapsedTime(began);
        var isGone = await Process.KillAll(Time, left > limit / 4 ? left : limit / 4).ConfigureAwait(false);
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
    public static bool IsExpected(Exception e) => e is MySqlException or IOException or TimeoutException
        or InvalidOperationException or System.Net.Sockets.SocketException or UnauthorizedAccessException;

    private async Task<bool> IsSlow(Task task) =>
        await Task.WhenAny(task, Task.Delay(s_hurryInterval, Time)).ConfigureAwait(false) != task;

    private async Task<T?> With<T>(Func<MariadbSession, Task<T>> act, CancellationToken cancel)
        where T : class
    {
        var session = _session;
        try
        {
            session ??= await Open(cancel).ConfigureAwait(false);
            return await act(session).ConfigureAwait(false);
        }
        catch (MySqlException refused) when (session is { IsOpen: true })
        {
            Refusal = SafeText.Of(refused.Message);
            return null;
        }
        catch (Exception e) when (IsExpected(e))
        {
            Drop();
            Refusal = $"the server does not answer: {SafeText.Of(e.InnerException?.Message ?? e.Message)}";
            return null;
        }
    }

    private async Task<MariadbSession> Open(CancellationToken cancel)
    {
        await _opening.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return _session ??= await MariadbSession.Open(Settings, Account).ConfigureAwait(false);
        }
        finally
        {
            _opening.Release();
        }
    }

    private void Drop() => Interlocked.Exchange(ref _session, null)?.Dispose();

    // Of an earlier boot a process may have the same number, and have begun at the same time.
    private static string BootOf()
    {
        try
        {
            return File.ReadAllText("/proc/sys/kernel/random/boot_id")[..8];
        }
        catch (IOException)
        {
            return "boot";
        }
    }
}
