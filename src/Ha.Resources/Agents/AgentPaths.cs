using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents;

/// <summary>Finds the program of an agent, and refuses one that somebody else than root could have put there.</summary>
internal static partial class AgentPaths
{
    private const int NotFound = 2;
    private const int NoFormat = 8;
    private const int NotPermitted = 13;
    private const UnixFileMode OthersMayWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>The path, or why there is none.</summary>
    /// <param name="folder">The folder that agents of this class are in.</param>
    /// <param name="names">Provider and type, or the type alone.</param>
    public static (string Path, string Error, int ExitCode) Find(string folder, params ReadOnlySpan<string> names)
    {
        var path = folder;
        foreach (var name in names)
        {
            if (!SafeName().IsMatch(name))
            {
                return ("", $"'{SafeText.Of(name)}' cannot be the name of an agent", 2);
            }

            path = System.IO.Path.Combine(path, name);
        }

        return TimedLook.Try(path, () => Look(path), out var seen, threads: KeptThreads.OfAgents)
            ? seen : ("", $"{path} {TimedLook.NoAnswer}", 1);
    }

    private static (string Path, string Error, int ExitCode) Look(string path)
    {
        if (Directory.Exists(path))
        {
            return ("", $"{path} is a folder, and no agent", 5);
        }

        if (!File.Exists(path))
        {
            return ("", $"{path} does not exist: is the agent's package installed?", 5);
        }

        var mode = File.GetUnixFileMode(path);
        if ((mode & OthersMayWrite) != 0)
        {
            return ("", $"{path} may be written by others than its owner: chmod go-w {path}", 4);
        }

        return (mode & UnixFileMode.UserExecute) == 0
            ? ("", $"{path} is not executable: chmod +x {path}", 4)
            : (path, "", 0);
    }

    /// <summary>What it means that the system refused to run a file that is there.</summary>
    /// <param name="path">The agent.</param>
    /// <param name="error">errno.</param>
    public static AgentResult NotSpawned(string path, int error) => error switch
    {
        NotFound => AgentResult.NotRun(
            5, $"{path} cannot be run: the interpreter that its first line names does not exist"),
        NotPermitted => AgentResult.NotRun(
            4, $"{path} may not be run: is its folder, or the one of its interpreter, mounted with noexec?"),
        NoFormat => AgentResult.NotRun(
            4, $"{path} cannot be run: its first line names no interpreter, such as #!/bin/sh"),
        _ => AgentResult.NotRun(1, $"{path} could not be run: error {error}"),
    };

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9_.-]*$")]
    private static partial Regex SafeName();
}
