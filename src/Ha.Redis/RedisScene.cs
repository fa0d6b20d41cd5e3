using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>One server on this host and all that is needed to work with it.</summary>
internal sealed class RedisScene : IDisposable
{
    /// <summary>Whom a server follows that shall follow nobody and accept no writes: nobody is there. It gives its data
    /// to nobody either, so that an empty one never replaces what others have.</summary>
    public static readonly (string Address, int Port) Nowhere = ("127.0.0.1", 1);

    // So many replicas there never are: a server that wants them accepts no writes.
    private const string TooMany = "1000000";

    private const string Started = "started";

    private const long LeastFreeBytes = 64L << 20;

    private const int OpenFolder = 0b111_101_101;

    private static readonly string[] s_processNames =
        ["redis-server", "redis-check-rdb", "valkey-server", "valkey-check-rdb"];

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(2);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private RedisSession? _session;
    private (RedisMark? Mark, bool IsRead) _mark;
    private long _lookedAt;

    public RedisScene(
        RedisSettings settings, ServerAccount account, InstanceFacts facts, TimeProvider time, Action<string> log)
    {
        (Settings, Account, Facts, Time, Log) = (settings, account, facts, time, log);
        Process = new ServerProcess(settings.Data, account, s_processNames);
        Promise = new StandbyPromise(time);
        _lookedAt = time.GetTimestamp();
    }

    /// <summary>How long a server may take for what takes it microseconds.</summary>
    public static TimeSpan Quick { get; } = TimeSpan.FromSeconds(2);

    public RedisSettings Settings { get; set; }

    public ServerAccount Account { get; }

    public InstanceFacts Facts { get; }

    public TimeProvider Time { get; }

    public Action<string> Log { get; }

    public ServerProcess Process { get; }

    /// <summary>Given when this replica lets go of its primary for somebody else's promotion.</summary>
    public StandbyPromise Promise { get; }

    /// <summary>That promise still holds.</summary>
    public bool IsPromised => Promise.Holds(Era);

    /// <summary>This server may have acknowledged something that it has no more: it ended since. False once the
    /// committed record did without it.</summary>
    public bool HasForgotten { get; set; } = true;

    /// <summary>What the server said last; null since it does not run.</summary>
    public RedisLook? Last { get; private set; }

    /// <summary>How long it has not answered.</summary>
    public TimeSpan Silence => Time.GetElapsedTime(_lookedAt);

    /// <summary>Why it said nothing the last time.</summary>
    public string Refusal { get; private set; } = "the server does not answer";

