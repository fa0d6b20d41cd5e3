using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>The local Redis server: its settings, process, marker file and connection, and the basic operations on
/// them.</summary>
internal sealed class RedisServer : IDisposable
{
    /// <summary>A dead address used as the replication source of a detached server. As a disconnected replica, the
    /// server rejects writes and does not serve replication, so an empty server can never overwrite other nodes'
    /// data.</summary>
    public static readonly (string Address, int Port) DeadAddress = ("127.0.0.1", 1);

    // An unreachable value for min-replicas-to-write, which makes the server reject all writes.
    private const string TooMany = "1000000";

    private const string Started = "started";

    private const long MinFreeBytes = 64L << 20;

    private const int RunDirectoryMode = 0b111_101_101;

    private static readonly string[] s_processNames =
        ["redis-server", "redis-check-rdb", "valkey-server", "valkey-check-rdb"];

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(2);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private RedisSession? _session;
    private (RedisMarker? Mark, bool IsRead) _marker;
    private long _polledAt;

    public RedisServer(
        RedisSettings settings, ServerAccount account, InstanceFacts facts, TimeProvider time, Action<string> log)
    {
        (Settings, Account, Facts, Time, Log) = (settings, account, facts, time, log);
        Process = new ServerProcess(settings.Data, account, s_processNames);
        Promise = new StandbyPromise(time);
        _polledAt = time.GetTimestamp();
    }

    /// <summary>The timeout for commands that normally take microseconds.</summary>
    public static TimeSpan QuickTimeout { get; } = TimeSpan.FromSeconds(2);

    public RedisSettings Settings { get; set; }

    public ServerAccount Account { get; }

    public InstanceFacts Facts { get; }

    public TimeProvider Time { get; }

    public Action<string> Log { get; }

    public ServerProcess Process { get; }

    /// <summary>Tracks how long this replica must stay disconnected from the old primary after it has reported its
    /// position for a promotion.</summary>
    public StandbyPromise Promise { get; }

    /// <summary>True while the server must stay disconnected from the old primary, because it has reported its position
    /// for a promotion (see <see cref="StandbyPromise"/>).</summary>
    public bool MustStayDetached => Promise.IsInEffect(PromotionId);

    /// <summary>True if the server may have lost acknowledged writes in a restart. It becomes false once the committed
    /// <see cref="SyncRecord"/> lists this node neither as the primary nor as a synchronous standby.</summary>
    public bool MayHaveLostWrites { get; set; } = true;

    /// <summary>The most recently queried status, or null if the server has not responded since it was last
    /// stopped.</summary>
    public RedisStatus? LastStatus { get; private set; }

    /// <summary>The time since the server last responded to a status query.</summary>
    public TimeSpan SinceLastReply => Time.GetElapsedTime(_polledAt);

    /// <summary>The reason why the most recent failed request to the server failed.</summary>
    public string LastError { get; private set; } = "the server does not answer";

