using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Views;
using Ha.Daemon.Events;
using Ha.Daemon.Hosting;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Resources.Agents;
using Ha.Tests.Health;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>What commands predict and report for changes to running resources, and what a daemon inherits.</summary>
public sealed class RunningChangeTests
{
    private const string Guest = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        rsc-defaults.resource-stickiness = 100
        fencing.power { agent = fence_lab, targets = [n1, n2] }
        resources.vm { agent = "ocf:lab:reloading", params.level = 1, meta.allow-migrate = true }
        constraints.location.home { rsc = vm, node = n1, score = 10 }

        """;

    private const string Socket = "0000000000000000: 00000002 00000000 00010000 0001 01 4711 ";

    private static readonly AgentName s_agent = new("ocf", "lab", "reloading");

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("begin")]
    [InlineData("settle until migrate_to vm n1")]
    [InlineData("settle until migrate_from vm n2")]
    public void A_preview_during_a_migration_shows_what_follows_it(string progress)
    {
        Begin(Guest, "move vm n2", progress);
        var preview = PreviewView.Of(_world.Cib, new CibChange.SetMeta("vm", "target-role", "Stopped", ""), _world.Now);
        Assert.StartsWith("stop vm on n2", Assert.Single(preview.Reply.Actions), StringComparison.Ordinal);
    }

    [Fact]
    public void A_corrected_parameter_ends_the_ban_after_a_start_that_found_something_missing()
    {
        Begin(Guest, "meta vm target-role Stopped", "settle", "meta vm target-role Started", "answer start vm on n1 missing",
            "answer start vm on n2 missing", "settle");
        var change = new CibChange.SetConfiguration(Read(Guest + "resources.vm.params.level = 2"), "", null, "");
        Assert.EndsWith("tries again to start vm.", PreviewView.Of(_world.Cib, change, _world.Now).Reply.Summary, StringComparison.Ordinal);
        _world.Apply(change);
        Assert.Contains("start vm n1", _world.Do("settle", ""), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ha:vip", "192.0.2.100", true)]
    [InlineData("ocf:heartbeat:IPaddr2", "192.0.2.100", true)]
    [InlineData("ha:vip", "192.0.2.11", false)]
    public void A_virtual_IP_is_no_node_address(string agent, string address, bool isRefused) => Assert.Equal(
        isRefused,
        AddressChecks.WhyNotNodeAddress(
            Read(Guest + $"resources.ip {{ agent = \"{agent}\", params.ip = 192.0.2.100 }}"), [System.Net.IPAddress.Parse(address)]) is not null);

    [Fact]
    public void A_pause_during_a_migration_needs_confirmation()
    {
        Begin(Guest, "move vm n2", "begin");
        Assert.StartsWith(
            "vm is being migrated",
            FeasibilityView.WhyUnachievable(_world.Cib, new CibChange.SetProperty("maintenance-mode", "true", ""), _world.Now),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pass 0", true)]
    [InlineData("begin", true)]
    [InlineData("settle until migrate_to vm n1", true)]
    [InlineData("settle", false)]
    public void A_cleanup_is_refused_during_a_migration(string progress, bool isRefused)
    {
        Begin(Guest, "move vm n2", progress);
        Assert.Equal(
            isRefused, ValidityRules.Cleanup(GateWorld.Input(_world.Cib, new CibChange.Cleanup("vm", null, ""), _world.Now)).Any());
    }

    [Theory]
    [InlineData("migrate_to vm on n1", "its live migration failed on n1 (no route)")]
    [InlineData("migrate_from vm on n2", "its live migration failed on n2 (no route)")]
    [InlineData("reload-agent vm on n1", "its reload failed on n1 (no route)")]
    public void A_failed_migration_or_reload_is_reported_once_although_the_resource_runs_again(string step, string why)
    {
        Begin(Guest, $"answer {step} rc 1 no route");
        var before = _world.Cib;
        CibChange change = step.StartsWith("reload", StringComparison.Ordinal)
            ? new CibChange.SetConfiguration(Read(Guest + "resources.vm.params.level = 2"), "", null, "")
            : new CibChange.RequestMove("vm", "n2", "", _world.Now);
        _world.Apply(change);
        _world.Do("settle", "");
        Assert.Equal(
            $"vm had an outage, because {why}",
            Assert.Single(OutcomeView.Failures(change, before, _world.Cib, _world.Now)).Text);
        Assert.Empty(OutcomeView.Failures(change, _world.Cib, _world.Cib, _world.Now));
    }

    [Theory]
    [InlineData("", "meta vm maintenance true", null)]
    [InlineData("", "property maintenance-mode true", null)]
    [InlineData("resources.vm.meta.is-managed = false", "meta vm maintenance true", "sets 'is-managed' at cluster.conf:7:")]
    [InlineData("rsc-defaults.maintenance = true", "settle", "sets 'maintenance' at cluster.conf:7:")]
    [InlineData("groups.g.members = [vm]", "meta g maintenance true", "g is in maintenance mode. Run 'ha resume g'")]
    public void Resuming_a_resource_that_would_stay_unmanaged_is_refused(string more, string command, string? why)
    {
        Begin(Guest + more, command);
        var refusal = FeasibilityView.WhyUnachievable(
            _world.Cib, new CibChange.SetMeta("vm", "maintenance", null, ""), _world.Now);
        Assert.Equal(why is null, refusal is null);
        Assert.Contains(why ?? "", refusal ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_paused_member_of_a_paused_group_can_be_resumed()
    {
        Begin(Guest + "groups.g.members = [vm]", "meta g maintenance true");
        _world.Apply(new CibChange.SetMeta("vm", "maintenance", "true", ""));
        Assert.All((string[])["vm", "g"], id => Assert.Null(FeasibilityView.WhyUnachievable(
            _world.Cib, new CibChange.SetMeta(id, "maintenance", null, ""), _world.Now)));
    }

    [Theory]
    [InlineData("settle", false)]
    [InlineData("attribute n2 standby on", true)]
    public void A_move_is_refused_if_no_other_node_can_run_the_resource(string command, bool isRefused)
    {
        Begin(Guest, command);
        var why = FeasibilityView.WhyUnachievable(_world.Cib, new CibChange.RequestMove("vm", null, "", 0), _world.Now);
        Assert.Equal(isRefused, why?.Contains("no other node can run it", StringComparison.Ordinal) ?? false);
    }

    [Fact]
    public void A_changed_resource_is_probed_after_maintenance()
    {
        Begin(Guest, "meta vm maintenance true");
        _world.Do("cluster", Guest + "resources.vm.params.level = 2");
        var paused = _world.Cib.Configuration;
        _world.Do("meta vm maintenance -", "");
        var probes = ResumeProbes.Plan(paused, _world.Cib, _world.Now)!.Actions;
        Assert.Contains(probes, action => action is { Key: "vm_monitor_0", Node: "n1" });
    }

    [Fact]
    public void A_file_without_nodes_keeps_the_voters_of_a_corosync_cluster()
    {
        Begin(Guest);
        var file = ClusterFileReader.Read(
            [("cluster.conf", "cluster.name = t\nresources.vm.agent = \"ocf:lab:a\""u8.ToArray())],
            cluster: ClusterNodes.OfConfigured(_world.Cib.Configuration));
        var applied = CibChanges.Apply(_world.Cib, new CibChange.SetConfiguration(file.Configuration!, "", null, ""));
        Assert.Equal("", applied.Refusal);
        Assert.Equal(["1", "2"], applied.Cib.Configuration.Nodes.Select(node => node.Id));
    }

    [Fact]
    public void An_operation_keeps_its_own_parameters_and_gets_the_others_from_the_start()
    {
        Begin(Guest + "resources.vm.op.monitor { interval = 10s, OCF_CHECK_LEVEL = 10 }");
        var known = new StartedDefinition(s_agent, Map("level=1"), "old");
        var probe = DefinitionRules.Adapt(IntentOf("monitor", Map("level=2 added=1 OCF_CHECK_LEVEL=10")), known, _world.Cib);
        Assert.Equal((Map("OCF_CHECK_LEVEL=10 level=1"), "old"), (probe.Parameters, probe.Entry.Digest));

        var reload = IntentOf("reload-agent", Map("level=2"));
        Assert.Same(reload, DefinitionRules.Adapt(reload, known, _world.Cib));
    }

    [Theory]
    [InlineData("stop", 0, null)]
    [InlineData("stop", 1, "old True")]
    [InlineData("monitor", 7, null)]
    [InlineData("monitor", 1, "old False")]
    [InlineData("monitor", 8, "new True")]
    [InlineData("reload-agent", 0, "new True")]
    [InlineData("reload-agent", 1, "old True")]
    [InlineData("migrate_to", 0, "old True")]
    public void A_definition_is_kept_until_its_resource_is_known_to_have_stopped(string action, int code, string? kept)
    {
        var after = DefinitionRules.AfterEnd(
            IntentOf(action, default), new AgentResult(OperationStatus.Done, code, "", TimeSpan.Zero),
            new StartedDefinition(s_agent, default, "old") { IsConfirmed = true });
        Assert.Equal(kept, after is null ? null : $"{after.Digest} {after.IsConfirmed}");
    }

    [Theory]
    [InlineData(2, false, 3, 0)]
    [InlineData(100, true, 1, 0)]
    [InlineData(100, false, 30, 1)]
    public async Task A_failed_restore_of_an_attribute_is_repeated_unless_an_agent_has_set_it(
        int failures, bool isSetAgain, int attempts, int warnings)
    {
        Begin(Guest, isSetAgain ? "transient n1 ready 2" : "settle");
        var (proposed, logged) = (0, new List<string>());
        await InheritedAttributes.Restore(
            new CibChange.SetAttribute("n1", "ready", "1", false, CibChange.AgentReason),
            _ => Task.FromResult<ChangeOutcome>(
                proposed++ < failures ? new ChangeOutcome.Unknown("") : new ChangeOutcome.Ok(1, 1)),
            () => _world.Cib, () => Task.CompletedTask, logged.Add);
        Assert.Equal((attempts, warnings), (proposed, logged.Count));
    }

    [Theory]
    [InlineData("@pacemakerd@@@@", false, false, "refused")]
    [InlineData("/run/pacemakerd", false, false, "refused")]
    [InlineData("@pacemakerd@@@@", false, true, "warned")]
    [InlineData("@pacemakerd", true, false, "warned")]
    [InlineData("@cpg@@@@", false, false, "")]
    public void A_running_pacemaker_is_noticed_at_the_start(
        string name, bool isEmbedded, bool inherits, string expected)
    {
        var outcome = "";
        var error = Record.Exception(
            () => PacemakerCheck.Run([Socket + name], isEmbedded, inherits, _ => outcome = "warned"));
        Assert.Equal(expected, error is IOException ? "refused" : outcome);
    }

    private static Configuration Read(string text) => ClusterFileReader.ReadText(text).Configuration!;

    private static ValueMap<string> Map(string text) => ValueMap<string>.Of(
        text.Split(' ').Select(pair => pair.Split('=')).Select(pair => KeyValuePair.Create(pair[0], pair[1])));

    private static OperationIntent IntentOf(string action, ValueMap<string> parameters) => new()
    {
        Node = "n1", ResourceId = "vm", Agent = s_agent, Parameters = parameters,
        Entry = new HistoryEntry { Id = action, Operation = action, TransitionKey = "1:1:0:T1", Digest = "new" },
    };

    private void Begin(string text, params string[] commands)
    {
        Assert.Equal("ok", _world.Do("cluster", text));
        Array.ForEach(["join n1 n2", "settle", .. commands], command => _world.Do(command, ""));
    }
}
