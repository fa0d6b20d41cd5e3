using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Api.Views;

/// <summary>Builds the <c>ha why</c> reply for a resource or node. It only presents the scheduler's plan and makes no
/// decisions of its own.</summary>
internal static class WhyView
{
    private const int HistoryLines = 8;

    /// <summary>Returns the explanation, or null if the name is unknown.</summary>
    public static WhyReply? Of(
        ReplicaView view, Plan plan, string name, string? on, IReadOnlyList<EventReply> events)
    {
        plan = NodeExplanations.AddTo(view, plan, () => events);
        var all = InstancesOf(plan);
        if (all.FirstOrDefault(resource => resource.Id == name) is { } exact)
        {
            return OfResource(view, exact, on, events);
        }

        if (InstancesWhy.PartsOf(view.Cib, all, name) is { Count: > 0 } parts
            && parts.Exists(part => part.Id.Contains(':', StringComparison.Ordinal)))
        {
            return InstancesWhy.OfSeveral(view, name, parts, on, events);
        }

        var id = InstanceId.ResourceOf(name);
        if (plan.Resources.FirstOrDefault(resource => resource.Id == id) is { } found)
        {
            return OfResource(view, found, on, events);
        }

        if (view.Cib.Configuration.Resources.FirstOrDefault(resource => resource.Id == id) is { } collective)
        {
            return OfCollective(view, plan, collective, on, events);
        }

        return plan.Nodes.FirstOrDefault(node => node.Name == name) is { } known ? OfNode(view, plan, known, events)
            : Witnesses.Contains(view.Cib.Configuration, name) ? OfWitness(view, name) : null;
    }

    private static WhyReply OfWitness(ReplicaView view, string name) => new()
    {
        Resource = name,
        Answer = $"{name} is a witness, and is {(HealthRules.IsWitnessOnline(view, name) ? "online" : "offline")}. "
            + "A witness only votes. It runs no resources and is never fenced.",
        Causes = [],
        Scores = [],
        History = [],
        Next = [],
    };

