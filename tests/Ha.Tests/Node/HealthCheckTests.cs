using Ha.InformationBase.Model;
using Ha.Node.Health;

namespace Ha.Tests.Node;

/// <summary>The answers to load balancers' health checks.</summary>
public sealed class HealthCheckTests
{
    [Theory]
    // The operations on this node, as name=exit code (? while pending), and the paths that return 200.
    [InlineData("monitor=7", "")]
    [InlineData("start=?", "")]
    [InlineData("start=0", "/active/db /unpromoted/db-clone")]
    [InlineData("start=0 readable", "/active/db /unpromoted/db-clone /replica")]
    [InlineData("start=0 promote=?", "")]
    [InlineData("start=0 promote=0 check=8", "/active/db /primary /promoted/db")]
    [InlineData("start=0 promote=0 check=9", "")]
    [InlineData("promote=0 demote=?", "")]
    public void A_role_is_reported_only_while_the_resource_surely_has_it(string operations, string expected)
    {
        var cib = CibWith(operations.Split(' '));
        string[] paths = ["/active/db", "/primary", "/promoted/db", "/unpromoted/db-clone", "/replica"];
        Assert.Equal(expected, string.Join(' ', paths.Where(path => HealthChecks.StatusOf(cib, "n1", true, path) == 200)));
        Assert.All(paths, path => Assert.Equal(503, HealthChecks.StatusOf(cib, "n1", isActive: false, path)));
        Assert.All(["/", "/active/other", "/primary/db/more"], path => Assert.Equal(404, HealthChecks.StatusOf(cib, "n1", true, path)));
    }

    private static Cib CibWith(string[] words)
    {
        var agent = new AgentName("ha", null, "redis");
        var entries = words.Where(word => word != "readable").Select(word => word.Split('=')).Select((pair, index) => new HistoryEntry
        {
            Id = pair[0],
            Operation = pair[0] == "check" ? "monitor" : pair[0],
            Interval = TimeSpan.FromSeconds(pair[0] == "check" ? 1 : 0),
            CallId = index,
            Status = pair[1] == "?" ? OperationStatus.Pending : OperationStatus.Done,
            ExitCode = pair[1] == "?" ? 0 : int.Parse(pair[1]),
        });
        static ValueList<AttributeSet> Set(string name) => [new AttributeSet { Values = [new NameValue(name, "true")] }];
        return Cib.Empty with
        {
            Configuration = Cib.Empty.Configuration with
            {
                Resources = [new Clone { Id = "db-clone", Child = new Primitive { Id = "db", Agent = agent }, Meta = Set("promotable") }],
            },
            Status = Cib.Empty.Status with
            {
                Nodes =
                [
                    new NodeState
                    {
                        Name = "n1", Id = "1", IsMember = true, Attributes = words.Contains("readable") ? Set("readable-db") : [],
                        History = [new ResourceHistory { ResourceId = "db", Agent = agent, Entries = entries.ToValueList() }],
                    },
                ],
            },
        };
    }
}
