using System.Net;
using Ha.Actors.Replication;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Balancing;
using Ha.Cli.Text;
using Ha.Daemon;
using Ha.Daemon.Api;
using Ha.Daemon.Metrics;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Tests.Database;
using Ha.Tests.Policy;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>A balancer whose servers follow a clone, under the real scheduler.</summary>
public sealed class ClusterServerTests : IResourceAgents
{
    private const string File = """
        cluster { name = t }
        nodes { n1 { id = 1, addresses = [10.0.0.1] }, n2 { id = 2, addresses = [10.0.0.2] } }
        nodes.n2.attributes.balancer-address = "2001:db8::2"
        nodes.n3 { id = 3, addresses = [n3] }
        nodes.n3.attributes.balancer-address = "2001:db8::3, 10.1.0.3"
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
        resources.site { agent = "ocf:lab:site", op.monitor.interval = 10s }
        clones.sites.of = site
        constraints.location.there { rsc = vip, node = n1, score = 50 }
        balancers.web { listen = "10.0.0.100:80", forward = direct, servers-of = sites }
        """;

    private readonly PolicyWorld _world = new(0);
    private readonly List<string> _ran = [];
    private List<ServerStatus> _servers = [];

    public ClusterServerTests()
    {
        Configure(File);
        Do("join n1 n2 n3");
    }

