using System.Text;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Node;

namespace Ha.Tests.Policy;

/// <summary>A gateway dies, and each node notices it in its own second: nothing flees from one to the next.</summary>
public sealed class DampeningTests
{
    private const long Now = 1_772_287_512;

    [Theory]
    // what waits on n1 and n2, seconds later, and where the service may run
    [InlineData("", "", 0, "n1")]
    [InlineData("5 0", "", 2, "n1")] // n1 noticed it, and the time has not come
    [InlineData("5 0", "", 5, "n2")] // n1 alone is cut off
    [InlineData("5 0", "5 0", 3, "n1")]
    [InlineData("5 0", "5 0", 6, "n1")] // both are: it stays
    public void Values_come_into_effect_together(string first, string second, int seconds, string expected)
    {
        var cib = Running();
        foreach (var (node, waiting) in new[] { ("n1", first), ("n2", second) })
        {
            if (waiting.Split(' ') is [var delay, var value])
            {
                cib = Set(cib, node, "later#ping", DampenedValues.Entry(value, Now + int.Parse(delay, null)));
            }
        }

        var plan = PolicyEngine.Plan(cib, Now + seconds);
        Assert.Equal(expected, string.Join(' ', plan.Resources.Single().Targets));
        Assert.Equal(first.Length > 0 && seconds < 5 ? Now + 5 : null, plan.Graph.RecheckAt);
    }

    [Theory]
    [InlineData("", 10, 17)]
    [InlineData("13 0", 10, 13)] // n2 waits already: with it
    [InlineData("9 0", 10, 17)] // its time is over
    public void Who_comes_later_joins_those_who_wait(string waiting, int seconds, int due)
    {
        var cib = waiting.Length == 0 ? Running() : Set(Running(), "n2", "later#ping", waiting);
        Assert.Equal(due, DampenedValues.DueOf(cib.Status, "ping", 7, seconds));
    }

    [Fact]
    public async Task An_agents_value_waits_and_then_is_the_attributes_own()
    {
        await using var node = await TestNode.Start();
        using var http = ApiPeer.Client(node.Socket);
        async Task<string> Ask(string words)
        {
            var body = Encoding.UTF8.GetBytes(words.Replace(' ', '\0'));
            using var answer = await http.PostAsync("v1/tool", new ByteArrayContent(body));
            return await answer.Content.ReadAsStringAsync();
        }

        Assert.StartsWith("0 ", await Ask("attrd_updater  -n ping -U 100 -d 1s"), StringComparison.Ordinal);
        Assert.StartsWith("0 ", await Ask("attrd_updater  -n ping -U 0 -d 1s"), StringComparison.Ordinal);
        Assert.Contains("value=\"0\"", await Ask("attrd_updater  -n ping -Q"), StringComparison.Ordinal);
        Assert.Equal("100", node.View.Cib.Status.Find("n1")!.Attributes.EffectiveValue("ping"));
        await Eventually.TrueAsync(
            () => Task.FromResult(node.View.Cib.Status.Find("n1")!.Attributes.EffectiveValue("later#ping") is null));
        Assert.Equal("0", node.View.Cib.Status.Find("n1")!.Attributes.EffectiveValue("ping"));
    }

    [Fact]
    public void A_constraint_that_a_move_left_is_called_so()
    {
        var cib = Running();
        cib = cib with
        {
            Configuration = cib.Configuration with
            {
                Constraints =
                [
                    new LocationConstraint { Id = "cli-ban-a-on-n1", Resource = "a", Node = "n1", Score = "-INFINITY" },
                ],
            },
        };
        Assert.Contains(
            PolicyEngine.Plan(cib, Now).Resources.Single().Reasons,
            reason => reason.Text == "location constraint cli-ban-a-on-n1 (created by Pacemaker's ban command and never cleared) bans it");
    }

    private static Cib Running()
    {
        var file = ClusterFileReader.ReadText("""
            cluster { name = t, properties { fencing-enabled = false } }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            resources { a { agent = "ocf:lab:a", meta { resource-stickiness = 50 } } }
            constraints.location.l { rsc = a
              rule { score-attribute = ping, expressions = [ { attribute = ping, operation = defined } ] } }
            """);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        var cib = CibChanges.Apply(Cib.Empty, new CibChange.SetConfiguration(file.Configuration, "", null, "")).Cib;
        foreach (var change in (CibChange[])
        [
            new CibChange.StartEpoch(3, [new EpochMember("n1", "i1"), new EpochMember("n2", "i2")], ["n1", "n2"], "n2", [], 1),
            new CibChange.ReportNode("n1", "i1", [], 0, 1), new CibChange.ReportNode("n2", "i2", [], 0, 1),
        ])
        {
            cib = CibChanges.Apply(cib, change).Cib;
        }

        return Set(Set(cib, "n1", "ping", "100"), "n2", "ping", "100");
    }

    private static Cib Set(Cib cib, string node, string name, string value) =>
        CibChanges.Apply(cib, new CibChange.SetAttribute(node, name, value, IsPermanent: false, "")).Cib;
}
