using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.Mariadb.Settings;
using Ha.Postgres.Settings;
using Ha.Redis;
using Ha.Resources.Agents.Metadata;

namespace Ha.Tests.Database;

/// <summary>Which values a running server keeps after its parameters have changed.</summary>
public sealed class ParameterRuleTests
{
    private static readonly ParameterTiming s_timing = new(AfterStop: ["port"], AtStart: ["binary"], ["login"]);

    [Fact]
    public void No_parameter_makes_the_scheduler_restart_a_database()
    {
        (AgentMetadata Metadata, ParameterTiming Timing)[] agents =
        [
            (PostgresSettings.Metadata, PostgresSettings.Timing), (MariadbSettings.Metadata, MariadbSettings.Timing),
            (RedisSettings.Metadata, RedisSettings.Timing),
        ];
        foreach (var (metadata, timing) in agents)
        {
            Assert.Empty(ReloadSupport.RestartParametersOf(metadata)!.Value);
            Assert.Empty(timing.AfterStop.Concat(timing.AtStart).Concat(timing.AfterLogin)
                .Except(metadata.Parameters.Select(one => one.Name)));
        }
    }

    [Theory, InlineData(OcfExit.Degraded), InlineData(OcfExit.DegradedPromoted)]
    public void A_probe_that_finds_a_degraded_server_also_allows_a_reload(int code) => Assert.True(
        ReloadSupport.LeavesRunning(
            new() { Agent = RedisSettings.Metadata.Agent, ResourceId = "db", Action = "monitor", Node = "n1", Timeout = default },
            code));

    [Theory, InlineData("n1", "", "old"), InlineData("n2", "", "new"), InlineData("n2", "no such role", "old")]
    public void A_new_login_waits_for_its_trial_and_needs_no_restart(string node, string rejection, string expected)
    {
        var wanted = Values("login=new");
        var own = ParameterRules.Of(s_timing, [new("n1", "login", "new", "old", rejection)], node, wanted);
        Assert.Equal(expected, ParameterRules.InEffect(s_timing, own, wanted)["login"]);
        Assert.Equal("", ParameterRules.RestartReason(s_timing, own, "db"));
    }

    [Theory]
    [InlineData("port=2", "port=1", "only after 'ha stop db'")]
    [InlineData("port=2 port=3", "port=1", "only after 'ha stop db'")]
    [InlineData("port=2 port=1", "port=1", "")]
    [InlineData("port=1,lag=5", "lag=5,port=1", "")]
    [InlineData("port=1,binary=/b", "binary=/b,port=1", "the parameter binary was changed")]
    public void A_running_server_keeps_what_identifies_it(string changes, string expected, string reason)
    {
        var (wanted, own) = (Values("port=1"), new List<PendingParameter>());
        foreach (var next in changes.Split(' ').Select(Values))
        {
            own = PendingParameter.Parse(PendingParameter.TextOf(
                ParameterRules.AfterChange(s_timing, own, "n1", wanted, next, (one, other) => one == other)));
            wanted = next;
        }

        Assert.Equal(Values(expected), ParameterRules.InEffect(s_timing, own, wanted));
        Assert.Contains(reason, ParameterRules.RestartReason(s_timing, own, "db"), StringComparison.Ordinal);
        Assert.Equal(reason.Length == 0, own.Count == 0);
    }

    [Fact]
    public void A_node_that_missed_the_change_keeps_the_port_but_tries_the_binary_itself()
    {
        List<PendingParameter> all = [new("n1", "port", "2", "1"), new("n1", "binary", "/b", "/a", "it is missing")];
        var wanted = Values("port=2,binary=/b");
        ValueMap<string> InEffectOn(string node) =>
            ParameterRules.InEffect(s_timing, ParameterRules.Of(s_timing, all, node, wanted), wanted);
        Assert.Equal(Values("port=1,binary=/a"), InEffectOn("n1"));
        Assert.Equal(Values("port=1,binary=/b"), InEffectOn("n2"));
    }

    [Theory]
    [InlineData("n2", "", true, 0, true), InlineData("n3", "", true, 0, false), InlineData("n3", "n2", true, 0, true)]
    [InlineData("n3", "", true, 180, true), InlineData("n2", "", false, 600, false)]
    public void Inherited_replicas_restart_one_at_a_time(
        string self, string replica, bool isPrimaryUp, int waitedSeconds, bool expected)
    {
        ValueList<string> nodes = ["n1", "n2", "n3"];
        var cluster = new ClusterView("db", self, new SyncRecord(1, 9, "n1", [], 0, new(1, 5)), nodes, nodes)
        {
            IsPrimaryUp = isPrimaryUp, Replicas = [replica],
        };
        Assert.Equal(expected, ChangeRules.MayRestartInherited(cluster, TimeSpan.FromSeconds(waitedSeconds)));
    }

    private static ValueMap<string> Values(string text) => ValueMap<string>.Of(
        text.Split(',').Select(pair => new KeyValuePair<string, string>(pair.Split('=')[0], pair.Split('=')[1])));
}
