namespace Ha.Resources.Agents.Ocf;

/// <summary>Creates the directories that OCF agents expect to exist.</summary>
public static class AgentDirectories
{
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    /// <summary>Creates the directory for the agents' runtime files (HA_RSCTMP).</summary>
    /// <param name="runDirectory">The parent directory, normally /run.</param>
    /// <returns>An error message, or empty on success.</returns>
    public static string Create(string runDirectory)
    {
        try
        {
            Directory.CreateDirectory(Path.Combine(runDirectory, "resource-agents"), Mode);
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"Cannot create the directory {Path.Combine(runDirectory, "resource-agents")}: {e.Message.TrimEnd('.')}. Resource agents that keep their state files there may fail.";
        }
    }
}
