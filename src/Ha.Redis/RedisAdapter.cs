using System.Net.Sockets;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Redis;

/// <summary>Observes and controls a Redis server for <see cref="DatabaseInstance"/>.</summary>
internal sealed class RedisAdapter(RedisServer server) : IDatabaseAdapter
{
    private const string AppendOnly = "appendonly";

    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_loginTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_configInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_hostInterval = TimeSpan.FromSeconds(2);

    // A primary saves its current offset often, and a replica saves an older one. A replica's saved offset can then be
    // the higher one only if the primary's disk was rolled back or had stalled.
    private static readonly TimeSpan s_primaryProgress = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_replicaProgress = TimeSpan.FromSeconds(1);

    // The commands that the agent needs only in a failover or a stop, with harmless arguments for ACL DRYRUN.
    private static readonly string[][] s_rareCommands =
    [
        ["config", "set", "appendonly", "yes"], ["replicaof", "no", "one"], ["shutdown"], ["acl", "setuser", "ha"],
        ["client", "kill", "user", "ha"], ["client", "pause", "0"],
    ];

    private readonly RedisFollower _follower = new(server);
    private readonly RedisPrimaryLoop _primaryLoop = new(server);
    private readonly RedisPromotion _promotion = new(server);
    private readonly RedisDemotion _demotion = new(server);
    private readonly PeriodicCheck<RedisConfig?> _config = new(
        server.Time, s_configInterval, null, RedisServer.IsExpected);
    private readonly PeriodicCheck<string[]> _hostProblems = new(
        server.Time, s_hostInterval, [], RedisServer.IsExpected);
    private readonly PeriodicCheck<bool> _primarySave = new(
        server.Time, s_primaryProgress, false, RedisServer.IsExpected);
    private readonly PeriodicCheck<bool> _replicaSave = new(
        server.Time, s_replicaProgress, false, RedisServer.IsExpected);
    private readonly PeriodicCheck<string> _permissions = new(
        server.Time, s_configInterval, "", RedisServer.IsExpected);

    private readonly PeriodicCheck<string?> _digests = new(server.Time, s_hostInterval, null, RedisServer.IsExpected);
    private readonly StartedConfiguration _started = new(server, server.Settings.Data);

    private WalPosition _saved;
    private (WalPosition Older, WalPosition Newer) _sampled;

    // True from a launch until the server has loaded its data.
    private bool _isLoading;

    // The length of the server's log at that launch.
    private long _logStart;

    public RedisServer Redis => server;

    /// <inheritdoc/>
    public DatabaseServer Server => server;

    /// <inheritdoc/>
    public DatabasePolicy Policy => new()
    {
        IsVolatile = true,
        HasLog = server.LastStatus is not { IsAofEnabled: false } || server.Config.IsAppendOnly
            || server.Settings.ForcesAppendOnly,
        MayWriteAlone = server.Settings.ContinuesWithoutReplicas,
        SilenceTimeout = server.Settings.SilenceTimeout,
        MaxLag = server.Settings.MaxLag,
    };

    /// <inheritdoc/>
    public IReadOnlyList<string> DataDirectories => [server.Settings.Data];

    /// <inheritdoc/>
    public bool WasWritable => server.LastStatus is { IsPrimary: true };

    /// <summary>True while the replica is not connected to the current primary, because client writes wait for the
    /// first replica.</summary>
    public bool IsUrgent => _follower.IsConnecting;

    /// <inheritdoc/>
    public bool RefusesLogin => server.RefusesLogin;

    /// <inheritdoc/>
    public bool IsBusy => server.IsRunningScript || server.Process.IsRunnable
        || server.LastError.Contains(RedisSession.TooManyClients, StringComparison.Ordinal);

    /// <inheritdoc/>
    public bool IsExpected(Exception failure) => RedisServer.IsExpected(failure);

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => Task.FromResult(server.CheckInstalled());

    /// <inheritdoc/>
    public Task<string> CheckBeforeStart(CancellationToken cancel)
    {
        var config = server.ReadConfig();
        return Task.FromResult(RedisHostInspection.RenamedCommands(config) is { Length: > 0 } renamed ? renamed
            : server.Facts.Record is not null ? ""
            : server.Files.ExternalData(config) is { Length: > 0 } external ? external
            : server.Files.DataFiles(config).Count == 0
                ? RedisHostInspection.OtherDataDirectory(server.Settings, config, server.Account) : "");
    }

