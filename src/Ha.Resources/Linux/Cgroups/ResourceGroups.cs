using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>The control groups of this host's resources: each has one, with all that its agent left running, whatever
/// became of it since. Where systemd runs it is a scope of its own, ha-NAME.scope, which a restart of this program does
/// not touch, and which systemd ends at the host's shutdown when this program has stopped; elsewhere it is a group
/// below our own. Where this program may make none, agents run without.</summary>
/// <remarks>Nothing is kept: which group a resource has follows from its name, also for the program after this one.
/// </remarks>
public sealed class ResourceGroups : IDisposable
{
    // Operations beside what already runs in a resource's group; more than one only where one left something.
    private const int MostOperations = 100;

    private const string OperationPrefix = "operation-";

    /// <summary>How long a group stays when its resource has stopped: the kernel needs milliseconds to take one away
    /// and to make it again, and what dies is stopped and started at once.</summary>
    private static readonly TimeSpan s_keptEmpty = TimeSpan.FromSeconds(10);

    private readonly ServiceWatch _watch;
    private readonly GroupWarmth _warmth;
    private readonly Lock _changing = new();
    private readonly HashSet<string> _stopped = new(StringComparer.Ordinal);
    private readonly ITimer _sweeper;
    private readonly SystemdScopes _scopes;
    private readonly ReadyScopes _ready;
    private readonly string _own;
    private readonly string _slice;

    /// <summary>Finds out what this host has.</summary>
    /// <param name="node">Name of this node.</param>
    /// <param name="runFolder">/run, or a stand-in for it.</param>
    /// <param name="happened">Told a resource to which something happened: look at it.</param>
    /// <param name="time">The host's.</param>
    public ResourceGroups(string node, string runFolder, Action<string> happened, TimeProvider time)
    {
        _watch = new ServiceWatch(happened, time);
        _warmth = new GroupWarmth(time);
        _sweeper = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _scopes = new SystemdScopes(runFolder);
        _ready = new ReadyScopes(_scopes, Scope, time);
        var own = ControlGroup.Of("self");
        // Beside others that may be in the same group as we are, such as a second node of a test.
        _own = own.Length == 0 || own.EndsWith(".service", StringComparison.Ordinal)
            ? own
            : Path.Combine(own, $"ha-{node}-{MountsOf("self")}");
        _slice = _scopes.IsThere && Path.GetDirectoryName(ControlGroup.Of("1")) is { Length: > 0 } root
            ? Path.Combine(root, SystemdScopes.Slice)
            : "";
    }

    /// <summary>What the processes of a resource may use.</summary>
    public Func<string, ResourceLimits> LimitsOf { get; init; } = _ => ResourceLimits.None;

    /// <summary>Takes what a person should know; nobody by default.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>The groups are scopes of systemd.</summary>
    public bool HasScopes => _own.Length > 0 && _slice.Length > 0;

    /// <summary>A resource is likely to start here within moments. Returns at once.</summary>
    public void Prepare(string resource)
    {
        if (HasScopes && Living(resource).Length == 0)
        {
            _ready.Prepare(resource, LimitsOf(resource));
        }
    }

    /// <summary>Something is under way in the cluster, and its next step may be here. Returns at once.</summary>
    public void Expect() => _warmth.Keep();

    /// <summary>The group that an operation is about to begin in.</summary>
    internal OperationGroup Open(AgentRequest request)
    {
        var mayLeave = GroupChecks.MayLeaveSomething(request.Action);
        return new OperationGroup(mayLeave && _own.Length > 0, process => Enter(request, process, mayLeave));
    }

    /// <summary>An operation has ended: called on the thread that waited for it, which may wait a little more.
    /// </summary>
    /// <returns>What is to be believed of it: nothing is stopped while something of it hangs in the kernel.</returns>
    public AgentResult Ends(AgentRequest request, AgentResult result) =>
        _own.Length == 0 || result.Status != OperationStatus.Done
            || (GroupChecks.Runs(request.Action, result.ExitCode) && _watch.IsWatching(request.ResourceId))
            || GroupChecks.IsStoppedNext(request.Action, request.Interval, result.ExitCode)
            ? result
            : EndsHere(request, result);

    private AgentResult EndsHere(AgentRequest request, AgentResult result)
    {
        var resource = request.ResourceId;
        if (GroupChecks.Runs(request.Action, result.ExitCode))
        {
            if (Living(resource) is { Length: > 0 } group
                && GroupChecks.Main(ControlGroup.Processes(group)) is { Count: > 0 } main)
            {
                _watch.Watch(resource, group, main);
            }

            return result;
        }

        if ((request.Action, result.ExitCode) is not (("stop", 0) or ("monitor", 7)))
        {
            return result;
        }

        _watch.Forget(resource);
        var hanging = Living(resource) is { Length: > 0 } left ? ControlGroup.Unending(left) : [];
        if (hanging.Count == 0)
        {
            SweepLater(resource);
            return result;
        }

        return result with
        {
            Status = OperationStatus.Error,
            ExitCode = 1,
            ExitReason = $"it was killed, and hangs in the kernel with what it holds: process {GroupChecks.Show(hanging)}",
        };
    }

