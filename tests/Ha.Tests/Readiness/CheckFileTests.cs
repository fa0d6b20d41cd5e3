using System.Text;
using Ha.Api;
using Ha.Api.Gate;
using Ha.Cli.Commands.Recipes;
using Ha.Daemon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Tests.Health;

namespace Ha.Tests.Readiness;

/// <summary>Checks and protected resources in files, and <c>ha init --add</c>.</summary>
public sealed class CheckFileTests
{
    private const string File = """
        resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
        resources.app.agent = "systemd:shop"
        groups.service.members = [vip, app]

        """;

    [Theory]
    [InlineData("http = /up", "80 /up 10.0.0.100:80")]
    [InlineData("http = /up, tls = true", "443 /up 10.0.0.100:443")]
    [InlineData("http = \"http://127.0.0.1:8080/a?b=1\"", "8080 /a?b=1 ")]
    [InlineData("tcp = \"10.0.0.100:25\"", "25  10.0.0.100:25")]
    [InlineData("tcp = 25, remote = false", "25  ")]
    [InlineData("command = [/bin/test, \"a \\\"b\\\" ${c}\"]", "  ")]
    public void A_check_is_read_and_written_back(string text, string expected)
    {
        var configuration = Read($"{File}resources.app {{ same-files = [/etc/a], check {{ {text} }} }}").Configuration!;
        var check = CheckAttributes.Of(configuration)["app"];
        var remote = ServiceEndpoint.AllOf(configuration).Values.FirstOrDefault(one => one.IsRemote);
        Assert.Equal(expected, $"{check.Port} {check.Http?.Path} {remote?.Target}");
        Assert.Equal(configuration, Read(ClusterFileWriter.Write(configuration)).Configuration);
    }

    [Theory]
    [InlineData("resources.app.check {}", "does not say what to check")]
    [InlineData("resources.app.check { tcp = 70000 }", "invalid value '70000'")]
    [InlineData("resources.app.check { tcp = 80, http = / }", "has both http and tcp")]
    [InlineData("resources.app.check.http = \"http://shop.example/\"", "invalid value")]
    [InlineData("resources.app.same-files = [shop.conf]", "relative path")]
    [InlineData("resources.app.meta.check = yes", "not valid here")]
    [InlineData("groups.service.meta.check = \"{ tcp = 80 }\"", "not valid here")]
    public void A_mistake_gets_one_error_with_its_line(string line, string message)
    {
        var error = Assert.Single(Read(File + line).Diagnostics, one => one.Severity == Ha.Hocon.Severity.Error);
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
        Assert.Equal(4, error.At.Line);
    }

    [Theory]
    [InlineData("", true), InlineData("forward = nat", false), InlineData("check.remote = false", false)]
    [InlineData("check.command = [/bin/true]", false), InlineData("listen = \"10.0.0.100:53/udp\"", false)]
    public void A_balancer_is_verified_where_a_connection_is_meaningful(string more, bool isVerified) => Assert.Equal(
        isVerified,
        ServiceEndpoint.AllOf(Read($"{File}balancers.web {{ listen = \"10.0.0.100:80\", servers.a.address = 10.1.0.21\n{more} }}")
            .Configuration!).ContainsKey("web"));

    [Theory, InlineData("vip", true), InlineData("app", false), InlineData("service", false)]
    public void A_protected_resource_is_removed_only_by_name(string named, bool isRefused) => Assert.Equal(
        isRefused,
        RemovalRule.Of(GateWorld.Input(
            Cib.Empty with { Configuration = Read(File + "resources.app.meta.protected = true").Configuration! },
            new CibChange.SetConfiguration(Configuration.Empty, "", null, ""), 0,
            new() { Removed = [named], NamesRemovals = true })).Any());

    [Theory]
    [InlineData("service", "", "\n"), InlineData("haproxy", "\uFEFF", "\r\n"), InlineData("redis", "", "\r")]
    public void A_second_service_leaves_the_first_as_it_is(string recipe, string mark, string newline)
    {
        var (text, error) = Add((mark + File + "# no newline").ReplaceLineEndings(newline), recipe, "blog");
        var resources = Read(text ?? error).Configuration!.Resources;
        Assert.Contains(Read(File).Configuration!.Resources[0], resources);
        Assert.Superset(new HashSet<string> { "blog", "blog-vip" }, resources.SelectMany(ResourceTree.Of)
            .Select(one => one.Id).ToHashSet());
    }

    [Theory, InlineData(
        File, "app"), InlineData(File, "a.b"), InlineData("{" + File + "}", "blog"), InlineData("a\0", "blog")]
    public void An_addition_that_would_damage_the_file_is_refused(string file, string name) =>
        Assert.Null(Add(file, "service", name).Text);

    [Fact]
    public void A_unit_is_not_given_to_a_second_resource()
    {
        var first = Add("", "service", "one").Text!;
        Assert.Contains("already has a resource for", Add(first, "service", "two").Error, StringComparison.Ordinal);
        var file = ClusterFileReader.ReadText("resources { a.agent = \"systemd:shop\", b.agent = \"systemd:shop.service\" }");
        Assert.Contains(file.Diagnostics, one => one.Code == "HA2231");
    }

    private static (string? Text, string Error) Add(string file, string recipe, string name) => RecipeAddition.To(
        Encoding.UTF8.GetBytes(file),
        new RecipeRequest(Recipe.All.Single(one => one.Name == recipe), "c", ["n1", "n2"])
        {
            AddedName = name, Address = "10.0.0.101", Unit = "blog", HttpPath = "/",
        },
        new RecipeDraft());

    private static ClusterFile Read(string text) =>
        ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
}
