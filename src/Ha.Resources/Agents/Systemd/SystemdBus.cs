using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Systemd;

/// <summary>A minimal D-Bus client for the systemd manager. It prefers systemd's private socket, because the system bus
/// can be restarted and stops early during a host shutdown. Source: org.freedesktop.systemd1(5).</summary>
/// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
internal sealed class SystemdBus(string runDirectory) : IDisposable
{
    /// <summary>The default directory for runtime state, which contains systemd's sockets.</summary>
    public const string DefaultRunDirectory = "/run";

    private const string Name = "org.freedesktop.systemd1";
    private const string ManagerPath = "/org/freedesktop/systemd1";
    private const string ManagerInterface = "org.freedesktop.systemd1.Manager";
    private const string UnitInterface = "org.freedesktop.systemd1.Unit";
    private const string JobInterface = "org.freedesktop.systemd1.Job";
    private const string PropertiesInterface = "org.freedesktop.DBus.Properties";
    private const string BusInterface = "org.freedesktop.DBus";

    /// <summary>The timeout for opening a connection. systemd responds within milliseconds unless it is reloading or
    /// re-executing, and in those cases a new connection is more reliable than waiting.</summary>
    private static readonly TimeSpan s_openTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _reloading = new(1, 1);
    private readonly Lock _gate = new();
    private Task<(DbusConnection? Connection, string Error)>? _opening;

    private string PrivateSocket => Path.Combine(runDirectory, "systemd/private");

    private string BusSocket => Path.Combine(runDirectory, "dbus/system_bus_socket");

    /// <summary>True if systemd is running on this host or is starting.</summary>
    public bool IsAvailable => Directory.Exists(Path.Combine(runDirectory, "systemd/system"))
        || File.Exists(PrivateSocket) || File.Exists(BusSocket);

    /// <summary>Returns the shared connection, reconnecting if it has broken. Concurrent callers share one connection
    /// attempt, which has its own timeout so that it does not depend on any caller's operation timeout.</summary>
    /// <returns>The connection, or null and an error message, after which the caller may retry.</returns>
    public async Task<(DbusConnection? Connection, string Error)> Connect(CancellationToken cancel)
    {
        Task<(DbusConnection? Connection, string Error)> opening;
        lock (_gate)
        {
            if (_opening is { IsCompletedSuccessfully: true, Result.Connection.DisconnectReason: not "" }
                or { IsCompletedSuccessfully: true, Result.Connection: null })
            {
                _opening.Result.Connection?.Dispose();
                _opening = null;
            }

            opening = _opening ??= OpenInTime();
        }

        try
        {
            return await opening.WaitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            return (null, "timed out connecting to systemd");
        }
    }

    /// <summary>Loads a unit and returns its object path. systemd returns a path even for a unit that does not
    /// exist.</summary>
    public async Task<UnitReply<string>> Load(DbusConnection connection, string unit, CancellationToken cancel) =>
        PathIn(await connection.Call(
            Name, ManagerPath, ManagerInterface, "LoadUnit", [DbusValue.Of(unit)], cancel));

    /// <summary>Returns the object path of a unit that is already loaded, or an error for any other unit.</summary>
    public async Task<UnitReply<string>> Find(DbusConnection connection, string unit, CancellationToken cancel) =>
        PathIn(await connection.Call(
            Name, ManagerPath, ManagerInterface, "GetUnit", [DbusValue.Of(unit)], cancel));

    /// <summary>Returns the object path of the unit that contains a process, or an error if there is none.</summary>
    public async Task<UnitReply<string>> FindByProcess(
        DbusConnection connection, int process, CancellationToken cancel) =>
        PathIn(await connection.Call(
            Name, ManagerPath, ManagerInterface, "GetUnitByPID", [DbusValue.Of((uint)process)], cancel));

