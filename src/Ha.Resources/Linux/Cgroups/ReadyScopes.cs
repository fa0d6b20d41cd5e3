using System.Collections.ObjectModel;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Scopes of resources, made ahead where a start is expected: systemd takes some milliseconds for one, the
/// first of a program a twentieth of a second, and clients would wait for that. A scope lasts while a process is in it,
/// so one that sleeps keeps it, until the agent takes its place or its time is over.</summary>
/// <param name="scopes">systemd.</param>
/// <param name="folderOf">Where the scope of a resource is.</param>
/// <param name="time">The host's.</param>
internal sealed class ReadyScopes(SystemdScopes scopes, Func<string, string> folderOf, TimeProvider time)
{
    // Each has a process and a thread.
    private const int Most = 8;

    private const int SleepSeconds = 10;

    // systemd ends whoever enters a scope that it has just found empty: so nobody does near the sleeper's end.
    private static readonly TimeSpan s_usable = TimeSpan.FromSeconds(SleepSeconds - 2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Kept> _kept = new(StringComparer.Ordinal);
    private readonly HashSet<string> _entering = new(StringComparer.Ordinal);

    /// <summary>Something of the resource is in its scope, and not a sleeper.</summary>
    public bool IsInUse(string resource)
    {
        lock (_gate)
        {
            return !_kept.ContainsKey(resource) && ControlGroup.IsPopulated(folderOf(resource));
        }
    }

    /// <summary>Has a scope made, where the resource has none. Returns at once.</summary>
    public void Prepare(string resource, ResourceLimits limits)
    {
        var kept = new Kept(limits, time.GetTimestamp(), new TaskCompletionSource<GroupProcess?>());
        lock (_gate)
        {
            if (_kept.Count >= Most || _entering.Contains(resource) || Directory.Exists(folderOf(resource))
                || !_kept.TryAdd(resource, kept))
            {
                return;
            }
        }

        _ = Keep(resource, kept);
    }

    /// <summary>Puts a process into the resource's scope: one that is ready, or a new one. To be called on a thread
    /// that may wait.</summary>
    /// <returns>False where systemd made none in time.</returns>
    public bool Enter(string resource, int process, ResourceLimits limits, TimeSpan timeout)
    {
        Kept? kept;
        lock (_gate)
        {
            _entering.Add(resource);
            _kept.Remove(resource, out kept);
        }

        var isIn = (kept is not null && Relieve(resource, kept, process, limits))
            || scopes.Make(GroupChecks.ScopeOf(resource), resource, process, limits, timeout);
        lock (_gate)
        {
            _entering.Remove(resource);
        }

        return isIn;
    }

    private bool Relieve(string resource, Kept kept, int process, ResourceLimits limits)
    {
        if (kept.Sleeper.Task.GetAwaiter().GetResult() is not { } sleeper
            || GroupProcess.Find(sleeper.Id)?.StartedAt != sleeper.StartedAt)
        {
            return false;
        }

        var isIn = kept.Limits == limits && time.GetElapsedTime(kept.At) < s_usable
            && ControlGroup.TryEnter(folderOf(resource), process);
        _ = NativeProcess.SendSignal(sleeper.Id, NativeProcess.Kill);
        return isIn;
    }

    private async Task Keep(string resource, Kept kept)
    {
        var unit = GroupChecks.ScopeOf(resource);
        string Seat(int sleeper)
        {
            // Where systemd uses groups of the first version, too, it alone can put a process into all of them.
            if (scopes.Make(unit, resource, sleeper, kept.Limits, s_usable) && ControlGroup.Lines($"/proc/{sleeper}/cgroup")
                .Count(line => line.EndsWith(unit, StringComparison.Ordinal)) == 1)
            {
                kept.Sleeper.SetResult(GroupProcess.Find(sleeper));
            }
            else
            {
                _ = NativeProcess.SendSignal(sleeper, NativeProcess.Kill);
            }

            // No group to end with the sleeper: by then the resource may be in it.
            return "";
        }

        try
        {
            await ChildProcess.Run(
                "/bin/sleep", ["sleep", $"{SleepSeconds}"], ReadOnlyDictionary<string, string>.Empty, "", s_usable * 2,
                CancellationToken.None, 0, null, resource, group: new OperationGroup(hasGate: false, Seat))
                .ConfigureAwait(false);
        }
        finally
        {
            kept.Sleeper.TrySetResult(null);
            lock (_gate)
            {
                if (_kept.GetValueOrDefault(resource) == kept)
                {
                    _kept.Remove(resource);
                }
            }
        }
    }

    private sealed record Kept(ResourceLimits Limits, long At, TaskCompletionSource<GroupProcess?> Sleeper);
}
