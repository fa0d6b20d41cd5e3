using Ha.Actors.Messaging;
using Ha.Actors.Reports;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Health;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Health;

/// <summary>Each kind of condition is raised and cleared, whatever the wording of the messages.</summary>
public sealed class ConditionTests
{
    private const string Clone = "resources.site.agent = \"ocf:lab:site\", clones.sites.of = site\n";
    private const string Balancer = Clone + "balancers.lb { listen = \"10.0.0.100:80\", forward = direct, servers-of = sites }\n";
    private const string Database = "resources.db.agent = \"ha:postgresql\", clones.dbs { of = db, meta.promotable = true }\n";
    private const string Crash = "answer monitor web on n2 rc 1; monitor web on n2; answer monitor web on n2 ok; settle; pass 1; settle";

    private static readonly Dictionary<string, Case> s_cases = new()
    {
        ["no-quorum"] = new(world => world.HasQuorum = false, world => world.HasQuorum = true),
        ["peer-problem/n2/no-heartbeat"] = new(
            world => world.PeerProblems = [new PeerProblem("n2", PeerProblemKind.NoHeartbeat, "silent")],
            world => world.PeerProblems = []),
        ["link-down/n2/n3"] = Attribute(AttributeKeys.LinkDown.Name, "n2"),
        ["port-blocked/n2"] = Attribute(AttributeKeys.BlockedPorts.Name, "n2"),
        ["packet-loss/n3"] = Commands("transient n1 #packet-loss n3; transient n2 #packet-loss n3", "transient n2 #packet-loss n1"),
        ["ran-twice"] = new(
            world => world.Apply(new CibChange.SetAttribute(
                "n1", AttributeKeys.DoubleRun.Name, AttributeKeys.DoubleRun.Format(new(world.Now - 9, world.Now, ["web"])), false, "")),
            world => world.Do("pass 600")),
        ["fencing-failed/n3"] = new(FailFencing, world => world.Do("confirm-off n3")),
        ["watchdog-missing/n3"] = File("fencing.power.targets = [n1, n2], cluster.properties.fencing-watchdog-timeout = 30s"),
        ["watchdog-unproven/n3"] = new(
            world =>
            {
                world.Configure("cluster.properties.fencing-watchdog-timeout = 30s");
                world.Apply(WatchdogProof.AfterReset(world.Cib, "n3", "softdog", world.Now));
                world.Do($"transient n3 {WatchdogPromise.Attribute} 36000; transient n3 {AttributeKeys.WatchdogDriver.Name} hpwdt");
            },
            world => world.Apply(WatchdogProof.AfterReset(world.Cib, "n3", "hpwdt", world.Now))),
        ["witness-store-failed/n2"] = Store("timeout"),
        ["witness-store-not-ready"] = Store(StoreReport.Pass(0)),
        ["fence-device-missing"] = Commands("meta power target-role Stopped", "meta power target-role -"),
        ["fence-request-failed/n3"] = Commands(
            "pass 5; answer fence - on n3 rc 1; fence n3; settle", "answer fence - on n3 ok; fence n3; settle"),
        ["fence-device-wrong/power/n3"] = Wrong("power"),
        ["fence-status-failed/power/n3"] = new(
            world => world.Apply(new UnreadableStatus("power", "n3", "n1", "no such plug").Store()),
            world => world.Apply(new UnreadableStatus("power", "n3", "n1", "").Remove(world.Cib.Configuration))),
        ["guest-on-other-hypervisor/a/n3"] = Wrong("a") with { More = "fencing { a.agent = fence_virsh, b.agent = fence_virsh }" },
        ["sbd-failed/n3"] = Attribute(AttributeKeys.SbdProblem.Name, "sbd is not running"),
        ["node-not-unfenced/n3"] = new(FailUnfencing, world => world.Configure("")),
        ["node-about-to-reset/n2"] = Attribute(LateFencing.Attribute, "f1,n2,imminent,0,"),
        ["fencing-disabled"] = Option("fencing-enabled", "false"),
        ["stop-all-resources"] = Option("stop-all-resources", "true"),
        ["cluster-stopping"] = Commands("property stop-all-resources on; settle", "property stop-all-resources -"),
        ["cluster-maintenance"] = Option("maintenance-mode", "true"),
        ["node-down/n3"] = Commands("lose n3; settle", "join n3; settle"),
        ["duplicate-host/n3"] = Host((record, now) => record with { Duplicate = new("n3", "", now, WasMember: false) }),
        ["node-ran-twice/n3"] = Host((record, now) => record with { Duplicate = new("n3", "", now, WasMember: true) }),
        ["host-restarting/n3"] = Host((record, now) => record with { Crashes = [now - 40, now - 20, now] }),
        ["node-drained/n3"] = Commands("attribute n3 standby on", "attribute n3 standby -"),
        ["node-maintenance/n3"] = Commands("attribute n3 maintenance true", "attribute n3 maintenance -"),
        ["pacemaker-running/n3"] = Attribute(AttributeKeys.Pacemaker.Name, "true"),
        ["takeover-unfinished"] = Attribute(AttributeKeys.Takeover.Name, "true"),
        ["host-clock-differs/n3"] = Attribute(ClockConditions.Attribute, "900"),
        ["cluster-clock-wrong"] = Commands("transient n1 #clock-offset 900; transient n2 #clock-offset 900; transient n3 #clock-offset 901", "property ha-record-clock-correction 900"),
        ["disk-full/n3"] = Attribute(AttributeKeys.DiskFull.Name, "/var/lib/ha"),
        ["certificate-expiry/n3"] = Attribute(AttributeKeys.Certificate.Name, "expired"),
        ["listener-failed/n3"] = Attribute(AttributeKeys.Listeners.Name, "0.0.0.0:9664"),
        ["node-patching/n3"] = Option(PatchLock.Option, "n3 Running 9"),
        ["patch-failed/n3"] = Option(PatchLock.Option, "n3 Failed 9 apt failed"),
        ["resource-down/web"] = Commands("lose n2", "settle"),
        ["resource-degraded/site"] = Commands("attribute n3 standby on; settle", "attribute n3 standby -; settle") with { More = Clone },
        ["resource-restarting/web"] = Commands("meta web restart-requested 1", "meta web restart-requested -"),
        ["resource-not-stopped/web"] = Commands("meta web is-managed false; meta web target-role Stopped; settle", "meta web is-managed -; settle"),
        ["resource-unstable/web"] = Commands($"{Crash}; {Crash}", "pass 60"),
        ["failure-ignored/web/n2"] = Commands("answer monitor web on n2 rc 1; monitor web on n2", "answer monitor web on n2 ok; cleanup web; settle")
            with { More = "resources.web.op.monitor.on-fail = ignore" },
        ["no-spare-node/web"] = Commands("transient n1 fail-count-web#start_0 INFINITY; transient n3 fail-count-web#start_0 INFINITY", "cleanup web"),
        ["node-not-ready/web/n3"] = Readiness(ResourceReadiness.NotReady("no program")),
        ["nodes-differ/web"] = Readiness(ResourceReadiness.Ready with { Digests = "missing /etc/web.conf" }),
        ["local-state/web"] = new(
            world => LocalStateStatusTests.Report(world, "n2", "/var/lib/web"), world => world.Configure("resources.web.meta.accept-local-state = true")),
        ["second-copy/web/n3"] = Readiness(ResourceReadiness.Ready with { SecondCopy = "running" }),
        ["second-copy-stopped/web/n3"] = Readiness(ResourceReadiness.Ready with { SecondCopy = "stopped" }),
        ["service-unreachable/web"] = new(world => Reach(world, "unreachable"), world => Reach(world, "verified"))
        {
            More = "resources.web.check.tcp = 80",
        },
        ["remote-check-failing/web/n1"] = Found(HolderFinding.Serves),
        ["address-conflict/vip"] = Found(HolderFinding.Duplicate),
        ["third-party-unreachable/n3"] = new(world => Ping(world, answersLast: false), world => Ping(world, answersLast: true)),
        ["agent-warning/vip/n3"] = Attribute("vip-note-vip", "no BGP session"),
        ["database-role-unknown/db/n1"] = new(StartDatabase, world => world.Do("meta dbs target-role Stopped; settle")),
        ["database-asynchronous/db"] = File(Database + "resources.db.params { synchronous = \"off\", max_loss = 1000 }"),
        ["database-writes-blocked/db"] = new(LoseReplication, world => world.Do("transient n2 postgresql-lag-db 0")),
        ["database-read-only/db"] = new(DemoteSite, world => world.Do("transient n2 postgresql-upstream-db Primary")),
        ["database-failure-limit/db"] = File(Database + "clones.dbs.meta.migration-threshold = 3"),
        ["database-replication-open/db"] = File(Database + "resources.db.agent = \"ha:mariadb\""),
        ["node-not-joined/n4"] = Option(MemberList.Option, Members(4)),
        ["node-keys-pending"] = new(AwaitKeys, world => world.Do($"transient n3 {AttributeKeys.NodeKey.Name} c")),
        ["key-rotation-unfinished"] = Attribute(AttributeKeys.KeyRotation.Name, "true"),
        ["node-not-listed/n3"] = Option(MemberList.Option, Members(2)),
        ["balancer-down/lb/n2"] = Report(state: "failing"),
        ["server-failing/lb/a"] = Report(state: "failing"),
        ["balancer-degraded/lb/n2"] = Report(problem: "nft failed"),
        ["balancer-without-address/lb"] = Report(isActive: false),
        ["balancer-bypassed/lb/n2"] = new(Bypass, world => world.Configure("")) { More = Balancer },
        ["alert-undelivered/log/n3"] = Attribute(AttributeKeys.FailingAlerts.Name, "[\"log\"]"),
        ["record-unreadable/redis-record-db"] = Option("redis-record-db", "garbage"),
        ["procedure-failed/cluster-stop"] = new(world => EndStop(world, "failed"), world => EndStop(world, "canceled")),
        ["setting-unsafe/HA2215"] = File("resources.twin { agent = \"ha:vip\", params.ip = 10.0.0.100, meta.target-role = Stopped }"),
        ["host-unsafe/n3"] = Attribute(AttributeKeys.UnsafeStorage.Name, "fstab"),
        ["node-outdated/n3"] = Commands("property ha-record-feature-level 4; transient n3 #ha-feature-level 2", "transient n3 #ha-feature-level 4"),
    };

