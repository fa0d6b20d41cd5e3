using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary><c>ha status</c> with many resources.</summary>
public sealed class LargeStatusTests
{
    [Fact]
    public void Resources_with_one_cause_share_a_line_in_the_text_but_not_in_JSON()
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", """
            cluster { name = t }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
            fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }

            """ + string.Concat(Enumerable.Range(10, 30).Select(number => $"resources.r{number}.agent = \"ocf:lab:web\"\n"))));
        world.Do("join n1 n2 n3", "");
        world.Do("settle", "");
        world.Do("lose n3", "");

        var view = new ReplicaView("n1", world.Cib, new EpochState.Active(2, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);
        var status = StatusView.Of(view, PolicyEngine.Plan(world.Cib, world.Now), world.Now);
        Assert.Equal(10, status.Attention.Count(item => item.Text.StartsWith('r')));
        var lines = StatusText.Of(status).Split("\n\n")[0].Split('\n');
        Assert.Single(lines, one => one.StartsWith("  ! ", StringComparison.Ordinal));
        Assert.Equal((9, "      and 4 more      ha conditions list"), (lines.Length, lines[^1]));
    }
}
