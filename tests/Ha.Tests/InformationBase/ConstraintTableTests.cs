using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Tests.Trial;

namespace Ha.Tests.InformationBase;

/// <summary>A kind of constraint is a record and a table: whoever adds one has it in both forms of a configuration.
/// </summary>
public sealed class ConstraintTableTests
{
    private const string Xml = """
        <rsc_limit id="few" rsc="web" reach="site" strict="true" score="INFINITY">
                <lifetime>
                  <rule id="few-rule">
                    <date_expression id="few-rule-date" operation="lt" end="2040-01-01" />
                  </rule>
                </lifetime>
              </rsc_limit>
        """;

    private const string Text = """
        constraints {
          limit {
            few {
              rsc = web
              reach = site
              score = INFINITY
              strict = true
              lifetime = [
        """;

    public ConstraintTableTests() => ConstraintSection.RegisterForTest(LimitConstraint.Table);

    [Fact]
    public void It_is_read_from_a_cluster_file_and_written_in_both_forms()
    {
        var read = FileWith("""
            rsc = web, reach = site, score = INFINITY, strict = yes, lifetime = [{ expressions = [{ end = "2040-01-01" }] }]
            """);

        Assert.Equal("", Show(read.Diagnostics));
        var limit = Assert.IsType<LimitConstraint>(Assert.Single(read.Configuration!.Constraints));
        Assert.Equal(("few", "web", "site", true), (limit.Id, limit.Resource, limit.Reach, limit.Strict));
        Assert.Contains(Text, ClusterFileWriter.Write(read.Configuration), StringComparison.Ordinal);
        Assert.Contains(
            Xml, CibXmlWriter.Write(new Cib { Configuration = read.Configuration }), StringComparison.Ordinal);
    }

    [Fact]
    public void It_is_read_from_XML_and_imported()
    {
        var found = new DiagnosticList();
        var cib = CibXmlReader.Read(CibWith(Xml), "cib.xml", found);
        var imported = CibImport.ToClusterFile(cib!.Configuration);

        Assert.Equal("", Show(found.Items) + Show(imported.Problems));
        Assert.Contains(Text, imported.Text, StringComparison.Ordinal);
        Assert.Equal("2040-01-01", Assert.IsType<DateExpression>(
            Assert.Single(Assert.Single(ConstraintContent.RulesIn(cib.Configuration.Constraints[0])).Expressions)).End);
    }

    [Theory]
    [InlineData("rsc = web, reech = site", "6:28 unknown key reech in constraints.limit.few; did you mean reach?")]
    [InlineData("rsc = web, reach = all", "6:36 constraints.limit.few.reach has the invalid value 'all'; write one of: node, site")]
    [InlineData("rsc = wep", "6:23 constraints.limit.few.rsc: there is no resource 'wep'; did you mean web?")]
    [InlineData("strict = yes", "6:15 constraints.limit.few has no 'rsc' setting; write the resource that is limited")]
    [InlineData("rsc = web, sets = [{ members = [web] }]", "6:23 constraints.limit.few has both the key 'rsc' and the key 'sets', but only one of them is allowed; remove one of the two keys")]
    public void Mistakes_in_a_cluster_file_have_their_place(string body, string expected) =>
        Assert.Equal(expected, Show(FileWith(body).Diagnostics));

    [Theory]
    [InlineData("rsc='web' room='x'", "7:5 <rsc_limit id=\"few\">: the unknown attribute 'room' is ignored", "")]
    [InlineData("rsc='web' score='x'", "7:5 <rsc_limit id=\"few\">: its score 'x' is not a score and is treated as 0; write a whole number, INFINITY or -INFINITY",
        "constraint 'few' is not imported: 'x' is not a valid score")]
    [InlineData("rsc='web' reach='all'", "", "constraint 'few' is not imported: 'all' is not a valid reach")]
    [InlineData("rsc='wep'", "7:5 constraint 'few': there is no resource 'wep', so the constraint has no effect; did you mean web?",
        "constraint 'few' is not imported: there is no resource 'wep'")]
    [InlineData("", "7:5 constraint 'few' names no resource and is ignored", "constraint 'few' is not imported: the constraint names no resource")]
    public void So_have_those_in_XML(string attributes, string expected, string note)
    {
        var found = new DiagnosticList();
        var cib = CibXmlReader.Read(CibWith($"<rsc_limit id='few' {attributes}/>"), "cib.xml", found);

        Assert.Equal(expected, Show(found.Items));
        Assert.Equal(
            note, string.Join('\n', CibImport.ToClusterFile(cib!.Configuration).Notes.Select(one => one.Message)));
    }

    [Fact]
    public void The_reference_describes_it()
    {
        var text = ReferenceText.Write([]);

        Assert.Contains("# limit { ... }                              # How many run at once, each listed under its id\n", text, StringComparison.Ordinal);
        Assert.Contains("""
            # constraints.limit.ID: So many may run at once
            # rsc = ...                                  # The resource
            # reach = node                               # (node | site) Where they are counted

            """, text, StringComparison.Ordinal);
    }

    private static ClusterFile FileWith(string limit) => ClusterFileReader.ReadText($$"""
        cluster { name = trial, properties { fencing-enabled = true } }
        nodes { alpha { id = 1 } }
        fencing { power { agent = fence_ipmilan, targets = [alpha] } }
        resources { web { agent = "systemd:nginx" } }
        constraints {
          limit { few { {{limit}} } }
        }
        """);

    private static string CibWith(string constraint) => $"""
        <cib validate-with="none"><configuration>
          <nodes><node id="1" uname="alpha"/></nodes>
          <resources>
            <primitive id="web" class="systemd" type="nginx"/>
          </resources>
          <constraints>
            {constraint}
          </constraints>
        </configuration></cib>
        """;

    private static string Show(IEnumerable<Diagnostic> diagnostics) => string.Join('\n', diagnostics.Select(one =>
        $"{one.At.Line}:{one.At.Column} {one.Message}{(one.Fix.Length > 0 ? "; " : "")}{one.Fix}"));
}