    public static TheoryData<string> Keys => [.. s_cases.Keys];

    [Theory, MemberData(nameof(Keys))]
    public void A_condition_begins_and_ends(string key)
    {
        var world = new HealthWorld(s_cases[key].More);
        Assert.Equal("HEALTHY", world.Status.State);
        s_cases[key].Raise(world);
        Assert.Contains(key, world.Status.Conditions!.Select(one => one.Key));
        Assert.Equal(Decisions(world.Status), Decisions(StatusView.Of(world.View, Scrambled(world.Plan), world.Now)));
        AssertDownExactlyWithCriticalCondition(world.Status);
        s_cases[key].Clear(world);
        Assert.DoesNotContain(key, world.Status.Conditions!.Select(one => one.Key));
    }

    [Fact]
    public void Each_code_has_a_case() => Assert.Equal(
        ConditionPageTests.Kinds.Select(kind => kind.Code).Order(),
        s_cases.Keys.Select(key => key.Split('/')[0]).Order());

    [Theory]
    [InlineData("lose n2", "node-down/n2")]
    [InlineData("lose n2; settle", "node-down/n2")]
    [InlineData("die n2", "node-down/n2")]
    [InlineData("attribute n2 standby on; settle", "node-drained/n2")]
    [InlineData("answer monitor vip on n2 rc 6; monitor vip on n2; settle", "resource-down/vip")]
    public void One_cause_is_one_problem(string commands, string cause)
    {
        var world = new HealthWorld(Clone);
        world.Do(commands);
        Assert.Equal([cause], world.Status.Conditions!.Select(one => one.Cause ?? one.Key).Distinct());
        Assert.Single(
            StatusText.Of(world.Status).Split('\n'), line => line.StartsWith("  ! ", StringComparison.Ordinal));
    }