    /// <summary>What is said of an operation whose time was over.</summary>
    internal static string WhenLate(string action, TimeSpan timeout, ChildEnd end) =>
        $"{action} took longer than {timeout.TotalSeconds:0.###} s and was killed"
        + (end.Unending.Length > 0 ? $", but hangs in the kernel: process {end.Unending}" : "");

    /// <summary>Ends all that is in the group of an operation's process.</summary>
    internal void Kill(int process)
    {
        var group = ControlGroup.Of($"{process}");
        if (_own.Length > 0 && (group.StartsWith(_own + "/", StringComparison.Ordinal)
            || (_slice.Length > 0 && group.StartsWith(_slice + "/ha-", StringComparison.Ordinal)
                && group.Contains(".scope", StringComparison.Ordinal))))
        {
            ControlGroup.Kill(group);
        }
    }

    /// <summary>What a resource has running; null where nothing is known of it.</summary>
    /// <param name="resource">The resource (instance).</param>
    /// <param name="agent">Its agent: a unit of systemd has a group of its own.</param>
    public ResourceUsage? UsageOf(string resource, AgentName? agent = null) =>
        Living(resource) is { Length: > 0 } group ? ResourceUsage.Of(group)
            : _slice.Length > 0 && agent?.Class is "systemd" or "service" && UnitNames.Of(agent.Type) is { } unit
                ? ResourceUsage.Of(Path.Combine(_slice, unit))
                : null;

    /// <summary>Watches nothing any more. Groups with something in them stay.</summary>
    public void Dispose()
    {
        _watch.Dispose();
        _scopes.Dispose();
        _sweeper.Dispose();
        if (_own.Length > 0 && !_own.EndsWith(".service", StringComparison.Ordinal))
        {
            ControlGroup.Remove(_own);
        }
    }

    private string Plain(string resource) => Path.Combine(_own, GroupChecks.ScopeOf(resource)[3..^6]);

    private string Scope(string resource) =>
        _slice.Length == 0 ? "" : Path.Combine(_slice, GroupChecks.ScopeOf(resource));

    // Where something of the resource runs; empty where nothing does.
    private string Living(string resource) =>
        _slice.Length > 0 && _ready.IsInUse(resource) ? Scope(resource)
            : _own.Length > 0 && ControlGroup.IsPopulated(Plain(resource)) ? Plain(resource)
            : "";

    private string Enter(AgentRequest request, int process, bool mayLeave)
    {
        if (_own.Length == 0)
        {
            return "";
        }

        var resource = request.ResourceId;

        // Beside what runs, so that the end of the one is not the end of the other.
        if (Living(resource) is { Length: > 0 } living
            && Enumerable.Range(0, MostOperations).Select(number => Path.Combine(living, $"{OperationPrefix}{number}"))
                .FirstOrDefault(folder => !ControlGroup.IsPopulated(folder)) is { } beside
            && ControlGroup.TryMake(beside) && ControlGroup.TryEnter(beside, process))
        {
            return beside;
        }

        var limits = mayLeave ? LimitsOf(resource) : ResourceLimits.None;
        if (mayLeave && _slice.Length > 0 && _ready.Enter(resource, process, limits, request.Timeout))
        {
            return Limited(resource, Scope(resource), limits);
        }

        var plain = Plain(resource);
        lock (_changing)
        {
            return ControlGroup.TryMake(plain) && ControlGroup.TryEnter(plain, process)
                ? Limited(resource, plain, limits)
                : "";
        }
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
            foreach (var group in _stopped.Select(Plain).Where(group => !ControlGroup.IsPopulated(group)))
            {
                ControlGroup.Remove(group);
            }

            _stopped.Clear();
        }
    }

    // systemd has set the limits of its scopes; for a group without the kernel's controllers nobody can.
    private string Limited(string resource, string group, ResourceLimits limits)
    {
        if (!ControlGroup.TryLimit(group, "memory.max", limits.MemoryBytes)
            | !ControlGroup.TryLimit(group, "pids.max", limits.Tasks))
        {
            Warn($"the limits of {resource} are not held: this host's control groups have no controller for them");
        }

        return group;
    }

    private static string MountsOf(string process) =>
        new FileInfo($"/proc/{process}/ns/mnt").LinkTarget is { } link
            ? string.Concat(link.Where(char.IsAsciiDigit))
            : "0";
}