    /// <inheritdoc/>
    public async Task<(ServerRole? Role, string Failure)> Probe(CancellationToken cancel) =>
        await server.QueryStatus(cancel) is not { } status ? (null, "")
        : (server.MayStayPrimary(status) ? ServerRole.Primary : ServerRole.Standby, "");

    /// <inheritdoc/>
    public async Task<ConnectionResult> CheckConnection()
    {
        var refusal = await ConnectionError();
        if (refusal.Contains(RedisSession.TooManyClients, StringComparison.Ordinal))
        {
            return new(ConnectionOutcome.Full, "it has reached maxclients");
        }

        // One thread serves all connections, so a server that answers the agent is not hung.
        return refusal.StartsWith("NOAUTH", StringComparison.Ordinal)
            || refusal.StartsWith(RedisSession.LoginRefused, StringComparison.Ordinal)
                ? new(ConnectionOutcome.NoLogin, refusal)
            : server.LastStatus is { IsPrimary: true, IsOutOfMemory: true }
                ? new(ConnectionOutcome.Full, "it has reached maxmemory, and can evict nothing") : default;
    }

    /// <summary>Tests only the connection. The replicas' logins do not exist before a promotion.</summary>
    public async Task<LoginFailure?> TestLogin(string address, ValueMap<string> changed)
    {
        try
        {
            using var session = await server.Connect(address, s_loginTimeout, CancellationToken.None);
            return null;
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            return e is SocketException or TimeoutException ? new(SafeText.Of(e.Message), IsRefused: false) : null;
        }
    }

    /// <inheritdoc/>
    public void Reset(bool isPromoted)
    {
        _follower.Reset();
        _primaryLoop.Reset();
        _primarySave.Reset();
        if (!server.Process.IsAlive())
        {
            // The administrator may have repaired the files.
            server.Files.Forget();
            _isLoading = false;
        }
    }

    /// <inheritdoc/>
    public async Task<ServerView> Observe(ServerRole role, CancellationToken cancel)
    {
        var files = server.Files;
        if (!server.Process.Find())
        {
            return ObserveFiles();
        }

        if (await server.QueryStatus(cancel) is not { IsLoading: false } status)
        {
            await EndScriptWhenDue(cancel);
            var problem = server.LastStatus is { IsLoading: true } ? "the server is loading its data" : server.LastError;
            return new ServerView(ServerPhase.Silent) { Problem = problem };
        }

        _isLoading = false;
        var own = server.Describe(status);
        var isReplicating = _follower.IsReplicating(status);

        // After appendonly was turned off, the next start would load the old file until there is a snapshot.
        if (status.IsAofEnabled || server.Files.Latest != RedisFile.Aof)
        {
            SaveProgress(role, own, isReplicating);
        }

        TrackLatestFile(status);
        if (role == ServerRole.Standby)
        {
            server.Synced.Track(status);
        }

        var config = _config.Poll(() => Task.FromResult<RedisConfig?>(server.ReadConfig())) ?? server.Config;
        var isCutOff = isReplicating && status.HasMissedPing(
            server.Config.Value("repl-ping-replica-period", server.Config.Value("repl-ping-slave-period", "10")));
        return new ServerView(ServerPhase.Up)
        {
            // During a promotion, a replica is briefly a primary that rejects writes; see RedisPromotion.Fetch.
            IsWritable = status.IsPrimary && (role == ServerRole.Primary || !server.MustStayDetached),
            Identity = own.SystemId,
            Position = own.Position,
            IsComplete = own.Trust == DataTrust.Complete,
            IsReplicating = isReplicating && !isCutOff,
            IsAcknowledging = true,
            Failure = role == ServerRole.Primary && files.Marker is not null && !server.IsComplete(status)
                ? "the primary was restarted outside the cluster's control, and may have lost writes" : "",
            Divergence = role == ServerRole.Standby ? FindDivergence(status) : null,
            Problem = isCutOff ? $"the replica on {server.Facts.Cluster.Self} no longer receives anything from the primary on {server.Facts.Record?.Primary}. Check the network between the two nodes"
                : role == ServerRole.Standby && !isReplicating && _follower.HasPrimary ? _follower.Error : "",
            WriteError = await WriteError(status, cancel),
            Drifts = await FindDrifts(role, status, config, cancel),
            Settings = _digests.Poll(() => RedisDigests.Read(server)),
            RestartReason = !_started.HasChanged(server.Config.Lines, config.Lines) ? "" : "the Redis configuration file was changed after the server started",
        };
    }

