using Ha.InformationBase.Model;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents;

/// <summary>Programs that people are told by, called as Pacemaker calls them: what happened is in the environment.
/// </summary>
public static class AlertProgram
{
    // EX_TEMPFAIL of sysexits.h: sendmail ends so when its server does not answer.
    private const int TryAgain = 75;
    private const string Path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Calls one, and ends it when its time is over.</summary>
    /// <returns>Empty, or what went wrong; and whether the program asks to be called again.</returns>
    public static async Task<(string Trouble, bool MayTryAgain)> Call(
        string program, ValueMap<string> variables, TimeSpan timeout, CancellationToken cancel)
    {
        var environment = variables.ToDictionary(pair => pair.Key, pair => pair.Value, StringComparer.Ordinal);
        environment.TryAdd("PATH", Path);
        var end = await ChildProcess.Run(program, [program], environment, "", timeout, cancel).ConfigureAwait(false);
        return end switch
        {
            { SpawnError: not 0 } => ($"{program} cannot be run (error {end.SpawnError}); ls -l {program}", false),
            { TimedOut: true } => ($"{program} took longer than {timeout.TotalSeconds:0.###} s and was ended", false),
            { ExitCode: not 0 } => ($"{program} ended with {end.ExitCode}: {end.Errors.Trim()}", end.ExitCode == TryAgain),
            _ => ("", false),
        };
    }
}
