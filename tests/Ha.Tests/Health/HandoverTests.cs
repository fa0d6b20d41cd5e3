using Ha.Api.Gate;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

public sealed class HandoverTests
{
    [Theory]
    [InlineData("ha:vip", "ip", "10.0.0.7", "10.0.0.7/24", true)]
    [InlineData("ha:vip", "ip", "2001:db8::7", "2001:DB8:0::7", true)]
    [InlineData("ha:vip", "ip", "10.0.0.7", "10.0.0.8/24", false)]
    [InlineData("ocf:heartbeat:Filesystem", "directory", "/srv/a", "/srv/a/", true)]
    public void A_new_resource_cannot_take_what_a_paused_one_holds_in_another_spelling(
        string agent, string name, string held, string wanted, bool isRefused)
    {
        string File(string id, string value) =>
            $"resources.{id} {{ agent = \"{agent}\", params.{name} = \"{value}\" }}";
        var world = new HealthWorld(File("old", held));
        world.Set("maintenance-mode", "true");
        var next = new HealthWorld(File("heir", wanted)).Cib.Configuration;
        var input = GateWorld.Input(world.Cib, new CibChange.SetConfiguration(next, "", null, ""), world.Now);
        Assert.Equal(isRefused, HandoverRule.Of(input).Any());
    }

    [Theory]
    [InlineData("device = /dev/a, directory = /srv/b", true), InlineData("device = /dev/b, directory = /srv/a", false)]
    public void The_scheduler_starts_a_new_holder_of_a_device_only_after_the_paused_one_has_stopped(
        string wanted, bool mustWait)
    {
        static string File(string id, string parameters, string node) => $$"""
            resources.{{id}} { agent = "ocf:heartbeat:Filesystem", params { {{parameters}} } }
            constraints.location.place { rsc = {{id}}, node = {{node}}, score = 1000 }
            """;
        var world = new HealthWorld(File("old", "device = /dev/a, directory = /srv/a", "n1"));
        Activity On(string node, string id) => ActivityChecks.On(world.Cib.Status.Find(node), id);
        world.Do("pass 60; attribute n1 maintenance true; settle");
        world.Configure(File("heir", wanted, "n3"));
        world.Do("settle");
        Assert.Equal((Activity.Started, mustWait), (On("n1", "old"), On("n3", "heir") != Activity.Started));

        world.Do("attribute n1 maintenance -; settle");
        Assert.Equal((false, Activity.Started), (On("n1", "old") == Activity.Started, On("n3", "heir")));
    }

    [Theory]
    [InlineData("constraints.colocation = null", true), InlineData("constraints.colocation.tie.with-rsc-role = null", true)]
    [InlineData("", false), InlineData("constraints.colocation = null, resources.ip = null", false)]
    public void An_address_is_not_untied_from_its_primary(string change, bool isRefused)
    {
        const string Database = """
            resources { db.agent = "ha:postgresql", ip { agent = "ha:vip", params.ip = 10.0.0.7 } }
            clones.dbs { of = db, meta.promotable = true }
            constraints.colocation.tie { rsc = ip, with-rsc = dbs, with-rsc-role = Promoted, score = INFINITY }

            """;
        var (world, next) = (new HealthWorld(Database), new HealthWorld(Database + change).Cib.Configuration);
        var input = GateWorld.Input(world.Cib, new CibChange.SetConfiguration(next, "", null, ""), world.Now);
        Assert.Equal(isRefused, PrimaryAddressRule.Of(input).Any());
    }

    // PAF keeps its scores in permanent attributes, which no file has.
    [Theory, InlineData("", false), InlineData("constraints.colocation = null", true)]
    public void The_scores_of_an_OCF_agent_do_not_decide_whether_an_address_is_untied(string change, bool isRefused)
    {
        const string Database = """
            resources { db.agent = "ocf:heartbeat:pgsqlms", ip { agent = "ha:vip", params.ip = 10.0.0.7 } }
            clones.dbs { of = db, meta.promotable = true }
            constraints.colocation.tie { rsc = ip, with-rsc = dbs, with-rsc-role = Promoted, score = INFINITY }

            """;
        var (world, next) = (new HealthWorld(Database), new HealthWorld(Database + change).Cib.Configuration);
        var score = new CibChange.SetAttribute("n1", "master-db", "1001", IsPermanent: true, "");
        var cib = CibChanges.Apply(world.Cib, score).Cib;
        var input = GateWorld.Input(cib, new CibChange.SetConfiguration(next, "", null, ""), world.Now);
        Assert.Equal(isRefused, PrimaryAddressRule.Of(input).Any());
    }

    [Fact]
    public void A_corrected_agent_does_not_inherit_the_failures_of_the_old_one()
    {
        var world = new HealthWorld("resources.web.agent = \"ocf:lab:wrong\"");
        world.Do("answer start web on n1 rc 1; move www n1; settle; answer start web on n1 ok");
        Assert.NotEmpty(FailCounts.Of(world.Cib));
        world.Configure("");
        world.Do("settle");
        Assert.Empty(FailCounts.Of(world.Cib));
    }

    [Fact]
    public void What_a_paused_resource_gives_up_is_refused_and_is_not_probed_until_it_has_stopped()
    {
        const string Changed = """
            resources.vip.params.ip = 10.0.0.101
            resources.heir { agent = "ha:vip", params.ip = 10.0.0.100 }
            constraints.location.place { rsc = heir, node = n1, score = INFINITY }
            """;
        var world = new HealthWorld();
        world.Do("pass 60; meta www maintenance true; settle");
        var change = new CibChange.SetConfiguration(new HealthWorld(Changed).Cib.Configuration, "", null, "");
        Assert.Single(HandoverRule.Of(GateWorld.Input(world.Cib, change, world.Now)));

        world.Configure(Changed);
        world.Do("settle");
        Assert.Null(world.Cib.Status.Find("n2")!.HistoryOf("heir"));
        world.Do("meta www maintenance -; settle");
        Assert.Equal(Activity.Started, ActivityChecks.On(world.Cib.Status.Find("n1"), "heir"));
    }
}
