using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Live;

/// <summary>Places each <see cref="ServiceSet"/> by the readiness of the nodes.</summary>
/// <remarks>
/// <para>A set does not move to a node that is not ready. It leaves its node only for a lasting problem that affects
/// the running service, and only for a node that is known not to have that problem. If no node is ready, it
/// stays.</para>
/// <para>Readiness is a prediction, so it never leaves a service stopped: a ban that would do so is dropped. A
/// requested move overrides it too, and the command warns first.</para>
/// </remarks>
internal static class ReadinessPlacement
{
    // Each trial costs one scheduler run.
    private const int MaxTrials = 8;

    /// <summary>Runs the scheduler with as many bans as are harmless.</summary>
    /// <param name="cib">The state as recorded.</param>
    /// <param name="input">The scheduler's input.</param>
    /// <param name="schedule">Runs the scheduler.</param>
    public static PolicyRun Schedule(Cib cib, Cib input, Func<Cib, PolicyRun> schedule)
    {
        var best = schedule(input);
        if (!HasDoubtfulNode(best))
        {
            return best;
        }

        var sets = ServiceSet.AllOf(cib.Configuration);
        if (sets.Where(set => set.IsClone).Select(set => new Ban(set, UnreadyForClone(set, best)))
            .ToList() is var clones
            && clones.Exists(ban => ban.IsBrokenBy(best)))
        {
            input = With(input, clones);
            best = schedule(input);
        }

        var choices = sets.Where(set => !set.IsClone).Select(set => Choices(set, best)).Where(one => one.Count > 0)
            .ToLookup(one => one[0].IsBrokenBy(best));
        var (kept, needed) = (choices[false].Select(one => one[0]).ToList(), TrialRuns.CountPlaced(best));
        var trials = 0;
        bool TryKeep(params List<Ban> more)
        {
            var trial = !more.Exists(ban => ban.IsBrokenBy(best)) ? best
                : ++trials <= MaxTrials ? schedule(With(input, [.. kept, .. more])) : null;
            if (trial is null || TrialRuns.CountPlaced(trial) < needed)
            {
                return false;
            }

            kept.AddRange(more);
            best = trial;
            return true;
        }

        foreach (var ofSet in TryKeep([.. choices[true].Select(one => one[0])]) ? [] : choices[true])
        {
            _ = ofSet.Exists(ban => TryKeep(ban));
        }

        return best;
    }

    private static bool HasDoubtfulNode(PolicyRun run) => run.Nodes.Exists(node => IsAboutToReport(node, run)
        || ResourceReadiness.Report.Of(node.State)?.Values.Any(one => one.IsNotReady || one.IsChanging) == true);

    private static bool IsAboutToReport(PolicyNode node, PolicyRun run) => node is { IsOnline: true, State: { } state }
        && ResourceReadiness.Report.Of(state) is null
        && run.Nodes.Exists(other => ResourceReadiness.Report.Of(other.State) is not null);

    // Returns the bans to try for a set, the strictest first.
    private static List<Ban> Choices(ServiceSet set, PolicyRun run)
    {
        var members = TrialRuns.InstancesOf(set, run).ToList();
        var move = run.Cib.Status.Moves.FirstOrDefault(
            one => set.Tops.SelectMany(ResourceTree.Of).Any(part => part.Id == one.ResourceId));
        var nodes = run.Nodes.FindAll(node => node.IsAvailable);
        var holders = nodes.FindAll(node => members.Exists(one => one.ActiveOn.Contains(node)));
        var others = nodes.Except(holders).Where(node => node.Name != move?.ToNode).ToList();
        var needs = set.Needs.Except(members.Where(one => one.AssignedTo is null).Select(one => one.Id)).ToList();

        // A problem that all nodes have does not distinguish them.
        var distinguishing = needs.FindAll(id => !nodes.TrueForAll(node => On(node, id).IsNotReady));
        var unready = others.FindAll(node => distinguishing.Exists(id => On(node, id).IsNotReady));
        var lost = distinguishing.Union(needs.Where(id => others.Exists(node => WasBlocked(node, id))))
            .Where(id => holders.Exists(node => MustLeave(node, id, members))).ToList();
        var choices = new List<IEnumerable<PolicyNode>>();
        if (lost.Count > 0 && holders.TrueForAll(node => node.Name != move?.ToNode))
        {
            choices.Add([.. holders, .. unready, .. others.Where(node => !lost.TrueForAll(id => IsStable(node, id)))]);

            // Only a new attempt shows whether an earlier block still exists.
            choices.Add(nodes.Except(
                others.Where(node => needs.TrueForAll(id => WasBlocked(node, id) || IsStable(node, id)))));
        }

        if (holders.Count > 0 && move is null)
        {
            choices.Add(others.Where(node => IsAboutToReport(node, run)
                || needs.Exists(id => On(node, id) is { IsNotReady: true } or { IsChanging: true })));
        }

        return
        [
            .. choices.Append(unready).Select(banned => new Ban(set, [.. banned.Distinct().Select(node => node.Name)]))
                .Where(ban => ban.Nodes.Count > 0 && ban.Nodes.Count < nodes.Count),
        ];
    }

