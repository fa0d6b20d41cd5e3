using System.Xml.Linq;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Cli.Commands.Takeover;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Secrets;
using Ha.Tests.Health;

namespace Ha.Tests.Takeover;

/// <summary>The CIB that Pacemaker gets back, and the versions on both sides of a handover.</summary>
public sealed class ReturnTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("resources.web.meta.target-role = Started", false)]
    public void A_member_that_was_stopped_with_its_group_gets_no_role_of_its_own(string more, bool isStartedByName)
    {
        var cib = new HealthWorld(more).Cib;
        cib = WithRole(isStartedByName ? WithRole(cib, "web", "Started") : cib, "vip", "Stopped");
        var stopped = WithRole(cib, "www", "Stopped");
        Assert.Equal(["www Stopped", "vip Stopped"], RolesIn(Returned(stopped)));
    }

    [Fact]
    public void Each_handover_makes_the_earlier_CIB_files_older()
    {
        const string Saved = """
            <cib validate-with="pacemaker-3.9" admin_epoch="4" epoch="900" num_updates="0">
              <configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/>
            </cib>
            """;
        var world = new HealthWorld();
        world.Apply(AdminEpoch.After(PacemakerTools.Parse(Saved), ""));
        world.Configure("resources.web.meta.priority = 1");
        var context = new ToolContext(world.Cib, "n1", true, null);
        Assert.Equal((5, world.Cib.Revision), CibEdit.VersionOf(XElement.Parse(CibUpdate.TextOf(context))));

        var (known, decide) = AgentTools.Find("cibadmin");
        Assert.True(ToolOptions.TryParse(["--replace", "--xml-text", Saved], known, out var options, out _));
        Assert.Equal(ExitCode.RevisionMoved, Assert.IsType<ToolOutcome.Fail>(decide(options, context)).ExitCode);
        Assert.True(CibEdit.VersionOf(Returned(world.Cib)).Admin > 5);
    }

    private static Cib WithRole(Cib cib, string resource, string role) =>
        MemberRoles.Apply(cib, new CibChange.SetMeta(resource, "target-role", role, "")).Cib;

    private static XElement Returned(Cib cib) => XElement.Parse(
        ReturnCib.Of(
            cib, new CorosyncConfiguration([], false, true, []), new SecretStore("/nonexistent", null), HostFencingTests.Plain));

    private static IEnumerable<string> RolesIn(XElement cib) => cib.Descendants("nvpair")
        .Where(pair => pair.Attribute("name")?.Value == "target-role")
        .Select(pair => $"{CibEdit.IdOf(pair.Parent!.Parent!)} {pair.Attribute("value")?.Value}")
        .OrderDescending(StringComparer.Ordinal);
}