    /// <summary>Returns the type of a unit's current job, such as start, stop or restart, or empty if it has
    /// none.</summary>
    /// <param name="path">The unit's object path.</param>
    public async Task<UnitReply<string>> JobKind(DbusConnection connection, string path, CancellationToken cancel)
    {
        switch (await GetAllProperties(connection, path, UnitInterface, cancel))
        {
            case UnitReply<Dictionary<string, DbusValue>>.Answered unit:
                if (unit.Value.GetValueOrDefault("Job") is not DbusValue.Structure
                    { Fields: [DbusValue.Number { Bits: > 0 }, DbusValue.Text job] })
                {
                    return new UnitReply<string>.Answered("");
                }

                // An error here means that the job has finished in the meantime, which counts as no job.
                return await GetAllProperties(connection, job.Value, JobInterface, cancel) switch
                {
                    UnitReply<Dictionary<string, DbusValue>>.Answered all =>
                        new UnitReply<string>.Answered(TextOf(all.Value, "JobType")),
                    UnitReply<Dictionary<string, DbusValue>>.Lost lost => new UnitReply<string>.Lost(lost.Reason),
                    _ => new UnitReply<string>.Answered(""),
                };
            case UnitReply<Dictionary<string, DbusValue>>.Refused refused:
                return new UnitReply<string>.Refused(refused.Name, refused.Text);
            case UnitReply<Dictionary<string, DbusValue>>.Lost lost:
                return new UnitReply<string>.Lost(lost.Reason);
            default:
                return new UnitReply<string>.Lost("systemd did not respond");
        }
    }

    /// <summary>Reads a unit's state.</summary>
    /// <param name="unit">The unit's name.</param>
    /// <param name="path">The unit's object path.</param>
    public async Task<UnitReply<UnitState>> Read(
        DbusConnection connection, string unit, string path, CancellationToken cancel)
    {
        switch (await GetAllProperties(connection, path, UnitInterface, cancel))
        {
            case UnitReply<Dictionary<string, DbusValue>>.Answered all:
                var state = StateOf(unit, all.Value);
                return new UnitReply<UnitState>.Answered(state.Active is "active" or "inactive"
                    ? state
                    : await WithDetail(connection, state, path, cancel));
            case UnitReply<Dictionary<string, DbusValue>>.Refused refused:
                return new UnitReply<UnitState>.Refused(refused.Name, refused.Text);
            case UnitReply<Dictionary<string, DbusValue>>.Lost lost:
                return new UnitReply<UnitState>.Lost(lost.Reason);
            default:
                return new UnitReply<UnitState>.Lost("systemd did not respond");
        }
    }

    /// <summary>Reads a unit's state, with the <see cref="UnitState.Leftovers"/> of a unit that is down.</summary>
    public async Task<UnitReply<UnitState>> ReadWithLeftovers(
        DbusConnection connection, string unit, string path, CancellationToken cancel)
    {
        var read = await Read(connection, unit, path, cancel);
        if (read is not UnitReply<UnitState>.Answered { Value: { Active: "inactive" or "failed" } state })
        {
            return read;
        }

        var reply = await connection.Call(
            Name, ManagerPath, ManagerInterface, "GetUnitProcesses", [DbusValue.Of(unit)], cancel);
        return reply switch
        {
            DbusReply.Answered { Body: [DbusValue.Array { Items.IsEmpty: true }] } => read,

            // The unit may have been started between the two calls, so its state is read again.
            DbusReply.Answered { Body: [DbusValue.Array processes] } =>
                WithLeftovers(await Read(connection, state.Name, path, cancel), processes),

            // systemd unloads a unit only once its cgroup is empty.
            DbusReply.Refused { Name: Name + ".NoSuchUnit" } => read,
            DbusReply.Refused refused => new UnitReply<UnitState>.Refused(refused.Name, refused.Text),
            DbusReply.Lost lost => new UnitReply<UnitState>.Lost(lost.Reason),
            _ => new UnitReply<UnitState>.Refused("", "systemd sent an invalid reply"),
        };
    }

    /// <summary>Sends SIGTERM to all processes in a unit's cgroup. Errors are ignored, because the caller waits for
    /// the processes to exit.</summary>
    public Task Terminate(DbusConnection connection, string unit, CancellationToken cancel) => connection.Call(
        Name, ManagerPath, ManagerInterface, "KillUnit",
        [DbusValue.Of(unit), DbusValue.Of("all"), new DbusValue.Number('i', NativeProcess.Terminate)], cancel);

