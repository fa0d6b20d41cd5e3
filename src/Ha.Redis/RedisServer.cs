using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Distributions;
using Ha.Resources.Linux.Processes;

namespace Ha.Redis;

/// <summary>The local Redis server: its settings, process, marker file and connection, and the basic operations on
/// them.</summary>
internal sealed class RedisServer : DatabaseServer
{
    /// <summary>A dead address used as the replication source of a detached server. As a disconnected replica, the
    /// server rejects writes and does not serve replication, so an empty server can never overwrite other nodes'
    /// data.</summary>
    public static readonly (string Address, int Port) DeadAddress = ("127.0.0.1", 1);

    // An unreachable value for min-replicas-to-write, which makes the server reject all writes.
    private const string TooMany = "1000000";

    private const string Started = "started";
    private const string Outdated = "outdated";

    private const int RunDirectoryMode = 0b111_101_101;

    internal static readonly string[] ProcessNames =
        ["redis-server", "redis-check-rdb", "valkey-server", "valkey-check-rdb"];

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_shutdownRetry = TimeSpan.FromMilliseconds(200);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private RedisSession? _session;
    private RedisConfig? _config;

    public RedisServer(RedisSettings settings, ServerContext context)
        : base(context, settings.Data, ProcessNames) =>
        (Settings, Files) = (settings, new RedisDataDirectory(settings.Data, context.Account));

    /// <summary>The timeout for commands that normally take microseconds.</summary>
    public static TimeSpan QuickTimeout { get; } = TimeSpan.FromSeconds(2);

    public RedisSettings Settings { get; set; }

    public RedisDataDirectory Files { get; }

    public SyncedAppendFile Synced => field ??= new(this);

    public RedisLink Link => field ??= new(Files);

    /// <summary>The configuration as it was when the server was started or found running.</summary>
    public RedisConfig Config => _config ??= File.Exists(Settings.ConfigFile) ? ReadConfig() : new RedisConfig([]);

    /// <summary>True if the server answered the last status query with BUSY, because a script is running.</summary>
    public bool IsRunningScript { get; private set; }

    /// <summary>The most recently queried status, or null if the server has not responded since it was last
    /// stopped.</summary>
    public RedisStatus? LastStatus { get; private set; }

    private RedisMarker? Marker => Files.Marker;

    /// <summary>Reads the configuration file.</summary>
    public RedisConfig ReadConfig() =>
        Account.Impersonate(() => RedisConfig.Read(Settings.ConfigFile, RedisConfig.LinesOf));

    /// <summary>True if the server's data contains every write that it ever acknowledged.</summary>
    public bool IsComplete(RedisStatus status) => Marker is { } marker && marker.Run == status.RunId;

    // The record keeps listing the last replica while the primary accepts writes without it.
    private bool MayHaveMissedWrites =>
        Settings.ContinuesWithoutReplicas && Facts.Record is { } record && record.Primary != Facts.Cluster.Self;

    /// <summary>True if the running server may continue as the primary: the cluster has promoted or adopted it, or the
    /// cluster has no primary yet, and this server has replicas or was promoted by an earlier cluster.</summary>
    public bool MayStayPrimary(RedisStatus status) => status.IsPrimary && (Facts.Record is { } record
        ? record.Primary == Facts.Cluster.Self
            && (IsComplete(status) || (Marker is null && record.Needed == 0 && record.SystemId == IdentityOf(status)))
        : IsComplete(status) || (Marker is null && status.Replicas.Count > 0));

