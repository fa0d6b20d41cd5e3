using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Two hosts whose witness n3 is dead. The service runs on n1.</summary>
public sealed class AbsentWitnessTests
{
    private const string Power = "fencing.power.agent = fence_lab\n";
    private const string Watchdogs = "cluster.properties.fencing-watchdog-timeout = 30s\n";

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory, InlineData(Power), InlineData(Power + Watchdogs)]
    public void A_pair_with_power_fencing_fails_over_and_the_witness_gets_its_vote_back(string fencing)
    {
        using var scene = Serving(fencing);
        LoseWitness(scene);
        scene.Cluster.PowerOff("n1");
        scene.Until(() => scene.Where("web") == "n2", seconds: 30);
        scene.Cluster.Boot("n1");
        scene.Cluster.Boot("n3");
        scene.Until(() => scene.Cluster.Hosts.All(host => VotesOn(host) == 1 && EngineVotesOn(host) == 1));
    }

    [Fact]
    public void A_restart_of_the_witness_changes_nothing()
    {
        using var scene = Serving(Power);
        var revision = scene.Cib.Revision;
        scene.Cluster.Leave("n3", keepsResources: false, TimeSpan.FromSeconds(15));
        scene.Stays(() => scene.Cluster["n1"].View!.Cib.Revision == revision, seconds: 120);
    }

    [Theory]
    [InlineData(Watchdogs)]
    [InlineData("cluster.properties.fencing-enabled = false")]
    [InlineData("fencing.power { agent = fence_lab, targets = [n1] }\n" + Watchdogs)]
    public void The_witness_keeps_its_vote_unless_each_host_can_fence_its_peer(string fencing)
    {
        using var scene = Serving(fencing);
        scene.Cluster.PowerOff("n3");
        scene.Stays(() => VotesOn(scene.Cluster["n1"]) == 1, seconds: 120);
    }

    [Fact]
    public void A_fenced_host_forms_no_majority_with_the_returning_witness()
    {
        using var scene = Serving(Power);
        LoseWitness(scene);
        scene.Cluster.PowerOff("n2");
        scene.Cluster.Network.Split([0, 1, 1]);
        scene.Cluster.Boot("n3");
        scene.Until(() => scene.Cluster["n1"].View!.Epoch is EpochState.Active { Members.Count: 1 });
        scene.Cluster.Boot("n2");
        scene.Stays(() => scene.Where("web") == "n1" && scene.Cluster["n2"].View is not { IsActive: true }, 120);
    }

    // Only one host knows that the vote has been taken. The witness's host answers, so both engines have quorum.
    [Theory, MemberData(nameof(Seeds))]
    public void A_split_while_the_vote_is_taken_loses_no_change(int seed)
    {
        using var scene = Serving(Power, seed);
        scene.Cluster.KillDaemon("n3");
        var informed = SplitWhenOneHostCounts(scene, votes: 0);
        scene.Until(() => informed.View!.Epoch is EpochState.Active { Members.Count: 1 } || !informed.Truth.IsPowered);

        // The fenced host boots, and meets only the witness.
        scene.Cluster.Network.Split([.. scene.Cluster.Hosts.Select(host => host == informed ? 0 : 1)]);
        scene.Cluster.StartDaemon("n3");
        ChangeOnBothSides(scene);
    }

    [Theory, MemberData(nameof(Seeds))]
    public void A_split_while_the_vote_is_returned_loses_no_change(int seed)
    {
        using var scene = Serving(Power, seed);
        LoseWitness(scene);
        scene.Cluster.Boot("n3");
        SplitWhenOneHostCounts(scene, votes: 1);
        ChangeOnBothSides(scene);
    }

    // The host that knows the new number stays with the witness.
    private static SimulatedHost SplitWhenOneHostCounts(Scene scene, int votes)
    {
        var pair = scene.Cluster.Hosts.Take(2).ToList();
        scene.Until(() => pair.Exists(host => VotesOn(host) == votes));
        var informed = pair.First(host => VotesOn(host) == votes);
        scene.Cluster.Network.Split([.. pair.Select(host => host == informed ? 0 : 1), 0]);
        return informed;
    }

    private static void ChangeOnBothSides(Scene scene)
    {
        var (cluster, acknowledged) = (scene.Cluster, new List<string>());
        for (var second = 0; second < 90; second++)
        {
            foreach (var host in cluster.Hosts.Take(2))
            {
                var name = $"change-{host.Name}-{second}";
                cluster.Propose(host.Name, name, new CibChange.SetProperty(name, "1", ""), outcome =>
                    acknowledged.AddRange(outcome is ChangeOutcome.Ok ? [name] : []));
            }

            scene.Stays(() => true, seconds: 1);
        }

        cluster.Network.Heal();
        scene.Until(() => cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active { Members.Count: 3 } } view
            && acknowledged.TrueForAll(name => view.Cib.Configuration.Property(name) is not null)));
    }

    private static void LoseWitness(Scene scene)
    {
        scene.Cluster.PowerOff("n3");
        scene.Until(() => scene.Cluster.Hosts.Take(2).All(host => EngineVotesOn(host) == 0), seconds: 50);
        scene.Stays(() => scene.Where("web") == "n1", seconds: 5);
    }

    private static int? VotesOn(SimulatedHost host) =>
        host.View?.Cib.Configuration.Nodes.FirstOrDefault(node => node.Name == "n3")?.Votes;

    private static int? EngineVotesOn(SimulatedHost host) =>
        host.View?.EngineNodes.Where(node => node.Name == "n3").Select(node => (int?)node.Votes).FirstOrDefault();

    private static Scene Serving(string fencing, int seed = 1)
    {
        TimeSpan? watchdog = fencing.Contains(Watchdogs, StringComparison.Ordinal) ? TimeSpan.FromSeconds(10) : null;
        var scene = new Scene(3, isEmbedded: true, watchdog, seed, hasMemberList: true);
        scene.Apply("""
            nodes.n3.witness = true
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = n1, score = 100 }

            """ + fencing);
        scene.Until(() => scene.Where("web") == "n1");
        scene.Stays(() => true, seconds: 5);
        return scene;
    }
}