    [Fact]
    public void A_chosen_or_acknowledged_risk_stays_visible_and_blocks_no_patch()
    {
        var world = new HealthWorld(Clone);
        world.Do("property fencing-enabled false; attribute n3 standby on; settle");
        Assert.Equal("the cluster is DEGRADED (node-drained/n3)", PatchRules.WhyNotReady(world.Status));
        world.Apply(new Acknowledgment("node-drained/n3").Store(""));
        Assert.Equal(("DEGRADED", null), (world.Status.State, PatchRules.WhyNotReady(world.Status)));

        world.Do($"transient n2 {AttributeKeys.DiskFull.Name} /var");
        Assert.NotNull(PatchRules.WhyNotReady(world.Status));
    }

    [Fact]
    public void An_outage_blocks_a_patch_although_its_cause_is_acknowledged()
    {
        var world = new HealthWorld();
        world.Do("lose n2");
        world.Apply(new Acknowledgment("node-down/n2").Store(""));
        Assert.StartsWith("the cluster is DOWN", PatchRules.WhyNotReady(world.Status), StringComparison.Ordinal);
    }

    [Fact]
    public void The_preview_of_a_power_off_confirmation_shows_the_starts_that_waited_for_fencing()
    {
        var world = new HealthWorld();
        world.Do("lose n2");
        var preview = PreviewView.Of(world.Cib, new CibChange.ConfirmOff("n2", "root", "", world.Now), world.Now);
        Assert.Contains(preview.Reply.Actions, line => line.StartsWith("start vip", StringComparison.Ordinal));
    }

