using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Manages one cgroup per resource, which contains every process that the resource's agent left
/// running.</summary>
/// <remarks>
/// <para>Under systemd, the cgroup is a scope unit, ha-NAME.scope. It survives a daemon restart, and at host shutdown
/// systemd stops it after the daemon. Without systemd, it is a child of the daemon's own cgroup. If the daemon cannot
/// create cgroups, agents run without them.</para>
/// <para>No state is persisted, because a resource's cgroup is derived from its name.</para>
/// </remarks>
public sealed class ResourceCgroups : IDisposable
{
    // The maximum number of per-operation child cgroups in a resource's cgroup. More than one is needed only if an
    // operation left processes behind.
    private const int MaxOperations = 100;

    private const int MaxShown = 10;
    private const string OperationPrefix = "operation-";

    /// <summary>How long an empty cgroup is kept after its resource has stopped. Removing and recreating one takes
    /// milliseconds, and a failed resource is usually restarted immediately.</summary>
    private static readonly TimeSpan s_keptEmpty = TimeSpan.FromSeconds(10);

    private readonly ServiceWatch _watch;
    private readonly CgroupAttachWarmer _warmer;
    private readonly Lock _changing = new();
    private readonly HashSet<string> _stopped = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _scopeErrors = new(StringComparer.Ordinal);
    private readonly ITimer _sweeper;
    private readonly SystemdScopes _scopes;
    private readonly PreparedScopes _ready;
    private readonly string _own;
    private readonly string _slice;

    /// <summary>Detects the host's cgroup and systemd setup.</summary>
    /// <param name="node">This node's name.</param>
    /// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
    /// <param name="happened">Called with a resource's ID when one of its processes has exited, so that a monitor runs
    /// immediately.</param>
    public ResourceCgroups(string node, string runDirectory, Action<string> happened, TimeProvider time)
    {
        _watch = new ServiceWatch(happened, time);
        _warmer = new CgroupAttachWarmer(time);
        _sweeper = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _scopes = new SystemdScopes(runDirectory, IsEmptyScope);
        _ready = new PreparedScopes(_scopes, ScopeCgroupOf, time);
        var own = Cgroup.DirectoryOf("self");
        // Outside a systemd service, use a uniquely named child cgroup, because the daemon may share its cgroup with
        // other processes such as a second test node.
        _own = own.Length == 0 || own.EndsWith(".service", StringComparison.Ordinal)
            ? own
            : Path.Combine(own, $"ha-{node}-{MountNamespaceIdOf("self")}");
        _slice = _scopes.IsAvailable && Path.GetDirectoryName(Cgroup.DirectoryOf("1")) is { Length: > 0 } root
            ? Path.Combine(root, SystemdScopes.Slice)
            : "";
    }

    /// <summary>Returns the memory and task limits of a resource.</summary>
    public Func<string, ResourceLimits> LimitsOf { get; init; } = _ => ResourceLimits.None;

    /// <summary>Receives warnings for the administrator. By default they are discarded.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>True if the resources' cgroups are systemd scopes.</summary>
    public bool HasScopes => _own.Length > 0 && _slice.Length > 0;

    /// <summary>Prepares the scope of a resource that is likely to start on this node soon. Returns
    /// immediately.</summary>
    public void Prepare(string resource)
    {
        if (HasScopes && PopulatedCgroupOf(resource).Length == 0)
        {
            _ready.Prepare(resource, LimitsOf(resource));
        }
    }

    /// <summary>Keeps it fast to move processes between cgroups (see <see cref="CgroupAttachWarmer"/>). Called during a
    /// transition, whose next action may run on this node. Returns immediately.</summary>
    public void KeepWarm() => _warmer.KeepWarm();

    /// <summary>Returns the cgroup handle for an operation that is about to run.</summary>
    internal OperationCgroup Open(AgentRequest request)
    {
        var mayLeave = CgroupRules.MayLeaveProcesses(request.Action);

        // What a monitor leaves behind joins the resource's processes, so that the next monitor reuses the cgroup.
        return new OperationCgroup(
            mayLeave && _own.Length > 0, process => Attach(request, process, mayLeave),
            mayLeave ? null : Vacate);
    }

    /// <summary>Updates the process watch after an operation has ended. May block the calling thread briefly.</summary>
    /// <returns>The result to report. A "stopped" result becomes an error if processes of the resource are stuck in the
    /// kernel.</returns>
    public AgentResult AfterOperation(AgentRequest request, AgentResult result) =>
        _own.Length == 0 || result.Status != OperationStatus.Done
            || (CgroupRules.MeansRunning(request.Action, result.ExitCode) && _watch.IsWatching(request.ResourceId))
            || CgroupRules.IsFollowedByStop(request.Action, request.Interval, result.ExitCode)
            ? result
            : CheckProcesses(request, result);