    /// <summary>Returns how long systemd lets a unit start and stop. Both are null if the query fails.</summary>
    public async Task<UnitTimeouts> ReadTimeouts(
        DbusConnection connection, string unit, string path, CancellationToken cancel) =>
        UnitNames.InterfaceOf(unit) is { Length: > 0 } type
        && await GetAllProperties(connection, path, type, cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered all
            ? UnitTimeouts.Of(all.Value) : UnitTimeouts.None;

    /// <summary>Returns a unit's state with the properties of its type, or null if a query fails.</summary>
    public async Task<UnitFacts?> ReadFacts(
        DbusConnection connection, string unit, string path, CancellationToken cancel) =>
        await GetAllProperties(connection, path, UnitInterface, cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered all
        && await GetAllProperties(connection, path, UnitNames.InterfaceOf(unit), cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered own
            ? new UnitFacts(StateOf(unit, all.Value), own.Value) : null;

    /// <summary>Returns systemd's unit search path in order of precedence, or an empty list if the query
    /// fails.</summary>
    public async Task<ValueList<string>> UnitSearchPath(DbusConnection connection, CancellationToken cancel) =>
        await GetAllProperties(connection, ManagerPath, ManagerInterface, cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered all ? TextsOf(all.Value, "UnitPath") : [];

    /// <summary>True if the unit is a service that stays active without running anything: a oneshot with
    /// RemainAfterExit whose ExecStart is absent or only runs <c>true</c>.</summary>
    public async Task<bool> IsNoOpService(
        DbusConnection connection, string unit, string path, CancellationToken cancel) =>
        unit.EndsWith(".service", StringComparison.Ordinal)
        && await GetAllProperties(connection, path, UnitNames.InterfaceOf(unit), cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered { Value: var all }
        && TextOf(all, "Type") == "oneshot"
        && all.GetValueOrDefault("RemainAfterExit") is DbusValue.Number { Bits: 1 }
        && all.GetValueOrDefault("ExecStart") is DbusValue.Array commands
        && commands.Items.All(command => command is DbusValue.Structure { Fields: [DbusValue.Text program, ..] }
            && Path.GetFileName(program.Value) == "true");

    /// <summary>Submits a job for a unit and returns the job's object path.</summary>
    /// <param name="method">StartUnit, StopUnit, RestartUnit or ReloadUnit.</param>
    /// <param name="mode">The job mode: "replace" or "ignore-dependencies".</param>
    public async Task<UnitReply<string>> Submit(
        DbusConnection connection, string method, string unit, string mode, CancellationToken cancel) =>
        PathIn(await connection.Call(
            Name, ManagerPath, ManagerInterface, method, [DbusValue.Of(unit), DbusValue.Of(mode)], cancel));

    /// <summary>Creates a transient scope unit and returns the object path of its start job.</summary>
    /// <param name="properties">The scope's properties, as name and value pairs.</param>
    public async Task<UnitReply<string>> StartScope(
        DbusConnection connection, string unit, ValueList<DbusValue> properties, CancellationToken cancel) =>
        PathIn(await connection.Call(
            Name, ManagerPath, ManagerInterface, "StartTransientUnit",
            [
                DbusValue.Of(unit), DbusValue.Of("fail"), new DbusValue.Array("(sv)", properties),
                new DbusValue.Array("(sa(sv))", []),
            ],
            cancel));

    /// <summary>Runs a daemon-reload unless systemd has already loaded the given drop-in. Units that start together
    /// thus share one reload, which takes seconds on a host with many units.</summary>
    /// <param name="unit">The unit that the drop-in belongs to.</param>
    /// <param name="path">The unit's object path.</param>
    /// <param name="file">The drop-in's path.</param>
    public async Task<UnitReply<string>> ReloadFor(
        DbusConnection connection, string unit, string path, string file, CancellationToken cancel)
    {
        try
        {
            await _reloading.WaitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            return new UnitReply<string>.Lost("timed out waiting for another systemd daemon-reload to finish");
        }

        try
        {
            return await Read(connection, unit, path, cancel)
                is UnitReply<UnitState>.Answered { Value.DropIns: var known }
                && known.Contains(file, StringComparer.Ordinal)
                ? new UnitReply<string>.Answered("")
                : await Reload(connection, cancel);
        }
        finally
        {
            _reloading.Release();
        }
    }

    /// <summary>Watches for a unit's JobRemoved and PropertiesChanged signals.</summary>
    public static DbusWatch Watch(DbusConnection connection, string unit, string path) => connection.Watch(signal =>
        (signal.Member == "JobRemoved" && signal.TextAt(2) == unit)
        || (signal.Member == "PropertiesChanged" && signal.Path == path));

    /// <summary>Returns the job path and result of a JobRemoved signal, or null for any other signal.</summary>
    public static (string Job, string Result)? JobOf(DbusMessage signal) =>
        signal is { Member: "JobRemoved" } && signal.TextAt(1) is { } job && signal.TextAt(3) is { } result
            ? (job, result)
            : null;

    public void Dispose()
    {
        lock (_gate)
        {
            // A connection that is still being opened is closed as soon as it opens.
            _ = _opening?.ContinueWith(
                opened => opened.Result.Connection?.Dispose(), CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }

        _reloading.Dispose();
    }

    private static async Task<UnitReply<string>> Reload(DbusConnection connection, CancellationToken cancel) =>
        await connection.Call(Name, ManagerPath, ManagerInterface, "Reload", [], cancel) switch
        {
            DbusReply.Answered => new UnitReply<string>.Answered(""),
            DbusReply.Refused refused => new UnitReply<string>.Refused(refused.Name, refused.Text),
            DbusReply.Lost lost => new UnitReply<string>.Lost(lost.Reason),
            _ => new UnitReply<string>.Lost("systemd did not respond"),
        };

    private async Task<(DbusConnection? Connection, string Error)> OpenInTime()
    {
        using var limit = new CancellationTokenSource(s_openTimeout);
        return await Open(limit.Token);
    }

    private async Task<(DbusConnection? Connection, string Error)> Open(CancellationToken cancel)
    {
        var (direct, error) = await DbusConnection.Open(PrivateSocket, isBus: false, cancel);
        if (direct is not null)
        {
            return await Subscribe(direct, PrivateSocket, cancel);
        }

        var (bus, busError) = await DbusConnection.Open(BusSocket, isBus: true, cancel);
        if (bus is null)
        {
            return (null, $"cannot connect to systemd through either of its sockets. {error}; {busError}");
        }

        foreach (var rule in (string[])
        [
            $"type='signal',sender='{Name}',interface='{ManagerInterface}',member='JobRemoved'",
            $"type='signal',sender='{Name}',interface='{PropertiesInterface}',path_namespace='{ManagerPath}/unit'",
        ])
        {
            var match = await bus.Call(
                BusInterface, "/org/freedesktop/DBus", BusInterface, "AddMatch", [DbusValue.Of(rule)], cancel);
            if (match is not DbusReply.Answered)
            {
                bus.Dispose();
                return (null, $"{BusSocket}: {match}");
            }
        }

        return await Subscribe(bus, BusSocket, cancel);
    }

    // On a direct connection systemd sends all signals anyway. Subscribe is needed on the bus, and also verifies that
    // systemd responds.
    private static async Task<(DbusConnection? Connection, string Error)> Subscribe(
        DbusConnection connection, string socket, CancellationToken cancel)
    {
        if (await connection.Call(Name, ManagerPath, ManagerInterface, "Subscribe", [], cancel)
            is DbusReply.Lost lost)
        {
            connection.Dispose();
            return (null, $"{socket}: {lost.Reason}");
        }

        return (connection, "");
    }

    private static async Task<UnitReply<Dictionary<string, DbusValue>>> GetAllProperties(
        DbusConnection connection, string path, string type, CancellationToken cancel)
    {
        switch (await connection.Call(Name, path, PropertiesInterface, "GetAll", [DbusValue.Of(type)], cancel))
        {
            case DbusReply.Answered { Body: [DbusValue.Array entries] }:
                var all = new Dictionary<string, DbusValue>(StringComparer.Ordinal);
                foreach (var item in entries.Items)
                {
                    if (item is DbusValue.Entry { Key: DbusValue.Text name } entry)
                    {
                        all[name.Value] = entry.Content.Unwrap();
                    }
                }

                return new UnitReply<Dictionary<string, DbusValue>>.Answered(all);
            case DbusReply.Refused refused:
                return new UnitReply<Dictionary<string, DbusValue>>.Refused(refused.Name, refused.Text);
            case DbusReply.Lost lost:
                return new UnitReply<Dictionary<string, DbusValue>>.Lost(lost.Reason);
            default:
                return new UnitReply<Dictionary<string, DbusValue>>.Refused("", "systemd sent an invalid reply");
        }
    }

    private static async Task<UnitState> WithDetail(
        DbusConnection connection, UnitState state, string path, CancellationToken cancel)
    {
        var type = UnitNames.InterfaceOf(state.Name);
        return type.Length > 0 && await GetAllProperties(connection, path, type, cancel)
            is UnitReply<Dictionary<string, DbusValue>>.Answered own
            ? state with
            {
                Result = TextOf(own.Value, "Result"),
                MainProcess = (uint)(own.Value.GetValueOrDefault("MainPID") is DbusValue.Number pid ? pid.Bits : 0),
            }
            : state;
    }

    // Each process is a structure of its cgroup, its ID and its command line.
    private static UnitReply<UnitState> WithLeftovers(UnitReply<UnitState> read, DbusValue.Array processes) =>
        read is UnitReply<UnitState>.Answered { Value: { Active: "inactive" or "failed" } state }
            ? new UnitReply<UnitState>.Answered(state with
            {
                Leftovers = processes.Items.OfType<DbusValue.Structure>()
                    .SelectMany(process => process.Fields.OfType<DbusValue.Number>())
                    .Select(id => (uint)id.Bits).ToValueList(),
            })
            : read;

    private static UnitState StateOf(string unit, Dictionary<string, DbusValue> all) => new()
    {
        Name = TextOf(all, "Id") is { Length: > 0 } name ? name : unit,
        Load = TextOf(all, "LoadState"),
        Active = TextOf(all, "ActiveState"),
        Sub = TextOf(all, "SubState"),
        FileState = TextOf(all, "UnitFileState"),
        HasJob = all.GetValueOrDefault("Job") is DbusValue.Structure { Fields: [DbusValue.Number { Bits: > 0 }, ..] },
        ConditionHeld = all.GetValueOrDefault("ConditionResult") is not DbusValue.Number { Bits: 0 }
            || all.GetValueOrDefault("ConditionTimestamp") is DbusValue.Number { Bits: 0 },
        FragmentPath = TextOf(all, "FragmentPath"),
        DropIns = TextsOf(all, "DropInPaths"),
        Triggers = TextsOf(all, "TriggeredBy"),
        Parts = TextsOf(all, "ConsistsOf"),
        Before = TextsOf(all, "Before"),
    };

    private static ValueList<string> TextsOf(Dictionary<string, DbusValue> all, string name) =>
        all.GetValueOrDefault(name) is DbusValue.Array texts
            ? texts.Items.OfType<DbusValue.Text>().Select(text => text.Value).ToValueList()
            : [];

    // The values end up in messages and come from outside the daemon, so they are sanitized.
    private static string TextOf(Dictionary<string, DbusValue> all, string name) =>
        all.GetValueOrDefault(name) is DbusValue.Text text ? SafeText.Of(text.Value) : "";

    private static UnitReply<string> PathIn(DbusReply reply) => reply switch
    {
        DbusReply.Answered answered when answered.TextAt(0) is { } path => new UnitReply<string>.Answered(path),
        DbusReply.Refused refused => new UnitReply<string>.Refused(refused.Name, refused.Text),
        DbusReply.Lost lost => new UnitReply<string>.Lost(lost.Reason),
        _ => new UnitReply<string>.Refused("", "systemd sent an invalid reply"),
    };
}