    /// <summary>Adds to a reply the next time at which one of the resource's time-based rules becomes true or
    /// false.</summary>
    /// <param name="why">The reply; returned unchanged unless it concerns a resource with such a rule.</param>
    /// <param name="cib">The CIB.</param>
    /// <param name="now">The current time in Unix seconds.</param>
    public static WhyReply WithNextRuleChange(WhyReply why, Cib cib, long now) =>
        NextRuleChange.Next(cib, InstanceId.ResourceOf(why.Resource), now) is { } turn
            ? why with
            {
                NextRule = new RuleChangeReply(
                    ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(turn.At)), turn.Id, turn.Holds,
                    SourceText.Of(turn.Origin)),
            }
            : why;

    /// <summary>Explains which instances are promoted and why the others are not. Returns null if the name is
    /// unknown.</summary>
    public static WhyReply? OfPromotion(ReplicaView view, Plan plan, string name) =>
        InstancesWhy.OfPromotion(view.Cib, InstancesOf(plan), name);

    // Lists all resources, with clones expanded into their instances.
    private static List<ResourcePlan> InstancesOf(Plan plan) =>
    [
        .. plan.Resources.SelectMany(resource => resource.Instances.IsEmpty
            ? (IEnumerable<ResourcePlan>)[resource]
            : resource.Instances),
    ];

    /// <summary>Returns an error if the name is neither a clone nor part of one, and so cannot be promoted; otherwise
    /// null.</summary>
    public static string? NotPromotable(ReplicaView view, string name)
    {
        var found = view.Cib.Configuration.Resources
            .FirstOrDefault(resource => ResourceTree.Of(resource).Any(member => member.Id == name));
        return found is Clone ? null
            : found is null ? $"{name} is a node. Only a promotable clone can be promoted."
            : $"{name} is not a promotable clone ({found.Origin}). Run 'ha why {name}' without --promoted.";
    }

    private static WhyReply OfCollective(
        ReplicaView view, Plan plan, Resource collective, string? on, IReadOnlyList<EventReply> events)
    {
        var members = ResourceTree.Of(collective)
            .Select(member => plan.Resources.FirstOrDefault(resource => resource.Id == member.Id))
            .OfType<ResourcePlan>()
            .ToList();
        if (members.Count == 0)
        {
            return new WhyReply
            {
                Resource = collective.Id,
                Answer = $"{collective.Id} is a {collective.GetType().Name.ToLowerInvariant()} that contains no primitive resource, so there is nothing to explain.",
                Causes = [new CauseReply(Cause.NotSupported, "", $"the definition of {collective.Id} lists no primitive resource to run", collective.Origin.ToString())],
                Scores = [],
                History = [],
                Next = [],
            };
        }

        // Explain the first member that has a problem. If none has, explain the first member, because the others are
        // colocated with it.
        var explained = members.FirstOrDefault(member => member.Code.Length > 0) ?? members[0];
        var reply = OfResource(view, explained, on, events);
        return reply with
        {
            Resource = collective.Id,
            Answer = InstancesWhy.Answer(view, collective.Id, members, explained, on, reply.Answer),
        };
    }

    /// <summary>Explains one primitive or clone instance.</summary>
    public static WhyReply OfResource(
        ReplicaView view, ResourcePlan resource, string? on, IReadOnlyList<EventReply> events)
    {
        // Cluster-wide maintenance mode also marks every node as in maintenance. Omit those redundant reasons.
        var reasons = resource.Reasons
            .Where(reason => on is null || reason.Node == on || reason.Node.Length == 0)
            .Where(reason => resource.Code != Cause.MaintenanceCluster || reason.Code != Cause.MaintenanceNode)
            .ToList();
        var answer = on is null ? WhyAnswer.Of(view, resource) : WhyAnswer.OfNode(view, resource, on);
        var causes = new List<CauseReply>();
        if (answer.Main is { } cause)
        {
            causes.Add(cause);
        }

        // The answer already gives the attribute values for the constraint that it names.
        string TextOf(Reason reason) => on is null && reason.Subject == resource.Subject ? reason.Text
            : reason.Text + WhyAnswer.RuleNote(view.Cib, reason);
        causes.AddRange(reasons
            .Where(reason => reason.Score.IsBan || (reason.Score == Score.Zero && reason.Code.Length > 0))
            .Select(reason => new CauseReply(reason.Code, reason.Node, TextOf(reason), SourceText.Of(reason.Origin)))
            .Where(other => !causes.Any(known => known.Code == other.Code && known.Node == other.Node)));
        bool IsBanned(string node) => reasons.Any(reason => reason.Node == node && reason.Score.IsBan);
        return new WhyReply
        {
            Resource = resource.Id,
            Answer = answer.Text,
            Causes = causes,
            Scores = [.. resource.Scores
                .Where(score => on is null || score.Key == on)
                .Select(score => new NodeScoreReply(
                    score.Key, (IsBanned(score.Key) ? Score.MinusInfinity : score.Value).ToString(),
                    [.. reasons
                        .Where(reason => reason.Node.Length == 0 || reason.Node == score.Key)
                        .Where(reason => reason.Score != Score.Zero)
                        .Select(reason => new ScorePartReply(
                            reason.Code, Signed(reason.Score), reason.Text, SourceText.Of(reason.Origin)))]))],
            Steps = [.. resource.Steps.Select(step => StepView.Of(step, resource.Id))],
            History = HistoryOf(events, item => item.Resource == resource.Id),
            Next = [.. WhyNext.Of(view, resource, on)],
        };
    }

    private static WhyReply OfNode(ReplicaView view, Plan plan, NodePlan node, IReadOnlyList<EventReply> events)
    {
        var fencing = HealthRules.FailedFencing(view, plan).FirstOrDefault(record => record.Target == node.Name)
            ?? HealthRules.FencingOf(view).LastOrDefault(record =>
                record.Target == node.Name && record.State == FencingState.Pending);
        if (!view.IsActive && node.Name != view.Self && !view.LinkMembers.Contains(node.Name) && node.IsOnline)
        {
            node = view.Hosts.Contains(node.Name)
                ? WithState(node, Cause.NodePending, "unseen (state unknown)", NodeExplanations.OfReachableHost(view, node.Name))
                : NodeExplanations.IsInMinority(view)
                ? WithState(node, Cause.NodeUnclean, "unseen (state unknown)", $"it is unreachable from {view.Self}, which has no quorum and cannot tell whether {node.Name} has failed or is still running")
                : WithState(node with { IsUnclean = true }, Cause.NodeUnclean, "unclean", $"it is unreachable from {view.Self}");
        }

        var causes = new List<CauseReply>();
        if (node.Code.Length > 0)
        {
            causes.Add(new CauseReply(node.Code, node.Name, node.Text, ""));
        }

        causes.AddRange(view.PeerProblems.Where(problem => problem.Node == node.Name)
            .Select(problem => new CauseReply(OutageEvents.CodeOf(problem.Kind), node.Name, problem.Text, "")));
        if (fencing is not null)
        {
            causes.Add(new CauseReply(
                Cause.WaitsForFencing, node.Name,
                fencing.State == FencingState.Pending
                    ? $"{fencing.Executor} is fencing it{CauseText.Detail(fencing.Reason)}"
                    : $"fencing failed{CauseText.Detail(fencing.Error)}",
                ""));
        }

        return new WhyReply
        {
            Resource = node.Name,
            Answer = WhyAnswer.OfNodeState(
                node, plan.Resources.Count(resource => resource.ActiveOn.Contains(node.Name))),
            Causes = causes,
            Scores = [],
            History = HistoryOf(events, item => item.Node == node.Name),
            Next = NodeExplanations.IsInMinority(view) ? [.. WhyNext.OfMinority(view)]
                : node.IsUnclean ? [WhyNext.ConfirmOff(node.Name)]
                : NodeExplanations.NeedsStart(view, node) ? [$"systemctl start ha     run on {node.Name}, after powering it on if it is off"]
                : node.IsPending && NodeExplanations.LacksDaemon(view, node.Name)
                    ? [$"systemctl status ha     run on {node.Name} to see why its ha daemon is not responding"]
                : node.Code == Cause.OnFailStandby ? [NodeExplanations.CleanupCommand(view.Cib, node.Name)]
                : node.IsStandby ? [$"ha node undrain {node.Name}"]
                : [],
        };
    }

    private static NodePlan WithState(NodePlan node, string code, string state, string reason) =>
        node with { Code = code, Reason = reason, Text = $"{node.Name} is {state} because {reason}" };

    private static List<string> HistoryOf(IReadOnlyList<EventReply> events, Func<EventReply, bool> isAbout) =>
        [.. events.Where(isAbout).TakeLast(HistoryLines)
            .Select(item => $"{(item.At.Length >= 19 ? item.At.Substring(11, 8) : item.At)}  {item.Text}")];

    private static string Signed(Score score) => score.Value > 0 ? $"+{score}" : score.ToString();
}
