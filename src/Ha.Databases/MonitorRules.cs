using Ha.Databases.Server;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Databases;

/// <summary>Decides when a slow or silent server counts as failed, and what a monitor, a stop or a demotion
/// reports.</summary>
public static class MonitorRules
{
    /// <summary>A server that is visibly working may stay silent this many times longer than an idle one.</summary>
    public const int BusyFactor = 12;

    private static readonly TimeSpan s_alertAfter = TimeSpan.FromSeconds(15);

    // The kernel can take seconds to free a large amount of memory.
    private static readonly TimeSpan s_killTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns how long a server may take to stop by itself: all of the timeout, except what a kill
    /// needs.</summary>
    public static TimeSpan GraceOf(TimeSpan timeout) => timeout - (timeout / 4 < s_killTime ? timeout / 4 : s_killTime);

    /// <summary>True if a step must leave the last decision and its published results in place. A server that used to
    /// respond keeps them until its silence counts as a failure, which it never does on a full disk.</summary>
    public static bool KeepsLastResult(DatabaseState state, ServerView server) =>
        server.Phase == ServerPhase.Silent && state.WasUp
        && (state.Role != ServerRole.Primary || state.UnwritableSince is null);

    /// <summary>Returns the part of a server's silence that counts against it. The agent sends no queries without
    /// quorum, and the survivor of two nodes would otherwise restart its healthy server after a slow fencing.</summary>
    /// <param name="withQuorum">How long the node has had quorum again; null if it never lost it.</param>
    public static TimeSpan ObservedSilence(TimeSpan silence, TimeSpan? withQuorum) =>
        withQuorum is { } since && since < silence ? since : silence;

    /// <summary>Returns the result of a monitor while the server process exists.</summary>
    /// <param name="last">The latest decision.</param>
    /// <param name="silence">How long a server that used to respond has not done so.</param>
    /// <param name="isBusy">True if the server is running a long command.</param>
    /// <param name="isDiskFull">True if the disk is full. The server then hangs, but recovers when space is freed. A
    /// restart would not help, so <see cref="HandoverRules"/> decides.</param>
    /// <param name="lastError">Why the latest query failed.</param>
    public static (int Code, string Reason) OfRunning(
        DatabasePolicy policy, ServerRole role, DatabaseDecision last, TimeSpan silence, bool isBusy, bool isDiskFull,
        string lastError = "")
    {
        var isPrimary = role == ServerRole.Primary;
        var failure = last.Failure.Length > 0 ? last.Failure
            : !isDiskFull && silence > policy.SilenceTimeout * (isBusy ? BusyFactor : 1)
                ? $"the server has not responded for {silence.TotalSeconds:0.0} s{(lastError.Length > 0 ? $" ({lastError})" : "")}" : "";
        return failure.Length > 0 ? (isPrimary ? FailedPromoted : Failed, failure)
            : isPrimary ? (RunningPromoted, "")
            : last.Problem.Length > 0 ? (Degraded, last.Problem) : (Ok, "");
    }

    /// <summary>Returns the result of a monitor while the server rejects the agent's login. It may well serve its
    /// clients, and so is not stopped.</summary>
    public static (int Code, string Reason) OfRefusedLogin(ServerRole role, bool isProbe, string error) =>
        (role != ServerRole.Primary ? Degraded : isProbe ? RunningPromoted : DegradedPromoted,
            $"the agent cannot log in, so it does not know whether the server works ({error})");

    /// <summary>Makes a running primary degraded once it has had a warning for longer than a failover or the return of
    /// a replica takes. Unlike a node attribute, that result causes an alert.</summary>
    public static (int Code, string Reason) WithWarning(
        (int Code, string Reason) result, string warning, TimeSpan age) =>
        result.Code == RunningPromoted && age >= s_alertAfter ? (DegradedPromoted, warning) : result;

    /// <summary>Returns the result of a monitor while there is no server process. A replica that the agent is still
    /// preparing counts as running, so that the scheduler does not interrupt a copy.</summary>
    public static (int Code, string Reason) OfStopped(DatabaseState state, DatabaseDecision last, bool isDiskFull) =>
        state.Role != ServerRole.Standby ? (NotRunning, "")
        : last.Failure.Length > 0 ? (Failed, last.Failure)
        : last.HasExited || (state.WasUp && !isDiskFull && last.Cause is null) ? (NotRunning, "the server exited")
        : (Degraded, last.Problem.Length > 0 ? last.Problem : "the server is starting");

    /// <summary>Returns the result of a demotion.</summary>
    public static (int Code, string Reason) OfDemotion(StopOutcome outcome) => outcome switch
    {
        StopOutcome.Stuck => (Failed, "a process of the database server survived SIGKILL, and may be blocked on a disk or mount"),
        StopOutcome.TimedOut => (Failed, "the database server did not finish its running transactions in time and was killed. Increase the timeout of the demote operation"),
        _ => (Ok, ""),
    };

    /// <summary>Returns the result of a stop. A server that had to be killed is stopped, and a failed stop would fence
    /// the node, so the kill is reported in a warning instead.</summary>
    public static (int Code, string Reason, string Warning) OfStop(StopOutcome outcome) => outcome switch
    {
        StopOutcome.Stuck => (Failed, "a process of the database server survived SIGKILL, and may be blocked on a disk or mount", ""),
        StopOutcome.TimedOut => (Ok, "", "the database server did not shut down in time and was killed. Increase the timeout of the stop operation"),
        _ => (Ok, "", ""),
    };
}