    [Fact]
    public void A_cleanup_succeeds_although_a_stopped_member_keeps_the_next_one_stopped()
    {
        var world = new HealthWorld();
        world.Do("meta vip target-role Stopped; settle");
        Assert.Empty(OutcomeView.Failures(new CibChange.Cleanup(null, null, ""), world.Cib, world.Cib, world.Now));
    }

    [Theory]
    [InlineData("n1", Finding.WritesBlocked, true)]
    [InlineData("n2", Finding.WritesBlocked, false)]
    [InlineData("n1", "code-of-a-later-release", false)]
    public void Only_blocked_commits_of_the_primary_are_an_outage(string node, string code, bool isDown)
    {
        var world = new HealthWorld();
        LoseReplication(world);
        world.Do("transient n2 postgresql-lag-db 0");
        world.Apply(new CibChange.SetAttribute(node, "#finding-db", new Finding(code, "the disk hangs").Value, false, ""));
        Assert.Equal(isDown, world.Status.State == "DOWN");
    }

    private static void AssertDownExactlyWithCriticalCondition(StatusReply status)
    {
        var named = status.Conditions!.Where(one => one.Severity == "critical").Select(one => one.Subject).ToHashSet();
        Assert.All(
            status.Resources.SelectMany(StatusView.WithMembers),
            row => Assert.Equal(StatusView.WithMembers(row).Any(one => named.Contains(one.Id)), row.Down));
    }

    [Theory]
    [InlineData("10.0.0.0", "no-route", "n1 has lost its IPv4 default route, so")]
    [InlineData("2001:db8::", "no-route", "n1 has lost its IPv6 default route, so")]
    [InlineData("10.0.0.0", "no-address", "n1 has lost its link or its own address in 10.0.0.0/24.")]
    [InlineData("10.0.0.0", "silent", null)]
    public void A_route_or_an_address_that_all_nodes_have_lost_is_reported(string subnet, string state, string? text)
    {
        var world = new HealthWorld(HealthWorld.Pair);
        var report = AttributeKeys.ThirdParties.Format(
            new([], ["10.0.0.30"], true, [], Gateway: state, Subnets: [new(subnet, 24, state)]));
        Array.ForEach(["n1", "n2"], node => world.Apply(
            new CibChange.SetAttribute(node, AttributeKeys.ThirdParties.Name, report, IsPermanent: false, "")));
        var found = world.Status.Conditions!.FirstOrDefault(one => one.Key == "third-party-unreachable/n1");
        Assert.Equal(text, found?.Text[..(text?.Length ?? 0)]);
    }

