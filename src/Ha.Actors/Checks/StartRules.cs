using Ha.InformationBase.Apply;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Checks;

/// <summary>What a node remembers about the earlier runs of a checked resource.</summary>
internal sealed record StartMemory
{
    /// <summary>How long its starts have taken here until the check passed; null before the first.</summary>
    public TimeSpan? Usual { get; init; }

    /// <summary>The last failure that a start has followed, so that only one start counts as its restart.</summary>
    public HistoryEntry? Answered { get; init; }

    /// <summary>True if it was last seen running with a warning, on any node.</summary>
    public bool WasDegraded { get; init; }

    /// <summary>True if this daemon has started it.</summary>
    public bool HasStarted { get; init; }

    /// <summary>The results that ended the last start, until the monitor has taken them over.</summary>
    public CheckedRun? Confirmed { get; init; }

    // One start changes it by a factor of two at most, because that start may have waited for a repair.
    public StartMemory AfterPassed(TimeSpan took) => this with
    {
        Usual = Usual is { Ticks: > 0 and var usual } ? new(Math.Clamp(took.Ticks, usual / 2, usual * 2)) : took,
    };
}

/// <summary>A start whose agent has succeeded, and which waits for the check.</summary>
/// <param name="Request">The call.</param>
/// <param name="Result">The agent's result.</param>
/// <param name="Streak">The results of the check so far.</param>
/// <param name="Waited">The time since the agent's result.</param>
/// <param name="IsRestart">True if the start is to repair a failure on this node.</param>
internal sealed record WaitingStart(
    AgentRequest Request, AgentResult Result, CheckStreak Streak, TimeSpan Waited, bool IsRestart);

/// <summary>Decides when a start stops waiting for its check. Pure functions.</summary>
/// <remarks>A start gets its whole timeout, except for a restart after a failure while another node could take over.
/// A service that gives a doubtful answer keeps running if it gave one before, or if it has nowhere else to
/// go.</remarks>
internal static class StartRules
{
    private const int UsualStarts = 4;

    // A new daemon has seen no start yet, and gives a restart this part of the timeout.
    private const int PartOfTimeout = 3;

    // Covers a slow stop and the longest backoff. A later start is not the recovery from that failure.
    private const long RecoverySeconds = 300;

    // The agent may have used up the timeout, because a unit can extend it.
    private static readonly TimeSpan s_shortestWait = TimeSpan.FromSeconds(10);

    /// <summary>Returns the failed monitor that the node's pending start recovers from, or null.</summary>
    public static HistoryEntry? FailureBefore(Cib cib, string self, string instance) =>
        cib.Status.Find(self)?.HistoryOf(instance) is { } history
        && ActivityChecks.LastFailure(history) is { Interval.Ticks: > 0 } failure
        && history.Entries.Max(entry => entry.LastChange) - failure.LastChange < RecoverySeconds ? failure : null;

    /// <summary>Returns whether a resource's monitor reports a warning; null while no node monitors it.</summary>
    public static bool? IsDegraded(Cib cib, string id) => (
        from node in cib.Status.Nodes
        from history in node.History
        where InstanceId.ResourceOf(history.ResourceId) == id && ActivityChecks.HealthySince(history) is not null
        from entry in history.Entries
        where entry is { Interval.Ticks: > 0, Status: OperationStatus.Done }
        select (bool?)(entry.ExitCode is OcfExit.Degraded or OcfExit.DegradedPromoted)).Max();

    /// <summary>True if the administrator has made a waiting start pointless: the resource is disabled or is to move,
    /// or it or an active member of its service has other parameters now, such as a corrected address.</summary>
    /// <param name="began">The configuration when the start began to wait.</param>
    public static bool IsSuperseded(Configuration began, Cib cib, string self, string id)
    {
        static (AgentName?, ValueMap<string>)? DefinitionOf(Configuration configuration, string id) =>
            ServiceSet.Of(configuration, id)?.Members.FirstOrDefault(one => one.Id == id) is { } member
                ? (member.Agent, member.Parameters.EffectiveValues()) : null;
        return MetaAttributes.Of(cib.Configuration, id, "target-role") == "Stopped" || IsMovingAway(cib, self, id)
            || (ServiceSet.Of(began, id)?.Members ?? [])
                .Where(one => one.Id == id || ActivityChecks.On(cib.Status.Find(self), one.Id) == Activity.Started)
                .Any(one => DefinitionOf(began, one.Id) != DefinitionOf(cib.Configuration, one.Id));
    }

