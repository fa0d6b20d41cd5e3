using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests.Runs;

/// <summary>A simulation run in which an administrator adds, removes and replaces nodes on the embedded engine, while
/// hosts fail. Besides the safety invariants, it checks that a membership change stops no resource, that a host that
/// has never joined is not fenced, and that all nodes end with the same members.</summary>
public sealed class MembershipRun : IDisposable
{
    private const int HostCount = 12;
    private const int MaxMembers = 7;
    private const int Actions = 4;

    private static readonly TimeSpan s_observation = TimeSpan.FromSeconds(30);
    private static readonly string[] s_resources = ["vip", "server", "database", "queue"];

    private readonly Random _random;
    private readonly TimeSpan _bound;
    private readonly SimulatedNodeLists _lists;
    private readonly List<string> _members;
    private readonly HashSet<string> _joined = new(StringComparer.Ordinal);
    private readonly Configuration _file;
    private int _requests;
    private bool _mustKeepRunning;

    /// <summary>Prepares a run that starts with two to four nodes.</summary>
    /// <param name="seed">The seed of all random choices.</param>
    /// <param name="hasWideTimings">True to draw <see cref="Timings"/>; false for those of a fast cluster.</param>
    public MembershipRun(int seed, bool hasWideTimings = false)
    {
        var streams = new SeedStreams(seed);
        _random = streams.Of("membership");
        var timings = hasWideTimings ? Timings.Draw(streams.Of("timings"))
            : new Timings(TimeSpan.FromSeconds(2), TimeSpan.Zero, TimeSpan.FromSeconds(10));
        var knobs = new Knobs { IsEmbedded = true, Engine = new EngineFaults { DetectionTime = timings.Detection } };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(HostCount), knobs)
        {
            BootTime = (timings.Boot / 2, timings.Boot * 1.5),
            FencingFaults = new FencingFaults { Delay = timings.Fencing },
        };
        _bound = TimeSpan.FromSeconds(200) + (timings.Detection * 10) + ((timings.Fencing + timings.Boot) * 2);
        var network = (EmbeddedNetwork)Cluster.Network;
        network.Lists = _lists = new SimulatedNodeLists(network, (delay, then) => Cluster.Scheduler.After(delay, then));
        _members = [.. Scenario.Hosts(2 + _random.Next(3))];
        _file = Scenario.Configuration(streams.Of("configuration"), 2) with
        {
            Nodes = [],
            Properties = [AttributeSet.Of("options", [new NameValue("fencing-timeout", "120s")])],
        };
        Cluster.AddChecker(new MembershipChecker(this));
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The first invariant violation; empty if there was none.</summary>
    public string Problem => Cluster.World.Violation;

    private ReplicaView? View =>
        _members.Select(name => Cluster[name].View).FirstOrDefault(view => view is { IsActive: true });

    /// <summary>Runs the whole simulation.</summary>
    public MembershipRun Run()
    {
        var founders = ListOf(_members);
        _members.ForEach(name => Join(name, founders));
        Expect("no member list is committed", () => _members.All(name => Members(Cluster[name].View) is not null));
        Request(view => ApplyFile(view));
        ExpectHealthy();
        for (var count = 0; count < Actions && Problem.Length == 0; count++)
        {
            Act();
            ExpectHealthy();
        }

        return this;
    }

    /// <summary>Runs a cluster of three whose last founder never joins. The first configuration is submitted before
    /// there is quorum, so it is committed before the member list.</summary>
    public MembershipRun RunWithAbsentFounder()
    {
        var founders = ListOf(Scenario.Hosts(3));
        var file = new ClusterNodes(Cib.Empty.Configuration, founders, IsCommitted: false).Complete(_file);
        Join("n1", founders);
        Expect("the first daemon does not start", () => Cluster["n1"].View is not null);
        Join("n2", founders);
        Expect("the second daemon does not start", () => Cluster["n2"].View is not null);
        Cluster.Propose("n1", "first", new CibChange.SetConfiguration(file, "", null, ""));
        Expect("the resources do not start", IsServed);
        return this;
    }

    /// <summary>Returns the violation and the last lines of the timeline.</summary>
    public string Explain(int lines = 80) =>
        $"{Problem}\n{Cluster.Timeline.Render([.. Cluster.Hosts.Select(host => host.Name)], lines)}";

    /// <inheritdoc/>
    public void Dispose() => Cluster.Dispose();

    private MemberList ListOf(IReadOnlyCollection<string> names) => new(
        1, (uint)names.Count,
        names.Select(name => new ClusterMember(Cluster[name].Number, name, 1, [$"address-{name}"])).ToValueList());

    private void Act()
    {
        var victim = _members[_random.Next(_members.Count)];
        switch (_random.Next(4))
        {
            case 0 when _members.Count < MaxMembers - 1:
                AddAndJoin(2);
                break;
            case 1 when _members.Count > 2:
                Destroy(victim);
                Remove(victim);
                break;
            case 2:
                Replace(victim);
                break;
            case 3 when _members.Count < MaxMembers:
                // A host fails while a learner is missing. The learner must not have raised the quorum.
                var learner = Add(1)[0];
                Cluster.PowerOff(victim);
                Expect("a missing learner prevents the failover", IsServed);
                Cluster.Boot(victim);
                Expect("a failed node does not return", () => Cluster[victim].View is { IsActive: true });
                Join(learner);
                break;
        }
    }

    // The nodes join at about the same time, and a daemon is killed while they get their votes.
    private void AddAndJoin(int count)
    {
        var victim = _members[_random.Next(_members.Count)];
        Add(count).ForEach(Join);
        Pass(TimeSpan.FromMilliseconds(_random.Next(3000)));
        Cluster.KillDaemon(victim);
        Pass(TimeSpan.FromSeconds(2));
        Cluster.StartDaemon(victim);
    }

