using Ha.Api.CrmTools;
using Ha.InformationBase.Model;

namespace Ha.Tests.Resources;

/// <summary>The cluster as agents read it from crm_mon.</summary>
public sealed class MonitorXmlTests
{
    [Theory]
    [InlineData(8, "false")] // there is a fail count, and it runs again
    [InlineData(9, "true")]
    public void An_instance_has_failed_as_long_as_its_agent_says_so(int code, string expected)
    {
        var scene = AgentToolTests.Scene();
        var now = new HistoryEntry
        {
            Id = "db_monitor_1000", Operation = "monitor", Interval = TimeSpan.FromSeconds(1), CallId = 99, ExitCode = code,
            Status = OperationStatus.Done, TransitionKey = "1:1:8:x",
        };
        var nodes = scene.Cib.Status.Nodes.Select(node => node with
        {
            Attributes = node.Attributes.Add(AttributeSet.Of("f", [new NameValue("fail-count-db#monitor_1000", "1")])),
            History = node.History.Select(one => one with { Entries = one.Entries.Add(now) }).ToValueList(),
        });
        scene = scene with { Cib = scene.Cib with { Status = scene.Cib.Status with { Nodes = nodes.ToValueList() } } };
        Assert.Matches(
            $"role=\"Promoted\" active=\"true\" orphaned=\"false\".* failed=\"{expected}\"",
            string.Concat(MonitorTool.StatusOf(scene).ToXml()));
    }
}