    [Fact]
    public void Blocked_writes_do_not_end_when_only_the_daemon_of_a_replica_has_started()
    {
        var world = new HealthWorld(Database);
        world.Set("postgresql-record-db", "5 7 n1 1 2:0/0 n2");
        world.Do("transient n1 master-db 1000; transient n1 postgresql-primary-db ready; settle");
        world.Apply(new CibChange.ReportNode("n2", "restarted", [], world.Cib.Status.Sequence, world.Now));
        bool IsBlocked() => world.Status.Conditions!.Any(one => one.Key == "database-writes-blocked/db");
        Assert.False(IsBlocked());
        world.Apply(new ConditionRecord("resource-down/db", "resource-down", "db", "", "critical", 0, "", "text", "")
            .Store(world.Cib.Configuration));
        Assert.True(IsBlocked());
    }

    private static Case Found(string verdict)
    {
        static void Publish(HealthWorld world, string state, string verdict)
        {
            Reach(world, state);
            var run = RemoteChecks.RunOf(world.Cib, ServiceEndpoint.AllOf(world.Cib.Configuration)["web"])!;
            world.Apply(HolderFinding.Report.Store(run.Node, ValueMap<HolderFinding>.Empty.SetItem("web", new(run.Id, verdict))));
        }

        return new(world => Publish(world, "unreachable", verdict), world => Publish(world, "verified", HolderFinding.Nothing))
        {
            More = "resources.web.check.tcp = 80",
        };
    }

    private static void Ping(HealthWorld world, bool answersLast) => Array.ForEach(["n1", "n3"], node => world.Apply(
        new CibChange.SetAttribute(
            node, AttributeKeys.ThirdParties.Name,
            AttributeKeys.ThirdParties.Format(new([], ["10.0.0.1"], node == "n1" || answersLast, [])), IsPermanent: false, "")));

    private static Case Readiness(ResourceReadiness entry) => Attribute(
        AttributeKeys.Readiness.Name, ResourceReadiness.Report.Store(
            "", ValueMap<ResourceReadiness>.Empty.SetItem("web", entry)).Value!);

    private static void Reach(HealthWorld world, string state)
    {
        var run = RemoteChecks.RunOf(world.Cib, ServiceEndpoint.AllOf(world.Cib.Configuration)["web"])!;
        var results = ValueMap<RemoteResult>.Empty.SetItem("web", new(run.Id, state));
        Array.ForEach(["n1", "n3"], node => world.Apply(RemoteChecks.Report.Store(node, results)));
    }

    private static void LoseReplication(HealthWorld world)
    {
        world.Configure(Database);
        world.Set("postgresql-record-db", "5 7 n1 1 2:0/0 n2");
        world.Do("transient n1 master-db 1000; transient n1 postgresql-primary-db ready; settle; pass 60");
    }

    private static void DemoteSite(HealthWorld world)
    {
        world.Configure(Database);
        world.Set("postgresql-site-db", "standby");
        world.Do("transient n1 master-db 1000; transient n1 postgresql-upstream-db Standby; settle");
    }

    private static void EndStop(HealthWorld world, string state) =>
        world.Apply(new Procedure("cluster-stop", "", "", "begin", State: state).Store(world.Cib.Configuration));

    private static string Decisions(StatusReply status) =>
        $"{status.State} {status.Transition} {PatchRules.WhyNotReady(status)} "
        + string.Join(' ', status.Conditions!.Select(one => one with { Text = "", Next = "" }));

    private static Plan Scrambled(Plan plan) => plan with
    {
        Nodes = [.. plan.Nodes.Select(node => node with { Text = "x", Reason = "y" })],
        Resources = [.. plan.Resources.Select(Scrambled)],
    };

    private static ResourcePlan Scrambled(ResourcePlan resource) => resource with
    {
        Text = "z",
        Reasons = [.. resource.Reasons.Select(reason => reason with { Text = "w" })],
        Instances = [.. resource.Instances.Select(Scrambled)],
    };

