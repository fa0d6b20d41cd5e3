using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using static Ha.Policy.Live.TrialRuns;

namespace Ha.Policy.Live;

/// <summary>Moves a resource off a node where it keeps failing, if it has no migration-threshold. Also keeps a
/// running resource from moving to a node where its start would be delayed.</summary>
/// <remarks>Unlike a migration-threshold, this never leaves a resource stopped. A ban is dropped if it would.
/// A resource that fails everywhere tries its nodes in turn, but only if no healthy resource must move with it.
/// Otherwise it stays on its last node.</remarks>
internal static class FlappingMoves
{
    // Each trial of some of the bans costs one scheduler run.
    private const int MaxTrials = 8;

    /// <summary>Runs the scheduler with as many bans as are harmless.</summary>
    /// <param name="input">The scheduler's input.</param>
    /// <param name="streaks">The failure streaks.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <param name="schedule">Runs the scheduler.</param>
    public static PolicyRun Schedule(Cib input, List<FailureStreak> streaks, long now, Func<Cib, PolicyRun> schedule)
    {
        var bans = streaks
            .Where(streak => !streak.IsRetried
                && (MustLeave(input, streak) || (streak.RetryAt > now && IsActiveElsewhere(input, streak))))
            .OrderByDescending(streak => streak.Failure.LastChange)
            .ThenBy(streak => streak.Node, StringComparer.Ordinal)
            .ThenBy(streak => streak.ResourceId, StringComparer.Ordinal)
            .Select(streak => BanOf(input, streak)).OfType<LocationConstraint>()
            .DistinctBy(ban => ban.Id).ToList();
        var best = schedule(input);
        if (bans.Count == 0)
        {
            return best;
        }

        var needed = CountPlaced(best);
        if (schedule(With(input, bans)) is var all && CountPlaced(all) >= needed)
        {
            return all;
        }

        var kept = new List<LocationConstraint>();
        var trials = 0;
        bool TryKeep(List<LocationConstraint> more, bool mayDisturb)
        {
            if (more.Count == bans.Count || ++trials > MaxTrials)
            {
                return false;
            }

            var trial = schedule(With(input, [.. kept, .. more]));
            if (CountPlaced(trial) < needed || (!mayDisturb && CountDisturbed(trial) > CountDisturbed(best)))
            {
                return false;
            }

            kept.AddRange(more);
            best = trial;
            return true;
        }

        var failingEverywhere = bans.GroupBy(ban => ban.Resource)
            .Where(ofResource => !TryKeep([.. ofResource], mayDisturb: true) && ofResource.Count() > 1).ToList();
        foreach (var ban in failingEverywhere.SelectMany(ofResource => ofResource))
        {
            TryKeep([ban], mayDisturb: false);
        }

        return best;
    }

    private static bool MustLeave(Cib cib, FailureStreak streak) => streak.Count >= FailureStreaks.MoveAfter
        && MetaAttributes.ThresholdOf(cib.Configuration, streak.ResourceId) is null;

    private static bool IsActiveElsewhere(Cib cib, FailureStreak streak) => streak.Count > 1 && cib.Status.Nodes.Any(
        state => state.Name != streak.Node && state.History.Any(history => history.ResourceId == streak.ResourceId
            && ActivityChecks.Of(history) == (streak.WasPromoted ? Activity.Promoted : Activity.Started)));

    // Of a clone, only the promoted role can move. A requested move to the node overrides the ban.
    private static LocationConstraint? BanOf(Cib cib, FailureStreak streak)
    {
        var id = InstanceId.ResourceOf(streak.ResourceId);
        var top = cib.Configuration.Resources.FirstOrDefault(one => ResourceTree.Of(one).Any(part => part.Id == id));
        return top is null || (top is Clone && !streak.WasPromoted)
            || cib.Status.Moves.Any(
                move => move.ToNode == streak.Node && (move.ResourceId == id || move.ResourceId == top.Id))
            ? null
            : new LocationConstraint
            {
                Id = $"{LocationConstraints.FlappingPrefix}{id}:{streak.Node}",
                Resource = top is Clone ? top.Id : id,
                Node = streak.Node,
                Score = "-INFINITY",
                Role = top is Clone ? "Promoted" : null,
            };
    }

    private static int CountDisturbed(PolicyRun run) => run.All().Count(IsDisturbed);
}
