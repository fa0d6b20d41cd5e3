using System.Text;
using System.Text.Json.Nodes;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Tests.InformationBase;

/// <summary>alerts { } of a cluster file, and how it is stored.</summary>
public sealed class AlertFileTests
{
    private const string Whole = """
        alerts {
          mail {
            path = "ha:mail", recipients = ["ops@example.com", "secret://boss"], retry-for = 2h, events = [nodes, attributes]
            attributes = [pingd], params { server = "mail.example.com:587", user = ha, password = "secret://mail" }
          }
          script { path = /usr/local/bin/tell, timestamp-format = "%H:%M", params { email_sender = "ha@example.com", note = "a=b c" } }
          plain { path = /x, recipients = [ana], events = [fencing] }
        }
        """;

    [Fact]
    public void What_is_written_comes_back_from_the_log_and_from_the_file()
    {
        var alerts = Read(Whole).Configuration!.Alerts;
        Assert.Equal("secret://mail", alerts[0].Parameters["password"]);
        Assert.Equal(TimeSpan.FromHours(2), alerts[0].RetryFor);
        var cib = Cib.Empty with { Configuration = Configuration.Empty with { Alerts = alerts } };
        Assert.True(CibCodec.TryDecode(CibCodec.Encode(cib), out Cib? decoded, out _));
        Assert.Equal(alerts, decoded!.Configuration.Alerts);
        var again = Read(ClusterFileWriter.Write(cib.Configuration)).Configuration!.Alerts;
        Assert.Equal(alerts.Select(WithoutOrigin), again.Select(WithoutOrigin));
    }

    [Fact]
    public void Nodes_of_the_release_before_can_read_what_is_stored()
    {
        var cib = Cib.Empty with { Configuration = Read(Whole).Configuration! };
        string[] known = ["Id", "Path", "Recipients", "Events", "Timeout", "Origin"];
        var stored = JsonNode.Parse(CibCodec.Encode(cib))!["Configuration"]!["Alerts"]!.AsArray();
        Assert.All(stored, alert => Assert.Empty(alert!.AsObject().Select(pair => pair.Key).Except(known)));

        // For them an empty list is the usual events, and one with words is not.
        Assert.Equal(["nodes", "fencing", "resources"], stored[1]!["Events"]!.AsArray().Select(word => (string?)word).Take(3));
        Assert.Equal(["fencing"], stored[2]!["Events"]!.AsArray().Select(word => (string?)word));
    }

    [Theory]
    [InlineData("path = \"ha:mial\"", "1:19 HA2011 alerts.a.path is 'ha:mial', which is not a built-in alert type (use one of: ha:mail, ha:webhook, ha:alertmanager, ha:pagerduty, ha:journal); did you mean ha:mail?")]
    [InlineData("path = \"ha:mail\"", "1:10 HA2003 alerts.a has no recipients; write email addresses, such as ops@example.com")]
    [InlineData("path = \"ha:mail\", recipients = [ops]", "1:43 HA2011 alerts.a.recipients contains the invalid recipient 'ops'; write email addresses, such as ops@example.com")]
    [InlineData("path = \"ha:webhook\", recipients = [\"ftp://x\"]", "1:46 HA2011 alerts.a.recipients contains the invalid recipient 'ftp://x'; write URLs, such as https://chat.example.com/hook")]
    [InlineData("path = \"ha:journal\", recipients = [x]", "1:46 HA2011 alerts.a.recipients is not used by ha:journal; remove it")]
    [InlineData("path = \"ha:journal\", params { server = x }", "1:42 HA2009 unknown key server in alerts.a.params")]
    [InlineData("path = /x, timestamp-format = \"%H:%Q\"", "1:42 HA2011 alerts.a.timestamp-format contains the unsupported format '%Q'; the supported formats are %Y")]
    [InlineData("path = /x, attributes = [p]",
        "1:36 HA2011 alerts.a.attributes has no effect, because this alert's 'events' list does not include changes of node attributes; add the event type 'attributes' to that list")]
    [InlineData("path = /x, params { password = hunter2 }", "1:43 HA2104 alerts.a.params.password is a secret in plain text; store the value with 'ha secret set NAME'")]
    [InlineData("path = \"ha:pagerduty\", recipients = [\"https://x\"]", "1:10 HA2003 alerts.a has no integration key")]
    [InlineData("events = [nodes], path = \"ha:alertmanager\", recipients = [\"https://x\"]", "1:21 HA2011 alerts.a.events contains 'nodes', which ha:alertmanager cannot send")]
    public void A_mistake_is_said_with_its_place_and_what_to_do(string body, string expected)
    {
        var errors = Read($"alerts.a {{ {body} }}").Diagnostics.Where(item => item.Severity == Severity.Error).ToList();
        Assert.StartsWith(expected, $"{errors[0].At.Line}:{errors[0].At.Column} {errors[0].Code} {errors[0].Message}{(errors[0].Fix.Length > 0 ? "; " + errors[0].Fix : "")}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("%H:%M:%S.%06N", "01:46:40.123456")]
    [InlineData("%F %T %z %s%%", "2001-09-09 01:46:40 +0000 1000000000%")]
    [InlineData("%a %e. %b %y, %j", "Sun  9. Sep 01, 252")]
    [InlineData("%N", "123456700")]
    [InlineData("%Q", "%Q")]
    [InlineData("5%", "%")]
    [InlineData("%5H", "%5H")]
    [InlineData("%99N", "%99N")]
    public void A_time_is_written_as_date_writes_it(string pattern, string expected)
    {
        var at = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000).AddTicks(1_234_567);
        Assert.Equal(expected, TimePattern.FirstInvalid(pattern) ?? TimePattern.Format(pattern, at));
    }

    [Fact]
    public void Pacemaker_s_elements_are_kept()
    {
        const string xml = """
            <cib><configuration><crm_config/><nodes/><resources/><constraints/><alerts>
              <alert id="a" path="/x">
                <select><select_attributes><attribute id="n" name="pingd"/></select_attributes></select>
                <meta_attributes id="m"><nvpair id="t" name="timestamp-format" value="%H:%M"/></meta_attributes>
                <instance_attributes id="i"><nvpair id="s" name="email_sender" value="ha@x"/></instance_attributes>
              </alert></alerts></configuration><status/></cib>
            """;
        var alert = Assert.Single(CibXmlReader.Read(xml, "cib.xml", new DiagnosticList())!.Configuration.Alerts);
        Assert.Equal(["pingd"], alert.Attributes);
        Assert.Equal("%H:%M", alert.TimestampFormat);
        Assert.Equal("ha@x", alert.Parameters["email_sender"]);
        var written = CibXmlWriter.Write(
            Cib.Empty with { Configuration = Configuration.Empty with { Alerts = [alert] } });
        var again = CibXmlReader.Read(written, "cib.xml", new DiagnosticList())!.Configuration.Alerts[0];
        Assert.Equal(WithoutOrigin(alert), WithoutOrigin(again));
    }

    private static Alert WithoutOrigin(Alert alert) => alert with { Origin = default };

    private static ClusterFile Read(string text) => ClusterFileReader.Read([("c.conf", Encoding.UTF8.GetBytes(text))]);
}