    private AgentResult CheckProcesses(AgentRequest request, AgentResult result)
    {
        var resource = request.ResourceId;
        if (CgroupRules.MeansRunning(request.Action, result.ExitCode))
        {
            if (PopulatedCgroupOf(resource) is { Length: > 0 } group
                && CgroupRules.MainProcessesOf(Cgroup.Processes(group)) is { Count: > 0 } main)
            {
                _watch.Watch(resource, group, main);
            }

            return result;
        }

        if ((request.Action, result.ExitCode) is not (
            (OperationName.Stop, OcfExit.Ok) or (OperationName.Monitor, OcfExit.NotRunning)))
        {
            return result;
        }

        _watch.Unwatch(resource);
        var left = PopulatedCgroupOf(resource);
        var hanging = left.Length > 0 ? Cgroup.Unkillable(left) : [];
        if (hanging.Count == 0)
        {
            if (left.Length > 0 && request.Action == OperationName.Stop)
            {
                ReportLeftovers(resource, left);
            }

            SweepLater(resource);
            return result;
        }

        return result with
        {
            Status = OperationStatus.Error,
            ExitCode = 1,
            ExitReason = $"the resource's PID {CgroupRules.Show(hanging)} did not exit after SIGKILL. Such a process is stuck in the kernel and may still hold files or devices",
        };
    }

    // They are not killed, because an agent may start a process that other resources share, such as rpcbind.
    private void ReportLeftovers(string resource, string group)
    {
        foreach (var inner in Cgroup.Children(group).Where(IsOfOperation).ToList())
        {
            Cgroup.MoveUp(inner);
            Cgroup.Remove(inner);
        }

        if (Cgroup.Processes(group) is { Count: > 0 and var count } all)
        {
            Warn($"The agent of {resource} reported a successful stop, but left {count} {(count == 1 ? "process" : "processes")} running in the cgroup {Path.GetFileName(group)}: "
                + $"PID {SafeText.Of(CgroupRules.Show(all.Take(MaxShown)))}{(count > MaxShown ? " and others" : "")}. End them if they belong to the service, and correct the agent.");
        }
    }

    private static bool IsOfOperation(string group) =>
        Path.GetFileName(group).StartsWith(OperationPrefix, StringComparison.Ordinal);

    private void Vacate(string group)
    {
        if (IsOfOperation(group) && Path.GetDirectoryName(group) != _own)
        {
            Cgroup.MoveUp(group);
        }
    }

    /// <summary>Returns the exit reason for an operation that timed out.</summary>
    internal static string TimeoutReason(string action, TimeSpan timeout, ChildResult end) =>
        $"{action} timed out after {timeout.TotalSeconds:0.###} s and was killed"
        + (end.Unkillable.Length > 0 ? $", but PID {end.Unkillable} is stuck in the kernel" : "");

    /// <summary>Kills all processes in the cgroup of an operation's process, provided that it is one of the resources'
    /// cgroups.</summary>
    internal void Kill(int process)
    {
        var group = Cgroup.DirectoryOf($"{process}");
        if (_own.Length > 0 && (group.StartsWith(_own + "/", StringComparison.Ordinal)
            || (_slice.Length > 0 && group.StartsWith(_slice + "/ha-", StringComparison.Ordinal)
                && group.Contains(".scope", StringComparison.Ordinal))))
        {
            Cgroup.Kill(group);
        }
    }

    /// <summary>Returns a resource's process, memory and CPU usage, or null if no processes are found.</summary>
    /// <param name="resource">The ID of the resource or clone instance.</param>
    /// <param name="agent">The resource's agent, which is needed because a systemd unit has its own cgroup.</param>
    public ResourceUsage? UsageOf(string resource, AgentName? agent = null) =>
        CgroupOf(resource, agent) is { } group ? ResourceUsage.Of(group) : null;

    /// <summary>Kills a resource's processes, as a crash would. Returns false if none are found.</summary>
    public bool KillProcesses(string resource, AgentName? agent)
    {
        if (CgroupOf(resource, agent) is not { } group || !Cgroup.IsPopulated(group))
        {
            return false;
        }

        Cgroup.Kill(group);
        return true;
    }

    /// <summary>Stops watching all resources. Cgroups that still contain processes remain.</summary>
    public void Dispose()
    {
        _watch.Dispose();
        _scopes.Dispose();
        _sweeper.Dispose();
        if (_own.Length > 0 && !_own.EndsWith(".service", StringComparison.Ordinal))
        {
            Cgroup.Remove(_own);
        }
    }

