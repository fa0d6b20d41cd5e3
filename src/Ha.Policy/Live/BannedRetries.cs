using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Live;

/// <summary>Retries a service that failures have banned from every node, by lifting the ban on one of them.</summary>
/// <remarks>
/// <para>The fail counts stay, and between two attempts the plan is empty. The ban also stays lifted while the
/// resource runs, so that the expiry of another node's failure moves nothing.</para>
/// <para>The cause is usually common to all nodes, so the attempts stay on one node. Another gets its turn after a time
/// that grows with its own failures, and only if nothing but addresses must move.</para>
/// </remarks>
internal static class BannedRetries
{
    private const int ShortestDelaySeconds = 5;
    private const int TurnSecondsPerFailure = 120;
    private const int ShortestTurnSeconds = 60;
    private const int LongestTurnSeconds = 1800;

    // Each node that is tried costs one scheduler run, for all services together.
    private const int MaxTrials = 3;

    /// <summary>Runs the scheduler with the attempts that are due.</summary>
    public static PolicyRun Schedule(
        Cib cib, Cib input, List<FailureStreak> streaks, long now, Func<Cib, PolicyRun> schedule)
    {
        streaks = streaks.FindAll(one => MayRetry(cib, one));
        input = Lift(input, streaks.Where(HasStartedAgain));
        var run = schedule(input);
        var bySet = streaks.ToLookup(streak => ServiceSet.Of(cib.Configuration, streak.ResourceId)!);
        var open = bySet.SelectMany(ofSet => Candidates(ofSet.Key, [.. ofSet], run)).ToList();
        var (harmless, disturbing) = (new List<Attempt>(), new List<Attempt>());
        for (var rank = 0; rank < MaxTrials && open.FindAll(one => one.Rank == rank) is [_, ..] tried; rank++)
        {
            var trial = schedule(Lift(input, tried.SelectMany(one => one.Streaks)));
            foreach (var attempt in tried.Where(one => CountPlaced(one.Set, trial) > CountPlaced(one.Set, run)))
            {
                (Disturbs(attempt.Set, trial) ? disturbing : harmless).Add(attempt);
            }

            var done = harmless.Select(one => one.Set).ToHashSet();
            open.RemoveAll(one => done.Contains(one.Set));
        }

        var chosen = harmless.Concat(disturbing).DistinctBy(one => (one.Set, one.Set.IsClone ? one.Node : ""))
            .ToLookup(one => one.At <= now);
        var pins = bySet.Select(ofSet => ofSet.Key).Except(chosen[true].Select(one => one.Set))
            .SelectMany(set => Pins(set, run)).ToList();
        run = chosen[true].Any() || pins.Count > 0
            ? schedule(Lift(TrialRuns.With(input, pins), chosen[true].SelectMany(one => one.Streaks))) : run;
        foreach (var attempt in chosen[false].OrderBy(one => one.At))
        {
            run.Recheck(attempt.At, "retry after failures on every node");
            attempt.Streaks.ForEach(one => run.NextAttempts.TryAdd(one.ResourceId, (attempt.Node, attempt.At)));
        }

        return run;
    }

    /// <summary>False after a failed stop or probe, which leaves the resource's state unknown.</summary>
    public static bool MayRetry(Cib cib, FailureStreak streak) =>
        streak.Failure is not ({ Operation: OperationName.Stop } or { Operation: OperationName.Monitor,
            Interval.Ticks: 0 })
        && ServiceSet.Of(cib.Configuration, streak.ResourceId) is not null
        && !BooleanText.IsFalse(MetaAttributes.Of(cib.Configuration, streak.ResourceId, "keep-retrying"));

    private static bool HasStartedAgain(FailureStreak streak) => streak.IsRetried || streak.History.Entries.Any(
        entry => (entry.Status == OperationStatus.Pending || entry.CallId > streak.Failure.CallId)
            && entry.Operation is OperationName.Start or OperationName.Promote or OperationName.ReloadAgent);

