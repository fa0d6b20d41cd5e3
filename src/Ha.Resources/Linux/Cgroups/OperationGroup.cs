namespace Ha.Resources.Linux.Cgroups;

/// <summary>The cgroup of one operation. Everything that the agent starts is in it, and is killed with the agent on
/// timeout.</summary>
/// <param name="hasGate">True if the agent must not start before it is in the cgroup.</param>
/// <param name="enter">Moves a process into the cgroup and returns its directory, or empty if there is no
/// cgroup.</param>
internal sealed class OperationGroup(bool hasGate, Func<int, string> enter)
{
    private string _folder = "";

    /// <summary>True if the agent must not start before it is in the cgroup.</summary>
    public bool HasGate => hasGate;

    /// <summary>Moves the agent's newly spawned process into the cgroup.</summary>
    public void Enter(int process) => _folder = enter(process);

    /// <summary>Kills all processes in the cgroup.</summary>
    public void Kill()
    {
        if (_folder.Length > 0)
        {
            ControlGroup.Kill(_folder);
        }
    }

    /// <summary>Returns the processes that were killed but are stuck in the kernel.</summary>
    public IReadOnlyList<GroupProcess> Unending() => _folder.Length > 0 ? ControlGroup.Unending(_folder) : [];
}