    private void Replace(string victim)
    {
        Destroy(victim);
        var successor = Add(1)[0];
        var joinsFirst = _random.Next(2) == 0;
        if (joinsFirst)
        {
            Join(successor);
        }

        Remove(victim);
        if (!joinsFirst)
        {
            Join(successor);
        }
    }

    private void Destroy(string victim)
    {
        Cluster.WithoutPowerSupply.Add(victim);
        Cluster.PowerOff(victim);
        Expect("a lost node is not fenced", () => IsServed() && View is { } view && MembershipRules.IsDown(view.Cib, victim));
    }

    // Adds learners through concurrent requests, and watches the cluster while their hosts are still off.
    private List<string> Add(int count)
    {
        Pass(s_observation);
        _mustKeepRunning = true;
        var before = Members(View)?.LastId ?? 0;
        var done = 0;
        for (var index = 0; index < count; index++)
        {
            // The hosts are numbered like the nodes, so each attempt adds the host with the next ID.
            Submit(
                view => MemberRequestRules.Add(
                    view.Cib, Members(view)!, $"n{Members(view)!.LastId + 1}", [$"address-n{Members(view)!.LastId + 1}"], 1, "").Change,
                () => done++);
        }

        Expect("a node cannot be added", () => done == count);
        Pass(s_observation);
        _mustKeepRunning = false;
        if (Members(View)?.LastId != before + count)
        {
            Cluster.Violate($"M3: {count} nodes were added after ID {before}, but the members are {Members(View)}");
        }

        return [.. Enumerable.Range((int)before + 1, count).Select(number => $"n{Math.Min(number, HostCount)}")];
    }

    private void Remove(string victim)
    {
        Request(view => MemberRequestRules.Remove(
            view.Cib, Members(view)!, victim, ((EpochState.Active)view.Epoch).Members, "").Change);
        _members.Remove(victim);
        Expect("a node is not removed", () => Members(View) is { } list && list.Find(victim) is null);
    }

    private void Join(string name)
    {
        Expect("the cluster has no quorum", () => View is not null);
        if (Members(View) is { } list && Problem.Length == 0)
        {
            _members.Add(name);
            Join(name, list);

            // A file that names no nodes is applied at the same time. It must not undo the promotion.
            Cluster.Scheduler.After(
                TimeSpan.FromMilliseconds(_random.Next(2000)), () => Submit(view => ApplyFile(view), static () => { }));
        }
    }

    private void Join(string name, MemberList list)
    {
        _joined.Add(name);
        _lists.Write(Cluster[name].Number, list);
        Cluster.Boot(name);
    }

    private CibChange ApplyFile(ReplicaView view) =>
        ClusterNodes.Complete(view.Cib.Configuration, new CibChange.SetConfiguration(_file, "", view.Cib.Revision, ""));

    private static MemberList? Members(ReplicaView? view) =>
        view is null ? null : MemberList.Of(view.Cib.Configuration);

    private void Request(Func<ReplicaView, CibChange?> decide)
    {
        var isDone = false;
        Submit(decide, () => isDone = true);
        Expect("a request is not committed", () => isDone);
    }

    // Like the commands, decides on a random node's state and tries again until the change is committed.
    private void Submit(Func<ReplicaView, CibChange?> decide, Action onCommitted)
    {
        void Retry() => Cluster.Scheduler.After(TimeSpan.FromMilliseconds(200), () => Submit(decide, onCommitted));
        var host = Cluster[_members[_random.Next(_members.Count)]];
        if (host.View is not { IsActive: true } view || decide(view) is not { } change || !Cluster.Propose(
            host.Name, $"members-{_requests++}", change, outcome => (outcome is ChangeOutcome.Ok ? onCommitted : Retry)()))
        {
            Retry();
        }
    }

    private bool IsServed() => s_resources.All(resource => Cluster.World.CountOf(resource) == 1);

    private void ExpectHealthy()
    {
        Pass(TimeSpan.FromSeconds(3));
        Expect("the nodes do not agree on the members", () => IsServed() && _members.All(name =>
            Cluster[name].View is { IsActive: true } view && view.Cib.Configuration.Nodes.Count == _members.Count
            && view.Cib.Configuration.Nodes.All(node => node.Votes == 1 && _members.Contains(node.Name))
            && view.EngineNodes.Count == _members.Count && view.EngineNodes.All(node => node.Votes == 1)));
    }

    private void Pass(TimeSpan time) => Cluster.Scheduler.RunUntil(() => Problem.Length > 0, time);

    private void Expect(string failure, Func<bool> isReached)
    {
        Cluster.Evaluated("M3");
        if (Problem.Length == 0 && !Cluster.Scheduler.RunUntil(() => Problem.Length > 0 || isReached(), _bound))
        {
            Cluster.Violate($"M3: {failure} after {_bound.TotalSeconds:0} s; the members are {Members(View)}");
        }
    }

    private sealed class MembershipChecker(MembershipRun run) : Checker(run.Cluster)
    {
        public override void AgentBegins(SimulatedHost host, AgentRequest request)
        {
            Cluster.Evaluated("M1", run._mustKeepRunning);
            if (run._mustKeepRunning && request.Action == OperationName.Stop)
            {
                Violate("M1", $"adding a node stops {request.ResourceId} on {host.Name}");
            }
        }

        public override void FencingBegins(SimulatedHost by, FenceRequest request)
        {
            Cluster.Evaluated("M2");
            if (!run._joined.Contains(request.Target))
            {
                Violate("M2", $"{request.Target} is fenced although it has never joined");
            }
        }
    }
}
