namespace Ha.Resources.Linux.Cgroups;

/// <summary>The group of one operation: what its agent starts is in it, and ends with it when its time is over.
/// </summary>
/// <param name="hasGate">The agent must not begin before it is in the group.</param>
/// <param name="enter">Puts a process into the group, and gives its folder; empty for none.</param>
internal sealed class OperationGroup(bool hasGate, Func<int, string> enter)
{
    private string _folder = "";

    /// <summary>The agent must not begin before it is in the group.</summary>
    public bool HasGate => hasGate;

    /// <summary>The agent's process is there.</summary>
    public void Enter(int process) => _folder = enter(process);

    /// <summary>Ends everything in it.</summary>
    public void Kill()
    {
        if (_folder.Length > 0)
        {
            ControlGroup.Kill(_folder);
        }
    }

    /// <summary>Those that were killed and have not ended.</summary>
    public IReadOnlyList<GroupProcess> Unending() => _folder.Length > 0 ? ControlGroup.Unending(_folder) : [];
}