    public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        _ran.Add(request.Action);
        return Task.FromResult(new AgentResult(OperationStatus.Done, 0, "", TimeSpan.Zero));
    }

    [Fact]
    public void A_server_is_out_from_the_intent_to_stop_until_the_result_of_its_start()
    {
        Do("settle");
        Assert.Equal("In In In", States());
        Assert.Equal(["10.0.0.1:80", "10.0.0.2:80", "10.1.0.3:80"], _servers.Select(one => $"{one.Server.Target}"));
        Do("attribute n3 standby on", "begin");
        Assert.Equal("In In Stopping", States());
        Do("settle");
        Assert.Equal("In In Stopped", States());
        Do("attribute n3 standby off", "begin");
        Assert.Equal(("In In Stopped", "the load balancer's backend resource site is still starting on n3"), (States(), _servers[2].Reason));
        Do("settle", "answer monitor site on n2 rc 7", "monitor site on n2");
        Assert.Equal(("In Stopped In", "the load balancer's backend resource site has failed on n2"), (States(), _servers[1].Reason));
        Do("lose n3");
        Assert.Equal("In Stopped Offline", States());
    }

    [Fact]
    public void A_later_member_of_a_group_never_takes_out_all_servers()
    {
        var grouped = File + "\nclones.sites.of = stack\ngroups.stack.members = [site]";
        Configure(grouped);
        Do("settle");
        Assert.Equal("In In In", States());
        Configure(grouped + "\nresources.logs.agent = \"ocf:lab:logs\"\ngroups.stack.members = [site, logs]");
        foreach (var step in (string[])["meta logs target-role Stopped", "settle", "meta logs target-role Started", "begin", "settle"])
        {
            Do(step);
            Assert.Equal("In In In", States());
        }

        Do("attribute n3 standby on", "begin");
        Assert.Equal("In In Stopping", States());
        Do("settle", "meta logs target-role Stopped", "begin");
        Assert.Equal("In In Stopped", States());
        Do("settle");
        Assert.Equal("In In Stopped", States());
        Do("meta site target-role Stopped", "begin");
        Assert.DoesNotContain("In", States(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_serves_at_its_address_in_the_member_list()
    {
        var members = new MemberList(1, 1, [new ClusterMember(1, "n1", 1, ["10.2.0.1"])]);
        _world.Apply(new CibChange.SetProperty(MemberList.Option, members.ToString(), ""));
        States();
        Assert.Equal("10.2.0.1:80", $"{_servers[0].Server.Target}");
    }

    [Fact]
    public void A_node_keeps_its_state_while_it_is_probed_again()
    {
        Do("attribute n3 standby on", "settle");
        Assert.Equal("In In Stopped", States());
        Do("cleanup site");
        Assert.Equal("In In Stopped", States());
    }

    [Fact]
    public void The_address_starts_after_the_rules_stops_before_them_and_does_not_depend_on_them()
    {
        AssertOrder(Do("settle"), "start web", "start vip");
        AssertOrder(Do("attribute n1 standby on", "settle"), "stop vip", "stop web");
        Assert.DoesNotContain("vip", Do("meta web target-role Stopped", "settle"), StringComparison.Ordinal);
    }

    [Fact]
    public void At_a_failback_the_address_stops_only_after_the_rules_have_started_on_its_new_node()
    {
        Configure(File + "\nconstraints.location.there.score = INFINITY");
        Do("attribute n1 standby on", "settle");

        // The second change causes a new plan while the starts are running.
        Do("attribute n1 standby off", "begin", "attribute n3 rack b", "begin");
        Assert.Equal(
            ["start site", "start web"],
            from history in _world.Cib.Status.Nodes.SelectMany(node => node.History)
            from entry in history.Entries
            where entry.Status == OperationStatus.Pending
            orderby history.ResourceId
            select $"{entry.Operation} {history.ResourceId}");
        Assert.Contains("start vip n1", Do("settle"), StringComparison.Ordinal);

        // Here the start of the rules waits for the address's stop.
        Do("attribute n3 standby on", "attribute n1 standby on", "settle");
        Assert.Contains(
            "start vip n1", Do("attribute n1 standby off", "attribute n2 standby on", "settle"), StringComparison.Ordinal);
    }

    [Fact]
    public void Servers_keep_their_states_from_the_rename_of_their_clone_until_the_reload()
    {
        Do("attribute n3 standby on", "settle");
        Assert.Equal("In In Stopped", States());
        var running = BalancerParameters.Read(BalancerReport.Configured(_world.Cib.Configuration).Single()).Balancer!;
        Configure(File.Replace("sites", "renamed", StringComparison.Ordinal));
        Assert.Equal(_servers, ClusterServerRules.Of(_world.Cib, running, _servers));
    }

    [Fact]
    public async Task A_stop_waits_for_every_director_and_then_for_open_requests()
    {
        Do("settle", "attribute n3 standby on");
        var (time, cluster) = (new FakeTimeProvider(), new MemoryCluster("n3"));
        Publish("n1", "in", "in");
        Publish("n2", "in", "in");
        var stop = Stop(time, cluster);
        time.Advance(TimeSpan.FromSeconds(2.5));
        Assert.False(stop.IsCompleted);
        Publish("n1", "in", "stopping");
        Publish("n2", "in", "stopping");
        cluster.SetOption("changed", "1");
        Assert.InRange(await Elapse(time, stop), TimeSpan.FromSeconds(2), TimeSpan.MaxValue);
        Assert.Equal(["stop"], _ran);
    }

    [Fact]
    public async Task Neither_a_silent_director_nor_a_lost_quorum_prevents_a_stop_and_a_failure_is_not_delayed()
    {
        Do("settle");
        var (time, cluster) = (new FakeTimeProvider(), new MemoryCluster("n3"));
        Publish("n1", "in", "in");
        Assert.InRange(await Elapse(time, Stop(time, cluster)), TimeSpan.FromSeconds(5), TimeSpan.MaxValue);

        var stop = Stop(time, cluster);
        cluster.Leave("n3");
        await stop.WaitAsync(Eventually.Limit);

        cluster.Return("n3");
        Do("answer monitor site on n3 rc 1", "monitor site on n3");
        Assert.True(Stop(time, cluster).IsCompleted);
    }

    [Fact]
    public async Task The_address_waits_for_the_open_requests_of_a_server_that_stops_on_its_node()
    {
        Do("settle");
        var (time, cluster) = (new FakeTimeProvider(), new MemoryCluster("n3"));
        Publish("n1", "in", "stopping");
        Assert.True(Stop(time, cluster, "vip").IsCompleted);
        Do("attribute n3 standby on", "begin");
        Assert.True(Stop(time, cluster, "other").IsCompleted);
        Assert.InRange(await Elapse(time, Stop(time, cluster, "vip")), TimeSpan.FromSeconds(2), TimeSpan.MaxValue);
    }

    [Fact]
    public async Task The_rules_stay_until_another_node_has_the_address()
    {
        Do("settle");
        var (time, cluster) = (new FakeTimeProvider(), new MemoryCluster("n3"));
        Publish("n3", "in", "in");
        Assert.True(Stop(time, cluster, "web").IsCompleted);
        Publish("n2", "in", "in");
        Assert.InRange(await Elapse(time, Stop(time, cluster, "web")), TimeSpan.FromSeconds(3), TimeSpan.MaxValue);

        var stop = Stop(time, cluster, "web");
        Assert.False(stop.IsCompleted);
        Publish("n1", "in", "in");
        cluster.SetOption("changed", "1");
        await stop.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task The_rules_for_a_routed_address_stay_while_routers_change_their_route()
    {
        Configure($"{File}\nresources.vip.params.announce = bgp\nbalancers.web.stop-delay = 7s");
        Do("settle");
        var time = new FakeTimeProvider();
        Publish("n3", "in", "in");
        Publish("n1", "in", "in");
        Assert.InRange(await Elapse(time, Stop(time, new MemoryCluster("n3"), "web")), TimeSpan.FromSeconds(7), TimeSpan.MaxValue);
    }

    [Theory]
    [InlineData("failing", "n2 is the last backend server in service, so balancer web will refuse new connections. ")]
    [InlineData("standby", "")]
    [InlineData("in", "")]
    public void Draining_the_last_server_causes_a_warning(string other, string warning)
    {
        Do("settle");
        Publish("n1", "in", other);
        Assert.Equal(warning, AdviceRules.DisruptionOf(_world.Cib, new CibChange.SetMeta("web", "drained-n2", "true", ""), _world.Now));
    }

    [Theory]
    [InlineData("web", "web-clone", true)]
    [InlineData("sites", "site", true)]
    [InlineData("web:-10", "web", false)]
    [InlineData("web", "site", false)]
    public void Stopping_a_resource_that_a_router_requires_causes_a_warning(string tracked, string stopped, bool warns)
    {
        Configure($$"""
            {{File}}
            resources.gw { agent = "ha:virtual-router", params { vrid = 9, interface = eth0, addresses = 10.0.0.99, track_resources = "{{tracked}}" } }
            clones.routers { of = gw, meta.promotable = true }
            """);
        _world.Apply(new CibChange.SetAttribute("n1", "master-gw", "100", IsPermanent: false, ""));
        Do("settle");
        var warning = AdviceRules.DisruptionOf(_world.Cib, new CibChange.SetMeta(stopped, "target-role", "Stopped", ""), _world.Now);
        Assert.Equal(warns, warning.StartsWith($"Virtual router gw tracks {stopped}", StringComparison.Ordinal));
    }

    [Fact]
    public void A_balancer_that_is_renamed_in_maintenance_mode_keeps_its_former_name()
    {
        string? FormerName() =>
            DrainRules.FormerNameOf(_world.Cib, BalancerReport.Configured(_world.Cib.Configuration).Single());
        Do("settle");
        Publish("n1", "in", "in");
        Assert.Null(FormerName());
        Configure(File.Replace("balancers.web", "cluster.properties.maintenance-mode = true\nbalancers.www", StringComparison.Ordinal));
        Do("settle");
        Assert.Equal("web", FormerName());
    }

    [Theory]
    [InlineData("10.0.0.100", true)]
    [InlineData("10.0.0.1", false)]
    public void Failed_checks_from_the_virtual_IP_are_explained(string source, bool isExplained)
    {
        var balancer = BalancerParameters.Read(BalancerReport.Configured(_world.Cib.Configuration).Single()).Balancer!;
        var servers = ClusterServerRules.Of(_world.Cib, balancer, []).Select(one => one.Out(ServerState.Failing, ""));
        var problem = DirectorAddress.SourceProblem(balancer, servers, _ => IPAddress.Parse(source));
        Assert.Equal(isExplained, problem.Contains("sends them from 10.0.0.100", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("n1", 1)]
    [InlineData("n2", 0)]
    public void The_metric_counts_a_server_as_in_only_on_a_director(string node, double expected)
    {
        Do("settle");
        Publish(node, "in", "drained");
        var metrics = new MetricsSnapshot();
        ClusterSamples.AddTo(metrics, View(), PolicyEngine.Plan(_world.Cib, _world.Now), Status());
        Assert.Equal([expected, 0], metrics.Of(ClusterMetrics.BalancerServer.Name).Select(sample => sample.Value));
    }

    [Theory]
    [InlineData("announce = bgp", true)]
    [InlineData("nic = lo", false)]
    public void An_anycast_node_without_the_balancer_is_an_outage(string parameter, bool isOutage)
    {
        Configure($$"""
            {{File}}
            resources.vip.params.{{parameter}}
            clones.vips.of = vip
            constraints.location.there { rsc = web-clone, node = n2, score = -INFINITY }
            """);
        Do("settle");
        Publish("n1", "in", "in");
        var isNamed = Status().Attention.Any(one => one.Text.StartsWith("n2 has the listen address", StringComparison.Ordinal));
        Assert.Equal((isOutage, isOutage), (Status().State == "DOWN", isNamed));
    }

    [Theory]
    [InlineData("power")]
    [InlineData("web-clone")]
    public void Servers_cannot_follow_a_fence_device_or_a_balancer(string id) => Assert.Contains(
        ClusterFileReader.ReadText($"{File}\nbalancers.web.servers-of = {id}", agents: BuiltInAgents.Catalog.Validation).Diagnostics,
        item => item.Message.Contains($"refers to '{id}', which is a", StringComparison.Ordinal));

    [Fact]
    public async Task A_check_script_that_this_host_lacks_gets_a_warning()
    {
        var parameters = ValueMap<string>.Of(new Dictionary<string, string>
        {
            ["listen"] = "10.0.0.100:80", ["servers_of"] = "sites", ["check"] = "{ command = [/nowhere/check] }",
        });
        Assert.Contains(
            await BalancerAgent.Registration.InspectHost!(parameters, [], CancellationToken.None),
            finding => finding.Code == "HA2214" && finding.Text.Contains("/nowhere/check", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("in", "in", "HEALTHY", "")]
    [InlineData("in", "drained", "HEALTHY", "")]
    [InlineData("in", "failing", "DEGRADED", "Backend server n3 is failing in balancer web on n1: it is failing.")]
    [InlineData("drained", "stopped", "DOWN", "Balancer web on n1 has no backend server in service, and cannot serve new connections to 10.0.0.100:80/tcp.")]
    public void Status_shows_the_director_s_servers(string first, string second, string state, string attention)
    {
        Do("settle");
        Assert.Null(Status().Balancers);
        Publish("n1", first, second);
        Publish("n2", "in", "in");
        _world.Apply(new CibChange.SetAttribute("n3", BalancerReport.AttributeOf("web"), "{\"servers\":[null]}", false, ""));
        var status = Status();
        Assert.Equal((state, attention), (status.State, string.Concat(status.Attention.Select(one => one.Text))));
        Assert.Equal("n1", Assert.Single(status.Balancers!).Node);
        Assert.Matches($"\n  n3 +10.0.0.3:80 +{second} +1", StatusText.Of(status));
    }

    [Fact]
    public void The_cluster_is_degraded_if_no_director_has_the_address()
    {
        Do("settle");
        Publish("n2", "in", "in");
        Assert.Equal("DEGRADED", Status().State);
        Assert.StartsWith("Balancer web gets no traffic", Assert.Single(Status().Attention).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("5000", "DEGRADED", false)]
    [InlineData("INFINITY", "DOWN", true)]
    public void A_sticky_address_follows_its_balancer_or_is_reported(string stickiness, string state, bool stays)
    {
        var text = $"{File}\nrsc-defaults.resource-stickiness = {stickiness}\nconstraints.location.no {{ rsc = web-clone, node = n1, score = -INFINITY }}";
        Do("settle");
        Configure(text);
        Assert.Equal(!stays, Do("settle").Contains("stop vip n1", StringComparison.Ordinal));
        Publish("n3", "in", "in");
        Assert.Equal(state, Status().State);
        Assert.Equal(stays, ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation).Diagnostics.Any(one => one.Code == "HA2218"));
    }

    [Fact]
    public void Why_names_the_servers_and_an_operator_can_undo_a_drain()
    {
        var drain = new CibChange.SetMeta("web", "drained-n3", "true", "");
        Do("settle");
        _world.Apply(drain);
        Publish("n1", "in", "drained");
        var why = BalancerView.AppendTo(WhyView.Of(View(), PolicyEngine.Plan(_world.Cib, _world.Now), "web", null, [])!, _world.Cib, "web", null);
        Assert.EndsWith(
            "10.0.0.100:80/tcp. n1 has that IP address, and new connections go to backend server n2. Backend server n3 is out of service: it is drained.", why.Answer,
            StringComparison.Ordinal);
        Assert.Equal("ha balancer undrain web n3     to send new connections to backend server n3 again", why.Next[0]);
        Assert.Equal(AccessRole.Operator, AccessRoles.RequiredFor(drain));
        Assert.True(ClusterServerRules.IsDrained(_world.Cib.Configuration, "web", "n3"));
    }

    private static void AssertOrder(string log, string first, string then) => Assert.True(
        log.LastIndexOf(first, StringComparison.Ordinal) is >= 0 and var at
        && at < log.IndexOf(then, StringComparison.Ordinal), log);

    private static async Task<TimeSpan> Elapse(FakeTimeProvider time, Task work)
    {
        var start = time.GetTimestamp();
        await Eventually.TrueAsync(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(work.IsCompleted ? 0 : 250));
            return Task.FromResult(work.IsCompleted);
        });
        return time.GetElapsedTime(start);
    }

    private void Configure(string text)
    {
        var file = ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        _world.Apply(new CibChange.SetConfiguration(file.Configuration, text, null, ""));
    }

    private BalancerStopDelay Delay(TimeProvider time, MemoryCluster cluster) => new(this, new AgentContext
    {
        Facts = cluster.Of("n3"), Committed = () => _world.Cib, Time = time, Log = _ => { }, ServerEnded = _ => { },
        RingAddresses = () => [], Routers = null!, RunDirectory = "",
    });

    private Task<AgentResult> Stop(TimeProvider time, MemoryCluster cluster, string id = "site") => Delay(time, cluster).Run(
        new AgentRequest { Agent = id == "web" ? BalancerReport.Agent : new("ocf", "lab", id), ResourceId = id, Action = "stop", Node = "n3", Timeout = TimeSpan.FromSeconds(20) },
        CancellationToken.None);

    // Publishes the states of the servers n2 and n3. The director is n1.
    private void Publish(string node, string n2, string n3) => _world.Apply(new CibChange.SetAttribute(
        node, BalancerReport.AttributeOf("web"),
        new BalancerReport(
            "web", node, "10.0.0.100:80/tcp", "direct", node == "n1", "",
            [new("n2", "10.0.0.2:80", 1, n2, $"it is {n2}"), new("n3", "10.0.0.3:80", 1, n3, $"it is {n3}")]).ToText(),
        IsPermanent: false, ""));

    private string Do(params string[] commands) => string.Join('\n', commands.Select(command => _world.Do(command, "")));

    private string States()
    {
        var balancer = BalancerParameters.Read(BalancerReport.Configured(_world.Cib.Configuration).Single()).Balancer!;
        _servers = ClusterServerRules.Of(_world.Cib, balancer, _servers);
        return string.Join(' ', _servers.Select(one => one.State));
    }

    private ReplicaView View() =>
        new("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);

    private StatusReply Status() => StatusView.Of(View(), PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now);
}
