using System.Diagnostics;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Runs systemd units as resources. Each operation submits a job and tracks it through D-Bus signals. The
/// connection breaks when systemd re-executes or the bus restarts. The agent then reconnects and rereads the unit's
/// state, so missed signals do no harm.</summary>
/// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
public sealed class SystemdAgent(string runDirectory = SystemdBus.DefaultRunDirectory) : IResourceAgents, IDisposable
{
    /// <summary>The maximum number of jobs that one operation may submit. More than one is normally needed only after a
    /// lost connection.</summary>
    private const int MaxJobs = 8;

    /// <summary>How often a unit's state is reread when no signal arrives.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SystemdBus _bus = new(runDirectory);
    private readonly UnitWatch _watch = new();
    private readonly UnitWatch _startWatch = new(awaitsStart: true);

    /// <summary>Returns true if a resource is unmanaged or in maintenance mode, in which case a probe must have no side
    /// effects. By default all resources count as unmanaged.</summary>
    public Func<string, bool> IsUnmanaged { get; init; } = _ => true;

    /// <summary>Returns true if the configuration sets a timeout for a resource (first argument) and an action. If it
    /// does not, the operation gets at least as much time as systemd gives the unit.</summary>
    public Func<string, string, bool> HasConfiguredTimeout { get; init; } = (_, _) => true;

    /// <summary>Called with a resource's ID when its unit changes state unexpectedly, so that a monitor runs
    /// immediately. It must not block.</summary>
    public Action<string> OnUnitChanged
    {
        set => _watch.OnUnitChanged = value;
    }

    /// <summary>Called with a resource's ID when its stopped unit is started outside the cluster. It must not
    /// block.</summary>
    public Action<string> OnUnitStarted
    {
        set => _startWatch.OnUnitChanged = value;
    }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
#pragma warning disable RS0030 // How long systemd took.
        var start = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
        if (UnitNames.Normalize(request.Agent.Type) is not { } unit)
        {
            return new AgentResult(
                OperationStatus.Error, 6, $"'{SafeText.Of(request.Agent.Type)}' is not a valid systemd unit name", TimeSpan.Zero);
        }

        if (!_bus.IsAvailable)
        {
            return AgentResult.NotRun(OcfExit.NotInstalled, $"systemd is not running on this host ({runDirectory}/systemd does not exist)");
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var timeout = request.Timeout;
        limit.CancelAfter(timeout);
        var unconfigured = JobsAwaitedBy(request).Where(job => !HasConfiguredTimeout(request.ResourceId, job)).ToList();
        void Extend(UnitTimeouts ofUnit)
        {
            if (unconfigured.Max(ofUnit.NeededFor) is var needed && needed > timeout)
            {
                timeout = needed;
                limit.CancelAfter(needed);
            }
        }

        var keepStopped = request is { Action: OperationName.Monitor, Interval.Ticks: 0 } && !IsUnmanaged(
            request.ResourceId);
        if (request.Action != OperationName.Monitor)
        {
            _watch.Unwatch(request.ResourceId);
            _startWatch.Unwatch(request.ResourceId);
        }

        var run = new UnitRun(_bus, runDirectory, request.Action, unit, keepStopped, limit.Token)
        {
            AdoptsUnit = request is { Action: OperationName.Monitor, Interval.Ticks: > 0 }
                && !IsUnmanaged(request.ResourceId),
            OnTimeouts = unconfigured.Count > 0 ? Extend : null,
        };
        var answer = await RunWithRetry(run, limit.Token);
        cancel.ThrowIfCancellationRequested();
        if (answer is { ExitCode: 0 } && request.Action != "validate-all"
            && await _bus.Connect(limit.Token) is { Connection: { } connection })
        {
            (request.Action == OperationName.Stop ? _startWatch : _watch)
                .Watch(request.ResourceId, run.Path, connection);
        }

        var took = Stopwatch.GetElapsedTime(start);
        return answer switch
        {
            null when run.ResultOnTimeout() is { } late =>
                new AgentResult(OperationStatus.Done, late.ExitCode, late.Reason, took),
            null => new AgentResult(
                OperationStatus.Timeout, 1,
                SafeText.Of($"{request.Action} timed out after {timeout.TotalSeconds:0.###} s; {run.Situation}"),
                took),
            { ExitCode: OcfExit.NotInstalled } => new AgentResult(
                OperationStatus.NotInstalled, OcfExit.NotInstalled, answer.Reason, took),
            _ => new AgentResult(OperationStatus.Done, answer.ExitCode, answer.Reason, took),
        };
    }