    // Identifies the current promotion. It changes even if the same node is promoted again.
    private string? PromotionId => Facts.Record is { } record
        ? string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}") : null;

    /// <summary>The contents of the agent's marker file, or null if there is none. Setting it flushes the file to
    /// disk.</summary>
    public RedisMarker? Marker
    {
        get
        {
            var path = Path.Combine(Settings.Data, RedisMarker.FileName);
            if (!_marker.IsRead)
            {
                _marker = (Account.Impersonate(
                    () => File.Exists(path) ? RedisMarker.Parse(File.ReadAllText(path)) : null), true);
            }

            return _marker.Mark;
        }

        set
        {
            if (value is null || Marker == value)
            {
                return;
            }

            var path = Path.Combine(Settings.Data, RedisMarker.FileName);
            Account.Impersonate(() =>
            {
                using (var file = new FileStream(path + ".new", FileMode.Create, FileAccess.Write))
                {
                    file.Write(Encoding.UTF8.GetBytes(value.Text + "\n"));
                    file.Flush(flushToDisk: true);
                }

                File.Move(path + ".new", path, overwrite: true);
            });
            _marker = (value, true);
        }
    }

    /// <summary>True if the server's data contains every write that it ever acknowledged.</summary>
    public bool IsComplete(RedisStatus status) => Marker is { } marker && marker.Run == status.RunId;

    /// <summary>Derives a database identifier from the run ID, for a server that has no marker file yet.</summary>
    public static ulong IdentityOf(RedisStatus status) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes(status.RunId))) | 1;

    /// <summary>Returns a warning if the disk is nearly full, otherwise empty.</summary>
    public string DiskWarning() => DiskSpace.Warning(Account, Settings.Data, MinFreeBytes);

    /// <summary>Returns an error message if the server binary or its configuration file does not exist, otherwise
    /// empty.</summary>
    public string CheckInstalled() => !File.Exists(Settings.Program)
        ? $"{Settings.Program} does not exist: install redis-server or valkey-server, or set program"
        : !File.Exists(Settings.ConfigFile) ? $"{Settings.ConfigFile} does not exist: set config" : "";

    /// <summary>Starts the server as a disconnected replica that rejects writes. It daemonizes so that it survives a
    /// restart of the ha daemon.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Start(CancellationToken cancel)
    {
        if (Marker is { Run: RedisMarker.Clean } rest)
        {
            // Clear the clean-shutdown marker first, because the server could acknowledge a write and crash before the
            // agent next checks it.
            Marker = rest with { Run = Started };
        }

        CreateRunDirectory();
        var self = Facts.Cluster.Self;
        string[] arguments =
        [
            Settings.ConfigFile,
            "--dir", Settings.Data,
            "--port", Settings.Port.ToString(CultureInfo.InvariantCulture),
            "--daemonize", "yes",
            "--supervised", "no",
            "--replicaof", DeadAddress.Address, DeadAddress.Port.ToString(CultureInfo.InvariantCulture),
            "--replica-read-only", "yes",
            "--replica-announce-ip", Facts.Cluster.AddressOf(self),
            "--repl-diskless-sync-delay", "0",
            "--min-replicas-max-lag", "1",
            "--min-replicas-to-write", TooMany,
        ];
        var end = await Account.Run(
            Settings.Program, arguments, new Dictionary<string, string>(), s_startTimeout, cancel);
        return end switch
        {
            { SpawnError: not 0 } => $"{Settings.Program} could not be run: error {end.SpawnError}",
            { TimedOut: true } => $"{Settings.Program} did not start in {s_startTimeout.TotalSeconds:0} s",
            { ExitCode: 0 } => "",
            _ => SafeText.Of($"{Settings.Program} failed: {(end.Errors + end.Output).Trim().Split('\n')[^1]}"),
        };
    }

    /// <summary>Moves data files that the server cannot load into the <c>ha-unreadable</c> subdirectory.</summary>
    public void QuarantineData()
    {
        Account.Impersonate(() =>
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

    /// <summary>Queries the server's status. Returns null if the query fails.</summary>
    public async Task<RedisStatus?> QueryStatus(CancellationToken cancel)
    {
        var replies = await Send(cancel, ["info"]);
        if (replies is not [RespReply.Text text] || RedisStatus.Parse(text.Value) is not { } status)
        {
            return null;
        }

        if (Marker is { Run: Started } marker && !status.IsLoading)
        {
            Marker = marker with { Run = status.RunId };
        }
        else if (status.IsLoading && IsComplete(status))
        {
            // A full resync is replacing the server's data, so the data no longer counts as complete.
            Marker = Marker! with { Run = "loading" };
        }

        (LastStatus, _polledAt) = (status, Time.GetTimestamp());
        return status;
    }

    /// <summary>Runs several commands in one pipeline.</summary>
    /// <returns>The error messages of the failed commands, or empty on success.</returns>
    public async Task<string> Execute(CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        var replies = await Send(cancel, commands);
        return replies is null ? LastError : SafeText.Of(string.Join(
            "; ", replies.OfType<RespReply.Error>().Select(refusal => refusal.Reason)));
    }

    /// <summary>Starts replicating from the given address, authenticating as this node's ACL user; see
    /// <see cref="AllowReplica"/>.</summary>
    public Task<string> SetPrimary(string address, CancellationToken cancel) => Execute(
        cancel,
        ["config", "set", "masteruser", UserOf(Facts.Cluster.Self)],
        ["config", "set", "masterauth", Settings.Password ?? "none"],
        ["replicaof", address, Settings.Port.ToString(CultureInfo.InvariantCulture)]);

    /// <summary>The command that turns the server into a disconnected replica, which rejects writes.</summary>
    public static string[] DetachCommand { get; } =
        ["replicaof", DeadAddress.Address, DeadAddress.Port.ToString(CultureInfo.InvariantCulture)];

    /// <summary>Returns the command that creates the ACL user with which a node may replicate from this server. Only
    /// the agent creates this user, so a replica never syncs from a server that the cluster has not promoted, however
    /// that server was started.</summary>
    public string[] AllowReplica(string node) =>
    [
        "acl", "setuser", UserOf(node), "reset", "on",
        "#" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Settings.Password ?? "none"))),
        "+psync", "+replconf", "+ping",
    ];

    /// <summary>Returns the commands that disable a node's ACL user and close its connections. Afterward the node
    /// cannot acknowledge writes.</summary>
    public static string[][] DenyReplica(string node) =>
        [["acl", "setuser", UserOf(node), "reset"], ["client", "kill", "user", UserOf(node)]];

    /// <summary>The command that sets how many replicas a primary needs in order to accept writes.</summary>
    public string[] MinReplicasCommand => ["config", "set", "min-replicas-to-write", Settings.ContinuesWithoutReplicas ? "0" : "1"];

    /// <summary>The command that makes the server reject all writes, whatever its role.</summary>
    public static string[] BlockWritesCommand { get; } = ["config", "set", "min-replicas-to-write", TooMany];

    /// <summary>Closes the connection and discards the cached status, because the server has exited or is being
    /// restarted.</summary>
    public void ClearStatus()
    {
        CloseSession();
        (LastStatus, _polledAt) = (null, Time.GetTimestamp());
    }

    /// <summary>Returns the replication position to report to a promotion candidate, or null if it cannot be determined
    /// at the moment. The report's system ID is 0 if the node has no data or may have lost acknowledged
    /// writes.</summary>
    public async Task<DataReport?> GetDataReport(CancellationToken cancel)
    {
        var (self, record) = (Facts.Cluster.Self, Facts.Record);
        if (!Process.IsAlive())
        {
            return Marker is { Run: RedisMarker.Clean } rest && record is not null
                ? new DataReport(self, rest.Identity, rest.PositionAt(0), IsAtRest: true)
                : record is null ? null : new DataReport(self, 0, default, IsAtRest: true);
        }

        if (await QueryStatus(cancel) is not { } status)
        {
            return null;
        }

        if (status.IsLoading)
        {
            LastError = "the server still loads its data";
            return null;
        }

        return record is null && status.HasKeys
                ? new DataReport(self, IdentityOf(status), new WalPosition(0, 1), !status.IsPrimary)
            : record is null ? new DataReport(self, 0, default, !status.IsPrimary)
            : IsComplete(status) && Marker is { } marker
                ? new DataReport(self, marker.Identity, marker.PositionAt(status.Offset), !status.IsPrimary)
            : new DataReport(self, MayHaveLostWrites ? 0 : record.SystemId, default, !status.IsPrimary);
    }

    /// <summary>Disconnects a running replica from its primary, so that it receives nothing more.</summary>
    /// <returns>False if the replica may still be receiving.</returns>
    public async Task<bool> Detach(CancellationToken cancel)
    {
        if (!Process.IsAlive())
        {
            return true;
        }

        if (await QueryStatus(cancel) is { IsPrimary: true } status && IsComplete(status)
            && Facts.Record?.Primary == Facts.Cluster.Self)
        {
            // This server is still the primary, although another node asked for its position, for example after a brief
            // network outage. Only a demote action may end its role.
            return true;
        }

        Promise.Give(PromotionId);
        return (await Execute(cancel, BlockWritesCommand, DetachCommand)).Length == 0;
    }

    /// <summary>Terminates the server.</summary>
    /// <param name="isClean">True to try a clean shutdown first, which saves the data to disk.</param>
    /// <param name="limit">The total time allowed.</param>
    /// <returns>False if a process could not be killed.</returns>
    public async Task<bool> Terminate(bool isClean, TimeSpan limit)
    {
        var began = Time.GetTimestamp();
        var last = isClean && Process.Find() ? await QueryStatus(CancellationToken.None) : null;
        if (last is not null)
        {
            // With an append-only file, no snapshot is needed. Without one, the server must save a full snapshot, which
            // takes longer.
            _ = Send(CancellationToken.None, ["shutdown", last.IsAofEnabled ? "nosave" : "save"]);
            while (Process.IsAlive() && Time.GetElapsedTime(began) < limit * 0.75)
            {
                await Task.Delay(s_pollInterval, Time);
            }

            if (!Process.IsAlive() && IsComplete(last) && Marker is { } marker)
            {
                Marker = marker with { Offset = marker.PositionAt(last.Offset).Lsn, Run = RedisMarker.Clean };
            }
        }

        CloseSession();
        var left = limit - Time.GetElapsedTime(began);
        var isGone = await Process.KillAll(Time, left > limit / 4 ? left : limit / 4);
        ClearStatus();
        return isGone;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        CloseSession();
        Process.Dispose();
    }

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    public static bool IsExpected([NotNullWhen(true)] Exception? e) =>
        e is IOException or TimeoutException or SocketException or UnauthorizedAccessException;

    // Creates the directory for the server's PID file and Unix socket, which the package's systemd unit would normally
    // create.
    private void CreateRunDirectory()
    {
        try
        {
            Account.CreateDirectory($"/run/{Settings.Kind}", (UnixFileMode)RunDirectoryMode);
        }
        catch (IOException e)
        {
            Log(e.Message);
        }
    }

    // True for an RDB snapshot, an append-only file, or a multi-part AOF directory.
    private static bool IsData(string path) => Path.GetExtension(path) is ".rdb" or ".aof"
        || (Directory.Exists(path) && Directory.EnumerateFiles(path, "*.manifest").Any());

    private static string UserOf(string node) => $"ha-{node}";

    // Returns null and records the error if the server does not respond.
    private async Task<RespReply[]?> Send(CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        var session = _session;
        try
        {
            session ??= await Open(cancel);
            return await session.SendAll(QuickTimeout, cancel, commands);
        }
        catch (Exception e) when (IsExpected(e) || e is OperationCanceledException)
        {
            CloseSession(session);
            if (e is OperationCanceledException)
            {
                throw;
            }

            var (address, port) = (Facts.Cluster.AddressOf(Facts.Cluster.Self), Settings.Port);
            LastError = e is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                ? $"nothing listens at {address}:{port}: does {Settings.ConfigFile} bind that address?"
                : SafeText.Of($"the server at {address}:{port} does not answer: {e.Message}");
            return null;
        }
    }

    private async Task<RedisSession> Open(CancellationToken cancel)
    {
        await _opening.WaitAsync(cancel);
        try
        {
            return _session ??= await RedisSession.Open(
                Facts.Cluster.AddressOf(Facts.Cluster.Self), Settings.Port, Settings.Password, QuickTimeout, Time,
                cancel);
        }
        finally
        {
            _opening.Release();
        }
    }

    private void CloseSession() => CloseSession(_session);

    private void CloseSession(RedisSession? session)
    {
        session?.Dispose();
        _ = Interlocked.CompareExchange(ref _session, null, session);
    }
}
