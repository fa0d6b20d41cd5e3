using Ha.Actors.Execution;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Daemon.Events;
using Ha.Daemon.Hosting;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>During an outage, <c>ha status</c> and <c>ha why</c> agree, and their advice works.</summary>
public sealed class OutageAdviceTests
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources { web { agent = "ocf:lab:web" }, db { agent = "ha:redis" } }
        clones.db-clone { of = db, meta.promotable = true }
        constraints.location.there { rsc = web, node = n1, score = 50 }

        """;

    private readonly PolicyWorld _world = new(0);
    private readonly EventLog _events = new();

    public OutageAdviceTests()
    {
        Assert.Equal("ok", _world.Do("cluster", Base));
        Do("join n1 n2 n3", "settle");
    }

    [Theory]
    [InlineData("n2")]
    [InlineData("web")]
    public void A_minority_is_advised_to_check_the_other_nodes_and_not_to_confirm_them_off(string name)
    {
        var failed = new FencingRecord { Id = "f", Target = "n2", Action = "reboot", State = FencingState.Failed };
        var view = Alone() with { UnloggedFencing = [failed] };
        Assert.StartsWith("ha status     run this on n2 and n3,", Assert.Single(Why(view, name).Next), StringComparison.Ordinal);
        Assert.DoesNotContain("confirm-off", StatusText.Of(Status(view)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_that_is_known_to_run_must_not_be_confirmed_off()
    {
        var view = Alone() with
        {
            PeerProblems = [new("n2", PeerProblemKind.PortClosed, "Open the port."), new("n3", PeerProblemKind.KeyMismatch, "Copy the key.")],
        };
        Assert.Contains("Do not confirm n2 or n3 as powered off", StatusText.Of(Status(view)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_cleanup_of_all_resources_repeats_the_probes_that_found_nothing_installed()
    {
        Do("answer monitor late on n2 rc 5");
        Assert.Equal("ok", _world.Do("cluster", Base + "resources.late.agent = \"ocf:lab:other\""));
        Do("settle");
        Assert.Equal([new CibChange.Cleanup("late", "n2", "")], CleanupTarget.OfNotInstalled(_world.Cib, null));
        Assert.Empty(CleanupTarget.OfNotInstalled(_world.Cib, "n1"));
    }

    [Fact]
    public void A_new_resource_with_invalid_parameters_is_blocked_and_can_be_removed_without_fencing()
    {
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            Do($"answer monitor typo on {node} rc 6", $"answer stop typo on {node} rc 6");
        }

        Assert.Equal("ok", _world.Do("cluster", Base + "resources.typo.agent = \"ocf:lab:other\""));
        Do("settle");
        Assert.Contains("rejects the resource's parameters", Why(Active(), "typo").Answer, StringComparison.Ordinal);
        Assert.Equal("ok", _world.Do("cluster", Base));
        Do("settle");
        Assert.Equal((null, null), CleanupTarget.Of(_world.Cib, "typo", null));
        Assert.NotNull(CleanupTarget.Of(_world.Cib, "never", null).Error);
        _world.Apply(new CibChange.Cleanup(null, null, ""));
        Do("settle");
        Assert.Empty(_world.Cib.Status.Fencing);
        Assert.Empty(FailCounts.Of(_world.Cib));
        Assert.Equal("started", Web().State);
    }

    [Fact]
    public void A_broken_link_between_two_other_nodes_is_in_the_status()
    {
        _world.Apply(new CibChange.SetAttribute("n2", AttributeKeys.LinkDown.Name, "n1 n3", IsPermanent: false, ""));
        _world.Apply(new CibChange.SetAttribute("n3", AttributeKeys.LinkDown.Name, "n2", IsPermanent: false, ""));
        var status = Status(Active());
        Assert.Contains("between n2 and n3 is down", Assert.Single(status.Attention, one => one.Text.Contains("link", StringComparison.Ordinal)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_status_names_a_full_disk_before_a_write_fails()
    {
        _world.Apply(new CibChange.SetAttribute("n2", AttributeKeys.DiskFull.Name, "/var/lib/ha", IsPermanent: false, ""));
        Assert.Contains("! The file system that contains /var/lib/ha on n2 is full.", StatusText.Of(Status(Active())), StringComparison.Ordinal);
        Assert.False(DiskReport.IsFull(20 << 20, isReported: false));
        Assert.True(DiskReport.IsFull(20 << 20, isReported: true));
    }

    [Theory]
    [InlineData(130, FencingState.Succeeded, "back online after it was fenced 2 min ago; see 'ha fence history'")]
    [InlineData(130, FencingState.Failed, "")]
    [InlineData(4000, FencingState.Succeeded, "")]
    public void A_node_that_has_returned_shows_its_recent_fencing(int age, FencingState state, string note)
    {
        var record = new FencingRecord { Id = "f", Target = "n2", Action = "reboot", State = state, CompletedAt = _world.Now - age };
        var cib = _world.Cib with { Status = _world.Cib.Status with { Fencing = [record] } };
        Assert.Equal(note, Status(Active() with { Cib = cib }).Nodes.Single(node => node.Name == "n2").Note);
    }

    [Theory]
    [InlineData("property maintenance-mode true")]
    [InlineData("meta web maintenance true")]
    [InlineData("attribute n1 maintenance true")]
    public void A_resource_in_maintenance_mode_keeps_its_state_but_is_stale(string command)
    {
        Assert.False(Web().Stale);
        Do(command, "settle");
        Assert.Equal(("started", true), (Web().State, Web().Stale));
        Assert.Contains("? web", StatusText.Of(Status(Active())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_that_does_not_start_can_be_re_cloned_and_one_without_a_score_is_no_target()
    {
        Do("attribute n1 master-db 100", "answer start db on n3 rc 1", "answer monitor db on n3 rc 7", "monitor db on n3", "settle");
        CibChange[] promotion =
        [
            new CibChange.SetProperty("redis-record-db", "1 9 n1 1 1:0/0 n1,n2", ""),
            new CibChange.SetAttribute("n1", "redis-primary-db", "1", false, ""),
        ];
        var database = DatabaseView.Find(promotion.Aggregate(_world.Cib, (cib, one) => CibChanges.Apply(cib, one).Cib), "db")!;

        Assert.True(database.HasFailedOn("n3", "start"));
        Assert.Contains(
            "the database server on n2 is not ready to be promoted",
            FeasibilityView.WhyUnachievable(database.Cib, new CibChange.RequestMove("db-clone", "n2", "", _world.Now), _world.Now),
            StringComparison.Ordinal);
        var lagging = ((CibChange[])
        [
            new CibChange.SetAttribute("n2", "master-db", "400", false, ""),
            new CibChange.SetAttribute("n2", "redis-lag-db", "30", false, ""),
        ]).Aggregate(database.Cib, (cib, one) => CibChanges.Apply(cib, one).Cib);
        Assert.Contains(
            "the replica on n2 is 30 s behind",
            FeasibilityView.WhyUnachievable(lagging, new CibChange.RequestMove("db-clone", null, "", _world.Now), _world.Now),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "Draining n1 needs a switchover of db, but the replica on n2 is 30 s behind",
            FeasibilityView.WhyUnachievable(lagging, new CibChange.SetAttribute("n1", "standby", "on", true, ""), _world.Now),
            StringComparison.Ordinal);
        var rejected = CibChanges.Apply(lagging, new CibChange.SetAttribute("n1", "redis-rejected-by-db", "n2", false, "")).Cib;
        Assert.Contains(
            "n2 rejects replication connections from n1",
            FeasibilityView.WhyUnachievable(rejected, new CibChange.RequestMove("db-clone", null, "", _world.Now), _world.Now),
            StringComparison.Ordinal);
        Assert.Null(DatabaseReclone.Obstacle(database, "n3"));
    }

    [Fact]
    public void A_node_with_only_unmanaged_resources_records_its_shutdown_before_it_exits()
    {
        Do("meta web maintenance true", "meta db-clone maintenance true", "settle");
        LeaveStep Next(Cib cib) => LeaveMachine.Next(
            new LeaveRequest(KeepsResources: false, TimeSpan.FromMinutes(2), TimeSpan.Zero),
            new LeaveInputs(Active() with { Self = "n1", Cib = cib }, null, false, default, default, _world.Now));

        Assert.IsType<LeaveStep.RequestShutdown>(Next(_world.Cib));
        var shutdown = new CibChange.SetAttribute("n1", LeaveMachine.Attribute, "1", false, "");
        Assert.IsType<LeaveStep.End>(Next(CibChanges.Apply(_world.Cib, shutdown).Cib));
    }

    [Fact]
    public void A_shutdown_leaves_running_what_a_paused_resource_depends_on()
    {
        Assert.Equal("ok", _world.Do("cluster", Base + """
            resources { ip { agent = "ocf:lab:ip" }, fs { agent = "ocf:lab:fs" } }
            groups.g.members = [fs, ip, web]
            """));
        Do("settle", "meta web maintenance true", "settle");
        _world.Apply(new CibChange.SetAttribute("n1", LeaveMachine.Attribute, "1", false, ""));
        Do("settle");
        LeaveStep Next() => LeaveMachine.Next(
            new LeaveRequest(KeepsResources: false, TimeSpan.FromMinutes(2), TimeSpan.Zero),
            new LeaveInputs(Active(), null, false, default, default, _world.Now));

        Assert.IsType<LeaveStep.EnterMaintenance>(Next());
        _world.Apply(new CibChange.SetAttribute("n1", "maintenance", "true", false, ""));
        Assert.True(Assert.IsType<LeaveStep.End>(Next()).IsClean);

        LoseN1(["n1", "n2", "n3"]);
        Assert.DoesNotContain(
            PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions,
            action => action.Kind == ActionKind.Fence || (action.Task == "start" && action.ResourceId is "fs" or "ip"));
        Assert.Contains(Status(Active()).Attention, item => item.Text.Contains("unmanaged until ha is started", StringComparison.Ordinal));
        _world.Apply(new CibChange.SetMeta("web", "maintenance", null, ""));
        Assert.True(IsFencingPlanned());
    }

    [Fact]
    public void A_node_in_maintenance_mode_records_its_shutdown_and_is_not_fenced()
    {
        _world.Apply(new CibChange.SetAttribute("n1", "maintenance", "true", IsPermanent: true, ""));
        Do("settle");
        Assert.IsType<LeaveStep.RequestShutdown>(LeaveMachine.Next(
            new LeaveRequest(KeepsResources: false, TimeSpan.FromMinutes(2), TimeSpan.Zero),
            new LeaveInputs(Active(), null, false, default, default, _world.Now)));

        _world.Apply(new CibChange.SetAttribute("n1", LeaveMachine.Attribute, "1", false, ""));
        LoseN1(["n1", "n2", "n3"]);
        Assert.False(IsFencingPlanned());
        LoseN1(["n2", "n3"]);
        Assert.Equal("DOWN", Status(Active()).State);
    }

    [Fact]
    public void A_failure_on_all_other_nodes_degrades_the_cluster_and_fails_a_drain()
    {
        _world.Apply(new CibChange.SetAttribute("n2", "fail-count-web#start_0", "INFINITY", false, ""));
        _world.Apply(new CibChange.SetAttribute("n3", "fail-count-web#start_0", "INFINITY", false, ""));
        Assert.Contains(Status(Active()).Attention, item => item.Text.StartsWith("web cannot fail over", StringComparison.Ordinal));

        var (before, drain) = (_world.Cib, new CibChange.SetAttribute("n1", "standby", "on", true, ""));
        Assert.Equal(["web"], PreviewView.StoppedByDrain(before, drain, _world.Now));
        _world.Apply(drain);
        Do("settle");
        Assert.Equal("web", Assert.Single(OutcomeView.Failures(drain, before, _world.Cib, _world.Now)).Resource);
    }

    [Fact]
    public void A_daemon_restart_waits_for_the_fencing_that_the_daemon_executes()
    {
        _world.Apply(new CibChange.RequestFencing(new FencingRecord
        {
            Id = "f1", Target = "n2", Action = "reboot", Executor = "n1", Origin = "root", Reason = "", RequestedAt = _world.Now,
        }));
        LeaveStep After(int seconds) => LeaveMachine.Next(
            new LeaveRequest(KeepsResources: true, TimeSpan.FromMinutes(2), TimeSpan.Zero),
            new LeaveInputs(Active(), null, false, default, TimeSpan.FromSeconds(seconds), _world.Now + seconds)
            {
                HasAnnounced = seconds > 0,
            });

        Assert.IsType<LeaveStep.AnnounceRestart>(After(0));
        Assert.IsType<LeaveStep.Wait>(After(20));
        Assert.IsType<LeaveStep.End>(After(120));
        _world.Apply(new CibChange.RecordFencing("f1", FencingState.Succeeded, "power", "", _world.Now));
        Assert.IsType<LeaveStep.End>(After(20));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("true", false)]
    public void The_preview_of_a_resume_mentions_the_probes(string? value, bool isMentioned)
    {
        Do("property maintenance-mode true", "settle");
        var preview = PreviewView.Of(_world.Cib, new CibChange.SetProperty("maintenance-mode", value, ""), _world.Now);
        Assert.Equal(isMentioned, preview.Reply.Summary.Contains("the cluster probes the resources", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("leave", "it shut down cleanly at 1970-01-01 00:01:40 UTC")]
    [InlineData("fence", "it was fenced at 1970-01-01 00:01:40 UTC")]
    [InlineData("confirm", "it was manually confirmed as powered off at 1970-01-01 00:01:40 UTC")]
    [InlineData("", "it was shut down or fenced")]
    public void An_offline_node_has_a_cause_a_time_and_a_next_step(string how, string reason)
    {
        Do("leave n3", "settle");
        var request = new FencingRecord { Id = "f", Target = "n3", Action = "reboot", RequestedAt = 100 };
        Record(how switch
        {
            "leave" => [new CibChange.ConfirmOff("n3", "ana", "", 100), new CibChange.LeaveNode("n3", 100)],
            "fence" => [new CibChange.RequestFencing(request), new CibChange.RecordFencing("f", FencingState.Succeeded, "power", "", 100)],
            "confirm" => [new CibChange.ConfirmOff("n3", "ana", "", 100)],
            _ => [new CibChange.LeaveNode("n2", 100)],
        });
        var view = Active() with { LinkMembers = ["n1", "n2"] };
        var item = Assert.Single(Status(view).Attention, one => one.Text == $"n3 is offline: {reason}");
        Assert.Contains("systemctl start ha", item.Next, StringComparison.Ordinal);
        Assert.Equal($"n3 is offline because {reason}.", Why(view, "n3").Answer);
        Assert.StartsWith("systemctl start ha", Assert.Single(Why(view, "n3").Next), StringComparison.Ordinal);
    }

    [Fact]
    public void Status_and_why_agree_about_a_host_without_a_daemon()
    {
        var view = Alone() with { Hosts = ["n1", "n2"] };
        var node = Status(view).Nodes.Single(one => one.Name == "n2");
        Assert.Equal(NodeExplanations.DaemonDown, node.Note);
        Assert.Equal($"n2 is {node.State} (state unknown) because {node.Note}.", Why(view, "n2").Answer);
    }

    [Fact]
    public void A_node_that_cannot_write_its_log_is_not_described_as_joining()
    {
        var view = WithPending(Active(), "n3") with
        {
            PeerProblems = [new PeerProblem("n3", PeerProblemKind.LogUnwritable, "Check the disk.")],
        };
        Assert.Equal("n3 is pending because it cannot write the cluster state (CIB) to disk.", Why(view, "n3").Answer);
        Assert.DoesNotContain("not joined", StatusText.Of(Status(view)), StringComparison.Ordinal);
    }

    [Fact]
    public void Status_agrees_with_the_event_that_quorum_was_lost()
    {
        var (view, local) = (Alone(hasVotes: true), new LocalFacts { WasActive = true });
        Assert.True(HealthRules.IsQuorate(view, local));
        Assert.False(HealthRules.IsQuorate(view, local with { HasLostQuorum = true }));
    }

    [Fact]
    public void The_preview_of_manual_fencing_shows_its_action_and_a_loss_of_quorum()
    {
        var fence = new CibChange.RequestFencing(new FencingRecord { Id = "f", Target = "n3", Action = "off" });
        Assert.Null(PreviewView.QuorumLoss(_world.Cib, fence));
        Do("leave n2", "settle");
        var preview = PreviewView.Of(_world.Cib, fence, _world.Now).Reply;
        Assert.StartsWith("Without n3, the remaining nodes lose quorum.", preview.Summary, StringComparison.Ordinal);
        Assert.Contains(preview.Actions, line => line.StartsWith("fence n3 (off)", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("on", "DOWN", "ha cluster stop --cancel")]
    [InlineData("true", "DEGRADED", "Remove stop-all-resources from cluster.conf, and run 'ha apply'.")]
    public void A_cluster_that_stops_all_resources_is_not_healthy(string value, string state, string advice)
    {
        Do($"property stop-all-resources {value}", "settle");
        Assert.Equal(state, Status(Active()).State);
        Assert.Contains(Status(Active()).Attention, item => item.Next == advice);
    }

    [Theory]
    [InlineData("n3", "connection refused", true)]
    [InlineData("n3", FencingRecord.JoinedAgain, false)]
    [InlineData("removed", "connection refused", false)]
    public void Status_reports_only_failed_fencing_of_a_member(string target, string error, bool isReported)
    {
        Do("leave n3", "settle", "pass 5");
        _world.Apply(new CibChange.RequestFencing(new FencingRecord { Id = "f", Target = target, Action = "off" }));
        _world.Apply(new CibChange.RecordFencing("f", FencingState.Failed, "power", error, _world.Now));
        Assert.Equal(isReported, Status(Active()).Attention.Any(item => item.Text.StartsWith("Fencing of", StringComparison.Ordinal)));
        Assert.DoesNotContain("Power off", StatusText.Of(Status(Active())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_paused_dependent_fails_a_restart_and_degrades_a_stop()
    {
        Assert.Equal("ok", _world.Do("cluster", Base + """
            resources.ip.agent = "ocf:lab:ip"
            groups.g.members = [ip, web]
            """));
        Do("settle", "meta web maintenance true", "settle");
        var restart = new CibChange.SetMeta("ip", RestartRequests.Attribute, "true", "");
        var failure = Assert.Single(OutcomeView.Failures(restart, _world.Cib, _world.Cib, _world.Now));
        Assert.StartsWith("ip was not restarted (", failure.Text, StringComparison.Ordinal);

        Do("meta g target-role Stopped", "settle");
        Assert.Contains(Status(Active()).Attention, item => item.Text.StartsWith("ip should be stopped", StringComparison.Ordinal));
    }

    [Fact]
    public void A_fence_agent_that_outlasts_its_request_shows_in_the_status_and_the_history()
    {
        var request = new FencingRecord { Id = "f 1", Target = "n3", Action = "reboot", Executor = "n1" };
        _world.Apply(new CibChange.RequestFencing(request));
        _world.Apply(new CibChange.RecordFencing(request.Id, FencingState.Failed, "", FencingRecord.JoinedAgain, _world.Now));
        (string, bool) After(params LateFencing[] reports)
        {
            _world.Apply(new CibChange.SetAttribute("n1", LateFencing.Attribute, LateFencing.TextOf(reports), false, ""));
            return (Assert.Single(FenceView.History(_world.Cib, null).Records).State,
                Status(Active()).Attention.Any(item => item.Text.Contains("may still reset ", StringComparison.Ordinal)));
        }

        Assert.Equal(("pending", true), After(new LateFencing(request.Id, "n3", true, 0, "")));
        Assert.Equal(("succeeded", false), After(new LateFencing(request.Id, "n3", false, _world.Now, "power")));
        Assert.Equal(("failed", false), After());
    }

    [Fact]
    public void Status_shows_a_patch_in_progress()
    {
        _world.Apply(PatchLock.Replace(_world.Cib, new PatchLock("n2", PatchPhase.Running, _world.Now + 60), ""));
        Assert.Contains(Status(Active()).Attention, item => item.Text == "n2 is being patched by 'ha node patch'.");
    }

    [Fact]
    public void A_restarted_daemon_renews_only_the_addresses_of_its_own_node()
    {
        Assert.Equal("ok", _world.Do("cluster", Base + """
            resources.ip { agent = "ha:vip", params.ip = 192.0.2.1 }
            groups.g.members = [ip, web]
            """));
        Do("settle");
        var started = new Ha.Resources.Agents.StartedDefinitions();
        var probe = Assert.Single(InheritedAddresses.Probes(_world.Cib, "n1", started));
        Assert.Equal("192.0.2.1", probe.Parameters["ip"]);
        Assert.Empty(InheritedAddresses.Probes(_world.Cib, "n2", started));

        started.Set(probe.ResourceId, new(probe.Agent, probe.Parameters.SetItem("ip", "192.0.2.9"), null));
        Assert.Equal("192.0.2.9", Assert.Single(InheritedAddresses.Probes(_world.Cib, "n1", started)).Parameters["ip"]);
    }

    [Fact]
    public void A_lone_start_counts_itself_and_has_no_quorum()
    {
        Assert.Equal("ok", _world.Do("cluster", Base + "nodes.n3.votes = 0"));
        var view = WithPending(Alone(hasVotes: true), "n1");
        Assert.Equal((1, false), (Status(view).NodesOnline, Status(view).Quorate));
    }

    [Fact]
    public void A_replica_is_synchronous_only_while_it_replicates_and_its_daemon_is_up()
    {
        Do("transient n2 redis-lag-db 0");
        var record = new CibChange.SetProperty("redis-record-db", "5 7 n1 1 2:0/0 n2,n3", "");
        var view = Active() with { Cib = CibChanges.Apply(_world.Cib, record).Cib };
        Assert.Equal(["n2"], Status(view).Databases!.Where(one => one.Synchronous).Select(one => one.Node));
        var lost = Status(WithPending(view, "n2")).Databases!.Single(one => one.Node == "n2");
        Assert.Equal(("unknown", false, null), (lost.Role, lost.Synchronous, lost.LagSeconds));
    }

    [Fact]
    public void A_move_is_not_suggested_for_the_note_of_an_agent()
    {
        Do("transient n2 redis-note-db connecting to n1");
        var why = ConditionView.WithAgentNotes(Why(Active(), "db") with { Next = ["ha move db:0 --to NODE"] }, _world.Cib, "db", null);
        Assert.StartsWith("journalctl -u ha     run on n2", Assert.Single(why.Next), StringComparison.Ordinal);
    }

    [Fact]
    public void The_failures_column_names_each_node_once()
    {
        Do(
            "transient n1 fail-count-web#start_0 INFINITY", "transient n2 fail-count-web#monitor_60000 1",
            "transient n2 fail-count-web#start_0 INFINITY", "transient n3 fail-count-web#monitor_60000 2");
        Assert.Equal("failed on n1, n2; 2 on n3", Web().Failures);
    }

    [Fact]
    public void The_text_of_the_events_omits_the_records_of_a_database()
    {
        Record([new CibChange.SetProperty("redis-record-db", "5 7 n1 1 2:0/0 n2", ""), new CibChange.SetProperty("redis-accept-loss-db", "1", "")]);
        var reply = new EventsReply { Events = _events.After(0), Last = 0 };
        var text = EventsText.Of(reply, false, DateTimeOffset.UnixEpoch);
        Assert.Contains("accept-loss", Assert.Single(text.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    private static ReplicaView WithPending(ReplicaView view, string name)
    {
        var nodes = view.Cib.Status.Nodes.Select(state => state.Name == name
            ? state with { IsProcessUp = false, Join = "pending", Expected = "down" } : state);
        return view with { Cib = view.Cib with { Status = view.Cib.Status with { Nodes = nodes.ToValueList() } } };
    }

    private void LoseN1(ValueList<string> hosts)
    {
        var members = _world.Cib.Status.Nodes.Where(state => state.Name != "n1")
            .Select(state => new EpochMember(state.Name, state.Incarnation)).ToValueList();
        _world.Apply(new CibChange.StartEpoch(99, members, hosts, "n2", [], _world.Now));
        Do("pass 300");
    }

    private bool IsFencingPlanned() =>
        PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions.Any(action => action.Kind == ActionKind.Fence);

    private void Do(params string[] commands) => Array.ForEach(commands, command => _world.Do(command, ""));

    private void Record(CibChange[] changes) => _events.Add(
        changes.Select((change, index) => new CommittedChange(1, index + 1, "", "n1", change, "")).ToValueList(),
        DateTimeOffset.FromUnixTimeSeconds(100));

    private ReplicaView Active() =>
        new("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);

    private ReplicaView Alone(bool hasVotes = false) => new(
        "n1", _world.Cib, new EpochState.Inactive("No quorum.", hasVotes, TimeSpan.Zero) { HasVotes = hasVotes }, 9, ["n1"]);

    private StatusReply Status(ReplicaView view) => StatusView.Of(
        view, PolicyEngine.Plan(view.Cib, _world.Now), _world.Now, new LocalFacts { Events = () => _events.After(0) });

    private ResourceReply Web() => Status(Active()).Resources.Single(resource => resource.Id == "web");

    private WhyReply Why(ReplicaView view, string name) =>
        WhyView.Of(view, PolicyEngine.Plan(view.Cib, _world.Now), name, null, _events.After(0))!;
}
