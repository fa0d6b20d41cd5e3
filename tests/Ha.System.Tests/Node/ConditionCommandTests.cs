using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node;

/// <summary>The guards of <c>ha conditions</c> and <c>ha records</c>.</summary>
public sealed class ConditionCommandTests
{
    internal const string Key = "disk-full/n2";
    internal const string Record = "redis-lossy-db";

    [Theory]
    [InlineData($"conditions ack {Key}", ExitCode.Ok)]
    [InlineData($"conditions unack {Key}", ExitCode.Ok)]
    [InlineData("conditions ack resource-down/a", ExitCode.NoSuchObject)]
    [InlineData("conditions ack disk-full/n1", ExitCode.NoSuchObject)]
    [InlineData("conditions unack resource-down/a", ExitCode.NoSuchObject)]
    [InlineData($"records remove {Record} --yes", ExitCode.Ok)]
    [InlineData($"records remove {Record}", ExitCode.Refused)]
    [InlineData("records remove cluster-members --yes", ExitCode.Refused)]
    [InlineData("records set ha-record-feature-level 9 --yes", ExitCode.Refused)]
    [InlineData("records set redis-record-db garbage --yes", ExitCode.BadData)]
    [InlineData("records set maintenance-mode true --yes", ExitCode.NoSuchObject)]
    public async Task A_command_changes_the_cluster_only_if_it_succeeds(string command, int expected)
    {
        await using var node = await TestNode.Start();
        AddRecords(node);
        var (code, _, _) = await CommandLine.Run(node, command.Split(' '));
        Assert.Equal((expected, expected == ExitCode.Ok ? 1 : 0), (code, node.Applied));
    }

    internal static void AddRecords(TestNode node)
    {
        var warning = new ConditionRecord(Key, "disk-full", "n2", "n2", "warning", 1, "", "full", "");
        CibChange[] changes =
        [
            warning.Store(Configuration.Empty),
            new Procedure("db-restart", "db", "", "restart").Store(Configuration.Empty),
            (warning with { Key = "resource-down/a", Severity = "critical" }).Store(Configuration.Empty),
            new Acknowledgment(Key).Store(""),
            new CibChange.SetProperty(Record, "7", ""),
        ];
        node.Become(changes.Aggregate(node.View.Cib, (cib, change) => CibChanges.Apply(cib, change).Cib));
    }
}
