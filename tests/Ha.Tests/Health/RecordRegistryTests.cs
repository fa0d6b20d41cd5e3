using System.Text.RegularExpressions;
using Ha.Api.CrmTools;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Tests.Tidy;

namespace Ha.Tests.Health;

/// <summary>Internal state stays internal, and keeps its format.</summary>
public sealed class RecordRegistryTests
{
    private readonly HealthWorld _world = new();

    [Theory]
    [InlineData("crm_attribute -n postgresql-record-db -v x", true)]
    [InlineData("crm_attribute -n cluster-members -v x", true)]
    [InlineData("attrd_updater -n #ha-watchdog -U 1", true)]
    [InlineData("attrd_updater -n vip-note-vip -U 1 -d 5", true)]
    [InlineData("crm_attribute -n postgresql-accept-loss -v 7", false)]
    [InlineData("attrd_updater -n redis-primary-status -U 1", false)]
    [InlineData("attrd_updater -n #health-disk -U red", false)]
    public void Pacemaker_s_tools_do_not_write_records(string command, bool isRefused)
    {
        var words = command.Split(' ');
        var (known, decide) = AgentTools.Find(words[0]);
        Assert.True(ToolOptions.TryParse(words[1..], known, out var options, out _));
        Assert.Equal(isRefused, decide(options, new ToolContext(_world.Cib, "n1", true, null)) is ToolOutcome.Fail);
    }

    [Fact]
    public void An_export_keeps_options_and_omits_records()
    {
        _world.Do("property redis-record-db 1; property maintenance-mode true");
        var exported = RecordRegistry.ForExport(_world.Cib).Configuration;
        Assert.Equal((null, "true"), (exported.Property("redis-record-db"), exported.Property("maintenance-mode")));
    }

    [Fact]
    public void Each_attribute_of_the_daemon_is_declared()
    {
        var names = SourceTree.Files("src", "*.cs")
            .SelectMany(path => Regex.Matches(File.ReadAllText(path), "\"(#ha-[a-z-]+)\""))
            .Select(match => match.Groups[1].Value).ToList();
        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.NotNull(RecordRegistry.Find(RecordScope.Node, name)));
    }

    [Fact]
    public void The_JSON_records_keep_their_text()
    {
        const string PowerOn =
            """{"target":"n2","devices":"a","executor":"n1","requestedAt":1,"dueAt":2,"hasOneSupply":true}""";
        const string Condition = """{"key":"k","code":"c","subject":"s","node":"n","severity":"info","since":1,"cause":"","text":"t","next":""}""";
        const string Running = """{"kind":"k","resource":"r","node":"n","phase":"p","id":"1","state":"running","startedBy":"root","reason":"","""
            + "\"startedAt\":1,\"changedAt\":2,\"timeoutSeconds\":3,\"isForced\":true,\"error\":\"\",\"code\":0,\"values\":{\"a-b\":\"c\"}}";
        Assert.Equal(Running, Procedure.Parse(Running)!.Store(Configuration.Empty).Value);
        Assert.Equal(PowerOn, PendingPowerOn.Parse(PowerOn)!.Store().Value);
        Assert.Equal(Condition, ConditionRecord.Parse(Condition)!.Store(Configuration.Empty).Value);
        Assert.Equal(
            new CibChange.SetProperty("ha-record-ack-8254c329a92850f6", """{"key":"k"}""", ""), new Acknowledgment("k").Store(""));
    }
}
