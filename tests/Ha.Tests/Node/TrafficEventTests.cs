using Ha.Daemon.Events;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Node;

/// <summary>The events for outages that fail no operation.</summary>
public sealed class TrafficEventTests
{
    [Fact]
    public void A_lost_advertisement_has_one_event_at_each_end()
    {
        static CibChange Result(int code, string operation = "monitor") => new CibChange.RecordResult(
            "n1", "vip", new AgentName("ha", null, "vip"),
            new HistoryEntry { Id = "e", Operation = operation, ExitCode = code, ExitReason = "no session" }, null, 0);
        Assert.Equal(
            ["vip on n1: no session", "vip on n1 is advertised again", "vip on n1: no session"],
            TextsOf(Status.Empty, Result(0), Result(190), Result(190), Result(0), Result(190), Result(0, "stop")));
    }

    [Fact]
    public void A_providers_address_is_confirmed_and_not_advertised()
    {
        static CibChange Result(int code, string reason) => new CibChange.RecordResult(
            "n1", "vip", new AgentName("ha", null, "vip"),
            new HistoryEntry { Id = "e", Operation = "monitor", ExitCode = code, ExitReason = reason }, null, 0);
        Assert.Equal(
            ["vip on n1: the provider routes it away", "vip on n1 is confirmed by its provider again"],
            TextsOf(Status.Empty, Result(190, "the provider routes it away"), Result(0, "")));
    }

    [Fact]
    public void Only_the_director_has_events_and_they_continue_from_the_previous_status()
    {
        static CibChange.SetAttribute Report(bool isActive, string state) => new(
            "n1", BalancerReport.AttributeOf("www"),
            new BalancerReport("www", "n1", "", "nat", isActive, "", [new("a", "", 1, state, "refused")]).ToText(), false, "");
        var down = Report(true, "failing");
        var node = new NodeState { Name = "n1", Id = "1", Attributes = [new() { Values = [new(down.Name, down.Value)] }] };
        Assert.Equal(
            [
                "balancer www on n1 has a backend server in service again",
                "balancer www on n1 has no backend server in service; a is failing: refused",
            ],
            TextsOf(new Status { Nodes = [node] }, down, Report(true, "in"), Report(false, "failing"), down, Report(false, "in")));
    }

    private static List<string> TextsOf(Status before, params CibChange[] changes) =>
        [.. changes.SelectMany(new TrafficEvents(before).Of).Select(one => one.Text)];
}
