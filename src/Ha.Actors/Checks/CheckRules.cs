using System.Net;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents;
using Ha.Resources.Checks;

namespace Ha.Actors.Checks;

/// <summary>The latest results of a check.</summary>
/// <param name="Last">The last result.</param>
/// <param name="InARow">How many consecutive results had its outcome.</param>
/// <param name="Failures">How many consecutive results were failures, doubtful or not.</param>
internal sealed record CheckStreak(ProbeResult Last, int InARow, int Failures)
{
    private const int MaxCount = 1 << 20;

    public static CheckStreak None { get; } = new(ProbeResult.Passed, 0, 0);

    public bool IsPassing => Last.IsGood && InARow > 0;

    public CheckStreak After(ProbeResult result) => new(
        result, OutcomeOf(result) == OutcomeOf(Last) ? Math.Min(InARow, MaxCount) + 1 : 1,
        result.IsGood || result.IsNotRun ? 0 : Math.Min(Failures, MaxCount) + 1);

    public bool HasFailed(ServiceCheck check) =>
        Last is { IsGood: false, IsNotRun: false, IsDoubtful: false } && InARow >= check.Fall;

    private static (bool, bool, bool) OutcomeOf(ProbeResult result) =>
        (result.IsGood, result.IsNotRun, result.IsDoubtful);
}

/// <summary>What a node has seen of a check since the resource, the check or the daemon began.</summary>
/// <param name="Id">The primitive.</param>
/// <param name="Check">Its check, as configured.</param>
/// <param name="Streak">The latest results.</param>
/// <param name="HasPassed">True if one result was a success.</param>
/// <param name="IsNew">True if the check may be newer than the resource's start, and has not passed since.</param>
internal sealed record CheckedRun(string Id, ServiceCheck Check, CheckStreak Streak, bool HasPassed, bool IsNew)
{
    public CheckedRun After(ProbeResult result) => this with
    {
        Streak = Streak.After(result), HasPassed = HasPassed || result.IsGood, IsNew = IsNew && !result.IsGood,
    };
}

/// <summary>What a check says about a running resource.</summary>
internal enum CheckVerdict
{
    Passing,
    CannotRun,

    /// <summary>It fails, and was added or changed while the resource ran. This is a warning.</summary>
    Untested,

    /// <summary>It gets a status such as 404, and has never passed with this program. This is a warning.</summary>
    Doubtful,

    /// <summary>It used to pass, and gets such a status. This is an outage without a restart.</summary>
    Rejected,

    /// <summary>It failed before this run, and has too few results of its own.</summary>
    StillFailing,

    /// <summary>The monitor fails.</summary>
    Failed,
}

/// <summary>Decides what the results of a resource's check mean for its operations. Pure functions.</summary>
/// <remarks>A check that cannot run restarts nothing. Neither does one that was added or changed while the resource
/// ran, until it has passed once, because a typing mistake would otherwise stop a healthy service. Nor does
/// a doubtful answer, such as status 401 after the site has added a login. If the same check has passed with the same
/// program, that answer is reported as an outage.</remarks>
internal static class CheckRules
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestStartPause = TimeSpan.FromSeconds(1);

    /// <summary>True if the check has a say in the result of this call.</summary>
    public static bool AppliesTo(AgentRequest request, Configuration configuration) =>
        request is { Action: OperationName.Start } or { Action: OperationName.Monitor, Interval.Ticks: > 0 }
        && CheckAttributes.Of(configuration).ContainsKey(InstanceId.ResourceOf(request.ResourceId));

    public static bool IsRunning(AgentResult result) => result is
    {
        Status: OperationStatus.Done,
        ExitCode: OcfExit.Ok or OcfExit.RunningPromoted or OcfExit.Degraded or OcfExit.DegradedPromoted,
    };

    /// <summary>Returns a primitive's check with the address to use on a node, or null if it has none.</summary>
    public static ServiceCheck? On(Cib cib, string node, string resource)
    {
        if (CheckAttributes.Of(cib.Configuration).GetValueOrDefault(resource) is not { } check)
        {
            return null;
        }

        // An address that starts later, or that follows a clone, may be on another node.
        return ServiceEndpoint.AllOf(cib.Configuration).GetValueOrDefault(resource) switch
        {
            null => check with { Address = check.Address ?? IPAddress.Loopback },
            var at when at.AddressResource == resource
                || ActivityChecks.On(cib.Status.Find(node), at.AddressResource) == Activity.Started => at.Check,
            _ => check with { Address = IPAddress.Loopback },
        };
    }

    /// <summary>Returns what the results so far say about a running resource.</summary>
    public static CheckVerdict VerdictOf(Cib cib, string self, CheckedRun run)
    {
        var (streak, record) = (run.Streak, CheckRecord.Of(cib, run.Id));
        var isFailing = CheckRecord.IsFailing(cib, self, run.Id);
        return streak switch
        {
            { IsPassing: true } => CheckVerdict.Passing,
            { Last.IsNotRun: true } => CheckVerdict.CannotRun,
            { Last.IsGood: false } when run.IsNew && record?.Proves(run.Check) is not true => CheckVerdict.Untested,
            _ when streak.HasFailed(run.Check) => CheckVerdict.Failed,
            _ when streak.Failures < run.Check.Fall => isFailing ? CheckVerdict.StillFailing : CheckVerdict.Passing,
            _ => run.HasPassed || isFailing || HasPassedWithProgram() ? CheckVerdict.Rejected : CheckVerdict.Doubtful,
        };

        bool HasPassedWithProgram() => record?.Check == CheckRecord.DigestOf(run.Check)
            && CheckRecord.ProgramOf(cib, self, run.Id) is var program
            && (program == record.Program || program.Length == 0 || record.Program.Length == 0);
    }

    /// <summary>Returns the result of a monitor whose agent has found the resource running.</summary>
    public static AgentResult OfMonitor(AgentResult result, CheckVerdict verdict, ProbeResult last)
    {
        var (degraded, failed) = result.ExitCode is OcfExit.RunningPromoted or OcfExit.DegradedPromoted
            ? (OcfExit.DegradedPromoted, OcfExit.FailedPromoted) : (OcfExit.Degraded, OcfExit.Failed);
        AgentResult With(int code, string text) =>
            result with { ExitCode = code, ExitReason = last.IsGood ? text : $"{text}: {last.Failure}" };
        return verdict switch
        {
            CheckVerdict.CannotRun => With(degraded, "its check cannot run, so a failure would go unnoticed"),
            CheckVerdict.Untested =>
                With(degraded, "its new check has never passed, so correct the check or the service before the next start"),
            CheckVerdict.Doubtful =>
                With(degraded, "it rejects its check, which has never passed with this program, so test it from a client, and correct the service or the check's path"),
            CheckVerdict.Rejected => With(degraded, "its check used to pass, and now gets a status that causes no restart"),
            CheckVerdict.StillFailing => With(degraded, "its check has not passed since it failed"),
            CheckVerdict.Failed => With(failed, "its check failed"),
            _ => result,
        };
    }

    /// <summary>Returns the pause after a run. A run that timed out has already waited.</summary>
    public static TimeSpan PauseAfter(ServiceCheck check, ProbeResult result, TimeSpan took) => result.IsGood
        ? check.Interval : new[] { (check.RetryInterval ?? check.Interval) - took, s_shortestPause }.Max();

    /// <summary>Returns the pause during a start. It begins short, because most services need only a moment.</summary>
    public static TimeSpan StartPause(TimeSpan waited) =>
        TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 4, s_shortestPause.Ticks / 4, s_longestStartPause.Ticks));
}