    // One promotion: also where the same node was promoted again.
    private string? Era => Facts.Record is { } record
        ? string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}") : null;

    /// <summary>What is kept beside the data; null for nothing.</summary>
    public RedisMark? Mark
    {
        get
        {
            var path = Path.Combine(Settings.Data, RedisMark.FileName);
            if (!_mark.IsRead)
            {
                _mark = (Account.Files(() => File.Exists(path) ? RedisMark.Parse(File.ReadAllText(path)) : null), true);
            }

            return _mark.Mark;
        }

        set
        {
            if (value is null || Mark == value)
            {
                return;
            }

            var path = Path.Combine(Settings.Data, RedisMark.FileName);
            Account.Files(() =>
            {
                using (var file = new FileStream(path + ".new", FileMode.Create, FileAccess.Write))
                {
                    file.Write(Encoding.UTF8.GetBytes(value.Text + "\n"));
                    file.Flush(flushToDisk: true);
                }

                File.Move(path + ".new", path, overwrite: true);
            });
            _mark = (value, true);
        }
    }

    /// <summary>The server's data has every write that it ever acknowledged.</summary>
    public bool IsWhole(RedisLook look) => Mark is { } mark && mark.Run == look.RunId;

    /// <summary>Which database a server has that no cluster has marked.</summary>
    public static ulong IdentityOf(RedisLook look) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes(look.RunId))) | 1;

    /// <summary>What a person must know of the disk; empty while there is room.</summary>
    public string Space() => DiskSpace.Warning(Account, Settings.Data, LeastFreeBytes);

    /// <summary>Why it cannot be run here; empty where it can.</summary>
    public string Missing() => !File.Exists(Settings.Program)
        ? $"{Settings.Program} does not exist: install redis-server or valkey-server, or set program"
        : !File.Exists(Settings.ConfigFile) ? $"{Settings.ConfigFile} does not exist: set config" : "";

    /// <summary>Starts the server, as one that follows nobody and accepts nothing. It is nobody's child, so that it
    /// outlives us.</summary>
    /// <returns>Empty, or why it could not be started.</returns>
    public async Task<string> Start(CancellationToken cancel)
    {
        if (Mark is { Run: RedisMark.Rest } rest)
        {
            // It may acknowledge something, and end, before anybody looks again.
            Mark = rest with { Run = Started };
        }

        MakeRunFolder();
        var self = Facts.Cluster.Self;
        string[] words =
        [
            Settings.ConfigFile,
            "--dir", Settings.Data,
            "--port", Settings.Port.ToString(CultureInfo.InvariantCulture),
            "--daemonize", "yes",
            "--supervised", "no",
            "--replicaof", Nowhere.Address, Nowhere.Port.ToString(CultureInfo.InvariantCulture),
            "--replica-read-only", "yes",
            "--replica-announce-ip", Facts.Cluster.AddressOf(self),
            "--repl-diskless-sync-delay", "0",
            "--min-replicas-max-lag", "1",
            "--min-replicas-to-write", TooMany,
        ];
        var end = await Account.Run(
            Settings.Program, words, new Dictionary<string, string>(), s_startTimeout, cancel).ConfigureAwait(false);
        return end switch
        {
            { SpawnError: not 0 } => $"{Settings.Program} could not be run: error {end.SpawnError}",
            { TimedOut: true } => $"{Settings.Program} did not start in {s_startTimeout.TotalSeconds:0} s",
            { ExitCode: 0 } => "",
            _ => SafeText.Of($"{Settings.Program} failed: {(end.Errors + end.Output).Trim().Split('\n')[^1]}"),
        };
    }

    /// <summary>Moves data that the server cannot read out of its way, into a folder beside it.</summary>
    public void PutAside()
    {
        Account.Files(() =>
        {
            var aside = Path.Combine(Settings.Data, "ha-unreadable");
            if (Directory.Exists(aside))
            {
                Directory.Delete(aside, recursive: true);
            }

            Directory.CreateDirectory(aside);
            foreach (var path in Directory.GetFileSystemEntries(Settings.Data).Where(IsData))
            {
                Directory.Move(path, Path.Combine(aside, Path.GetFileName(path)));
            }
        });
        Log($"the server could not read its data: that is in {Settings.Data}/ha-unreadable now, and it takes a copy");
    }

    /// <summary>Asks the server how it is; null where it does not say.</summary>
    public async Task<RedisLook?> Look(CancellationToken cancel)
    {
        var replies = await Ask(cancel, ["info"]).ConfigureAwait(false);
        if (replies is not [RespReply.Text text] || RedisLook.Parse(text.Value) is not { } look)
        {
            return null;
        }

        if (Mark is { Run: Started } mark && !look.IsLoading)
        {
            Mark = mark with { Run = look.RunId };
        }
        else if (look.IsLoading && IsWhole(look))
        {
            // A copy of the primary takes the place of what it had.
            Mark = Mark! with { Run = "loading" };
        }

        (Last, _lookedAt) = (look, Time.GetTimestamp());
        return look;
    }

    /// <summary>Does several things.</summary>
    /// <returns>Empty, or why one was not done.</returns>
    public async Task<string> Do(CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        var replies = await Ask(cancel, commands).ConfigureAwait(false);
        return replies is null ? Refusal : SafeText.Of(string.Join(
            "; ", replies.OfType<RespReply.Refusal>().Select(refusal => refusal.Reason)));
    }

    /// <summary>Follows a server, as the one whom that lets in; see <see cref="LetIn"/>.</summary>
    public Task<string> Follow(string address, CancellationToken cancel) => Do(
        cancel,
        ["config", "set", "masteruser", UserOf(Facts.Cluster.Self)],
        ["config", "set", "masterauth", Settings.Password ?? "none"],
        ["replicaof", address, Settings.Port.ToString(CultureInfo.InvariantCulture)]);

    /// <summary>Follows nobody, and accepts no writes.</summary>
    public static string[] Alone { get; } =
        ["replicaof", Nowhere.Address, Nowhere.Port.ToString(CultureInfo.InvariantCulture)];

    /// <summary>Lets the server of a node follow. Nobody else knows this user: so no replica takes the data of a server
    /// that the cluster has not promoted, however that was started.</summary>
    public string[] LetIn(string node) =>
    [
        "acl", "setuser", UserOf(node), "reset", "on",
        "#" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Settings.Password ?? "none"))),
        "+psync", "+replconf", "+ping",
    ];

    /// <summary>Lets it follow no more: when this is done it acknowledges nothing.</summary>
    public static string[][] ShutOut(string node) =>
        [["acl", "setuser", UserOf(node), "reset"], ["client", "kill", "user", UserOf(node)]];

    /// <summary>What a primary needs before it accepts a write.</summary>
    public string[] Guard => ["config", "set", "min-replicas-to-write", Settings.GoesOnAlone ? "0" : "1"];

    /// <summary>Whatever its role is, it accepts no write.</summary>
    public static string[] Closed { get; } = ["config", "set", "min-replicas-to-write", TooMany];

    /// <summary>The server is gone, or another will come: what it said counts no more.</summary>
    public void Forget()
    {
        Drop();
        (Last, _lookedAt) = (null, Time.GetTimestamp());
    }

    /// <summary>How far this node's data reaches; null where that cannot be said now. The identity is 0 where it has
    /// nothing, or may lack what it acknowledged.</summary>
    public async Task<DataReport?> Report(CancellationToken cancel)
    {
        var (self, record) = (Facts.Cluster.Self, Facts.Record);
        if (!Process.IsAlive())
        {
            return Mark is { Run: RedisMark.Rest } rest && record is not null
                ? new DataReport(self, rest.Identity, rest.At(0), IsAtRest: true)
                : record is null ? null : new DataReport(self, 0, default, IsAtRest: true);
        }

        if (await Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return null;
        }

        if (look.IsLoading)
        {
            Refusal = "the server still loads its data";
            return null;
        }

        return record is null && look.HasKeys
                ? new DataReport(self, IdentityOf(look), new WalPosition(0, 1), !look.IsPrimary)
            : record is null ? new DataReport(self, 0, default, !look.IsPrimary)
            : IsWhole(look) && Mark is { } mark
                ? new DataReport(self, mark.Identity, mark.At(look.Offset), !look.IsPrimary)
            : new DataReport(self, HasForgotten ? 0 : record.SystemId, default, !look.IsPrimary);
    }

    /// <summary>Lets go of the primary, if this is a replica that runs: after that it receives nothing more.</summary>
    /// <returns>False where it still receives.</returns>
    public async Task<bool> LetGo(CancellationToken cancel)
    {
        if (!Process.IsAlive())
        {
            return true;
        }

        if (await Look(cancel).ConfigureAwait(false) is { IsPrimary: true } look && IsWhole(look)
            && Facts.Record?.Primary == Facts.Cluster.Self)
        {
            // The primary itself was asked, as one that was away for a moment: it is demoted by the cluster alone.
            return true;
        }

        Promise.Give(Era);
        return (await Do(cancel, Closed, Alone).ConfigureAwait(false)).Length == 0;
    }

    /// <summary>Ends the server.</summary>
    /// <param name="isClean">It may write what is in its memory to the disk first.</param>
    /// <param name="limit">How long it may take in all.</param>
    /// <returns>False where a process cannot be ended.</returns>
    public async Task<bool> End(bool isClean, TimeSpan limit)
    {
        var began = Time.GetTimestamp();
        var last = isClean && Process.Find() ? await Look(CancellationToken.None).ConfigureAwait(false) : null;
        if (last is not null)
        {
            // With a log of changes that is all it needs; else it writes all, which takes longer.
            _ = Ask(CancellationToken.None, ["shutdown", last.IsAppending ? "nosave" : "save"]);
            while (Process.IsAlive() && Time.GetElapsedTime(began) < limit * 0.75)
            {
                await Task.Delay(s_pollInterval, Time).ConfigureAwait(false);
            }

            if (!Process.IsAlive() && IsWhole(last) && Mark is { } mark)
            {
                Mark = mark with { Offset = mark.At(last.Offset).Lsn, Run = RedisMark.Rest };
            }
        }

        Drop();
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
    public static bool IsExpected([NotNullWhen(true)] Exception? e) =>
        e is IOException or TimeoutException or SocketException or UnauthorizedAccessException;

    // For its process file, and a local socket if it has one. A package's unit would have made it.
    private void MakeRunFolder()
    {
        try
        {
            Account.MakeFolder($"/run/{Settings.Kind}", (UnixFileMode)OpenFolder);
        }
        catch (IOException e)
        {
            Log(e.Message);
        }
    }

    // A snapshot, a log of changes, or a folder with its parts.
    private static bool IsData(string path) => Path.GetExtension(path) is ".rdb" or ".aof"
        || (Directory.Exists(path) && Directory.EnumerateFiles(path, "*.manifest").Any());

    private static string UserOf(string node) => $"ha-{node}";

    // Null, with the reason kept, where it does not answer.
    private async Task<RespReply[]?> Ask(CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        var session = _session;
        try
        {
            session ??= await Open(cancel).ConfigureAwait(false);
            return await session.AskAll(Quick, cancel, commands).ConfigureAwait(false);
        }
        catch (Exception e) when (IsExpected(e) || e is OperationCanceledException)
        {
            Drop(session);
            if (e is OperationCanceledException)
            {
                throw;
            }

            var (address, port) = (Facts.Cluster.AddressOf(Facts.Cluster.Self), Settings.Port);
            Refusal = e is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                ? $"nothing listens at {address}:{port}: does {Settings.ConfigFile} bind that address?"
                : SafeText.Of($"the server at {address}:{port} does not answer: {e.Message}");
            return null;
        }
    }

    private async Task<RedisSession> Open(CancellationToken cancel)
    {
        await _opening.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return _session ??= await RedisSession.Open(
                Facts.Cluster.AddressOf(Facts.Cluster.Self), Settings.Port, Settings.Password, Quick, Time, cancel)
                .ConfigureAwait(false);
        }
        finally
        {
            _opening.Release();
        }
    }

    private void Drop() => Drop(_session);

    private void Drop(RedisSession? session)
    {
        session?.Dispose();
        _ = Interlocked.CompareExchange(ref _session, null, session);
    }
}