    /// <summary>Returns why the cluster could not tell whether a unit's service works. Returns an empty list if it
    /// could, or if systemd does not respond in time.</summary>
    /// <param name="type">The unit's name as it appears after "systemd:" in the configuration.</param>
    public async Task<ValueList<string>> Advice(string type, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        return await Find(type, limit.Token) is var (connection, name, path)
            && await _bus.IsNoOpService(connection, name, path, limit.Token)
            && await _bus.Read(connection, name, path, limit.Token) is UnitReply<UnitState>.Answered { Value: var unit }
            ? [UnitAdvice.OfEmpty(unit)] : [];
    }

    /// <summary>Returns the primary name of a unit, its own name if it is not installed, or null if systemd does not
    /// respond.</summary>
    public async Task<string?> PrimaryNameOf(string unit, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        return (await Find(unit, limit.Token))?.Name;
    }

    /// <summary>Returns how long systemd lets a unit start and stop.</summary>
    /// <param name="type">The unit's name as it appears after "systemd:" in the configuration.</param>
    public async Task<UnitTimeouts> TimeoutsOf(string type, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        return await Find(type, limit.Token) is var (connection, name, path)
            ? await _bus.ReadTimeouts(connection, name, path, limit.Token) : UnitTimeouts.None;
    }

    /// <summary>Closes the connection to systemd.</summary>
    public void Dispose() => _bus.Dispose();

    /// <summary>Reads a resource's unit, and watches it for a start. Returns null if systemd does not answer.</summary>
    internal async Task<UnitFacts?> Inspect(string resource, string type, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        if (!_bus.IsAvailable || await Find(type, limit.Token) is not var (connection, name, path))
        {
            return null;
        }

        _startWatch.Watch(resource, path, connection);
        return await _bus.ReadFacts(connection, name, path, limit.Token);
    }

    private async Task<(DbusConnection Connection, string Name, string Path)?> Find(
        string type, CancellationToken cancel) =>
        UnitNames.Normalize(type) is { } named && await _bus.Connect(cancel) is { Connection: { } connection }
        && await UnitLookup.Find(_bus, connection, named, cancel)
            is UnitReply<(string Name, string Path)>.Answered { Value: var (name, path) }
            ? (connection, name, path) : null;

    // A probe waits for a start or stop that an earlier daemon has left running.
    private static string[] JobsAwaitedBy(AgentRequest request) => request switch
    {
        { Action: OperationName.Start or OperationName.Stop } => [request.Action],
        { Action: OperationName.Monitor, Interval.Ticks: 0 } => [OperationName.Start, OperationName.Stop],
        _ => [],
    };

    // Retries on new connections until the operation has a result or times out.
    private static async Task<UnitStep.Answer?> RunWithRetry(UnitRun run, CancellationToken limit)
    {
        while (!limit.IsCancellationRequested)
        {
            if (await run.OnOneConnection(s_pollInterval, MaxJobs) is { } answer)
            {
                return answer;
            }

            try
            {
#pragma warning disable RS0030 // A bus comes back in real time.
                await Task.Delay(s_retryDelay, limit);
#pragma warning restore RS0030
            }
            catch (OperationCanceledException)
            {
                return null;
            }
        }

        return null;
    }
}
