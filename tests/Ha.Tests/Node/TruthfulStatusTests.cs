using System.Text;
using Ha.Actors.Coordination;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Daemon.Alerts;
using Ha.Daemon.Events;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Metrics;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>Status, alerts and exit codes never report a better state than the real one.</summary>
public sealed class TruthfulStatusTests : IDisposable
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources { web { agent = "ocf:lab:web" } }
        constraints.location.there { rsc = web, node = n1, score = 50 }
        alerts.log { path = "ha:journal" }

        """;

    private static readonly FencingRecord s_failed = new()
    {
        Id = "f1", Target = "n1", Action = "reboot", State = FencingState.Failed, Error = "connection refused",
        CompletedAt = int.MaxValue,
    };

    private readonly PolicyWorld _world = new(0);
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-status-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", "60")]
    [InlineData("resources.web.op.monitor { interval = 5s }", "5")]
    [InlineData("resources.web.op.monitor { timeout = 40s }", "60")]
    [InlineData("resources.web.op.monitor { enabled = false }", "")]
    [InlineData("clones.c { of = web, meta.promotable = true }", "60 61")]
    [InlineData("templates.t { agent = \"ocf:lab:web\", op.monitor.interval = 7s }, resources.web.template = t", "")]
    public void Each_role_without_a_monitor_gets_one(string more, string intervals) =>
        Assert.Equal(intervals, IntervalsOf(DefaultMonitors.AddTo(Read(Base + more))));

    [Fact]
    public void A_founder_that_waits_for_its_peer_has_no_quorum()
    {
        var waiting = new EpochState.Inactive("waiting", true, TimeSpan.Zero) { HasVotes = true };
        var view = new ReplicaView("n1", Cib.Empty, waiting, 0, ["n1"])
        {
            EngineNodes = [new LinkNode(1, "n1", 1), new LinkNode(2, "n2", 1)],
        };
        var status = StatusView.Of(view, PolicyEngine.Plan(Cib.Empty, 0), 0);
        Assert.Equal((1, 2, false), (status.NodesOnline, status.NodesTotal, status.Quorate));
    }

    [Fact]
    public void A_default_monitor_has_the_suggested_interval_and_is_no_difference()
    {
        var stored = DefaultMonitors.AddTo(Read(Base), agent => new AgentMetadata
        {
            Agent = agent, Actions = [new AgentAction { Name = "monitor", Interval = TimeSpan.FromSeconds(10) }],
        });
        Assert.Equal("10", IntervalsOf(stored));
        Assert.Same(stored, DefaultMonitors.AddTo(stored));
        Assert.Empty(ConfigurationDiff.Of(stored, Read(Base)));
    }

    [Theory]
    [InlineData("", "stop 300s")]
    [InlineData("resources.web.agent = \"systemd:web\"", "start 100s, stop 100s")]
    [InlineData("resources.web.op.stop.timeout = 5s", "stop 5s")]
    [InlineData("op-defaults.timeout = 30s", "")]
    public void A_suggested_timeout_applies_only_if_it_is_longer_and_none_is_configured(string more, string timeouts)
    {
        var stored = DefaultMonitors.AddTo(Read(Base + more), agent => new AgentMetadata
        {
            Agent = agent,
            Actions = [new() { Name = "start", Timeout = TimeSpan.FromSeconds(10) }, new() { Name = "stop", Timeout = TimeSpan.FromMinutes(5) }],
        });
        Assert.Equal(timeouts, string.Join(", ", stored.Resources.OfType<Primitive>().First(one => one.Id == "web").Operations
            .Where(one => one.Name != "monitor").Select(one => $"{one.Name} {one.Attributes["timeout"]}")));
        Assert.Same(stored, DefaultMonitors.AddTo(stored));
        Assert.Empty(ConfigurationDiff.Of(stored, Read(Base + more)));
    }

    [Fact]
    public void A_default_monitor_is_added_without_restarting_the_resource()
    {
        Begin("resources.web.op.monitor.enabled = false");
        Assert.False(_world.IsWatched("web", "n1"));
        _world.Do("cluster", Base);
        Assert.Equal("monitor web n1", _world.Do("settle", ""));
    }

    [Fact]
    public void Failed_fencing_without_an_epoch_is_reported_first_and_the_service_is_down()
    {
        Begin();
        var view = Alone("n2", hasVotes: true) with { UnloggedFencing = [s_failed, s_failed with { Id = "f2" }] };
        var status = StatusOf(view);
        Assert.Equal(("DOWN", false), (status.State, status.Quorate));
        Assert.Equal("Fencing of n1 failed: connection refused", status.Attention[0].Text);
        Assert.Single(status.Attention, item => item.Text.Contains("failed", StringComparison.Ordinal));
        Assert.Equal("unknown", status.Resources[0].State);
        Assert.DoesNotContain("✔", StatusText.Of(status).Split("RESOURCES")[1], StringComparison.Ordinal);
        Assert.Equal(2, FenceView.History(view.Cib, HealthRules.FencingOf(view), "n1").Records.Count);
        var why = WhyView.Of(view, Plan(), "web", null, [])!;
        Assert.Contains("fencing of n1 failed", why.Answer, StringComparison.Ordinal);
        Assert.StartsWith("ha node confirm-off n1", Assert.Single(why.Next), StringComparison.Ordinal);
        Assert.Single(MetricsOf(view).Of(ClusterMetrics.FencingFailing.Name), sample => sample.Value == 1);
    }

    [Fact]
    public void A_fencing_failure_is_not_reported_after_its_target_has_rejoined()
    {
        Begin();
        var before = s_failed with { CompletedAt = _world.Cib.Status.Find("n1")!.ProcessSince - 1 };
        var status = StatusOf(Alone("n2", hasVotes: true) with { UnloggedFencing = [before] });
        Assert.DoesNotContain(status.Attention, item => item.Text.Contains("failed", StringComparison.Ordinal));
    }

    [Fact]
    public void A_resource_on_a_node_without_a_daemon_is_stale()
    {
        Begin();
        _world.Apply(new CibChange.StartEpoch(2, [new EpochMember("n2", "n2")], ["n1", "n2"], "n2", [], _world.Now));
        Assert.Equal((true, "n1"), (StatusOf(Active()).Resources[0].Stale, StatusOf(Active()).Resources[0].On[0]));
        Assert.False(StatusOf(Active()).Resources[0].Down);

        _world.Apply(new CibChange.StartEpoch(3, [new EpochMember("n2", "n2")], ["n2"], "n2", [], _world.Now));
        _world.Apply(new CibChange.StartEpoch(4, [new EpochMember("n2", "n2")], ["n1", "n2"], "n2", [], _world.Now));
        Assert.True(StatusOf(Active()).Resources[0].Down);
        Assert.StartsWith("DOWN - Not available: web. ", StatusText.OneLine(StatusOf(Active())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_no_fence_device_covers_degrades_the_cluster()
    {
        Begin("fencing.power.targets = [n2]");
        var status = StatusOf(Active());
        Assert.Equal("DEGRADED", status.State);
        Assert.StartsWith("No fence device covers n1.", Assert.Single(status.Attention).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreachable_node_shows_since_when_it_is_unreachable()
    {
        Begin();
        var local = new LocalFacts { LostAt = ValueMap<long>.Empty.SetItem("n1", 66_652) };
        Assert.Equal("unreachable from n2", StatusOf(Alone("n2")).Nodes.Single(node => node.Name == "n1").Note);
        Assert.Equal(
            "unreachable from n2 since 1970-01-01 18:30:52 UTC",
            StatusOf(Alone("n2"), local).Nodes.Single(node => node.Name == "n1").Note);
    }

    [Fact]
    public void A_resource_on_an_unclean_node_is_down()
    {
        Begin();
        _world.Do("die n1", "");
        var status = StatusOf(Active());
        Assert.Equal(("DOWN", "unknown"), (status.State, status.Resources[0].State));
    }

    [Fact]
    public void A_resource_that_the_node_stopped_without_quorum_is_stopped()
    {
        Begin();
        var status = StatusOf(Alone("n1"), new LocalFacts { WasActive = true, Results = [Result("stop", 5)] });
        Assert.Equal(("DOWN", "stopped"), (status.State, status.Resources[0].State));
        Assert.Empty(status.Resources[0].On);
    }

    [Fact]
    public void A_failure_that_cannot_be_committed_is_shown_even_in_an_epoch()
    {
        Begin();
        var failed = Result("monitor", _world.Now + 100);
        failed = failed with { Failure = new OperationFailure(IsFatal: false) };
        Assert.True(HealthRules.IsUncommittedFailure(_world.Cib, failed));
        Assert.False(
            HealthRules.IsUncommittedFailure(_world.Cib, failed with { Entry = failed.Entry with { LastChange = 0 } }));
        var (view, local) = (Active() with { Self = "n1" }, new LocalFacts { WasActive = true, Results = [failed] });
        var status = StatusOf(view, local);
        Assert.Equal(("DOWN", "failed"), (status.State, status.Resources[0].State));
        var web = HealthRules.WithLocalResults(view, Plan().Resources.First(one => one.Id == "web"), local);
        Assert.StartsWith("web has failed on n1", WhyView.OfResource(view, web, null, []).Answer, StringComparison.Ordinal);
    }

    [Fact]
    public void A_resource_that_fails_in_maintenance_mode_is_down()
    {
        Begin();
        _world.Do("property maintenance-mode true", "");
        _world.Do("settle", "");
        Assert.Equal("DEGRADED", StatusOf(Active()).State);
        var late = Result("monitor", _world.Now + 100);
        var cib = CibChanges.Apply(_world.Cib, late with
        {
            Entry = late.Entry with { Interval = TimeSpan.FromSeconds(60), ExitCode = OcfExit.NotRunning },
            Failure = new OperationFailure(IsFatal: false),
            IsLate = true,
        }).Cib;
        var status = StatusView.Of(Active() with { Cib = cib }, PolicyEngine.Plan(cib, late.At), late.At);
        Assert.Equal(("DOWN", "failed"), (status.State, status.Resources[0].State));
    }

    [Fact]
    public void A_node_without_the_votes_is_not_quorate_even_if_the_engine_is()
    {
        Begin();
        var status = StatusOf(Alone("n1"));
        Assert.Equal(("UNKNOWN", false, "unknown"), (status.State, status.Quorate, status.Resources[0].State));
    }

    [Theory]
    [InlineData(PeerProblemKind.LinkDown)]
    [InlineData(PeerProblemKind.LogUnwritable)]
    public void A_peer_problem_degrades_the_cluster_and_has_an_alert_and_a_metric(PeerProblemKind kind)
    {
        Begin();
        Assert.Equal("HEALTHY", StatusOf(Active()).State);
        var problem = new PeerProblem("n1", kind, "The reason.");
        var view = Active() with { PeerProblems = [problem] };
        Assert.Equal(("DEGRADED", "The reason."), (StatusOf(view).State, StatusOf(view).Attention[0].Text));
        Assert.NotEqual(StatusView.TokenOf(Active()), StatusView.TokenOf(view));
        Assert.Single(MetricsOf(view).Of(ClusterMetrics.PeerProblem.Name));
        Assert.Equal("The reason.", AlertText.Of(OutageEvents.Of(new LocalEvent.PeerProblemChanged(problem, false), view).Alert!));
    }

    [Theory]
    [InlineData("", "web")]
    [InlineData("resources.web.meta.target-role = Started, groups.g.members = [web]", "g")]
    public void A_restart_request_stops_the_resource_and_is_then_removed(string more, string name)
    {
        Begin(more);
        _world.Do($"meta {name} {RestartRequests.Attribute} true", "");
        Assert.Empty(RestartRules.Completed(Plan(), _world.Cib, 0));
        Assert.Equal("stop web n1", _world.Do("settle", ""));
        Assert.Equal("DEGRADED", StatusOf(Active()).State);
        Assert.Equal([new CibChange.SetMeta(name, RestartRequests.Attribute, null, "")], RestartRules.Completed(Plan(), _world.Cib, 0));
        _world.Do($"meta {name} {RestartRequests.Attribute} -", "");
        Assert.StartsWith("start web n1", _world.Do("settle", ""), StringComparison.Ordinal);
    }

    [Fact]
    public void A_restart_is_previewed_and_carried_out_on_the_same_node()
    {
        const string Sticky = "rsc-defaults.resource-stickiness = 100\n";
        Begin(Sticky);
        _world.Do("cluster", $"{Base}{Sticky}constraints.location.there.node = n2");
        var request = new CibChange.SetMeta("web", RestartRequests.Attribute, "true", "");
        Assert.Equal(["stop web on n1", "start web on n1"], PreviewView.Of(_world.Cib, request, _world.Now).Reply.Actions);
        _world.Apply(request);
        Assert.Equal("stop web n1", _world.Do("settle", ""));
        RestartRules.Completed(Plan(), _world.Cib, _world.Now).ToList().ForEach(change => _world.Apply(change));
        Assert.StartsWith("start web n1", _world.Do("settle", ""), StringComparison.Ordinal);
    }

    [Fact]
    public void Waiting_fails_and_names_a_resource_that_cannot_start()
    {
        Begin();
        var (before, file) = (_world.Cib, Base + "resources.db.agent = \"ocf:lab:db\"");
        var change = new CibChange.SetConfiguration(Read(file), file, null, "");
        Assert.Empty(OutcomeView.Failures(change, before, before, _world.Now));
        _world.Do("answer start db on n1 rc 1", "");
        _world.Do("answer start db on n2 rc 1", "");
        _world.Do("cluster", file);
        _world.Do("settle", "");
        Assert.Equal("db", Assert.Single(OutcomeView.Failures(change, before, _world.Cib, _world.Now)).Resource);
        Assert.Empty(OutcomeView.Failures(
            new CibChange.SetMeta("web", "target-role", "Started", ""), before, _world.Cib, _world.Now));
    }

    [Fact]
    public void Waiting_for_a_drain_fails_if_a_resource_does_not_start_elsewhere()
    {
        Begin();
        var (before, drain) = (_world.Cib, new CibChange.SetAttribute("n1", "standby", "on", IsPermanent: true, ""));
        _world.Do("answer start web on n2 rc 1", "");
        _world.Do("attribute n1 standby on", "");
        _world.Do("settle", "");
        Assert.Equal("web", Assert.Single(OutcomeView.Failures(drain, before, _world.Cib, _world.Now)).Resource);
    }

    [Fact]
    public void An_ignored_monitor_failure_is_reported_until_the_monitor_succeeds()
    {
        _world.Do("cluster", Base + "resources.web.op.monitor { interval = 5s, on-fail = ignore }");
        IEnumerable<(string, string)> After(params string[] commands)
        {
            Array.ForEach(commands, command => _world.Do(command, ""));
            return HealthRules.IgnoredFailures(_world.Cib, PolicyEngine.Plan(_world.Cib, _world.Now));
        }

        Assert.Empty(After("join n1 n2", "settle"));
        Assert.Equal([("web", "n1")], After("pass 5", "answer monitor web on n1 rc 7", "monitor web on n1", "settle"));
        Assert.Empty(After("pass 5", "answer monitor web on n1 ok", "monitor web on n1", "settle"));
    }

    [Fact]
    public void A_probe_after_a_daemon_restart_sends_no_alert_and_keeps_the_start_time()
    {
        Begin();
        var probe = Result("monitor", 900);
        Assert.Empty(AlertChecks.Of(probe, Status.Empty, Status.Empty));
        var times = new StateTimes(_folder, Assert.Fail);
        times.OnCommitted(Cib.Empty, Active(), [new CommittedChange(1, 1, "", "", Result("start", 100), "")]);
        times.Save(_world.Cib.Configuration);
        times = new StateTimes(_folder, Assert.Fail);
        times.OnCommitted(Cib.Empty, Active(), [new CommittedChange(1, 2, "", "", probe, "")]);
        Assert.Equal(100, times.ChangedAt("web", "n1"));
    }

    [Fact]
    public void A_new_daemon_restores_the_attributes_that_agents_set_once()
    {
        Begin();
        static ValueList<CommittedChange> Committed(params CibChange[] changes) =>
            changes.Select(change => new CommittedChange(1, 1, "", "", change, "")).ToValueList();
        CibChange[] set =
        [
            new CibChange.SetAttribute("n1", "ready", "1", false, CibChange.AgentReason),
            new CibChange.SetAttribute("n1", "shutdown", "1", false, ""),
        ];
        var report = Committed(new CibChange.ReportNode("n1", "new.0", [], 0, 0));
        Array.ForEach(set, change => _world.Apply(change));
        var afterBoot = new InheritedAttributes(_folder, "new", Assert.Fail);
        Assert.Empty(afterBoot.OnCommitted(_world.Cib, "n1", Committed(set).AddRange(report)));

        var afterRestart = new InheritedAttributes(_folder, "new", Assert.Fail);
        Assert.Equal([set[0]], afterRestart.OnCommitted(_world.Cib, "n1", report));
        Assert.Empty(afterRestart.OnCommitted(_world.Cib, "n1", report));

        var afterLocalStops = Committed(new CibChange.ReportNode("n1", "new.7", [], 0, 0));
        Assert.Equal([set[0]], afterRestart.OnCommitted(_world.Cib, "n1", afterLocalStops));
    }

    [Fact]
    public void Local_events_are_alerted_once_survive_a_restart_and_reach_every_history()
    {
        Begin();
        var (view, sent, log) = (Alone("n2"), new Recipient(), new List<CibChange>());
        LocalEventLog Open() => new(_folder, () => view, sent, change =>
        {
            log.Add(change);
            return Task.FromResult<ChangeOutcome>(new ChangeOutcome.Ok(1, 1));
        }, TimeProvider.System, _ => { });
        using (var first = Open())
        {
            first.Add(new LocalEvent.QuorumLost("Start ha on n1."));
            first.Add(new LocalEvent.FencingEnded(s_failed));
            Eventually.True(() => first.Counts is [{ Delivered: 2, Waiting: 0 }]);
            Assert.True(first.Facts.HasLostQuorum);
        }

        using var second = Open();
        Assert.Equal(["member", "fence"], second.After(0).Select(item => item.Kind));
        view = Active();
        second.OnStateChanged();
        Eventually.True(() => second.After(0).Count == 0);
        var other = new EventLog();
        other.Add(
            log.Concat(log).Select((change, index) => new CommittedChange(1, index + 1, "", "n2", change, "")).ToValueList(),
            DateTimeOffset.UnixEpoch);
        Assert.Equal(
            ["n2 lost quorum. Start ha on n1.", "fencing of n1 failed: connection refused (reported by n2)", "n2 has quorum again"],
            other.After(0).Select(item => item.Text));
        Eventually.True(() => second.Counts is [{ Delivered: 1, Waiting: 0 }]);
        Assert.Equal(3, sent.Ids.Distinct().Count());
        Assert.Equal(3, sent.Ids.Count);
    }

    [Fact]
    public async Task Any_exception_of_a_delivery_is_a_retryable_failure() => Assert.Equal(
        new DeliveryResult("InvalidOperationException: broken", IsFinal: false),
        await AlertReceivers.Guarded(() => throw new InvalidOperationException("broken"), CancellationToken.None));

    [Fact]
    public void A_lost_node_is_alerted_while_the_membership_still_lists_it() =>
        Assert.NotNull(OutageEvents.Of(new LocalEvent.NodeLost("n1"), Active()).Alert);

    [Fact]
    public void A_built_in_alert_needs_no_program() => Assert.Empty(AgentInspection.MissingAlerts(Read(Base), "n1"));

    [Fact]
    public void An_alert_has_the_configured_node_id_and_a_valid_message_id()
    {
        Begin();
        var cib = _world.Cib with { Status = new Status { Nodes = [new NodeState { Name = "n2", Id = "n2" }] } };
        var entry = new AlertEntry(5, AlertChecks.OfNode("n2", "lost"), DateTimeOffset.UnixEpoch, 7);
        var notification = AlertNotification.Of(new Alert { Id = "ops:eu", Path = Alert.Mail }, "", entry, cib);
        Assert.Equal("2", notification.Variables["CRM_alert_nodeid"]);
        Assert.Equal("5.7.ops%3Aeu@ha", MailReceiver.MessageIdOf(notification.Id));
    }

    private static Configuration Read(string text) =>
        ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]).Configuration!;

    private static string IntervalsOf(Configuration configuration) => string.Join(' ', configuration.Resources
        .SelectMany(ResourceTree.PrimitivesOutsideBundles).Where(primitive => !primitive.IsFencingDevice)
        .SelectMany(primitive => primitive.Operations)
        .Select(operation => operation.Interval.TotalSeconds).Where(seconds => seconds > 0));

    private static CibChange.RecordResult Result(string operation, long at) => new(
        "n1", "web", new AgentName("ocf", "lab", "web"),
        new HistoryEntry { Id = "", Operation = operation, TransitionKey = "1:1:7:T1", LastChange = at }, null, at);

    private void Begin(string more = "")
    {
        Assert.Equal("ok", _world.Do("cluster", Base + more));
        _world.Do("join n1 n2", "");
        _world.Do("settle", "");
    }

    private Plan Plan() => PolicyEngine.Plan(_world.Cib, _world.Now);

    private ReplicaView Active() => new("n2", _world.Cib, new EpochState.Active(1, ["n1", "n2"], "n2"), 9, ["n1", "n2"]);

    private ReplicaView Alone(string self, bool hasVotes = false) => new(
        self, _world.Cib, new EpochState.Inactive("No quorum.", true, TimeSpan.Zero) { HasVotes = hasVotes }, 9, [self]);

    private StatusReply StatusOf(ReplicaView view, LocalFacts? local = null) =>
        StatusView.Of(view, Plan(), _world.Now, local);

    private MetricsSnapshot MetricsOf(ReplicaView view)
    {
        var snapshot = new MetricsSnapshot();
        ClusterSamples.AddTo(snapshot, view, Plan(), StatusOf(view));
        return snapshot;
    }

    private sealed class Recipient : IAlertReceiver
    {
        public List<string> Ids { get; } = [];

        public Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel)
        {
            Ids.Add(notification.Id);
            return Task.FromResult(DeliveryResult.Delivered);
        }
    }
}