    // An instance has no other node to go to. Stopping it helps only if that withdraws an anycast address from a node
    // whose balancer has no servers, while another instance can serve the clients.
    private static List<string> UnreadyForClone(ServiceSet set, PolicyRun run)
    {
        var instances = TrialRuns.InstancesOf(set, run).ToList();
        bool Serves(PolicyNode node) => node.IsAvailable && set.Needs.All(id => IsStable(node, id))
            && set.Members.All(one => ActivityChecks.HealthySince(node.State?.HistoryOf(one.Id)) is not null)
            && instances.Exists(one => one.AssignedTo == node);
        bool IsUnready(PolicyNode node, string balancer) => instances.Exists(one => one.ActiveOn.Contains(node))
            ? HasLastingOutage(On(node, balancer)) : On(node, balancer).IsNotReady;
        return set is { Balancers.IsEmpty: false, Tops: [Clone { IsPromotable: false }] } && run.Nodes.Exists(Serves)
            ? [.. run.Nodes.Where(node => set.Balancers.Any(one => IsUnready(node, one.Id))).Select(node => node.Name)]
            : [];
    }

    private static ResourceReadiness On(PolicyNode node, string id) => ResourceReadiness.Of(node.State, id);

    // A resource that must be started again anyway has no reason to stay. Otherwise a move would also be undone when
    // the stop ends the outage.
    private static bool MustLeave(PolicyNode holder, string id, List<PolicyResource> members)
    {
        var isStopping = holder.State?.HistoryOf(id)?.Entries
            .Any(entry => entry is { Operation: OperationName.Stop, Status: OperationStatus.Pending }) == true;
        return HasLastingOutage(On(holder, id)) || (On(holder, id).IsNotReady && members.Exists(
            one => one.Id == id && (isStopping || one.HasFailed || !one.ActiveOn.Contains(holder))));
    }

    private static bool HasLastingOutage(ResourceReadiness one) => one is { MustLeave: true, IsChanging: false };

    // The service was unreachable on that node, and has been reached on another since.
    private static bool WasBlocked(PolicyNode node, string id) =>
        On(node, id) is { IsFromLastRun: true, IsFirstTried: true, IsStillUnreachable: false, IsChanging: false };

    private static bool IsStable(PolicyNode node, string id) =>
        On(node, id) is { State: ReadinessStates.Ready, IsChanging: false };

    private static Cib With(Cib input, List<Ban> bans) => TrialRuns.With(
        input,
        from ban in bans
        from top in ban.Set.Tops
        from node in ban.Nodes
        select new LocationConstraint
        {
            Id = $"{LocationConstraints.NotReadyPrefix}{top.Id}:{node}", Resource = top.Id, Node = node, Score = "-INFINITY",
        });

    private sealed record Ban(ServiceSet Set, List<string> Nodes)
    {
        public bool IsBrokenBy(PolicyRun run) =>
            TrialRuns.InstancesOf(Set, run).Any(one => one.AssignedTo is { } node && Nodes.Contains(node.Name));
    }
}
