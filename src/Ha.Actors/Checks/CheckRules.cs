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
internal sealed record CheckStreak(ProbeResult Last, int InARow)
{
    public static CheckStreak None { get; } = new(ProbeResult.Passed, 0);

    public CheckStreak After(ProbeResult result) =>
        new(result, OutcomeOf(result) == OutcomeOf(Last) ? Math.Min(InARow, 1 << 20) + 1 : 1);

    public bool HasFailed(ServiceCheck check) =>
        Last is { IsGood: false, IsNotRun: false, IsDoubtful: false } && InARow >= check.Fall;

    private static (bool, bool, bool) OutcomeOf(ProbeResult result) =>
        (result.IsGood, result.IsNotRun, result.IsDoubtful);
}

/// <summary>Decides what the results of a resource's check mean for its operations. Pure functions.</summary>
/// <remarks>A check that cannot run restarts nothing. Neither does one that was added or changed while the resource
/// ran, until it has passed once, because a typing mistake would otherwise stop a healthy service. Nor does
/// a doubtful answer, such as status 401 after the site has added a login.</remarks>
internal static class CheckRules
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestStartPause = TimeSpan.FromSeconds(1);

    /// <summary>True if the check has a say in the result of this call.</summary>
    public static bool AppliesTo(AgentRequest request, Configuration configuration) =>
        request is { Action: OperationName.Start } or { Action: OperationName.Monitor, Interval.Ticks: > 0 }
        && CheckAttributes.Of(configuration).ContainsKey(InstanceId.ResourceOf(request.ResourceId));

    /// <summary>True if a move to another node was requested for the resource or its service.</summary>
    public static bool IsMovingAway(Cib cib, string self, string id) => cib.Status.Moves.Any(move =>
        (move.ToNode is { } to ? to != self : move.FromNodes.Contains(self))
        && ServiceSet.Of(cib.Configuration, move.ResourceId) is { IsClone: false } set
            && set.Members.Any(one => one.Id == id));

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

    /// <summary>Returns the result of a monitor whose agent has found the resource running.</summary>
    public static AgentResult OfMonitor(AgentResult result, ServiceCheck check, CheckStreak streak, bool isUntested)
    {
        var (degraded, failed) = result.ExitCode is OcfExit.RunningPromoted or OcfExit.DegradedPromoted
            ? (OcfExit.DegradedPromoted, OcfExit.FailedPromoted) : (OcfExit.Degraded, OcfExit.Failed);
        AgentResult With(int code, string text) =>
            result with { ExitCode = code, ExitReason = $"{text}: {streak.Last.Failure}" };
        if (streak.Last.IsNotRun)
        {
            return With(degraded, "its check cannot run, so a failure would go unnoticed");
        }

        if (isUntested && !streak.Last.IsGood)
        {
            return With(degraded, "its new check has never passed, so correct the check or the service before the next start");
        }

        if (streak.Last.IsDoubtful && streak.InARow >= check.Fall)
        {
            return With(degraded, "it answers, but rejects its check, so correct the check's path or list this status in check.status");
        }

        return streak.HasFailed(check) ? With(failed, "its check failed") : result;
    }

    /// <summary>Returns the pause after a run. A run that timed out has already waited.</summary>
    public static TimeSpan PauseAfter(ServiceCheck check, ProbeResult result, TimeSpan took) => result.IsGood
        ? check.Interval : new[] { (check.RetryInterval ?? check.Interval) - took, s_shortestPause }.Max();

    /// <summary>Returns the pause during a start. It begins short, because most services need only a moment.</summary>
    public static TimeSpan StartPause(TimeSpan waited) =>
        TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 4, s_shortestPause.Ticks / 4, s_longestStartPause.Ticks));
}
