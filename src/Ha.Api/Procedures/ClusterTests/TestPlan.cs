using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>Chooses the steps of a <see cref="ClusterTest"/>. Pure functions.</summary>
/// <remarks>Each fencing level is first tried on a drained node. A device that reports success without doing anything
/// is therefore found before a service could run twice because of it.</remarks>
internal static class TestPlan
{
    /// <summary>Returns the IDs of the services that should run. An address that follows a database's primary is
    /// tested with that database.</summary>
    public static List<string> ServicesOf(HealthInput input, string? only) =>
    [
        .. from set in ServiceSet.AllOf(input.Cib.Configuration)
           let id = set.Tops[0].Id
           where input.Targets.ContainsKey(id) && !ServiceSet.FollowsPromotable(input.Cib.Configuration, id)
           where only is null || WithFollowers(input.Cib, id).Contains(ServiceSet.Of(input.Cib.Configuration, only)!)
           select id,
    ];

    /// <summary>Returns a service, and those that must run with its promoted instance.</summary>
    public static List<ServiceSet> WithFollowers(Cib cib, string id) =>
        ServiceSet.Of(cib.Configuration, id) is not { } own ? [] :
        [
            own,
            .. ServiceSet.AllOf(cib.Configuration).Where(set => own.Tops is [Clone { IsPromotable: true }]
                && own.Members.Any(member => set.Followed.Contains(member.Id))),
        ];

    /// <summary>Returns the node of a service or of its promoted instance. It is empty for other clones, and while the
    /// service does not run on exactly one node.</summary>
    public static string HolderOf(HealthInput input, string id)
    {
        var set = ServiceSet.Of(input.Cib.Configuration, id);
        var plan = input.Plan.Resources.FirstOrDefault(one => set is { Members: [var top, ..] } && one.Id == top.Id);
        var nodes = set?.Tops[0] is Clone clone ? (clone.IsPromotable ? plan?.PromotedOn : null) : plan?.ActiveOn;
        return nodes is [var only] ? only : "";
    }

    /// <summary>Returns the services that stop when a node is drained, because no other node can run them.</summary>
    public static List<string> BoundTo(HealthInput input, string node) =>
        ServicesOf(input, null).FindAll(id => input.Targets[id] is { Nodes: [], Holders: var holders }
            && (HolderOf(input, id) == node || holders.SequenceEqual([node])));

    public static TestRun Of(HealthInput input, Procedure wanted, TestOptions options, List<string> services)
    {
        var nodes = input.Plan.Nodes.Select(node => node.Name).Where(name => IsTestable(input.Cib, name)).ToList();
        List<TestStep> steps = [.. nodes.Select(node => new TestStep(TestStep.Inspect, node)), new(TestStep.Health)];
        List<string> notTested = [];
        if (!options.NoOutages)
        {
            bool CanMove(string id) => input.Targets[id].Nodes.Count > 0;
            var placed = services.FindAll(id => HolderOf(input, id).Length > 0);
            steps.AddRange(placed.SelectMany(id => StepsOfService(input, id, notTested)));
            steps.AddRange(nodes.Select(node => new TestStep(TestStep.RestartDaemon, node)));
            var isUnfenced = UnfencedPair.IsOn(input.Cib.Configuration);
            var fencings = nodes.SelectMany(node => isUnfenced ? [] : Fencings(input.Cib, node, notTested)).ToList();
            steps.AddRange(fencings);
            steps.AddRange(isUnfenced ? Isolations(input, placed.FindAll(CanMove), options, notTested) : []);
            steps.AddRange(fencings.Count == 0 ? [] : Failovers(placed.FindAll(CanMove), options));
            notTested.AddRange(placed.Where(id => !CanMove(id))
                .Select(id => $"the move and the failover of {id}, because no other node can run it."));
            notTested.AddRange(services.Select(id => WhyNotMeasured(input.Cib, id, options)).OfType<string>());
        }

        return new TestRun(
            wanted.StartedBy, input.Now, input.Cib.Revision, !options.NoOutages, steps, [.. notTested.Distinct()], []);
    }

    private static bool IsTestable(Cib cib, string node) =>
        TestState.DaemonOf(cib, node).Length > 0 && !Witnesses.Contains(cib.Configuration, node);

    private static List<TestStep> StepsOfService(HealthInput input, string id, List<string> notTested)
    {
        var home = HolderOf(input, id);
        List<string> others = [];
        foreach (var node in input.Targets[id].Nodes.Where(node => node != home))
        {
            if (FeasibilityView.WhyUnachievable(input.Cib, TestSteps.MoveOf(id, node, input.Now), input.Now) is { } why)
            {
                notTested.Add($"the move of {id} to {node}. {why}.");
                continue;
            }

            others.Add(node);
        }

        others.AddRange(others is [] ? [] : [home]);
        return [.. others.Select(node => new TestStep(TestStep.Move, node, id)), .. Kills(input.Cib, id)];
    }

