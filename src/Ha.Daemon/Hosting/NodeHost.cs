using System.Globalization;
using System.Security.Cryptography;
using Akka;
using Akka.Actor;
using Akka.Event;
using Ha.Actors;
using Ha.Actors.Coordination;
using Ha.Actors.Execution;
using Ha.Actors.Fencing;
using Ha.Actors.Messaging;
using Ha.Actors.Readiness;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.Balancing;
using Ha.Daemon.Alerts;
using Ha.Daemon.Api;
using Ha.Daemon.Events;
using Ha.Daemon.Health;
using Ha.Daemon.Metrics;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.Daemon.WitnessStore;
using Ha.Engine;
using Ha.Health.Records;
using Ha.History;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Network;
using Ha.Resources.Readiness;

namespace Ha.Daemon.Hosting;

/// <summary>The daemon's composition root. It connects the actors to the real log store, cluster engine, agents and
/// watchdog, and exposes their state to the API, alerts, metrics and history. <see cref="NodeActor"/> creates the
/// actors themselves.</summary>
internal sealed partial class NodeHost : INodeGateway, IAsyncDisposable
{
    private static readonly TimeSpan s_statusTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_coldTimeout = TimeSpan.FromSeconds(10);

    // How long to wait for this node to be fenced: enough for two fencing levels with default timeouts.
    private static readonly TimeSpan s_fencingWaitTimeout = TimeSpan.FromMinutes(4);

    private const string EngineUnit = "corosync.service";

    // With the corosync engine: how often the daemon checks whether corosync.service must be restarted, and how long
    // the node must have been without an epoch before it is.
    private static readonly TimeSpan s_engineInterval = TimeSpan.FromSeconds(3);

    private readonly NodeSettings _settings;
    private readonly ActorSystem _system;
    private readonly SqliteLogStore _store;
    private readonly IClusterLink _link;
    private readonly NeededUnit? _engine;
    private readonly BuiltInCalls _builtIn;
    private readonly RouterFacts _routerFacts;
    private readonly SystemdAgent _systemd;
    private readonly GuardedUnits _guardedUnits;
    private readonly ResourceCgroups _cgroups;
    private readonly AddressWatch _addresses;
    private readonly ITimer _memoryTrimTimer = MemoryTrim.Start(TimeProvider.System);
    private readonly HistoryRecorder _history;
    private readonly ConnectionTracker _clients;
    private readonly AlertReceivers _receivers;
    private readonly AlertDispatcher _alerts;
    private readonly ReplicaView _initialView;
    private readonly OffConfirmations _confirmations;

    // Called in order after each change of the replicated state. They run on the replica actor's thread, so they must
    // not block.
    private readonly Action<CommitBatch>[] _commitListeners;
    private readonly PlanCache _plans = new();
    private readonly StartedDefinitionFiles _definitions;
    private readonly EpochMark _mark;
    private readonly MetricsCollector? _metrics;
    private Listener? _health;
    private volatile LocalStopsChanged _localStops = new([]);
    private readonly TaskCompletionSource<int> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ILoggingAdapter _log;
    private readonly IActorRef _node;
    private readonly string _incarnation = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
    private readonly NodeWatchdog? _watchdog;
    // The monotonic timestamp since which the node has been without an active epoch; 0 while it is in one.
    private long _inactiveAt = TimeProvider.System.GetTimestamp();
    private volatile bool _isAllStopped;
    private volatile bool _mayDisarm;
    private volatile bool _dropsWatchdog;
    private bool _isLeaveRequested;
    private readonly Func<Cib, bool> _mayRunResources;
    private TaskCompletionSource _stateChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ApiRoutes? _routes;
    private ApiServer? _api;
    private Listener? _webUi;
    private long _requests;

