using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary><c>ha db restart</c> against a node whose database state the test sets.</summary>
public sealed class RollingRestartTests : IAsyncLifetime
{
    private const string Configuration = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources.db { agent = "ha:mariadb", params.when_alone = go-on }
        clones.db-clone { of = db, meta.promotable = true }
        """;

    private TestNode _node = null!;
    private int _call;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        Apply(new CibChange.SetConfiguration(ClusterFileReader.ReadText(Configuration).Configuration!, "", null, ""));
        SetRoles(primary: "n1", replica: "n2");
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task A_failover_while_a_replica_restarts_ends_the_command_before_the_switchover()
    {
        var command = Start();
        await Submitted(1, command);
        SetRoles(primary: "n2", replica: "n1");

        var (code, _, error) = await command;
        Assert.Contains("moved from n1 to n2", error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.NotAchieved, code);
        Assert.Single(_node.Proposed);
    }

    [Theory]
    [InlineData("n2", "n1", ExitCode.Ok, "The rolling restart is complete.")]
    [InlineData("n1", "n2", ExitCode.NotAchieved, "moved from n2 to n1")]
    public async Task The_last_step_succeeds_only_if_the_new_primary_keeps_its_role(
        string primary, string replica, int expected, string text)
    {
        var command = Start();
        await Submitted(1, command);
        SetRoles(primary: "n1", replica: "n2");
        await Submitted(2, command);
        SetRoles(primary: "n2", replica: "n1");
        await Submitted(3, command);
        SetRoles(primary, replica);

        var (code, output, error) = await command;
        Assert.Contains(text, output + error, StringComparison.Ordinal);
        Assert.Equal(expected, code);
    }

    private Task<(int Code, string Out, string Error)> Start() =>
        Task.Run(() => CommandLine.Run(_node, "db", "restart", "db", "--yes"));

    // Waits until the command's change with that number has been applied, so that the test does not overwrite it.
    private async Task Submitted(int number, Task<(int Code, string Out, string Error)> command)
    {
        Eventually.True(() => _node.Applied >= number || command.IsCompleted, $"change {number}");
        if (_node.Applied < number)
        {
            Assert.Fail($"The command ended before change {number}: {await command}");
        }
    }

    // Publishes what the agents do when both servers are healthy and no request is pending.
    private void SetRoles(string primary, string replica) => Apply(
    [
        new CibChange.SetProperty("mariadb-record-db", $"5 7 {primary} 1 2:0/0 {replica}", ""),
        .. Server(primary, isPrimary: true), .. Server(replica, isPrimary: false),
    ]);

    private CibChange[] Server(string node, bool isPrimary) =>
    [
        new CibChange.RecordResult(
            node, "db", new AgentName("ha", null, "mariadb"),
            new HistoryEntry
            {
                Id = "db_last_0",
                Operation = isPrimary ? "promote" : "start",
                CallId = ++_call,
                Status = OperationStatus.Done,
                TransitionKey = $"0:{_call}:0:x",
            },
            null, 1),
        new CibChange.SetAttribute(node, "master-db", isPrimary ? "1000" : "100", false, ""),
        new CibChange.SetAttribute(node, "mariadb-primary-db", isPrimary ? "ready" : null, false, ""),
        new CibChange.SetAttribute(node, "mariadb-lag-db", isPrimary ? null : "0", false, ""),
        new CibChange.SetAttribute(node, "mariadb-request-db", null, false, ""),
    ];

    private void Apply(params CibChange[] changes) =>
        _node.Become(changes.Aggregate(_node.View.Cib, (cib, change) => CibChanges.Apply(cib, change).Cib));
}
