using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Distributions;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents;

/// <summary>Locates an agent's executable, and rejects unsafe names and files that are writable by group or
/// others.</summary>
internal static partial class AgentPaths
{
    /// <summary>The PATH of agents. /usr/local comes last, so it does not override the system's programs.</summary>
    public const string SearchPath = "/sbin:/bin:/usr/sbin:/usr/bin:/usr/local/sbin:/usr/local/bin";

    private const int NotFound = 2;
    private const int NoFormat = 8;
    private const int NotPermitted = 13;
    private const UnixFileMode OthersMayWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>Returns the agent's path, or an error message and an OCF exit code.</summary>
    /// <param name="directory">The OCF root, or the directory that holds the agents of another class.</param>
    public static (string Path, string Error, int ExitCode) Find(string directory, AgentName agent)
    {
        var path = directory;
        string[] names = agent.Class == "ocf" ? ["resource.d", agent.Provider ?? "heartbeat", agent.Type] : [agent.Type];
        foreach (var name in names)
        {
            if (!SafeName().IsMatch(name))
            {
                return ("", $"'{SafeText.Of(name)}' is not a valid agent name", 2);
            }

            path = System.IO.Path.Combine(path, name);
        }

        return StatWithTimeout.Try(
            path, () => CheckFile(path, agent), out var seen, threads: BlockingThreadPool.OfAgents)
            ? seen : ("", $"{path} {StatWithTimeout.NoAnswer}", 1);
    }

    private static (string Path, string Error, int ExitCode) CheckFile(string path, AgentName agent)
    {
        if (!File.Exists(path))
        {
            return Directory.Exists(path) ? ("", $"{path} is a directory, not an agent", 5)
                : ("", $"{path} does not exist; {Distribution.Host.InstallAgent(agent) ?? "install the package that provides this agent"}", 5);
        }

        var mode = File.GetUnixFileMode(path);
        if ((mode & OthersMayWrite) != 0)
        {
            return ("", $"{path} is writable by users other than its owner, so the cluster refuses to execute it; run 'chmod go-w {path}'", 4);
        }

        return (mode & UnixFileMode.UserExecute) == 0
            ? ("", $"{path} is not executable; run 'chmod +x {path}'", 4)
            : (path, "", 0);
    }

    /// <summary>Converts a failure to execute an existing agent file into a result with a helpful message.</summary>
    /// <param name="path">The agent's path.</param>
    /// <param name="error">The errno value.</param>
    public static AgentResult NotSpawned(string path, int error) => error switch
    {
        NotFound => AgentResult.NotRun(
            5, $"cannot execute {path}: the interpreter in its #! line does not exist"),
        NotPermitted => AgentResult.NotRun(
            4, $"cannot execute {path}: permission denied; check whether it or its interpreter is on a file system mounted with noexec"),
        NoFormat => AgentResult.NotRun(
            4, $"cannot execute {path}: its first line does not name an interpreter, such as #!/bin/sh"),
        _ => AgentResult.NotRun(OcfExit.Failed, $"cannot execute {path}: {Marshal.GetPInvokeErrorMessage(error)}"),
    };

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9_.-]*$")]
    private static partial Regex SafeName();
}