    /// <summary>Returns the result of the start, or null to keep waiting.</summary>
    public static AgentResult? Judge(WaitingStart start, ServiceCheck check, StartMemory memory, Cib cib, string self)
    {
        var (last, timeout) = (start.Streak.Last, start.Request.Timeout);
        var ended = start.Result with { Took = start.Result.Took + start.Waited };
        AgentResult Failed(string why) => ended with { ExitCode = OcfExit.Failed, ExitReason = $"{why}: {last.Failure}" };
        if (last.IsNotRun || (last.IsGood && start.Streak.InARow >= check.Rise)
            || (last.IsDoubtful && memory.WasDegraded))
        {
            return ended;
        }

        if (last.IsGood || start.Waited < s_shortestWait)
        {
            return null;
        }

        var id = InstanceId.ResourceOf(start.Request.ResourceId);
        if (ended.Took >= timeout)
        {
            return last.IsDoubtful && !RunsElsewhere(cib, self, id) && !HasReadyStandby(cib, self, id)
                ? ended : Failed($"its check did not pass within the start timeout of {timeout.TotalSeconds:0} s");
        }

        var isOverdue = start.IsRestart && ended.Took >= (memory.Usual * UsualStarts ?? timeout / PartOfTimeout);
        return isOverdue && HasReadyStandby(cib, self, id)
            ? Failed($"a restart did not repair it within {ended.Took.TotalSeconds:0} s, and another node is ready") : null;
    }

    private static bool IsMovingAway(Cib cib, string self, string id) => cib.Status.Moves.Any(move =>
        (move.ToNode is { } to ? to != self : move.FromNodes.Contains(self))
        && ServiceSet.Of(cib.Configuration, move.ResourceId) is { IsClone: false } set
        && set.Members.Any(one => one.Id == id));

    private static bool RunsElsewhere(Cib cib, string self, string id) => cib.Status.Nodes.Any(node => node.Name != self
        && node.History.Any(
            one => InstanceId.ResourceOf(one.ResourceId) == id && ActivityChecks.HealthySince(one) is not null));

    // Only the scheduler knows where the service would go if this start failed now. It also retries nodes on which a
    // start has failed, and those are no standbys. A start is not cut short to fence its node.
    private static bool HasReadyStandby(Cib cib, string self, string id)
    {
        if (ServiceSet.Of(cib.Configuration, id) is not { IsClone: false } set
            || cib.Status.Find(self)?.HistoryOf(id) is not { } history
            || history.Entries.FirstOrDefault(IsPendingStart) is not { } pending)
        {
            return false;
        }

        var ready = cib.Status.Nodes.Where(node => node is { IsMember: true, IsProcessUp: true } && node.Name != self
            && ActivityChecks.LastFailure(node.HistoryOf(id)) is not { Operation: OperationName.Start }
            && !set.Needs.Any(need => ResourceReadiness.Of(node, need).IsNotReady)).Select(node => node.Name).ToList();
        if (ready.Count == 0)
        {
            return false;
        }

        var failure = new CibChange.RecordResult(
            self, id, history.Agent, pending with { Status = OperationStatus.Error, ExitCode = OcfExit.Failed },
            new OperationFailure(OptionKeys.StartFailureIsFatal.Of(cib.Configuration)),
            pending.LastChange);
        var plan = PolicyEngine.Plan(CibChanges.Apply(cib, failure).Cib, pending.LastChange);
        return plan.Resources.Any(one => one.Id == id && one.Targets.Any(ready.Contains))
            && !plan.Nodes.Any(node => node.Name == self && (node.IsUnclean || node.IsToBeFenced));
    }

    private static bool IsPendingStart(HistoryEntry entry) =>
        entry is { Operation: OperationName.Start, Status: OperationStatus.Pending };
}