    /// <inheritdoc/>
    public bool HasRoomForCopy() =>
        DiskSpace.HasRoomForCopy(server.Account, server.Settings.Data, server.Files.DataFiles(server.Config).Contains);

    /// <inheritdoc/>
    public async Task<string> Restore(SettingDrift drift, CancellationToken cancel)
    {
        // The query records that a replica was writable, before the evidence is removed.
        if (await server.QueryStatus(cancel) is null)
        {
            return server.LastError;
        }

        return await (drift.Name == RedisPrimaryLoop.AclDrift ? _primaryLoop.RestoreAcl(cancel) : server.Execute(
            cancel, ["config", "set", drift.Name, drift.Name == AppendOnly ? "yes" : Required(true).First(one => one.Name == drift.Name).Value]));
    }

    /// <inheritdoc/>
    public async Task<string> Launch(CancellationToken cancel)
    {
        server.ClearStatus();
        _config.Reset();
        _hostProblems.Reset();
        _logStart = server.Files.LogLength(server.Config);
        var error = await server.Start(cancel);
        _isLoading = error.Length == 0;
        return error.Length > 0 || await server.WaitForProcess(s_appearTimeout) ? error
            : $"the server exited during startup. See the Redis log (the 'logfile' setting in {server.Settings.ConfigFile})";
    }

    /// <inheritdoc/>
    public Task Follow(CancellationToken cancel) =>
        server.LastStatus is { } status ? _follower.Step(status, cancel) : Task.CompletedTask;

    /// <inheritdoc/>
    public Task Hold(CancellationToken cancel) => _follower.Hold(cancel);

    /// <inheritdoc/>
    public async Task<string> Seal(CancellationToken cancel)
    {
        // Clients may have written to this server while another one was the primary. A resync would discard that.
        var block = RedisServer.BlockWritesCommand;
        if (_follower.HasPrimary && server.Files.Marker is { } marker
            && await server.Send(cancel, ["config", "get", block[2]]) is [RespReply.Items { Values: [_, RespReply.Text limit] }]
            && limit.Value != block[3])
        {
            server.Files.Write(marker with { Run = RedisMarker.Written });
        }

        await server.Execute(cancel, block, RedisServer.DetachCommand);
        return "";
    }

    /// <summary>Keeps the current data. The server itself takes the copy when it connects to the primary.</summary>
    public async Task<RepairResult> Clone(string keptName, CancellationToken cancel)
    {
        var record = server.Facts.Record!;

        // A partial resync would keep changed data, so only a server that starts empty is sure to get a whole copy.
        var mustBeEmpty = server.Files.Marker?.Run == RedisMarker.Written
            || server.Facts.Published(server.Facts.Cluster.Self, DatabaseNames.Request) == DatabaseNames.RecloneRequest;
        if (!mustBeEmpty && server.Process.IsAlive() && server.LastStatus is { IsOnDisk: true } status)
        {
            server.Files.LinkAside(server.Config, keptName);
            _follower.MarkKept(status);
            return RepairResult.Done;
        }

        if (await _demotion.Stop(s_stopTimeout) is StopOutcome.TimedOut or StopOutcome.Stuck)
        {
            return new RepairResult(
                $"the replica on {server.Facts.Cluster.Self} needs a new copy of the primary's data, for which the replica's Redis server must stop. "
                + "That server did not finish saving its data and shutting down in time, so no copy was made");
        }

        server.Files.MoveAside(server.Config, keptName);
        server.Files.Write(RedisMarker.Joining(record.SystemId));
        _isLoading = false;
        return RepairResult.Done;
    }

    /// <inheritdoc/>
    public async Task<string> Lead(CancellationToken cancel) =>
        server.LastStatus is { } status ? await _primaryLoop.Reconcile(status, cancel) : "";

    /// <inheritdoc/>
    public Task<DataReport?> GetDataReport(CancellationToken cancel) => server.GetDataReport(cancel);

    /// <inheritdoc/>
    public Task<bool> Detach(bool isCandidate, CancellationToken cancel) => server.Detach(cancel);

