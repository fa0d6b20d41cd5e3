using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Predicts the loss of chosen hosts from the present placement, drains, readiness and quorum. Every fence
/// device whose agent is installed is assumed to work. Pure functions.</summary>
internal static class LossView
{
    public static LossReply Of(Cib cib, IReadOnlyList<string> lost, long now)
    {
        var members = cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).ToList();
        var left = members.Select(node => cib.Status.Find(node.Name)).OfType<NodeState>()
            .Where(node => node.IsProcessUp == true && !lost.Contains(node.Name)).ToList();
        var (problem, hasQuorum) = ProblemOf(cib, members, [.. left.Select(node => node.Name)], lost, now);
        var stopsAll = !hasQuorum && cib.Configuration.NoQuorumPolicy is not ("ignore" or "freeze");
        var after = left.Count == 0 ? cib : CibChanges.Apply(cib, new CibChange.StartEpoch(
            0, [.. left.Select(node => new EpochMember(node.Name, node.Incarnation))],
            [.. left.Select(node => node.Name)], left[0].Name, problem.Length == 0 ? [.. lost] : [], now)).Cib;
        var (present, next) = (
            PolicyEngine.Plan(cib, now),
            PolicyEngine.Plan(after with { Status = after.Status with { HasQuorum = hasQuorum } }, now));
        var (before, planned) = (present.Resources.ToLookup(one => one.Id), next.Resources.ToLookup(one => one.Id));
        return new LossReply(lost, problem,
        [
            .. from targets in FailoverTargets.Of(cib, present).Values.DistinctBy(one => one.Set)
               let wanted = targets.Set.Members.SelectMany(one => before[one.Id]).Where(one => one.IsWanted).ToList()
               select stopsAll ? Down(targets.Set.Tops[0].Id, problem)
                   : Of(targets, wanted, [.. wanted.SelectMany(one => planned[one.Id])], lost, problem),
        ]);
    }

    private static (string Problem, bool HasQuorum) ProblemOf(
        Cib cib, List<Node> members, List<string> left, IReadOnlyList<string> lost, long now)
    {
        var voters = members.Select((node, at) => new LinkNode((uint)at + 1, node.Name, node.Votes));
        var forecast = new LossForecast(cib.Configuration, [.. voters], now);
        var gone = members.Select(node => node.Name).Except(left).ToList();
        foreach (var node in lost.Where(name => cib.Status.Find(name)?.IsMember == true))
        {
            switch (left.Count == 0 ? LossOutcome.Minority : forecast.After([.. gone.Except([node]), node], true))
            {
                case LossOutcome.Continues when !cib.Configuration.IsFencingEnabled
                    || Witnesses.Contains(cib.Configuration, node)
                    || FencedFailover.HasLevel(cib, node, cib.Status.Nodes.Where(one => left.Contains(one.Name))):
                    continue;
                case LossOutcome.Continues or LossOutcome.NoFenceDevice:
                    return ($"No remaining node could fence {node}, so nothing would fail over.", true);
                default:
                    return (left.Count == 0 ? "No node would remain." : "The remaining nodes would have no quorum.", false);
            }
        }

        return ("", true);
    }

    private static ServiceLossReply Of(
        FailoverTargets targets, List<ResourcePlan> before, List<ResourcePlan> after, IReadOnlyList<string> lost,
        string problem)
    {
        var (id, first) = (targets.Set.Tops[0].Id, before[0]);
        var holders = first.NeedsPromotion ? first.PromotedOn : first.ActiveOn;
        var stopped = after.Find(
            one => !one.Targets.Except(lost).Any() && (one.IsManaged || !holders.Except(lost).Any()));
        if (holders.Except(lost).ToList() is [_, ..] kept && stopped is null)
        {
            return new(id, ServiceLossReply.Stays, $"{id} would keep running on {string.Join(", ", kept)}.");
        }

        var ready = targets.Nodes.Except(lost).ToList();
        if (problem.Length > 0 || holders.IsEmpty)
        {
            return Down(id, holders.IsEmpty ? "It does not run now." : problem);
        }

        if (ready.Count == 0 || (stopped is not null && !first.NeedsPromotion && FollowsNothing(targets.Set)))
        {
            var obstacle = targets.Obstacles.Find(one => !lost.Contains(one.Node));
            return Down(id, (obstacle?.Text ?? stopped?.Text) is [_, ..] cause
                ? $"The cause is that {cause.TrimEnd('.')}." : "No other node could take it over.");
        }

        var planned = first.NeedsPromotion
            ? after[0].Instances.Where(one => one.NextRole == "Promoted").SelectMany(one => one.Targets) : after[0].Targets;
        var to = planned.FirstOrDefault(ready.Contains) ?? string.Join(" or ", ready);
        return new(id, ServiceLossReply.Moves, $"{id} would fail over from {string.Join(", ", holders)} to {to}.");
    }

    private static ServiceLossReply Down(string id, string why) =>
        new(id, ServiceLossReply.Down, $"{id} would be down. {why}");

    // A replica raises its promotion score only when the primary is gone, so no plan can place what follows it yet.
    private static bool FollowsNothing(ServiceSet set) => set.Followed.IsEmpty;
}
