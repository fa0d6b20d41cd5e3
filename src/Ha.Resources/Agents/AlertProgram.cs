using System.Runtime.InteropServices;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents;

/// <summary>Runs alert agents as Pacemaker does, passing the event in environment variables.</summary>
public static class AlertProgram
{
    // EX_TEMPFAIL from sysexits.h. sendmail exits with it when its mail server does not respond.
    private const int TryAgain = 75;
    private const string Path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Runs an alert agent, and kills it at the timeout.</summary>
    /// <returns>An error message (empty on success), and whether the agent's exit code asks for a retry.</returns>
    public static async Task<(string Trouble, bool MayTryAgain)> Call(
        IReadOnlyList<string> command, ValueMap<string> variables, TimeSpan timeout, CancellationToken cancel)
    {
        var environment = variables.ToDictionary(pair => pair.Key, pair => pair.Value, StringComparer.Ordinal);
        environment.TryAdd("PATH", Path);
        var program = command[^1];
        var end = await ChildProcess.Run(command[0], command, environment, "", timeout, cancel);
        return end switch
        {
            { SpawnError: not 0 } => ($"cannot execute {program}: {Marshal.GetPInvokeErrorMessage(end.SpawnError)}", false),
            { TimedOut: true } => ($"{program} timed out after {timeout.TotalSeconds:0.###} s and was killed", false),
            { ExitCode: not 0 } => ($"{program} exited with status {end.ExitCode}: {end.Errors.Trim()}", end.ExitCode == TryAgain),
            _ => ("", false),
        };
    }
}
