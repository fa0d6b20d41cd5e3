namespace Ha.Resources.Linux.Cgroups;

/// <summary>The cgroup of one operation. Everything that the agent starts is in it, and is killed with the agent on
/// timeout.</summary>
/// <param name="hasGate">True if the agent must not start before it is in the cgroup.</param>
/// <param name="enter">Moves a process into the cgroup and returns its directory, or empty if there is no
/// cgroup.</param>
/// <param name="leave">Called with that directory when the agent has exited.</param>
internal sealed class OperationCgroup(bool hasGate, Func<int, string> enter, Action<string>? leave = null)
{
    private string _directory = "";

    /// <summary>True if the agent must not start before it is in the cgroup.</summary>
    public bool NeedsBarrier => hasGate;

    /// <summary>Moves the agent's newly spawned process into the cgroup.</summary>
    public void Attach(int process) => _directory = enter(process);

    /// <summary>Called when the agent has exited.</summary>
    public void Leave() => leave?.Invoke(_directory);

    /// <summary>Kills all processes in the cgroup.</summary>
    public void Kill()
    {
        if (_directory.Length > 0)
        {
            Cgroup.Kill(_directory);
        }
    }

    /// <summary>Returns the processes that were killed but are stuck in the kernel.</summary>
    public IReadOnlyList<ProcessStat> Unkillable() => _directory.Length > 0 ? Cgroup.Unkillable(_directory) : [];
}
