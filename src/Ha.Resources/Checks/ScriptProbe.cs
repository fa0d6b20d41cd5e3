using System.Runtime.InteropServices;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Secrets;

namespace Ha.Resources.Checks;

/// <summary>Runs the script of a health check, without a shell.</summary>
internal static class ScriptProbe
{
    private const int KeptBytes = 1024;

    /// <summary>Runs the script once. Exit status 0 means success.</summary>
    /// <param name="user">USER or USER:GROUP; empty for the default of <see cref="ScriptAccount"/>.</param>
    /// <param name="secrets">Resolves the references among the arguments; null for the host's default store.</param>
    public static async Task<ProbeResult> Run(
        IReadOnlyList<string> command, string user, IReadOnlyDictionary<string, string> environment, TimeSpan timeout,
        CancellationToken cancel, SecretStore? secrets = null)
    {
        if (ScriptAccount.Prepare(user, command, out var whole) is { Length: > 0 } refusal)
        {
            return new(refusal) { IsNotRun = true };
        }

        // Only the child gets the secrets. Every message is made from the command as it was written.
        var (missing, resolved) = await ScriptSecrets.Resolve(whole, secrets ?? SecretStore.OfHost, cancel);
        if (missing.Length > 0)
        {
            return new(missing) { IsNotRun = true };
        }

        var end = await ChildProcess.Run(whole[0], resolved, environment, "", timeout, cancel, KeptBytes);

        // setpriv and env exit with 126 or 127 if they cannot execute the script.
        var whyNotRun = end.SpawnError != 0 ? $"{command[0]} cannot be started ({Marshal.GetPInvokeErrorMessage(end.SpawnError)})"
            : end.ExitCode is 126 or 127 ? ScriptProblems.WhyCannotRun(user, command) : null;
        if (whyNotRun is null && end is { TimedOut: false, Signal: 0, ExitCode: not 0 })
        {
            whyNotRun = await WhyUnreadable(command, user, end.Errors, timeout, cancel);
        }

        return whyNotRun is not null ? new(whyNotRun) { IsNotRun = true } : new(
            end.TimedOut ? $"the script timed out after {timeout.TotalMilliseconds:F0} ms"
            : end.Signal != 0 ? $"the script was killed by signal {end.Signal}"
            : end.ExitCode != 0 ? $"the script exited with status {end.ExitCode}" : "");
    }

    // Each interpreter has its own exit status for a script that it cannot open, and a script can print the same error
    // about another file. So the error is only the reason to test the user's access.
    private static async Task<string?> WhyUnreadable(
        IReadOnlyList<string> command, string user, string errors, TimeSpan timeout, CancellationToken cancel)
    {
        if (!errors.Contains("Permission denied", StringComparison.Ordinal))
        {
            return null;
        }

        // The later arguments of an interpreter may be the very files that the script checks.
        var run = ScriptSecurity.WithoutEnv(command);
        var script = run.Count > 1 && run[1].StartsWith('/') && File.Exists(run[1]) && CodeFiles.TextOf(run[0]) is null
            && !KnownPrograms.IsHarmless(run[0], []) ? run[1] : run[0];
        if (!errors.Contains(script, StringComparison.Ordinal)
            || ScriptAccount.Prepare(user, ["/usr/bin/test", "-r", script], out var test).Length > 0)
        {
            return null;
        }

        var end = await ChildProcess.Run(test[0], test, NotifyEnvironment.Minimal, "", timeout, cancel, KeptBytes);
        return end is { SpawnError: 0, TimedOut: false, ExitCode: 1 }
            ? $"{script} cannot run, because the check's user, {user}, may not read it; move it to a directory such as /usr/local/bin, correct its permissions, or set the check's user"
            : null;
    }
}