    // One at a time, because the recovery of an earlier member restarts the later ones, and so would hide a monitor
    // that notices nothing. An address has no processes.
    private static IEnumerable<TestStep> Kills(Cib cib, string id) =>
        from member in ServiceSet.Of(cib.Configuration, id)!.Members
        where !VirtualAddresses.Of(member).Any()
        select new TestStep(TestStep.Kill, Resource: member.Id);

    private static IEnumerable<TestStep> Failovers(List<string> services, TestOptions options) =>
    [
        .. services.Select(id => new TestStep(TestStep.Failover, Resource: id)),
        .. services.Take(options.HangDaemon ? 1 : 0).Select(id => new TestStep(TestStep.HangDaemon, Resource: id)),
        .. services.Take(options.CutLink ? 1 : 0).Select(id => new TestStep(TestStep.CutLink, Resource: id)),
    ];

    // Without fencing, a pair fails over when a host disappears from the network.
    private static List<TestStep> Isolations(
        HealthInput input, List<string> services, TestOptions options, List<string> notTested)
    {
        var cib = input.Cib;
        var why = input.Plan.Resources.Any(one => !one.PromotedOn.IsEmpty)
                ? "the promoted instance of an isolated node may not be replaced without fencing"
            : !NodeVersions.AreEqual(cib.Status) ? "the nodes run different releases" : null;
        notTested.AddRange(why is null ? [] : [$"the failover, because {why}."]);
        notTested.AddRange(options.HangDaemon ? ["a hung daemon, because only fencing can end it."] : []);
        return why is null ? services.ConvertAll(id => new TestStep(TestStep.Isolate, Resource: id)) : [];
    }

    private static List<TestStep> Fencings(Cib cib, string node, List<string> notTested)
    {
        if (!cib.Configuration.IsFencingEnabled || cib.Configuration.Nodes.Count < 2)
        {
            notTested.Add("fencing and failover, because the cluster has no fencing or only one node.");
            return [];
        }

        if (PreviewView.LosesQuorumWithout(cib, node))
        {
            notTested.Add($"the fencing of {node}, because the other nodes would lose quorum.");
            return [];
        }

        List<TestStep> steps = [];
        var usable = FencingDevices.Attempts(cib.Configuration, node);
        foreach (var level in FencingDevices.ConfiguredAttempts(cib.Configuration, node))
        {
            var devices = DevicesOf(level);
            if (usable.Contains(level) && level.Any(Reboots))
            {
                steps.Add(new TestStep(TestStep.Fence, node, Devices: devices));
                continue;
            }

            var why = usable.Contains(level) ? "that does not reboot a running host"
                : $"that reports {node} as off, as for a guest on another hypervisor";
            notTested.Add($"the fencing of {node} with {devices}, because {why}.");
        }

        return steps;
    }

    /// <summary>True if only the node's own watchdog can reset it in this step.</summary>
    public static bool TestsWatchdog(Cib cib, TestStep step) => step.Kind == TestStep.Fence
        && FencingDevices.ConfiguredAttempts(cib.Configuration, step.Node).Any(level =>
            DevicesOf(level) == step.Devices && level.Where(Reboots).All(FencingDevices.IsWatchdog));

    private static string DevicesOf(ValueList<Primitive> level) => string.Join('+', level.Select(device => device.Id));

    private static bool Reboots(Primitive device) => !StorageFencing.IsDevice(device)
        && device.Agent!.Type is not "fence_kdump" && !StorageFencing.FabricAgents.Contains(device.Agent.Type)
        && FencingDevices.AgentAction("reboot", FencingDevices.ParametersOf(device)) == "reboot";

    private static string? WhyNotMeasured(Cib cib, string id, TestOptions options)
    {
        var members = WithFollowers(cib, id).SelectMany(set => set.Members).ToList();
        if (DatabaseView.Find(cib, id) is not null)
        {
            return !members.SelectMany(VirtualAddresses.Of).Any() ? $"the writes to {id}, because it has no virtual IP."
                : options.DbUser is null ? $"the writes to {id}. To test them, add --db-user and --db-secret." : null;
        }

        return TestedEndpoints(cib, [id]).Any() ? null
            : $"the outages of {id}, because it has no check that other nodes run through a virtual IP.";
    }

    /// <summary>Returns the addresses at which a client can check the services.</summary>
    public static IEnumerable<ServiceEndpoint> TestedEndpoints(Cib cib, IEnumerable<string> services)
    {
        var members = services.SelectMany(id => WithFollowers(cib, id)).SelectMany(set => set.Members).ToList();
        return ServiceEndpoint.AllOf(cib.Configuration).Values
            .Where(endpoint => endpoint is { IsRemote: true, IsImplied: false }
                && members.Exists(member => member.Id == endpoint.AddressResource));
    }
}