    private static IEnumerable<Attempt> Candidates(ServiceSet set, List<FailureStreak> streaks, PolicyRun run)
    {
        var instances = TrialRuns.InstancesOf(set, run).ToList();
        var byNode = streaks.Where(streak => run.FindNode(streak.Node) is { IsAvailable: true }
                && ActivityChecks.Of(streak.History) == Activity.Stopped)
            .OrderByDescending(streak => streak.Failure.LastChange).ThenBy(one => one.Node, StringComparer.Ordinal)
            .GroupBy(streak => streak.Node, (_, all) => all.ToList()).ToList();
        if (byNode.Count == 0 || !instances.Exists(one => one is { AssignedTo: null, ActiveOn: [] }))
        {
            return [];
        }

        if (set.IsClone)
        {
            var hasNode =
                instances.Exists(one => one.AssignedTo is { } to && !streaks.Exists(at => at.Node == to.Name));

            // A database refuses to promote a healthy replica that is behind. The primary still needs that replica.
            return byNode.Where(ofNode =>
                !hasNode || ofNode[0] is { History.Agent.Class: "ha", Failure.Operation: OperationName.Promote })
                .Select(ofNode => new Attempt(set, ofNode, 0, DueAfter(ofNode[0])));
        }

        var last = byNode[0][0];
        var hasStayed = byNode is [_, [var previous, ..], ..]
            && last.Failure.LastChange - previous.Failure.LastChange > ShortestTurnSeconds;
        bool HasTurn(FailureStreak other) => hasStayed && last.Failure.LastChange - other.Failure.LastChange
            > Math.Min(LongestTurnSeconds, TurnSecondsPerFailure * other.Count);
        return byNode.Where(ofNode => HasTurn(ofNode[0])).TakeLast(1).Union(byNode)
            .OrderBy(ofNode => set.Needs.Any(
                id => ResourceReadiness.Of(run.FindNode(ofNode[0].Node)!.State, id).IsNotReady))
            .Select((ofNode, rank) => new Attempt(set, ofNode, rank, DueAfter(last)));
    }

    // Between two attempts, the addresses of a service that is down would return to their preferred node.
    private static IEnumerable<LocationConstraint> Pins(ServiceSet set, PolicyRun run)
    {
        var placed = TrialRuns.InstancesOf(set, run).Where(one => one.AssignedTo is not null).ToList();
        var isDown = set is { IsClone: false, Followed: [] } && placed.Count < set.Members.Count
            && placed.TrueForAll(one => one.Source is Primitive own && VirtualAddresses.Of(own).Any());
        return placed.Where(one => isDown && run.Cib.Status.Moves.IsEmpty && TrialRuns.IsDisturbed(one))
            .Select(one => new LocationConstraint
            {
                Id = $"until-next-attempt-{one.Id}", Resource = one.Id, Node = one.ActiveOn[0].Name, Score = "INFINITY",
            });
    }

    private static long DueAfter(FailureStreak streak) =>
        Math.Max(streak.RetryAt, streak.Failure.LastChange + ShortestDelaySeconds);

    private static int CountPlaced(ServiceSet set, PolicyRun run) =>
        TrialRuns.InstancesOf(set, run).Count(one => one.AssignedTo is not null);

    private static bool Disturbs(ServiceSet set, PolicyRun run) => run.All().Where(TrialRuns.IsDisturbed).Any(
        one => set.Followed.Contains(one.Source.Id)
            || set.Members.Any(member => member.Id == one.Source.Id && !VirtualAddresses.Of(member).Any()));

    private static Cib Lift(Cib input, IEnumerable<FailureStreak> streaks)
    {
        var lifted = streaks.ToLookup(streak => streak.Node, streak => streak.ResourceId);
        NodeState Lifted(NodeState node, HashSet<string> ids) => ids.Count == 0 ? node : node with
        {
            Attributes = node.Attributes.Add(new AttributeSet
            {
                Values = [.. lifted[node.Name].Select(id => new NameValue(NodeCriteria.RetryPrefix + id, "true"))],
            }),
            History = node.History.Select(one => ids.Contains(one.ResourceId) ? Softened(one) : one).ToValueList(),
        };
        return lifted.Count == 0 ? input : input with
        {
            Status = input.Status with
            {
                Nodes = input.Status.Nodes.Select(node => Lifted(node, [.. lifted[node.Name]])).ToValueList(),
            },
        };
    }

    // The exit codes 2 to 6 ban a resource whatever its fail count is.
    private static ResourceHistory Softened(ResourceHistory history) => history with
    {
        Entries = history.Entries.Select(entry => entry.ExitCode is > OcfExit.Failed and < OcfExit.NotRunning
            ? entry with { ExitCode = OcfExit.Failed, Status = OperationStatus.Error } : entry).ToValueList(),
    };

    /// <param name="Streaks">The failures on one node.</param>
    /// <param name="Rank">0 for the set's first choice.</param>
    /// <param name="At">The Unix time at which the attempt is due.</param>
    private sealed record Attempt(ServiceSet Set, List<FailureStreak> Streaks, int Rank, long At)
    {
        public string Node => Streaks[0].Node;
    }
}
