using System.Text;
using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Fencing;

/// <summary>The loser of a fence race waits until the winner's device has switched it off.</summary>
public sealed class FenceRaceRulesTests
{
    [Theory]
    [InlineData("", 16)]
    [InlineData("n1 power 0", 3)]
    [InlineData("n1 power 20", 33)]
    [InlineData("n1 power 20,n2 power 2", 33)]
    [InlineData("n1 power 20,n1 power 2", 6)]
    [InlineData("n1 power 0 n2", 16)]
    [InlineData("n1 power 20 n2", 33)]
    [InlineData("n1 power 8,n1 power 0 n2", 15)]
    [InlineData("n1 power 3000", 63)]
    [InlineData("n1 administrator 0", 16)]
    [InlineData("n1 watchdog 40", 16)]
    public void The_delay_follows_the_time_that_fencing_took_before(string history, int seconds) =>
        Assert.Equal(seconds, FenceRaceRules.Delay(View("n2", history), "n1").TotalSeconds);

    [Fact]
    public void The_winner_does_not_wait() =>
        Assert.Equal(TimeSpan.Zero, FenceRaceRules.Delay(View("n1", ""), "n2"));

    [Fact]
    public void A_promoted_instance_counts_after_a_daemon_restart()
    {
        var probe = new HistoryEntry { Id = "db_last_0", Operation = "monitor", ExitCode = OcfExit.RunningPromoted };
        var history = new ResourceHistory { ResourceId = "db", Agent = new AgentName("ocf", "lab", "db"), Entries = [probe] };
        var cib = Cib.Empty with { Status = Status.Empty with { Nodes = [new NodeState { Name = "n2", Id = "2", History = [history] }] } };
        Assert.Equal((true, false), (Standings.Yields(cib, "n1", "n2"), Standings.Yields(cib, "n2", "n1")));
    }

    [Fact]
    public void Fence_devices_count_for_nothing_and_a_primary_for_most()
    {
        static ResourceHistory Running(string id, string agentClass, string operation = "start") => new()
        {
            ResourceId = id, Agent = new AgentName(agentClass, "", id),
            Entries = [new HistoryEntry { Id = id, Operation = operation }],
        };
        static bool FirstYields(ValueList<ResourceHistory> first, ValueList<ResourceHistory> second) =>
            Standings.Yields(Cib.Empty with
            {
                Status = Status.Empty with
                {
                    Nodes = [new() { Name = "n1", Id = "1", History = first }, new() { Name = "n2", Id = "2", History = second }],
                },
            },
            "n1", "n2");

        Assert.True(FirstYields([Running("a", "stonith"), Running("b", "stonith")], [Running("web", "systemd")]));
        Assert.True(FirstYields([Running("a", "systemd"), Running("b", "systemd")], [Running("db", "ha", "promote")]));
    }

    [Theory]
    [InlineData(NetworkFault.None, Presence.TwoWay, 0, 1), InlineData(NetworkFault.None, Presence.Silent, 1, 0)]
    [InlineData(NetworkFault.None, Presence.Unsure, 2, 3)]
    [InlineData(NetworkFault.GatewaySilent, Presence.Silent, 2, 3)]
    [InlineData(NetworkFault.Isolated, Presence.Unsure, 4, 5), InlineData(NetworkFault.NoRoute, Presence.Silent, 4, 5)]
    public void Each_standing_has_its_turn(NetworkFault fault, Presence presence, int ofWinner, int ofLoser) =>
        Assert.Equal((16.0 * ofWinner, 16.0 * ofLoser),
        (FenceRaceRules.Delay(View("n1", ""), "n2", fault, presence).TotalSeconds,
            FenceRaceRules.Delay(View("n2", ""), "n1", fault, presence).TotalSeconds));

    [Fact]
    public void The_nodes_never_share_a_turn()
    {
        var all = (from fault in Enum.GetValues<NetworkFault>()
                   from seen in Enum.GetValues<Presence>() select (fault, seen)).ToList();
        Assert.Empty(
            from one in all
            from other in all
            where (one.seen, other.seen) is not ((Presence.TwoWay, Presence.Silent)
                or (Presence.Silent, Presence.TwoWay))
            where FenceRaceRules.Delay(View("n1", ""), "n2", one.fault, one.seen)
                == FenceRaceRules.Delay(View("n2", ""), "n1", other.fault, other.seen)
            select (one, other));
    }

    [Fact]
    public void A_connected_host_without_a_daemon_cannot_race() => Assert.Equal(
        FenceRaceRules.ShortestDelay,
        FenceRaceRules.Delay(View("n2", "") with { Hosts = ["n1", "n2"] }, "n1"));

    [Fact]
    public void A_configured_delay_replaces_the_default() => Assert.Equal(
        TimeSpan.Zero, FenceRaceRules.Delay(View("n2", "", "delay-max = 9s"), "n1"));

    // The history is a list of "TARGET DEVICE SECONDS [COORDINATOR]", oldest first. Without a coordinator, it was a test.
    private static ReplicaView View(string self, string history, string setting = "")
    {
        var text = $"nodes {{ n1.id = 1, n2.id = 2 }}\nfencing.power {{ agent = fence_t\n{setting} }}";
        var records = history.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' '))
            .Select((words, number) => new FencingRecord
            {
                Id = $"{words.ElementAtOrDefault(3) ?? FenceRaceRules.TestPrefix}{number}",
                Target = words[0],
                Action = "reboot",
                Device = words[1],
                State = FencingState.Succeeded,
                RequestedAt = 10_000 * number,
                CompletedAt = (10_000 * number) + int.Parse(words[2], null),
            });
        var cib = Cib.Empty with
        {
            Configuration = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]).Configuration!,
            Status = Cib.Empty.Status with { Fencing = records.ToValueList() },
        };
        return new ReplicaView(self, cib, new EpochState.Inactive("", true, TimeSpan.Zero), 0, [self])
        {
            DetectionTime = TimeSpan.FromSeconds(2),
        };
    }
}
