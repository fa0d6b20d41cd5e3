using System.Collections.ObjectModel;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Creates systemd scopes ahead of an expected resource start. Creating a scope takes a few milliseconds, and
/// about 50 ms for a daemon's first one, which would add to the failover time. A scope exists only while it contains a
/// process, so a placeholder sleep process keeps it alive until the agent replaces it or the sleep ends.</summary>
/// <param name="directoryOf">Returns the cgroup directory of a resource's scope.</param>
internal sealed class PreparedScopes(SystemdScopes scopes, Func<string, string> directoryOf, TimeProvider time)
{
    // The maximum number of prepared scopes. Each costs a process and a thread.
    private const int MaxPrepared = 8;

    private const int SleepSeconds = 10;

    // How long a prepared scope may be used. The limit ends before the placeholder process exits, because systemd kills
    // a process that enters a scope that systemd has just found empty.
    private static readonly TimeSpan s_usable = TimeSpan.FromSeconds(SleepSeconds - 2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, PreparedScope> _prepared = new(StringComparer.Ordinal);
    private readonly HashSet<string> _entering = new(StringComparer.Ordinal);

    /// <summary>True if the resource's scope contains processes of the resource, rather than only a
    /// placeholder.</summary>
    public bool IsInUse(string resource)
    {
        lock (_gate)
        {
            return !_prepared.ContainsKey(resource) && Cgroup.IsPopulated(directoryOf(resource));
        }
    }

    /// <summary>Starts creating a scope for the resource if it has none. Returns immediately.</summary>
    public void Prepare(string resource, ResourceLimits limits)
    {
        var kept = new PreparedScope(limits, time.GetTimestamp(), new TaskCompletionSource<ProcessStat?>());
        lock (_gate)
        {
            if (_prepared.Count >= MaxPrepared || _entering.Contains(resource) || Directory.Exists(
                directoryOf(resource))
                || !_prepared.TryAdd(resource, kept))
            {
                return;
            }
        }

        _ = RunPlaceholder(resource, kept);
    }

    /// <summary>Moves a process into the resource's scope, using a prepared scope if there is one and otherwise
    /// creating it. Blocks the calling thread.</summary>
    /// <returns>Why the process is not in the scope, or empty if it is.</returns>
    public string Attach(string resource, int process, ResourceLimits limits, TimeSpan timeout)
    {
        PreparedScope? kept;
        lock (_gate)
        {
            _entering.Add(resource);
            _prepared.Remove(resource, out kept);
        }

        var error = kept is not null && ReplacePlaceholder(resource, kept, process, limits)
            ? ""
            : scopes.Create(CgroupRules.ScopeOf(resource), resource, process, limits, timeout);
        lock (_gate)
        {
            _entering.Remove(resource);
        }

        return error;
    }

    private bool ReplacePlaceholder(string resource, PreparedScope kept, int process, ResourceLimits limits)
    {
        if (kept.Sleeper.Task.GetAwaiter().GetResult() is not { } sleeper
            || ProcessStat.Find(sleeper.Id)?.StartedAt != sleeper.StartedAt)
        {
            return false;
        }

        var isIn = kept.Limits == limits && time.GetElapsedTime(kept.At) < s_usable
            && Cgroup.TryAttach(directoryOf(resource), process);
        _ = Libc.kill(sleeper.Id, NativeProcess.Kill);
        return isIn;
    }

    private async Task RunPlaceholder(string resource, PreparedScope kept)
    {
        var unit = CgroupRules.ScopeOf(resource);
        string CreateScopeFor(int sleeper)
        {
            // Use the scope only on a pure cgroup v2 host. If systemd also uses v1 hierarchies, only systemd can move a
            // process into all of them.
            if (scopes.Create(unit, resource, sleeper, kept.Limits, s_usable).Length == 0
                && Cgroup.Lines($"/proc/{sleeper}/cgroup")
                    .Count(line => line.EndsWith(unit, StringComparison.Ordinal)) == 1)
            {
                kept.Sleeper.SetResult(ProcessStat.Find(sleeper));
            }
            else
            {
                _ = Libc.kill(sleeper, NativeProcess.Kill);
            }

            // Return no cgroup, so that killing the placeholder never kills the scope. The resource may be running in
            // it by then.
            return "";
        }

        try
        {
            await ChildProcess.Run(
                "/bin/sleep", ["sleep", $"{SleepSeconds}"], ReadOnlyDictionary<string, string>.Empty, "", s_usable * 2,
                CancellationToken.None, 0, null, resource, group: new OperationCgroup(hasGate: false, CreateScopeFor));
        }
        finally
        {
            kept.Sleeper.TrySetResult(null);
            lock (_gate)
            {
                if (_prepared.GetValueOrDefault(resource) == kept)
                {
                    _prepared.Remove(resource);
                }
            }
        }
    }

    private sealed record PreparedScope(ResourceLimits Limits, long At, TaskCompletionSource<ProcessStat?> Sleeper);
}
