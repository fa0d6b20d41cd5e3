using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Fencing;
using Host = Ha.InformationBase.Model.Node;

namespace Ha.Tests.Fencing;

/// <summary>When a lost node counts as dead without any device: it has promised it, and its whole time has passed since
/// the epoch without it began.</summary>
public sealed class WatchdogFencingTests
{
    private static readonly TimeSpan s_now = TimeSpan.FromSeconds(100);

    [Theory]
    [InlineData("20s", "20000", 19, "wait 1")]
    [InlineData("20s", "20000", 20, "over")]
    [InlineData("30s", "20000", 20, "wait 10")]       // the longer time counts
    [InlineData("-1", "20000", 20, "over")]
    [InlineData("10s", "20000", 19, "wait 1")]        // the node still keeps its former promise
    [InlineData("20s", null, 1000, "never")]          // it never said so: nobody knows whether it is dead
    [InlineData("0", "20000", 1000, "never")]
    [InlineData("20s", "20000", null, "wait 1")]      // it is still there
    public void Its_whole_time_has_to_pass(string option, string? promise, int? absentFor, string expected)
    {
        var absences = Absences.None;
        if (absentFor is { } seconds)
        {
            absences = absences with { Since = absences.Since.Add("n3", s_now - TimeSpan.FromSeconds(seconds)) };
        }

        Assert.Equal(expected, WatchdogWait.Next(ViewOf(option, promise, ["n1", "n2"]), "n3", absences, s_now) switch
        {
            WatchdogNext.Wait wait => $"wait {wait.Time.TotalSeconds:0}",
            WatchdogNext.Over => "over",
            _ => "never",
        });
    }

    [Fact]
    public void It_begins_with_the_first_epoch_without_it_and_anew_where_something_was_not_seen()
    {
        var alone = ViewOf("20s", "20000", ["n1", "n2"]);
        var first = Absences.None.After(new ReplicaEvent.StateChanged(alone, []), TimeSpan.FromSeconds(10));
        Assert.Equal(TimeSpan.FromSeconds(10), first.Since["n3"]);
        var later = first.After(new ReplicaEvent.StateChanged(alone, []), TimeSpan.FromSeconds(15));
        Assert.Equal(TimeSpan.FromSeconds(10), later.Since["n3"]);

        // Two entries were committed, and this node has heard of one.
        var start = new CibChange.StartEpoch(3, [new EpochMember("n3", "")], [], "n1", [], 0);
        var missed = later.After(
            new ReplicaEvent.StateChanged(alone with { CommitIndex = 9 }, [new CommittedChange(2, 9, "", "", start, "")]),
            TimeSpan.FromSeconds(20));
        Assert.Equal(TimeSpan.FromSeconds(20), missed.Since["n3"]);
        var back = missed.After(
            new ReplicaEvent.StateChanged(ViewOf("20s", null, ["n1", "n2", "n3"]) with { CommitIndex = 9 }, []), s_now);
        Assert.Empty(back.Since);
    }

    [Theory]
    [InlineData("20s", null, 3, 10, "20000")]
    [InlineData("-1", "stop", 3, 10, "20000")]        // twice the watchdog's time
    [InlineData("13s", null, 3, 10, "13000")]
    [InlineData("12s", null, 3, 10, "must be at least 13s")]
    [InlineData("20s", "freeze", 3, 10, "keeps running its resources")]
    [InlineData("20s", null, 2, 10, "three voting nodes")] // each loss would be everybody's
    [InlineData("0", null, 3, 10, "")]
    public void A_node_promises_what_it_can_keep(
        string option, string? policy, int nodes, int watchdog, string expected)
    {
        var cib = Cib.Empty with { Configuration = ConfigurationOf(option, policy, nodes) };
        var promise = WatchdogPromise.Desired(cib, TimeSpan.FromSeconds(watchdog), out var why);
        if (expected is "" || char.IsDigit(expected[0]))
        {
            Assert.Equal((expected, ""), (promise is { } time ? WatchdogPromise.Text(time) : "", why));
        }
        else
        {
            Assert.Null(promise);
            Assert.Contains(expected, why, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_watchdog_is_the_last_of_all_ways_and_none_where_no_epoch_is()
    {
        var device = new Primitive { Id = "zeta", Agent = new AgentName(AgentName.FencingClass, null, "fence_x") };
        var configuration = ConfigurationOf("20s", null, 3) with { Resources = [device] };
        Assert.Equal(["zeta", "watchdog"], Ways(configuration));
        Assert.Equal(["zeta"], Ways(configuration with { Properties = [] }));

        // One that is configured says whose watchdogs count.
        var own = new Primitive
        {
            Id = "dog",
            Agent = new AgentName(AgentName.FencingClass, null, "fence_watchdog"),
            Parameters = [AttributeSet.Of("p", [new NameValue("pcmk_host_list", "n1 n2")])],
        };
        Assert.Equal(["zeta"], Ways(configuration with { Resources = [device, own] }));
        own = own with { Parameters = [AttributeSet.Of("p", [new NameValue("pcmk_host_list", "n3")])] };
        Assert.Equal(["zeta", "dog"], Ways(configuration with { Resources = [own, device] }));
    }

    private static string[] Ways(Configuration configuration) =>
        [.. FencingDevices.Attempts(configuration, "n3").Select(devices => string.Join('+', devices.Select(one => one.Id)))];

    private static ReplicaView ViewOf(string option, string? promise, ValueList<string> members) => new(
        "n1",
        Cib.Empty with
        {
            Configuration = ConfigurationOf(option, null, 3),
            Status = Status.Empty with
            {
                Nodes = [new NodeState
                {
                    Name = "n3",
                    Id = "3",
                    Attributes = promise is null ? [] : [AttributeSet.Of("a", [new NameValue(WatchdogPromise.Attribute, promise)])],
                }],
            },
        },
        new EpochState.Active(2, members, "n1"), 7, members);

    private static Configuration ConfigurationOf(string option, string? policy, int nodes) => new()
    {
        Properties = [AttributeSet.Of("options", [
            new NameValue(WatchdogPromise.Option, option), .. policy is null ? (NameValue[])[] : [new NameValue("no-quorum-policy", policy)]])],
        Nodes = Enumerable.Range(1, nodes).Select(number => new Host { Name = $"n{number}", Id = $"{number}" }).ToValueList(),
    };
}
