using System.Text;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Tests.Node;
using Ha.Vrrp.Config;

namespace Ha.Tests.InformationBase;

/// <summary>Names are checked where they come in: one clear error, and nothing in them steers a terminal.</summary>
public sealed class NameCheckTests
{
    private const string Frame = """
        cluster { name = t }
        nodes { NODE { id = 1 } }
        fencing { power { agent = fence_lab } }
        resources { RESOURCE { agent = "ocf:lab:a" } }
        constraints { location { CONSTRAINT { rsc = RESOURCE, node = NODE, score = 5 } } }
        tags { TAG = [RESOURCE] }
        """;

    public static IEnumerable<object[]> Bad =>
        from place in new[] { "NODE", "RESOURCE", "CONSTRAINT", "TAG" }
        from name in new[] { "a\\nb", "a\\u001b[31m", "a'b", "a\\\"b", "../a", "a;b", "a\\u202eb", "-a", " a", ".." }
        select new object[] { place, name };

    [Theory]
    [MemberData(nameof(Bad))]
    public void A_file_with_a_wrong_name_has_one_error_about_it(string place, string name)
    {
        var text = Frame.Replace(place, $"\"{name}\"", StringComparison.Ordinal)
            .Replace("NODE", "n1", StringComparison.Ordinal).Replace("RESOURCE", "r1", StringComparison.Ordinal)
            .Replace("CONSTRAINT", "c1", StringComparison.Ordinal).Replace("TAG", "t1", StringComparison.Ordinal);
        var error = Assert.Single(
            ClusterFileReader.ReadText(text).Diagnostics, item => item.Severity == Severity.Error);
        Assert.Equal("HA2046", error.Code);
        Assert.Contains("cannot be a name", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(
            error.ToString() + error.Render(text), letter => PlainText.IsUnsafe(letter) && letter != '\n');
    }

    [Theory]
    [InlineData("web")]
    [InlineData("web-1.example:0")]
    [InlineData("getty@tty1")]
    [InlineData("Büro 2")]
    public void A_name_as_people_give_it_is_one(string name) => Assert.Null(NameChecks.Problem(name));

    [Fact]
    public void A_virtual_router_cannot_be_called_a_second_mail()
    {
        var text = """
            vrrp { routers { "web\r\nBcc: all" {
              vrid = 1, interface = eth0, addresses = ["192.0.2.1/24"], members { a { priority = 100 } }
            } } }
            """;
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(text));
        Assert.Null(section);
        Assert.Contains(diagnostics, item => item.Code == "HA2046");
    }

    [Fact]
    public void An_imported_name_that_no_file_could_have_is_a_problem_to_mend()
    {
        var xml = """
            <cib><configuration><crm_config/><nodes><node id="1" uname="n1&#10;x"/></nodes>
            <resources><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration></cib>
            """;
        var diagnostics = new DiagnosticList();
        var cib = CibXmlReader.Read(new MemoryStream(Encoding.UTF8.GetBytes(xml)), "cib.xml", diagnostics);
        Assert.Contains(CibImport.ToClusterFile(cib!.Configuration).Problems, item => item.Code == "HA2046");
    }

    [Fact]
    public async Task Nothing_in_a_file_steers_the_terminal()
    {
        var path = Path.Combine(Directory.CreateTempSubdirectory("ha-names-").FullName, "cluster.conf");
        await File.WriteAllTextAsync(path, Frame.Replace("CONSTRAINT", "\"\\u001b]0;x\\u0007\"", StringComparison.Ordinal) + "\n\"\\u001b[2J\" = 1\n");
        var (_, output, error) = await CommandLine.Run(null, "check", path);
        Assert.DoesNotContain('\e', output + error);
        Assert.Contains("\\u001b", error, StringComparison.Ordinal);
        Directory.Delete(Path.GetDirectoryName(path)!, recursive: true);
    }
}
