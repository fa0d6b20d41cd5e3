using System.Text;
using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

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
        Assert.Equal(seconds, FenceRaceRules.Delay(View("n2", history), "n1", hasCarrier: true).TotalSeconds);

    [Fact]
    public void The_winner_does_not_wait() =>
        Assert.Equal(TimeSpan.Zero, FenceRaceRules.Delay(View("n1", ""), "n2", hasCarrier: true));

    [Fact]
    public void A_promoted_instance_counts_after_a_daemon_restart()
    {
        var probe = new HistoryEntry { Id = "db_last_0", Operation = "monitor", ExitCode = OcfExit.RunningPromoted };
        var history = new ResourceHistory { ResourceId = "db", Agent = new AgentName("ocf", "lab", "db"), Entries = [probe] };
        var cib = Cib.Empty with { Status = Status.Empty with { Nodes = [new NodeState { Name = "n2", Id = "2", History = [history] }] } };
        Assert.Equal((true, false), (FenceRaceRules.Loses(cib, "n1", "n2"), FenceRaceRules.Loses(cib, "n2", "n1")));
    }

    [Fact]
    public void An_unplugged_winner_waits_twice_as_long_as_the_loser() => Assert.Equal(
        FenceRaceRules.Delay(View("n2", ""), "n1", hasCarrier: true) * 2,
        FenceRaceRules.Delay(View("n1", ""), "n2", hasCarrier: false));

    [Fact]
    public void A_connected_host_without_a_daemon_cannot_race() => Assert.Equal(
        FenceRaceRules.ShortestDelay,
        FenceRaceRules.Delay(View("n2", "") with { Hosts = ["n1", "n2"] }, "n1", hasCarrier: true));

    [Fact]
    public void A_configured_delay_replaces_the_default() => Assert.Equal(
        TimeSpan.Zero, FenceRaceRules.Delay(View("n2", "", "delay-max = 9s"), "n1", hasCarrier: true));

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