    private string? CgroupOf(string resource, AgentName? agent) =>
        PopulatedCgroupOf(resource) is { Length: > 0 } group ? group
            : _slice.Length > 0 && agent?.Class is "systemd" or "service" && UnitNames.Normalize(agent.Type) is { } unit
                ? Path.Combine(_slice, unit)
                : null;

    private string NonScopeCgroupOf(string resource) => Path.Combine(_own, CgroupRules.ScopeOf(resource)[3..^6]);

    private string ScopeCgroupOf(string resource) =>
        _slice.Length == 0 ? "" : Path.Combine(_slice, CgroupRules.ScopeOf(resource));

    private bool IsEmptyScope(string unit) => Cgroup.IsEmpty(Path.Combine(_slice, unit));

    // Returns the cgroup in which the resource has running processes, or empty if there is none.
    private string PopulatedCgroupOf(string resource) =>
        _slice.Length > 0 && _ready.IsInUse(resource) ? ScopeCgroupOf(resource)
            : _own.Length > 0 && Cgroup.IsPopulated(NonScopeCgroupOf(resource)) ? NonScopeCgroupOf(resource)
            : "";

    private string Attach(AgentRequest request, int process, bool mayLeave)
    {
        if (_own.Length == 0)
        {
            return "";
        }

        var resource = request.ResourceId;
        if (mayLeave)
        {
            lock (_changing)
            {
                _stopped.Remove(resource);
            }
        }

        // If the resource is already running, use a child cgroup, so that killing a timed-out operation does not kill
        // the resource.
        if (PopulatedCgroupOf(resource) is { Length: > 0 } living
            && Enumerable.Range(0, MaxOperations).Select(number => Path.Combine(living, $"{OperationPrefix}{number}"))
                .FirstOrDefault(folder => !Cgroup.IsPopulated(folder)) is { } beside
            && Cgroup.TryCreate(beside) && Cgroup.TryAttach(beside, process))
        {
            return beside;
        }

        var limits = mayLeave ? LimitsOf(resource) : ResourceLimits.None;
        if (mayLeave && _slice.Length > 0 && TryAttachToScope(request, process, limits))
        {
            return ApplyLimits(resource, ScopeCgroupOf(resource), limits);
        }

        var plain = NonScopeCgroupOf(resource);
        lock (_changing)
        {
            return Cgroup.TryCreate(plain) && Cgroup.TryAttach(plain, process)
                ? ApplyLimits(resource, plain, limits)
                : "";
        }
    }

    // Warns if the scope cannot be created, but not again while the reason stays the same.
    private bool TryAttachToScope(AgentRequest request, int process, ResourceLimits limits)
    {
        var resource = request.ResourceId;
        var error = _ready.Attach(resource, process, limits, request.Timeout);
        if (error.Length == 0)
        {
            _scopeErrors.TryRemove(resource, out _);
            return true;
        }

        if (_scopeErrors.GetValueOrDefault(resource) != error)
        {
            _scopeErrors[resource] = error;
            var unit = CgroupRules.ScopeOf(resource);
            Warn($"The systemd scope {unit} was not created: {error}. {resource} runs in a cgroup below the daemon's own instead, and its next start tries again. Check `systemctl status {unit}` on this node.");
        }

        return false;
    }

    private void SweepLater(string resource)
    {
        lock (_changing)
        {
            if (_stopped.Add(resource) && _stopped.Count == 1)
            {
                _sweeper.Change(s_keptEmpty, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Sweep()
    {
        lock (_changing)
        {
            foreach (var resource in _stopped.Where(one => !Cgroup.IsPopulated(NonScopeCgroupOf(one))).ToList())
            {
                Cgroup.Remove(NonScopeCgroupOf(resource));
                _stopped.Remove(resource);
            }

            // The others are removed once the processes that their stop left behind have exited.
            if (_stopped.Count > 0)
            {
                _sweeper.Change(s_keptEmpty, Timeout.InfiniteTimeSpan);
            }
        }
    }

    // Writes the limits to the cgroup, and warns if the required controllers are missing. For a scope, systemd has
    // already set the same limits.
    private string ApplyLimits(string resource, string group, ResourceLimits limits)
    {
        // The file is missing on a kernel without swap accounting.
        _ = Cgroup.TryLimit(group, "memory.swap.max", limits.MemoryBytes is null ? null : 0);
        if (!Cgroup.TryLimit(group, "memory.max", limits.MemoryBytes)
            | !Cgroup.TryLimit(group, "pids.max", limits.Tasks))
        {
            Warn($"The limits on the memory use and number of processes of {resource} are not enforced, because the memory or pids cgroup controller is not available on this host.");
        }

        return group;
    }

    private static string MountNamespaceIdOf(string process) =>
        new FileInfo($"/proc/{process}/ns/mnt").LinkTarget is { } link
            ? string.Concat(link.Where(char.IsAsciiDigit))
            : "0";
}
