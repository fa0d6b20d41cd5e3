using Ha.Actors.Replication;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Tests.Policy;

namespace Ha.Tests.Fencing;

/// <summary>The options <c>failover-without-fencing</c> and <c>third-parties</c>.</summary>
public sealed class PairOptionTests
{
    private const string Pair = """
        nodes { n1.id = 1, n2.id = 2 }
        cluster.properties { fencing-enabled = false, failover-without-fencing = true }

        """;

    private const string Mount = "resources.fs { agent = \"ocf:heartbeat:Filesystem\", params { directory = /srv, device = ";

    private const string OnDrbd = """
        resources.disk { agent = "ocf:linbit:drbd", params.drbd_resource = r0 }
        clones.disks { of = disk, meta { promotable = true, notify = true } }
        constraints.colocation.with-disk { rsc = fs, with-rsc = disks, with-rsc-role = Promoted, score = INFINITY }
        """;

    [Theory]
    [InlineData("", "")]
    [InlineData("nodes.n3.id = 3", "HA2234")]
    [InlineData(Mount + "/dev/disk/by-id/shared } }", "HA2235")]
    [InlineData(Mount + "\"UUID=1234\" } }", "HA2235")]
    [InlineData(Mount + "/dev/drbd0 } }", "")]
    [InlineData(Mount + "\"nas:/export\" } }", "")]
    [InlineData(Mount + "/dev/vg/lv } }\n" + OnDrbd, "")]
    [InlineData("cluster.properties.third-parties = \"10.0.0.1, 2001:db8::1\"", "")]
    [InlineData("cluster.properties.third-parties = gateway.example.com", "HA2233")]
    public void The_check_refuses_what_cannot_work(string more, string code) => Assert.Equal(
        code,
        string.Concat(ClusterFileReader.ReadText(Pair + more).Diagnostics
            .Where(one => one.Severity == Severity.Error || one.Code == "HA2234").Select(one => one.Code)));

    [Theory]
    [InlineData("false", "/dev/drbd0", true), InlineData("true", "/dev/drbd0", false), InlineData("false", "/dev/sdb", false)]
    public void The_import_sets_it_for_a_pair_without_fencing_and_without_a_shared_disk(
        string fencing, string device, bool isSet)
    {
        var xml = $"""
            <cib><configuration>
              <crm_config><cluster_property_set id="cib-bootstrap-options">
                <nvpair id="s" name="stonith-enabled" value="{fencing}"/>
              </cluster_property_set></crm_config>
              <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
              <resources><primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
                <instance_attributes id="a"><nvpair id="d" name="device" value="{device}"/></instance_attributes>
              </primitive></resources>
            </configuration></cib>
            """;
        var imported = CibImport.ToClusterFile(CibXmlReader.Read(xml, "cib.xml", new DiagnosticList())!.Configuration);
        Assert.Equal(isSet, UnfencedPair.IsOn(ClusterFileReader.ReadText(imported.Text).Configuration!));
    }

    [Theory, InlineData("ha:postgresql", ""), InlineData("ocf:lab:store", "n2")]
    public void A_built_in_database_is_promoted_only_after_a_confirmation(string agent, string promoted)
    {
        var world = new PolicyWorld(0);
        var file = Pair + $"resources.db.agent = \"{agent}\", clones.dbs {{ of = db, meta.promotable = true }}";
        world.Apply(new CibChange.SetConfiguration(ClusterFileReader.ReadText(file).Configuration!, "", null, ""));
        world.Do("join n1 n2", "");
        string Promoted()
        {
            world.Do("settle", "");
            return ActivityChecks.On(world.Cib.Status.Find("n2"), "db") == Activity.Promoted ? "n2" : "";
        }

        world.Do("transient n1 master-db 1000", "");
        world.Do("transient n2 master-db 500", "");
        Assert.Equal("", Promoted());
        world.Do("die n1", "");
        Assert.Equal(promoted, Promoted());
        world.Apply(new CibChange.ConfirmOff("n1", "root", "", world.Now));
        Assert.Equal("n2", Promoted());
    }

    [Fact]
    public void An_agent_may_store_its_state_without_proof_but_not_a_setting()
    {
        static bool NeedsProof(CibChange change) => UnfencedPairRules.NeedsProof(change, isFromDaemon: false);
        Assert.False(NeedsProof(new CibChange.SetProperty("db_REPL_INFO", "n1", CibChange.AgentReason)));
        Assert.False(NeedsProof(new CibChange.SetAttribute("n1", "db-data-status", "LATEST", true, CibChange.AgentReason)));
        Assert.True(NeedsProof(new CibChange.SetProperty("maintenance-mode", "true", CibChange.AgentReason)));
        Assert.True(NeedsProof(new CibChange.SetAttribute("n1", "standby", "on", true, CibChange.AgentReason)));
    }
}
