using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Daemon;
using Ha.Daemon.Metrics;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.InformationBase;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>What the status, the metrics and the file checks say about a database's servers.</summary>
public sealed class DatabaseStatusTests
{
    private const string Database = """
        cluster.name = t
        fencing.power { agent = fence_lab, targets = [n1, n2] }
        nodes { n1.id = 1, n2.id = 2 }
        resources.db.agent = "ha:mariadb"
        clones.db-clone { of = db, meta.promotable = true }

        """;

    private readonly PolicyWorld _world = new(0);

    public DatabaseStatusTests()
    {
        Assert.Equal("ok", _world.Do("cluster", Database + "nodes.n3.id = 3"));
        Array.ForEach(["join n1 n2 n3", "attribute n1 master-db 100", "settle"], command => _world.Do(command, ""));
    }

    [Fact]
    public void The_status_and_the_metrics_show_lag_marks_requests_and_a_pending_restart()
    {
        var cib = With(
            new CibChange.SetAttribute("n2", "mariadb-lag-db", "20", false, ""),
            new CibChange.SetAttribute("n2", "mariadb-restart-db", "upgraded", false, ""),
            new CibChange.SetAttribute("n3", "mariadb-request-db", "reclone", false, ""),
            new CibChange.SetAttribute("n3", "db-no-promote", "true", true, ""));
        var view = new ReplicaView("n1", cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);
        var plan = PolicyEngine.Plan(cib, _world.Now);
        var status = StatusView.Of(view, plan, _world.Now, null);
        var text = StatusText.Of(status);
        Assert.Matches(@"db on n2 +sync replica +20 s .*restart pending \(upgraded\)", text);
        Assert.Matches("db on n3 +replica +- +not replicating.*marked no-promote; reclone requested", text);

        var metrics = new MetricsSnapshot();
        ClusterSamples.AddTo(metrics, view, plan, status);
        var lag = Assert.Single(metrics.Of(ClusterMetrics.DatabaseLag.Name));
        Assert.Equal((20d, "n2"), (lag.Value, (string?)lag.Tags[1].Value));
        Assert.Equal([0d, 1d, 0d], metrics.Of(ClusterMetrics.DatabaseRestart.Name).Select(sample => sample.Value));
    }