    /// <summary>Derives a database identifier from the replication ID, for a server that has no marker file
    /// yet.</summary>
    public static ulong IdentityOf(RedisStatus status) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes(status.ReplicationId))) | 1;

    /// <summary>Returns an error message if the server binary or its configuration file does not exist, otherwise
    /// empty.</summary>
    public string CheckInstalled() => !File.Exists(Settings.Program)
        ? $"{Settings.Program} does not exist; {PackagedRedis.Install(Distribution.Host)}, or set the resource parameter 'program' to the path of the server binary"
        : !File.Exists(Settings.ConfigFile) ? $"{Settings.ConfigFile} does not exist; set the resource parameter 'config' to the path of the Redis configuration file" : "";

    /// <summary>Starts the server as a disconnected replica that rejects writes. It daemonizes so that it survives a
    /// restart of the ha daemon.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Start(CancellationToken cancel)
    {
        _config = ReadConfig();
        Files.Forget();

        // An administrator who adopts this data may have replaced only some of the files.
        var (loadsAof, isOutdated) = RedisFileRules.AtStart(
            Marker is null || Facts.AcceptedLoss?.Node == Facts.Cluster.Self ? RedisFile.Unknown : Files.Latest,
            Config.IsAppendOnly, Files.HasAof(Config), Files.HasSnapshot(Config));
        Account.Impersonate(() => loadsAof ? AppendFileTail.CutZeros(Settings.Data, Config) : []).ForEach(Log);
        var (hasShrunk, wrongFile) = Marker is { Run: RedisMarker.Clean or Started }
            && Facts.AcceptedLoss?.Node != Facts.Cluster.Self ? Files.CompareWithFinalFile(Config) : (false, "");
        if (wrongFile.Length > 0)
        {
            return wrongFile;
        }

        if (Marker is { } marker && (isOutdated || hasShrunk || Files.DataFiles(Config).Count == 0))
        {
            Files.Write(RedisMarker.Joining(marker.Identity));
        }
        else if (Marker is { Run: RedisMarker.Clean } rest)
        {
            // Clear the clean-shutdown marker first, because the server could acknowledge a write and crash before the
            // agent next checks it.
            Files.Write(rest with { Run = MayHaveMissedWrites ? Outdated : Started });
        }

        CreateRunDirectory();
        var (self, port) = (Facts.Cluster.Self, Settings.Port.ToString(CultureInfo.InvariantCulture));
        string[] arguments =
        [
            Settings.ConfigFile,
            "--dir", Settings.Data,
            .. Settings.UsesTls ? ["--port", "0", "--tls-port", port, "--tls-replication", "yes"] : (string[])["--port", port],

            // The agent enables the append-only file again once the snapshot is loaded.
            "--appendonly", loadsAof ? "yes" : "no",
            "--daemonize", "yes",
            "--supervised", "no",
            "--replicaof", DeadAddress.Address, DeadAddress.Port.ToString(CultureInfo.InvariantCulture),
            "--replica-read-only", "yes",
            "--replica-ignore-maxmemory", "yes",
            "--replica-announce-ip", Facts.Cluster.AddressOf(self),
            "--repl-diskless-sync-delay", "0",
            "--min-replicas-max-lag", "1",
            "--min-replicas-to-write", TooMany,
        ];
        var end = await Account.Run(
            Settings.Program, arguments, new Dictionary<string, string>(), s_startTimeout, cancel);
        return end switch
        {
            { SpawnError: not 0 } => $"cannot execute {Settings.Program}: {Marshal.GetPInvokeErrorMessage(end.SpawnError)}",
            { TimedOut: true } => $"{Settings.Program} did not start in {s_startTimeout.TotalSeconds:0} s",
            { ExitCode: 0 } => "",
            _ => SafeText.Of($"{Settings.Program} failed: {(end.Errors + end.Output).Trim().Split('\n')[^1]}"),
        };
    }

    /// <summary>Queries the server's status. Returns null if the query fails.</summary>
    public async Task<RedisStatus?> QueryStatus(CancellationToken cancel)
    {
        var replies = await Send(cancel, ["info"]);
        IsRunningScript = replies is [RespReply.Error busy] && busy.Reason.StartsWith("BUSY ", StringComparison.Ordinal);
        LastError = replies is [RespReply.Error refusal] ? SafeText.Of(refusal.Reason) : LastError;
        if (replies is not [RespReply.Text text] || RedisStatus.Parse(text.Value) is not { } status)
        {
            return null;
        }

        if ((status.IsWritableReplica || HasForeignSource(status))
            && (Marker ?? MarkerOfAdoptedReplica(status)) is { } exposed)
        {
            Files.Write(exposed with { Run = RedisMarker.Written });
        }
        else if (Marker is { Run: Started } marker && !status.IsLoading)
        {
            Files.Write(marker with { Run = status.RunId });
        }
        else if (status.IsLoading && IsComplete(status))
        {
            // A full resync is replacing the server's data, so the data no longer counts as complete.
            Files.Write(Marker! with { Run = "loading" });
        }

        Link.Track(status);
        LastStatus = status;
        MarkReplied();
        return status;
    }

    // A replica that was pointed at another server by hand has that server's data and offsets.
    private bool HasForeignSource(RedisStatus status) =>
        status.IsLinked && IsComplete(status) && !IsSourceNode(status);

    private bool IsSourceNode(RedisStatus status) =>
        Facts.Cluster.Nodes.Any(node => status.Source == node || status.Source == Facts.Cluster.AddressOf(node));

    private RedisMarker? MarkerOfAdoptedReplica(RedisStatus status) =>
        status.IsLinked && IsSourceNode(status) ? RedisMarker.Joining(IdentityOf(status)) : null;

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
        BlockWritesCommand,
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
        "acl", "setuser", UserOf(node), "reset", "on", PasswordHash, "+psync", "+replconf", "+ping",

        // Valkey's dual-channel replication fetches the data with SYNC.
        "+sync",
    ];

    /// <summary>The replicas' password as an ACL rule.</summary>
    public string PasswordHash => HashOf(Settings.Password ?? "none");

    /// <summary>Returns a password as an ACL rule.</summary>
    public static string HashOf(string password) =>
        "#" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));

    /// <summary>Returns the commands that disable a node's ACL user and close its connections. Afterward the node
    /// cannot acknowledge writes.</summary>
    public static string[][] DenyReplica(string node) =>
        [["acl", "setuser", UserOf(node), "reset"], ["client", "kill", "user", UserOf(node)]];

    /// <summary>The command that sets how many replicas a primary needs in order to accept writes.</summary>
    public static string[] MinReplicasCommand(string count) => ["config", "set", WritingAlone.Setting, count];

    /// <summary>The command that makes the server reject all writes, whatever its role.</summary>
    public static string[] BlockWritesCommand { get; } = MinReplicasCommand(TooMany);

    /// <inheritdoc/>
    public override void ClearStatus()
    {
        CloseSession();
        (LastStatus, IsRunningScript) = (null, false);
        base.ClearStatus();
    }

    /// <summary>Returns the identity and the position of a running server's data.</summary>
    public DataReport Describe(RedisStatus status)
    {
        var (self, record) = (Facts.Cluster.Self, Facts.Record);
        if (Marker is not { } marker)
        {
            // An earlier release wrote the marker only after the first copy.
            var isCopy = record is not null && status.IsLinked && status.Source == Facts.Cluster.AddressOf(
                record.Primary);
            var isEmpty = !status.HasKeys && !isCopy && !(status.IsPrimary && status.Replicas.Count > 0);
            return isEmpty ? new DataReport(self, 0, default, !status.IsPrimary) : new DataReport(
                self, isCopy ? record!.SystemId : IdentityOf(status), new WalPosition(0, Math.Max(status.Offset, 1)),
                !status.IsPrimary);
        }

        if (IsComplete(status))
        {
            var position = marker.PositionAt(status.Offset);
            return new DataReport(self, marker.Identity, record?.Comparable(position) ?? position, !status.IsPrimary);
        }

        var saved = Files.Progress is var progress && progress.Timeline == marker.Era ? progress.Lsn : 0;
        if (Synced.HasSurvived(status, marker))
        {
            var reached = Math.Max(Math.Max(saved, record!.Reached.Lsn), 1);
            return new DataReport(self, marker.Identity, new WalPosition(marker.Era, reached), !status.IsPrimary);
        }

        // Without an append-only file, the data reaches only as far as the snapshot, which has its own offset.
        saved = status is { IsAofEnabled: false, Offset: > 0 } ? Math.Min(saved, status.Offset) : saved;
        var offset = status.HasKeys ? Math.Max(Math.Max(saved, marker.Offset ?? 0), 1) : 0;
        return new DataReport(self, marker.Identity, new WalPosition(marker.Era, offset), !status.IsPrimary)
        {
            Trust = DataTrust.Partial,
        };
    }

    /// <summary>Returns the replication position to report to a promotion candidate, or null if it cannot be determined
    /// at the moment.</summary>
    public async Task<DataReport?> GetDataReport(CancellationToken cancel)
    {
        var (self, record) = (Facts.Cluster.Self, Facts.Record);
        if (!Process.IsAlive())
        {
            return Files.DataFiles(Config).Count == 0 ? new DataReport(self, 0, default, IsAtRest: true)
                : Marker is not { } marker ? null
                : marker.Run == RedisMarker.Clean && !MayHaveMissedWrites
                    ? new DataReport(self, marker.Identity, marker.PositionAt(0), true)
                : new DataReport(
                    self, marker.Identity, new WalPosition(marker.Era, 0), true) { Trust = DataTrust.Partial };
        }

        if (await QueryStatus(cancel) is not { } status)
        {
            return null;
        }

        if (status.IsLoading)
        {
            LastError = "the server is still loading its data";
            return null;
        }

        // A replica that was listed only after it started, and has not connected yet, has acknowledged nothing.
        var own = Describe(status);
        return record is not null && !Link.Acknowledgments.ArePossible(status) && Facts.AcceptedLoss is null
            && (own.SystemId == 0 || (own.SystemId == record.SystemId && own.Trust == DataTrust.Partial))
                ? new DataReport(self, record.SystemId, default, own.IsAtRest) : own;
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

        Promise.Give(PromisedAgainst);
        return (await Execute(cancel, BlockWritesCommand, DetachCommand)).Length == 0;
    }

    /// <summary>True if the last command failed because the server did not accept the agent's password.</summary>
    public bool RefusesLogin => LastError.Contains(RedisSession.LoginRefused, StringComparison.Ordinal)
        || LastError.Contains("NOAUTH", StringComparison.Ordinal);

    /// <summary>Shuts the server down so that its files have all of its data. Kills it if it does not respond, or when
    /// the time runs out.</summary>
    public async Task<StopOutcome> Terminate(TimeSpan limit)
    {
        var began = Time.GetTimestamp();
        if (!Process.Find() || await QueryStatus(CancellationToken.None) is not { IsLoading: false } last)
        {
            if (Process.IsAlive() && RefusesLogin)
            {
                // The server is healthy, and saves its data on SIGTERM. Its final position is unknown.
                Process.Signal(NativeProcess.Terminate);
                var ended = await WaitForExit(began, limit);
                return ended == StopOutcome.Clean ? StopOutcome.Aborted : ended;
            }

            return await Kill(Process.IsAlive() ? StopOutcome.Aborted : StopOutcome.Clean, limit);
        }

        // A snapshot is not needed if the next start loads the append-only file. The server refuses to shut down while
        // it writes the first version of that file.
        var latest = last.IsAofEnabled && Config.IsAppendOnly && WillAppend() ? RedisFile.Aof : RedisFile.Rdb;
        string[] command = ["shutdown", latest == RedisFile.Aof ? "nosave" : "save"];
        while (await Send(CancellationToken.None, command) is [RespReply.Error]
            && Time.GetElapsedTime(began) < MonitorRules.GraceOf(limit))
        {
            await Task.Delay(s_shutdownRetry, Time);
        }

        var outcome = await WaitForExit(began, limit);
        if (outcome == StopOutcome.Clean && Marker is not null)
        {
            RecordLatest(latest);
        }

        if (outcome == StopOutcome.Clean && IsComplete(last) && Marker is { } marker)
        {
            Files.Write(marker with { Offset = marker.PositionAt(last.Offset).Lsn, Run = RedisMarker.Clean });
            Files.SaveFinalFile(Config, marker.PositionAt(last.Offset).Lsn);
        }

        return outcome;
    }

    /// <summary>Records which kind of file has the latest data, unless the disk is full.</summary>
    public void RecordLatest(RedisFile latest)
    {
        try
        {
            Files.Write(latest);
        }
        catch (Exception e) when (IsExpected(e))
        {
            // A full disk is reported separately, and must not fail a stop.
        }
    }

    /// <summary>Connects to the server of any node.</summary>
    public Task<RedisSession> Connect(string address, TimeSpan timeout, CancellationToken cancel) => RedisSession.Open(
        address, Settings.Port, Settings.Password, timeout, Time, cancel, Settings.AclUser,
        Settings.UsesTls ? RedisTls.OptionsOf(Config, Account) : null);

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    public static bool IsExpected([NotNullWhen(true)] Exception? e) =>
        e is IOException or TimeoutException or SocketException or UnauthorizedAccessException;

    // True if the configuration file still enables the append-only file.
    private bool WillAppend()
    {
        try
        {
            return ReadConfig().IsAppendOnly;
        }
        catch (Exception e) when (IsExpected(e))
        {
            return true;
        }
    }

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

    /// <summary>Returns the name of the ACL user with which a node replicates.</summary>
    public static string UserOf(string node) => $"ha-{node}";

    /// <summary>Runs several commands in one pipeline. Returns null and records the error if the server does not
    /// respond.</summary>
    public async Task<RespReply[]?> Send(CancellationToken cancel, params IReadOnlyList<string[]> commands)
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
                ? $"the server does not listen on {address}:{port}. Check the 'bind' setting in {Settings.ConfigFile}"
                : SafeText.Of($"the request to the server at {address}:{port} failed: {e.Message}");
            return null;
        }
    }

    private async Task<RedisSession> Open(CancellationToken cancel)
    {
        await _opening.WaitAsync(cancel);
        try
        {
            return _session ??= await Connect(Facts.Cluster.AddressOf(Facts.Cluster.Self), QuickTimeout, cancel);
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
