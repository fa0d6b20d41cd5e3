using System.Runtime.InteropServices;
using Ha.Resources.Linux.Processes;

namespace Ha.Vrrp.Track;

/// <summary>Runs the script of a health check, without a shell.</summary>
internal static class ScriptProbe
{
    private const int KeptBytes = 1024;

    /// <summary>Runs the script once. Exit status 0 means success.</summary>
    /// <param name="user">USER or USER:GROUP; empty for the default of <see cref="ScriptAccount"/>.</param>
    public static async Task<ProbeResult> Run(
        IReadOnlyList<string> command, string user, IReadOnlyDictionary<string, string> environment, TimeSpan timeout,
        CancellationToken cancel)
    {
        if (ScriptAccount.Prepare(user, command, out var whole) is { Length: > 0 } refusal)
        {
            return new(refusal) { IsNotRun = true };
        }

        var end = await ChildProcess.Run(whole[0], whole, environment, "", timeout, cancel, KeptBytes);

        // setpriv and env exit with 126 or 127 if they cannot execute the script.
        var whyNotRun = end.SpawnError != 0 ? $"{command[0]} cannot be started ({Marshal.GetPInvokeErrorMessage(end.SpawnError)})"
            : end.ExitCode is 126 or 127 ? ScriptChecks.WhyCannotRun(user, command) : null;
        return whyNotRun is not null ? new(whyNotRun) { IsNotRun = true } : new(
            end.TimedOut ? $"the script timed out after {timeout.TotalMilliseconds:F0} ms"
            : end.Signal != 0 ? $"the script was killed by signal {end.Signal}"
            : end.ExitCode != 0 ? $"the script exited with status {end.ExitCode}" : "");
    }
}