    private static Case Commands(string raise, string clear) => new(world => world.Do(raise), world => world.Do(clear));

    private static Case Attribute(string name, string value) => Commands($"transient n3 {name} {value}", $"transient n3 {name} -");

    private static Case Option(string name, string value) =>
        new(world => world.Set(name, value), world => world.Set(name, null));

    private static Case Store(string report) => new(
        world =>
        {
            world.Set(StoreWitness.Option, "https://store.example/bucket");
            world.Apply(new CibChange.SetAttribute("n2", AttributeKeys.WitnessStore.Name, report, false, ""));
        },
        world =>
        {
            world.Apply(new StoreInUse("id", "https://store.example/bucket").Store());
            world.Apply(new CibChange.SetAttribute("n1", AttributeKeys.WitnessStore.Name, StoreReport.Pass(1), false, ""));
            world.Apply(new CibChange.SetAttribute("n2", AttributeKeys.WitnessStore.Name, StoreReport.Pass(1), false, ""));
        })
    { More = HealthWorld.Pair };

    private static Case Wrong(string device) => new(
        world => world.Apply(new WrongDevice(device, "n3").Store()),
        world => world.Apply(new WrongDevice(device, "n3").Remove(world.Cib.Configuration)));

    private static Case Host(Func<HostRecord, long, HostRecord> change) => new(
        world => world.Apply(change(new HostRecord("n3", 3, "", 0, [], [], null), world.Now).Store(world.Cib.Configuration)),
        world => world.Do("pass 1800"));

    private static Case File(string more) => new(world => world.Configure(more), world => world.Configure(""));

    private static Case Report(string state = "in", string problem = "", bool isActive = true) =>
        new(world => Publish(world, "n2", state, problem, isActive), world => Publish(world, "n2", "in", "", true))
            { More = Balancer };

    private static void Publish(HealthWorld world, string node, string state, string problem, bool isActive)
    {
        var report = new BalancerReport("lb", node, "10.0.0.100:80/tcp", "direct", isActive, problem, [new("a", "10.0.0.9:80", 1, state, "")]);
        world.Do($"transient {node} {BalancerReport.AttributeOf("lb")} {report.ToText()}");
    }

    private static void Bypass(HealthWorld world)
    {
        world.Configure(Balancer + "constraints.location { home.score = INFINITY, off { rsc = lb-clone, node = n2, score = -INFINITY } }");
        world.Do("meta www is-managed false; settle");
        Publish(world, "n1", "in", "", isActive: false);
    }

    private static void StartDatabase(HealthWorld world)
    {
        world.Configure(Database);
        world.Do("begin");
    }

    private static void FailFencing(HealthWorld world)
    {
        world.Do("lose n3; fence n3");
        world.Apply(new CibChange.RecordFencing(
            world.Cib.Status.Fencing[0].Id, FencingState.Failed, "", "no route", world.Now + 1));
    }

    private static void FailUnfencing(HealthWorld world)
    {
        world.Configure("fencing.disk { agent = fence_scsi, params.devices = /dev/sdb }, cluster.properties.fencing-watchdog-timeout = 30s");
        world.Do($"transient n3 {UnfencingReport.Attribute} failed {UnfencingReport.Of(world.Cib, "n3").Digest} no such disk");
    }

    private static void AwaitKeys(HealthWorld world)
    {
        Option(MemberList.Option, Members(3)).Raise(world);
        world.Do($"transient n1 {AttributeKeys.NodeKey.Name} a; transient n2 {AttributeKeys.NodeKey.Name} b");
    }

    private static string Members(int count) => new MemberList(
        1, (uint)count, [.. Enumerable.Range(1, count)
            .Select(id => new ClusterMember((uint)id, $"n{id}", 1, [$"10.0.0.{id}"]))]).ToString();

    private sealed record Case(Action<HealthWorld> Raise, Action<HealthWorld> Clear)
    {
        public string More { get; init; } = "";
    }
}
