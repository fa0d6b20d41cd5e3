using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Health.Facts;

/// <summary>Why an online node that the configuration allows could not take a service over.</summary>
/// <param name="Node">The node.</param>
/// <param name="Resource">The primitive that could not run there.</param>
/// <param name="Text">The reason, as a clause that names the node.</param>
/// <param name="NeedsCleanup">True if the cluster may not notice a repair.</param>
internal sealed record Obstacle(string Node, string Resource, string Text, bool NeedsCleanup)
{
    /// <summary>Returns the obstacle if the node is not ready for the primitive; otherwise null.</summary>
    public static Obstacle? OfReadiness(Cib cib, string node, string resource) =>
        ResourceReadiness.Of(cib.Status.Find(node), resource) is { IsNotReady: true } one
            ? new(node, resource, $"{node} is not ready for {resource} ({one.Reason})", one.IsFromLastRun) : null;
}

/// <summary>Where a service can fail over to. The status, metrics, conditions and the patch check all use
/// this.</summary>
/// <param name="Set">The service.</param>
/// <param name="Holders">The nodes that run it, or will.</param>
/// <param name="Nodes">The nodes that could take it over. For a clone, these are all usable nodes but one.
/// Where a takeover needs a promotion, only nodes that can be promoted count.</param>
/// <param name="Obstacles">One for each other node that should be able to, and is not. A built-in agent's
/// instance that cannot be promoted is none, because that agent reports the cause.</param>
internal sealed record FailoverTargets(
    ServiceSet Set, List<string> Holders, List<string> Nodes, List<Obstacle> Obstacles)
{
    // These bans follow from where other resources run, so they change with a failover.
    private static readonly string[] s_relative =
    [
        Cause.ColocationWith, Cause.AntiColocation, Cause.GroupPredecessor, Cause.DependentWishes, Cause.InContainer,
        Cause.ContainerMissing, Cause.Move, Cause.CloneMax, Cause.CloneNodeMax, Cause.BelowZero, Cause.NotReady,
    ];

    /// <summary>Returns the targets of all services that should run, by the IDs of their resources.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="plan">Its plan, with reasons.</param>
    public static ValueMap<FailoverTargets> Of(Cib cib, Plan plan)
    {
        var online = plan.Nodes.Where(node => node is
        {
            IsOnline: true, IsPending: false, IsUnclean: false, IsStandby: false, IsShuttingDown: false,
            IsToBeFenced: false,
        }).Select(node => node.Name).ToList();
        var wanted = plan.Resources.Where(one => one.IsWanted).ToLookup(one => one.Id);
        var measured = MeasuredLocations(cib);
        return ValueMap<FailoverTargets>.Of(
            from set in ServiceSet.AllOf(cib.Configuration)
            where set.Members.Any(one => wanted.Contains(one.Id))
            let targets = Of(cib, set, online, wanted, measured)
            from resource in set.Tops.SelectMany(ResourceTree.Of)
            select KeyValuePair.Create(resource.Id, targets));
    }

    /// <summary>Returns the directories that the service's members would leave behind on their node.</summary>
    public IEnumerable<(string Resource, string Node, IReadOnlyList<string> Paths)> LeftBehind(Cib cib) =>
        from member in Set.Members
        from node in Holders
        let paths = LocalState.Of(cib, node, member.Id)
        where paths.Count > 0 && HasOtherNode(cib, node)
        select (member.Id, node, paths);

    private static FailoverTargets Of(
        Cib cib, ServiceSet set, List<string> online, ILookup<string, ResourcePlan> wanted, HashSet<string> measured)
    {
        var first = set.Members.SelectMany(one => wanted[one.Id]).First();
        var holder = first.PromotedOn.Concat(first.Targets).FirstOrDefault();
        var bans = set.Members.Select(one => one.Id).Concat(set.Followed).SelectMany(id => wanted[id])
            .SelectMany(one => one.Reasons, (one, reason) => (one.Id, Reason: reason))
            .Where(ban => ban.Reason.Score.IsBan && !s_relative.Contains(ban.Reason.Code))
            .ToLookup(ban => ban.Reason.Node);
        bool IsIntended(Reason ban) => ban.Code is Cause.OptIn or Cause.DiscoveryExclusive or Cause.MaintenanceNode
            || (ban.Code == Cause.Location && !measured.Contains(ban.Subject ?? ""));
        var promotions = PromotionNeeds.Of(cib, set);
        var targets = new FailoverTargets(set, [.. first.ActiveOn.Union(first.Targets)], [], []);
        foreach (var node in online.Where(node => node != holder && !bans[node].Any(ban => IsIntended(ban.Reason))))
        {
            var unready = set.Needs.Where(wanted.Contains).Select(id => Obstacle.OfReadiness(cib, node, id));
            var banned = bans[node].Concat(bans[""]).Select(ban => new Obstacle(
                node, ban.Id, $"{ban.Id} is banned from {node} ({ban.Reason.Text})", ban.Reason.Code != Cause.Location));
            var unpromotable = promotions.Where(_ => holder is not null && first.ActiveOn.Count > 0)
                .Select(id => PromotionNeeds.ObstacleOf(cib, id, node));
            if (unready.Concat(unpromotable).Concat(banned).FirstOrDefault(one => one is not null) is { } obstacle)
            {
                targets.Obstacles.Add(obstacle);
            }
            else if (holder is not null && promotions.TrueForAll(id => PromotionNeeds.IsMet(cib, id, node)))
            {
                targets.Nodes.Add(node);
            }
        }

        return targets;
    }

    // A node that is offline counts, so that the report does not end and begin again with each reboot.
    private static bool HasOtherNode(Cib cib, string node) => cib.Configuration.Nodes.Select(one => one.Name)
        .Concat(cib.Status.Nodes.Select(one => one.Name))
        .Any(other => other != node && !Witnesses.Contains(cib.Configuration, other));

    // Returns the location constraints whose rules read an attribute that an agent sets, such as pingd. Their bans are
    // faults, and not the administrator's choice.
    private static HashSet<string> MeasuredLocations(Cib cib)
    {
        bool IsMeasured(RuleExpression expression) => expression switch
        {
            Rule rule => rule.Expressions.Any(IsMeasured),
            AttributeExpression one =>
                cib.Status.Nodes.Any(node => node.Attributes.FindFirst(one.Attribute) is not null),
            _ => false,
        };
        return
        [
            .. cib.Configuration.Constraints.OfType<LocationConstraint>()
                .Where(one => ConstraintContent.RulesIn(one).Any(IsMeasured)).Concat(PromotionNeeds.DrbdBans(cib))
                .SelectMany(one => ConstraintContent.RulesIn(one).Select(rule => rule.Id).Append(one.Id)),
        ];
    }
}