    /// <inheritdoc/>
    public Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel) =>
        _promotion.Fetch(after, cancel);

    /// <inheritdoc/>
    public async Task<(SyncRecord? Record, string Error)> PreparePromotion(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel) =>
        await server.QueryStatus(cancel) is not { } status ? (null, server.LastError) : (
            RedisSyncStandbyMachine.AtPromotion(
                own.Node, previous, own.SystemId != 0 ? own.SystemId : RedisServer.IdentityOf(status), status.Offset),
            "");

    /// <inheritdoc/>
    public Task<string> RequireStandbys(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.RequireStandbys(record, cancel);

    /// <inheritdoc/>
    public Task<string> EnableWrites(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.EnableWrites(record, cancel);

    /// <inheritdoc/>
    public Task<long?> CountCommits() => _promotion.CountCommits();

    /// <inheritdoc/>
    public Task<StopOutcome> Demote(TimeSpan limit) => _demotion.Demote(limit);

    /// <inheritdoc/>
    public Task<StopOutcome> Stop(TimeSpan limit) => _demotion.Stop(limit);

    /// <inheritdoc/>
    public Task<string> HandBack(CancellationToken cancel) => WasWritable && server.Process.IsAlive()
        ? server.Execute(cancel, RedisServer.MinReplicasCommand("0")) : Task.FromResult("");

    private async Task<string> ConnectionError()
    {
        var cluster = server.Facts.Cluster;
        try
        {
            using var session = await server.Connect(
                cluster.AddressOf(cluster.Self), s_loginTimeout, CancellationToken.None);
            return (await session.Send(s_loginTimeout, CancellationToken.None, "ping") as RespReply.Error)?.Reason
                ?? "";
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    private void TrackLatestFile(RedisStatus status)
    {
        var files = server.Files;
        if (status is { IsAofEnabled: true, IsRewritingAof: false, IsSyncing: false }
            && files is { Marker: not null, Latest: not RedisFile.Aof } && files.HasAof(server.Config))
        {
            server.RecordLatest(RedisFile.Aof);
        }
        else if (!status.IsAofEnabled && files.Latest == RedisFile.Aof && files.IsSnapshotNewer(server.Config))
        {
            server.RecordLatest(RedisFile.Rdb);
        }
    }

    private ServerView ObserveFiles()
    {
        var files = server.Files;
        var view = new ServerView(ServerPhase.Down)
        {
            Problem = $"see the Redis log (the 'logfile' setting in {server.Settings.ConfigFile})",
            Position = files.Marker?.PositionAt(0),
        };
        if (!_isLoading || files.DataFiles(server.Config).Count == 0)
        {
            return view;
        }

        if (files.LoadError(server.Config, _logStart) is not [_, ..] error)
        {
            return _follower.HasPrimary ? view with { Divergence = new("the server exited while it loaded its data") } : view;
        }

        var cause = $"the server cannot load its data ({error})";
        return (view with { CanStart = false, Divergence = new(cause) }).WithWarnings(_follower.HasPrimary ? ""
            : $"{cause}. It gets a new copy once another node is the primary. If no other node has the data, stop the resource, "
                + $"repair the file with {server.Settings.Kind}-check-aof or restore a backup, and start the resource");
    }

    // The server answers PING with the error that writes get, unless it is configured to ignore failed snapshots.
    private async Task<string> WriteError(RedisStatus status, CancellationToken cancel) =>
        status.HasAofError ? "it cannot write its append-only file"
        : status.HasDiskError && await server.Send(cancel, ["ping"]) is [RespReply.Error]
            ? "it cannot save its snapshot" : "";

    private Divergence? FindDivergence(RedisStatus status) => server.Files.Marker?.Run == RedisMarker.Written
        ? new Divergence("replica-read-only was set to no or REPLICAOF was run by hand, so the data of this replica may have changed") { HasOwnWrites = true }
        : _follower.MustKeepData(status) ? new Divergence("this replica may have data that the primary lacks") { IsRoutine = true } : null;

    private List<(string Name, string Value)> Required(bool isPrimary) =>
    [
        ("replica-read-only", "yes"), ("min-replicas-max-lag", "1"), ("repl-diskless-sync-delay", "0"),
        ("replica-ignore-maxmemory", "yes"),
        ("replica-announce-ip", server.Facts.Cluster.AddressOf(server.Facts.Cluster.Self)),
        .. isPrimary ? [(WritingAlone.Setting, _primaryLoop.Alone.MinReplicas)] : Array.Empty<(string, string)>(),
    ];

    private async Task<ValueList<SettingDrift>> FindDrifts(
        ServerRole role, RedisStatus status, RedisConfig config, CancellationToken cancel)
    {
        // An adopted primary keeps accepting writes while its replicas reconnect.
        var required = Required(role == ServerRole.Primary && server.Facts.Record is { Needed: > 0 });
        var replies = await server.Send(
            cancel, [.. required.Select(setting => (string[])["config", "get", setting.Name]), ["acl", "list"]]);
        var drifts = new List<SettingDrift>();
        foreach (var (setting, reply) in required.Zip(replies ?? []))
        {
            if (reply is RespReply.Items { Values: [_, RespReply.Text actual] } && actual.Value != setting.Value)
            {
                drifts.Add(new SettingDrift(setting.Name, $"{setting.Name} is '{actual.Value}' instead of the required '{setting.Value}'", true));
            }
        }

        if ((config.IsAppendOnly || server.Settings.ForcesAppendOnly) && !status.IsAofEnabled)
        {
            drifts.Add(new SettingDrift(AppendOnly, "appendonly is off, although the resource or the Redis configuration file enables it", true));
        }

        if (role == ServerRole.Primary && replies is [.., RespReply.Items users])
        {
            drifts.AddRange(
                _primaryLoop.AclDrifts([.. users.Values.OfType<RespReply.Text>().Select(user => user.Value)]));
        }

        var problems = _hostProblems.Poll(() => Task.FromResult<string[]>(
        [
            RedisUnit.Warning(server.Settings, server.Process.Id, status), server.Files.ExternalData(config),
            RedisHostInspection.Rewritten(server.Settings, config), server.Files.SavedReplicaUsers(config),
            server.Account.Impersonate(() => RedisHostInspection.OutdatedPassword(server.Settings, config, LinesOf)),
        ]));
        var denied = replies?.OfType<RespReply.Error>().FirstOrDefault(
            refusal => refusal.Reason.StartsWith("NOPERM", StringComparison.Ordinal))?.Reason ?? _permissions.Poll(FindDenied);
        drifts.AddRange(problems
            .Append(denied.Length == 0 ? "" : SafeText.Of($"the ACL user {server.Settings.AclUser} lacks a permission that a failover needs ({denied}). Give that user +@all"))
            .Where(text => text.Length > 0).Select(text => new SettingDrift("", text, false)));
        return drifts.ToValueList();
    }

    private static string[] LinesOf(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    // Redis 6 lacks ACL DRYRUN, and answers with an error instead of a text.
    private async Task<string> FindDenied() => (await server.Send(
        CancellationToken.None,
        [.. s_rareCommands.Select(command => (string[])["acl", "dryrun", server.Settings.AclUser, .. command])]))?
        .OfType<RespReply.Text>().FirstOrDefault(reply => reply.Value != "OK")?.Value ?? "";

    // SCRIPT KILL ends only a script that has not written anything, so it is safe and comes before SIGKILL.
    private async Task EndScriptWhenDue(CancellationToken cancel)
    {
        if (server.IsRunningScript && server.Silence > Policy.SilenceTimeout * (MonitorRules.BusyFactor / 2)
            && !server.Facts.IsPaused && (await server.Execute(cancel, ["script", "kill"])).Length == 0)
        {
            server.Log($"ran SCRIPT KILL on a Lua script that had blocked the server for {server.Silence.TotalSeconds:0} s");
        }
    }

    private void SaveProgress(ServerRole role, DataReport own, bool isReplicating)
    {
        if (role == ServerRole.Primary)
        {
            _primarySave.Poll(() => Save(own.Position));
        }
        else if (isReplicating && own.Trust == DataTrust.Complete)
        {
            _replicaSave.Poll(() =>
            {
                (var earlier, _sampled) = (_sampled.Older, (_sampled.Newer, own.Position));
                return Save(earlier);
            });
        }
    }

    private Task<bool> Save(WalPosition position) =>
        position == _saved || position == default ? Task.FromResult(true) : server.Files.SaveProgress(
            _saved = position);
}