    public NodeHost(NodeSettings settings)
    {
        _settings = settings;
        _confirmations = new OffConfirmations(this, message => _node?.Tell(message));
        _system = ActorSettings.Start(settings);
        _log = Logging.GetLogger(_system.EventStream, settings.Name);
        var runDirectory = Path.GetDirectoryName(settings.Socket) ?? "/run/ha";
        var started = StartRecordFile.Open(runDirectory, settings.StateDirectory, _system.Scheduler.Now);
        _mark = EpochMarkFile.Open(runDirectory, started.Boot);
        PacemakerCheck.Run(settings.IsEmbedded, started.MayRunAny, Warn);
        _definitions = new StartedDefinitionFiles(settings.DefinitionDirectory, started, Warn);

        // The CIB lacks the stops that a node without quorum ran on its own, but the start record has them.
        _mayRunResources = cib => LeaveMachine.HasUnprobed(cib, settings.Name, _definitions)
            || (!_isAllStopped && LeaveMachine.Remaining(cib, settings.Name).Any(started.MayRun));
        _watchdog = HostWatchdog.Of(settings, started.Boot, _mayRunResources, line => _log.Info(line));
        _store = new SqliteLogStore(Path.Combine(settings.StateDirectory, "log.db")) { Boot = started.Boot };
        _engine = settings.IsEmbedded ? null : new NeededUnit(EngineUnit, settings.RunDirectory);
        _link = EngineChoice.LinkOf(settings, this, Log);
        View = _initialView = new ReplicaView(
            settings.Name, Cib.Empty, new EpochState.Inactive("The ha daemon is starting.", false, TimeSpan.Zero), 0, []);
        var secrets = OpenSecrets();
        _history = new HistoryRecorder(settings, secrets, () => View, message => _node?.Tell(message), OnHistory);
        _receivers = new AlertReceivers(secrets, text => Log(LogLevel.InfoLevel, text), settings.Proxy(isDaemon: true));
        _deliveries = new FailureTrackingReceiver(_receivers, TimeProvider.System, OnReportsChanged);
        _quietLog = new QuietLogTimer(TimeProvider.System, SignalChange);
        (_alerts, _localEvents, _stateTimes) = CreateReporting();
        _metrics = MetricsCollector.Of(settings, _incarnation, this, _plans, AlertTotals);
        _systemd = CreateSystemdAgent(settings);
        (_guardedUnits, _cgroups) = (new(_systemd, settings.InitDirectory, Now, Warn), CreateCgroups(settings));
        _commitListeners = CreateCommitListeners();
        _clients = new ConnectionTracker(
            ConnectionTable.OfHost().List, () => HistoryBackfill.PeersOf(View).Present,
            SendDirect, TickleAck.Send,
            TimeProvider.System, text => Log(LogLevel.InfoLevel, text));
        _addresses = new AddressWatch(MonitorNow) { OnAddressesChanged = _clients.SetLocalAddresses,
            OnAddressAdded = _clients.OnAddressAcquired };
        var config = new ReplicaConfig(
            settings.Name, _incarnation, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)), s_statusTimeout,
            s_coldTimeout, (_system.Scheduler.Now - _system.Scheduler.MonotonicClock).ToUnixTimeSeconds());

        var fenceAgents = settings.FenceAgentsWith(secrets);
        _routerFacts = new RouterFacts(this, Now, TimeProvider.System, _incarnation);
        var context = new AgentContext
        {
            Facts = new ClusterFacts(this),
            Committed = () => View.Cib,
            Time = TimeProvider.System,
            Log = text => _log.Info(text),
            ServerEnded = MonitorNow,
            ClearFailures = ClearLinkFailures,
            PublishReadiness = PublishReadiness,
            RingAddresses = () => _link.RingAddresses,
            IsUnplugged = IsUnplugged,
            Routers = _routerFacts,
            Secrets = secrets,
            Site = fenceAgents.Site,
            RunDirectory = runDirectory,
        };
        _builtIn = BuiltInCalls.Of(BuiltInAgents.Catalog.All, context);
        var journal = new OperationJournal(settings.OperationDirectory, _cgroups);
        var agents = new HostAgents(
            new OcfAgents(settings.OcfRoot, settings.ToolDirectory, ToolVariables(settings), journal, Log, _cgroups)
            { Site = fenceAgents.Site },
            _builtIn, fenceAgents, _systemd, CreateLsbAgents(journal, fenceAgents.Site), secrets, started)
        { Addresses = _addresses, Reloads = new(settings.OcfRoot), IsPair = IsPair };
        SubscribeToActors();
        var ports = PortsOf(config, new BalancerStopDelay(agents, context), fenceAgents, started);
        _node = _system.ActorOf(Props.Create(() => new NodeActor(ports)), Uri.EscapeDataString(settings.Name));
        _ = ExitWithActors();
        RegisterShutdownTasks();
    }

    /// <inheritdoc/>
    public ReplicaView View { get; private set; }

    /// <inheritdoc/>
    public PastRevision? LastRevision => _history.LastRevision;

    /// <summary>Completes with the exit code when the daemon must exit.</summary>
    public Task<int> End => _end.Task;

    /// <summary>Starts the API server and, if configured, the metrics endpoint and the web UI.</summary>
    public async Task Start(CancellationToken cancel)
    {
        foreach (var error in (string[])
            [ToolLinks.Create(_settings.ToolDirectory), AgentDirectories.Create(_settings.RunDirectory)])
        {
            if (error.Length > 0)
            {
                _log.Warning(error);
            }
        }

        var access = new AccessLog(
            Logging.GetLogger(_system.EventStream, "api").Write, TimeProvider.System);
        _ = _engine?.Supervise(IsWithoutEngine, s_engineInterval, text => _log.Warning(text), _end.Task);
        StartDrivingProcedures();
        StartReportingConditions();
        _ = Task.Run(ShareWebAccess, CancellationToken.None);
        var routes = _routes = new ApiRoutes(this, access, _plans, _metrics);
        await StartupWaits.Loaded(this, _initialView, End);
        _api = await ApiServer.Start(_settings.Socket, routes, SocketAuthorizer.OfHost(access), cancel);
        _metrics?.Open(_settings.Metrics, new WebCertificate(_settings, TimeProvider.System), OnListenerChanged);
        _health = _settings.HealthListen is { } address
            ? HealthServer.Start(address, this, TimeProvider.System, OnListenerChanged) : null;
        _webUi = _settings.Page.Listen is null
            ? null : WebUiServer.Start(_settings, routes, access, TimeProvider.System, OnListenerChanged);
        OnReportsChanged();
    }

    /// <inheritdoc/>
    public Task NextChange(CancellationToken cancel) => _stateChanged.Task.WaitAsync(cancel);

    /// <inheritdoc/>
    public async Task<ChangeOutcome> Propose(
        CibChange change, string principal, TimeSpan deadline, CancellationToken cancel)
    {
        if (_confirmations.Intercept(change, principal) is { } outcome)
        {
            return outcome;
        }

        if (CoordinatorRules.LeadsToOperations(change))
        {
            _cgroups.KeepWarm();
        }

        var id = RequestTimes.Add($"{_incarnation}-p{Interlocked.Increment(ref _requests)}", ClusterSeconds);
        try
        {
            var answer = await _node.Ask<ChangeAnswer>(
                new ReplicaMessage.Propose(id, principal, change, deadline), deadline + TimeSpan.FromSeconds(1),
                cancel);
            return _confirmations.Explained(change, answer.Outcome);
        }
        catch (AskTimeoutException)
        {
            return new ChangeOutcome.Unknown(id);
        }
    }

    /// <inheritdoc/>
    public ResourceUsage? UsageOf(string resource) => View.Cib.Status.Find(_settings.Name)?.History
        .Where(history => InstanceId.ResourceOf(history.ResourceId) == resource)
        .Select(history => _cgroups.UsageOf(history.ResourceId, history.Agent))
        .FirstOrDefault(usage => usage is not null);

    /// <inheritdoc/>
    public Task<HistoryAnswer> QueryHistory(string stream, HistoryQuery query, CancellationToken cancel) =>
        _history.Read(stream, query, cancel);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _memoryTrimTimer.DisposeAsync();
        await CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        if (_webUi is not null)
        {
            await _webUi.DisposeAsync();
        }

        await (_health?.DisposeAsync() ?? default);
        if (_metrics is not null)
        {
            await _metrics.DisposeAsync();
        }

        _history.Dispose();
        _alerts.Dispose();
        _quietLog.Dispose();
        _localEvents.Dispose();
        _stateTimes.Save(View.Cib.Configuration);
        _receivers.Dispose();
        _link.Stop();
        _builtIn.Dispose();
        _routerFacts.Dispose();
        _systemd.Dispose();
        _cgroups.Dispose();
        _addresses.Dispose();
        _clients.Dispose();
        CloseStore();
    }

    private SystemdAgent CreateSystemdAgent(NodeSettings settings) => new(settings.RunDirectory)
    {
        IsUnmanaged = resource => MaintenanceRules.IsUnmanaged(View.Cib, resource, settings.Name),
        HasConfiguredTimeout = (resource, action) =>
            DefaultTimeouts.Configured(View.Cib.Configuration, resource, action) is not null,
        OnUnitChanged = MonitorNow,
        OnUnitStarted = resource => _node?.Tell(new ObserveNow(resource)),
    };

    private NodePorts PortsOf(
        ReplicaConfig config, IResourceAgents agents, FenceAgents fenceAgents, StartRecord started)
    {
        var sbd = new SbdGuard(agents, new HostReader(), () => View.Cib.Configuration);
        return new NodePorts(config, _link, new OwnThreadLogStore(_store), sbd, fenceAgents)
        {
            Watcher = new CallbackRef(_system, OnReplica),
            Random = new Random(RandomNumberGenerator.GetInt32(int.MaxValue)),
            Fail = Exit,
            Watchdog = _watchdog,
            SbdProblem = devices => Task.Run(() => sbd.Problem(devices, _settings.Name, CancellationToken.None)),
            Reports = ReportSources(),
            Probes = new HostProbes(_systemd, _builtIn, _settings.OcfRoot, _settings.InitDirectory)
            {
                Secrets = OpenSecrets(),
            },
            MayBatchProbes = FeatureLevels.MayBatchProbes,
            Cores = Environment.ProcessorCount,
            InheritsResources = started.MayRunAny,
            Started = _definitions,
            Mark = _mark,
            Reboot = RebootMarkFile.Open(_settings.StateDirectory),
            HasCarrier = () => LocalAddresses.HasCarrier(_link.RingAddresses),
            Network = new HostNetwork(() => _link.RingAddresses),
            Objects = new S3Store(OpenSecrets(), _settings.Proxy(isDaemon: true)),
            IsSendingAlerts = () => _alerts.IsFlushing,
        };
    }

    // A replica of 1.1 would not expect its primary to accept writes alone. Remove the level in 1.3.
    private bool IsPair(string resource) => FeatureLevels.Of(View.Cib) != FeatureLevels.Oldest
        && AgentDefaults.IsPairOrSingle(View.Cib.Configuration, resource);

    private bool IsUnplugged() =>
        View.Cib.Status.Nodes.Any(node => node.Name != _settings.Name && node.IsMember == true)
        && !LocalAddresses.HasCarrier(_link.RingAddresses);

    private void SubscribeToActors()
    {
        Subscribe<EverythingStopped>(OnEverythingStopped);
        Subscribe<LocalStopsChanged>(stops => _localStops = stops);
        Subscribe<NodeEnding>(ending => _ = OnEnding(ending));
        Subscribe<UnhandledMessage>(lost => _log.Error($"Internal error: unhandled message of type {lost.Message.GetType().Name}. This is a bug in ha. Please report it, with the output of 'ha report'."));
    }

    private void Subscribe<T>(Action<T> callback) =>
        _system.EventStream.Subscribe(new CallbackRef(_system, happened => callback((T)happened)), typeof(T));

    // Makes the daemon exit immediately, without stopping resources. This is safe because the other nodes must fence
    // this node before they take its resources over.
    private void Exit(string reason)
    {
        _log.Error($"The ha daemon is exiting: {reason.TrimEnd('.')}. It does not stop this node's resources first, so the other nodes may fence this node.");
        _end.TrySetResult(1);
    }

    private async Task ExitWithActors()
    {
        await _node.WatchAsync();
        if (!_end.Task.IsCompleted)
        {
            Exit("an internal component of the daemon stopped unexpectedly; check 'journalctl -u ha' for an earlier error");
        }
    }

    // True if the node has had no epoch for a while and is not shutting down. If corosync has died, the node cannot
    // rejoin until corosync is restarted.
    private bool IsWithoutEngine() => Volatile.Read(ref _inactiveAt) is not 0 and var at
        && !Volatile.Read(ref _isLeaveRequested) && TimeProvider.System.GetElapsedTime(at) >= s_engineInterval;

    // Agents do not inherit the daemon's environment, so pass on what they and the agent tools need.
    private static ValueMap<string> ToolVariables(NodeSettings settings) => ValueMap<string>.Of(
        new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["HA_SOCKET"] = settings.Socket,
            // Agents log at the daemon's debug level.
            ["HA_debug"] = settings.Debug ? "1" : null,
            ["DOTNET_ROOT"] = Environment.GetEnvironmentVariable("DOTNET_ROOT"),
        }
        .Where(pair => pair.Value is not null)
        .Select(pair => new KeyValuePair<string, string>(pair.Key, pair.Value!)));

    private AlertReplay? CreateAlertReplay() => !_history.IsPersistent
        ? null
        : new AlertReplay((query, cancel) => QueryHistory(HistoryStreams.Steps, query, cancel), TimeProvider.System);

    private ResourceCgroups CreateCgroups(NodeSettings settings) =>
        new(settings.Name, settings.RunDirectory, MonitorNow, TimeProvider.System)
        {
            LimitsOf = resource => ResourceLimits.Of(View.Cib.Configuration, resource),
            Warn = Warn,
        };

    // Runs a resource's monitor immediately, after an external event such as a process exit. The event alone is not
    // treated as a failure; the monitor's result decides. For a clone instance, all local instances are monitored.
    private void MonitorNow(string resource) =>
        _node?.Tell(new ExecutorMessage.MonitorNow(InstanceId.ResourceOf(resource)));

    private void LogInfoOrWarning(bool isWarning, string text) =>
        Log(isWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, text);

    private LsbAgents CreateLsbAgents(OperationJournal? journal, AgentEnvironment site) =>
        new(_settings.InitDirectory, journal, Log, _cgroups)
        {
            Site = site, PermitDirectory = GuardedUnits.PermitDirectory,
        };

    private void Warn(string text) => Log(LogLevel.WarningLevel, text);

    private void Log(LogLevel level, string text) => _log.Write(level, text);

    private long Now() => ClusterSeconds;

    private void OnReplica(object happened)
    {
        if (happened is ReplicaEvent.DirectMessageReceived direct && !_clients.TryHandleMessage(direct.Content)
            && !HostService.Direct.TryHandle(direct.From, direct.Content.Span))
        {
            _history.OnDirectMessage(direct);
        }

        if (happened is ReplicaEvent.Observed observed)
        {
            OnObserved(observed.Event);
        }

        if (happened is ReplicaEvent.MonitorFailed failed)
        {
            _localEvents.AddUncommitted(failed.Result);
            SignalChange();
        }

        if (happened is ReplicaEvent.LogReplayed past)
        {
            _stateTimes.OnCommitted(past.Before, past.View, past.Changes);
            _history.Events.ReplayMembership(past.Changes, past.Before.Status);
            _alerts.OnCommitted(
                past.Before, past.View, past.Changes, _system.Scheduler.Now,
                TimeSpan.FromSeconds(ClockCorrection.Of(past.View.Cib.Configuration)));
        }

        if (happened is not ReplicaEvent.StateChanged changed)
        {
            return;
        }

        if (FeatureLevels.WhyIncompatible(changed.View) is { } reason)
        {
            Exit(reason);
        }

        var before = View.Cib;
        _quietLog.OnCommitted(changed);
        View = changed.View;
        AdoptAddressesOnce();
        Volatile.Write(
            ref _inactiveAt,
            View.IsActive ? 0 : _inactiveAt != 0 ? _inactiveAt : TimeProvider.System.GetTimestamp());
        var now = _system.Scheduler.Now;
        var clockOffset = now - DateTimeOffset.FromUnixTimeSeconds(View.Seconds(_system.Scheduler.MonotonicClock, now));
        var batch = new CommitBatch(before, View, changed.Changes, now, clockOffset);
        foreach (var listener in _commitListeners)
        {
            listener(batch);
        }

        SignalChange();
    }

    private void SignalChange() => Interlocked.Exchange(
        ref _stateChanged, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    private void OnHistory(HistoryStatusMessage news)
    {
        Log(news.IsError ? LogLevel.WarningLevel : LogLevel.InfoLevel, news.Text);
        _history.Events.Add(PastEvent.HistoryKind, $"{_settings.Name}: {news.Text}", _system.Scheduler.Now);
        SignalChange();
    }

    private Task SaveAlertCursor(string text) => !View.IsActive ? Task.CompletedTask : Propose(
        new CibChange.SetAttribute(_settings.Name, DeliveryCursor.Attribute, text, IsPermanent: false, ""), _settings.Name,
        s_statusTimeout, CancellationToken.None);
}