    [Theory]
    [InlineData("ha:mariadb", "Promoted", null, "", "")]
    [InlineData("ha:mariadb", "Promoted", "-2", "", "")]
    [InlineData("ha:mariadb", "Promoted", "500", "n2", "n2")]
    [InlineData("ha:mariadb", "Started", null, "", "n2")]
    [InlineData("ocf:lab:db", "Promoted", "-INFINITY", "", "")]
    [InlineData("ocf:lab:db", "Promoted", "10", "n2", "n2")]
    public void A_primary_and_what_follows_it_can_fail_over_only_to_a_replica_that_can_be_promoted(
        string agent, string role, string? score, string ofDatabase, string ofFollower)
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", Database + $$"""
            resources.db.agent = "{{agent}}"
            resources.app.agent = "ocf:lab:app"
            constraints.location.home { rsc = app, node = n1, score = 50 }
            constraints.colocation.with { rsc = app, with-rsc = db-clone, with-rsc-role = {{role}}, score = INFINITY }
            """));
        Array.ForEach(["join n1 n2", "transient n1 master-db 1000", "settle"], command => world.Do(command, ""));
        Assert.Equal("ok", world.Apply(new CibChange.SetAttribute("n2", "master-db", score, false, "")));
        var view = new ReplicaView("n1", world.Cib, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);
        var status = StatusView.Of(view, PolicyEngine.Plan(world.Cib, world.Now), world.Now, null);
        string TargetsOf(string id) => string.Join(',', status.Resources.Single(one => one.Id == id).CanFailOverTo!);
        Assert.Equal((ofDatabase, ofFollower), (TargetsOf("db-clone"), TargetsOf("app")));
        Assert.Matches($"db-clone +{(ofDatabase.Length > 0 ? ofDatabase : "no node")}\n", StatusText.Of(status));
    }

    [Fact]
    public void A_server_that_is_about_to_start_or_is_starting_needs_attention()
    {
        string State()
        {
            var view = new ReplicaView("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);
            return StatusText.Of(StatusView.Of(view, PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now, null));
        }

        Assert.DoesNotContain("! db", State(), StringComparison.Ordinal);
        string[][] steps =
        [
            ["leave n3", "settle", "join n3"],
            ["settle", "attribute n3 standby true", "settle", "attribute n3 standby false", "begin"],
        ];
        foreach (var commands in steps)
        {
            Array.ForEach(commands, command => _world.Do(command, ""));
            Assert.True(State().Contains("! db", StringComparison.Ordinal), $"after {commands[0]}:\n{State()}");
        }
    }

    [Fact]
    public void An_outage_during_a_failover_names_the_operation_that_the_promotion_waits_for()
    {
        string[] commands =
        [
            "attribute n3 master-db 1000", "settle", "answer monitor db on n3 timeout", "monitor db on n3",
            "attribute n3 master-db -1", "begin",
        ];
        Array.ForEach(commands, command => _world.Do(command, ""));
        var view = new ReplicaView("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);
        var text = StatusText.Of(StatusView.Of(view, PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now, null));
        Assert.True(
            System.Text.RegularExpressions.Regex.IsMatch(text, @"db is down: .*promoted on n1 when the demote operation on n3"), text);
    }

    [Theory]
    [InlineData("wait", "", "writes block")]
    [InlineData("go-on", "", "")]
    [InlineData("go-on", "unready", "Nothing was restarted")]
    [InlineData("go-on", "note", "requires replicas without warnings")]
    [InlineData("go-on", "note unready fixable", "")]
    public void A_rolling_restart_of_a_pair_mentions_only_what_applies(string whenAlone, string words, string expected)
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", $"{Database}resources.db.params.when_alone = {whenAlone}"));
        string[] commands =
        [
            "join n1 n2", "transient n1 master-db 1000", "transient n2 master-db 300", "settle",
            "transient n1 mariadb-primary-db 0/0 ready", "transient n2 mariadb-lag-db 0",
            .. words.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => $"transient n2 mariadb-{word}-db 1"),
        ];
        Array.ForEach(commands, command => world.Do(command, ""));
        var cib = CibChanges.Apply(world.Cib, new CibChange.SetProperty("mariadb-record-db", "5 7 n1 1 2:0/0 n2", "")).Cib;
        var view = new ReplicaView("n1", cib, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);
        var input = new Ha.Health.HealthInput(view, PolicyEngine.Plan(cib, world.Now), world.Now, LocalFacts.None);

        var decision = Ha.Api.Procedures.DatabaseRestart.Kind.Start(input, new("db-restart", "db", "", ""));

        var text = decision.Procedure is null ? decision.Text : decision.Warning;
        Assert.True(expected.Length == 0 ? text.Length == 0 : text.Contains(expected, StringComparison.Ordinal), text);
    }

    [Fact]
    public void The_last_replica_is_not_patched_if_writes_wait_for_it()
    {
        Assert.Empty(DatabaseView.BlockedWithout(With(), "n2"));
        _world.Do("attribute n3 standby true", "");
        _world.Do("settle", "");
        Assert.StartsWith("writes to db", Ha.Api.Procedures.PatchRules.WhyNeeded(
            With(), "n2", false, _world.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_last_synchronous_replica_is_needed()
    {
        Assert.False(DatabaseView.Find(With(), "db")!.NeedsSynchronous("n2"));
        var database = DatabaseView.Find(With(new CibChange.SetAttribute("n3", "db-no-sync", "true", true, "")), "db")!;
        Assert.Equal(["n2"], ((string[])["n1", "n2", "n3"]).Where(database.NeedsSynchronous));
    }

    [Theory]
    [InlineData("max_lag = 1m", 0)]
    [InlineData("max_lag = 900s", 1)]
    [InlineData("silence_timeout = 500ms", 1)]
    [InlineData("rejoin = never", 1)]
    public void A_value_that_the_agent_would_refuse_is_an_error(string parameter, int errors)
    {
        var file = ClusterFileReader.Read(
            [("cluster.conf", System.Text.Encoding.UTF8.GetBytes($"{Database}resources.db.params.{parameter}"))], new NoHoconFiles(),
            new HoconEnvironment(new HashSet<string>(), _ => null), BuiltInAgents.Catalog.Validation);
        Assert.Equal(errors, file.Diagnostics.Count(item => item.Code == "HA2124"));
    }

    private Cib With(params CibChange[] changes) => changes
        .Prepend(new CibChange.SetProperty("mariadb-record-db", "5 7 n1 1 2:0/0 n2,n3", ""))
        .Aggregate(_world.Cib, (cib, change) => CibChanges.Apply(cib, change).Cib);
}
