using System.Text;
using Ha.Daemon;
using Ha.Daemon.Api;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Readiness;

/// <summary>The ways to write a check, its mistakes, and the passwords in it.</summary>
public sealed class CheckFormTests
{
    private const string Base = """
        resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
        resources.app.agent = "systemd:shop"

        """;

    private const string Balancer = "balancers.web { listen = \"10.0.0.100:80\", servers.a.address = 10.1.0.21 }\n";

    [Theory]
    [InlineData("http = \"http://localhost:8080/up\"", "http = \"http://127.0.0.1:8080/up\", host = \"localhost:8080\"")]
    [InlineData("http = \"http://localhost\", host = shop", "http = \"http://127.0.0.1\", host = shop")]
    [InlineData("tcp = \"localhost:8080\"", "tcp = \"127.0.0.1:8080\"")]
    [InlineData("http = /, address = localhost, tls = Yes, remote = FALSE", "http = /, address = 127.0.0.1, tls = yes, remote = false")]
    public void A_convenient_form_is_stored_as_older_nodes_read_it(string written, string stored) => Assert.All(
        ["resources.app.check", Balancer + "balancers.web.check", Balancer + "balancers.web.servers.a.check"],
        key => Assert.Equal(Valid($"{key} {{ {stored} }}"), Valid($"{key} {{ {written} }}")));

    [Theory, InlineData("", 399, true), InlineData(", status = [200-299]", 299, false)]
    public void A_resource_accepts_redirects_unless_its_statuses_are_listed(string more, int last, bool doubts)
    {
        var http = CheckAttributes.Of(Valid($"resources.app.check {{ http = /{more} }}"))["app"].Http!;
        Assert.Equal(((200, last), doubts), (Assert.Single(http.Statuses), http.DoubtsClientErrors));
    }

    [Theory]
    [InlineData("check.command = \"/usr/bin/curl -u a:hunter2 /x\"", "error.*name of one program")]
    [InlineData("check.command = [\"/bin/check hunter2\"]", "error.*name of one program")]
    [InlineData("check.command = [/usr/bin/curl -u a.hunter2]", "error.*contains a space")]
    [InlineData("check.command = \"mysqladmin -phunter2 ping\"", "error.*absolute path")]
    [InlineData("check.http = \"http://a:hunter2@127.0.0.1/\"", "error.*user or a password")]
    [InlineData("check.http = \"http://a:x/ hunter2@shop/\"", "error.*user or a password")]
    [InlineData("check.command = [/bin/ps, \"|\", grep, shop]", "warning.*without a shell")]
    [InlineData("check { tcp = 80, user = shop }", "warning.*no effect")]
    [InlineData("check { http = \"http://127.0.0.1:8080/\", port = 80 }", "warning.*replaces the port 8080")]
    [InlineData("check { tcp = \"127.0.0.1:80\", address = 10.0.0.1 }", "warning.*replaces the address")]
    [InlineData("check.command = [/bin/check, --password, hunter2]", "warning.*plain text")]
    [InlineData("check.command = [/bin/sh, -c, \"check secret://a | wc\"]", "warning.*argument of its own")]
    [InlineData("check { http = \"http://127.0.0.1/\", port = 8080 }", "^$")]
    [InlineData("check.command = [\"/opt/my shop/check\", --password, \"secret://a\", --key, /etc/key]", "^$")]
    [InlineData("same-files = \"/etc/a /etc/b\"", "error.*item of its own")]
    [InlineData("same-files = [\"/etc/*/a\"]", "error.*last part")]
    [InlineData("same-files = [\"/etc/my shop/*.conf\"]", "^$")]
    public void A_mistake_gets_one_message_that_shows_no_password(string setting, string expected)
    {
        var text = $"{Base}resources.app.{setting}";
        var shown = Read(text).Diagnostics.SingleOrDefault(one => one.At.Line == 3)?.Render(text) ?? "";
        Assert.Matches(expected, shown.Replace('\n', ' '));
        Assert.DoesNotContain("hunter2", shown, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--password, hunter2"), InlineData("--password, /hunter2"), InlineData("-phunter2")]
    [InlineData("-a, hunter2"), InlineData("hunter2"), InlineData("-u, \"a:hunter2\""), InlineData("\"--auth=a hunter2\"")]
    [InlineData("\"http://a:hunter2@shop/\""), InlineData("-c, \"login hunter2 secret://a\"")]
    public void A_viewer_sees_no_argument_that_may_be_a_password(string arguments)
    {
        var check = $"check.command = [/bin/check, --port, 8080, \"secret://a\", {arguments}]\n";
        var configuration = Valid($"resources.app.{check}{Balancer}balancers.web.{check}balancers.web.servers.a.{check}");
        var cib = Cib.Empty with { Configuration = configuration };
        var before = Valid($"resources.app.check.command = [/bin/true]\n{Balancer}");
        Assert.All(
            [
                Encoding.UTF8.GetString(EncodedCibCache.BytesFor(AccessRole.Viewer, cib)),
                string.Join('\n', ConfigurationDiff.Of(Configuration.Empty, configuration)),
                string.Join('\n', ClusterFileWriter.Write(configuration).Split('\n').Select(CommandSecrets.MaskedLine)),
                string.Join('\n', ConfigurationDiff.Of(before, configuration)),
            ],
            text => Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal));
        Assert.Equal(
            ["/bin/check", "--port", "8080", "secret://a"],
            CheckAttributes.Of(EncodedCibCache.For(AccessRole.Viewer, cib).Configuration)["app"].Command.Take(4));
    }

    [Fact]
    public void A_secret_in_a_check_counts_as_used() => Assert.Equal(
        ["app", "web"],
        SecretUses.Of(
            Valid($"resources.app.check.command = [/a, \"--pass=secret://a\"]\n{Balancer}balancers.web.check.command = [/a, \"secret://a\"]"),
            "a").Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("settings { work_mem = 32MB, auto_explain.log_analyze = on }", "work_mem = '32MB'\nauto_explain.log_analyze = 'on'")]
    [InlineData("settings { a = \"it's \\\\\", b = \"'x y'\", c = [d, e], f = null }", "a = 'it''s \\\\'\nb = 'x y'\nc = 'd, e'")]
    [InlineData("hba = [\"local all all peer\", host all all 10.0.0.0/8 md5]", "local all all peer\nhost all all 10.0.0.0/8 md5")]
    public void PostgreSQL_takes_its_settings_as_an_object_and_its_rules_as_a_list(string parameter, string stored) =>
        Assert.Equal(
            stored,
            Database(parameter).Configuration!.Resources[0].Parameters.EffectiveValue(parameter.Split(' ')[0]));

    [Theory]
    [InlineData("settings = \"wal_level = MINIMAL\"", "prevents replication")]
    [InlineData("settings { max_wal_senders = \"00\" }", "prevents replication")]
    [InlineData("settings { a = \"1\\nport = 1\" }", "must be a string")]
    [InlineData("hba = \"hots all all 10.0.0.0/8 md5\"", "'hots' is not a connection type")]
    [InlineData("hba = \"# x\\nhost all all 10.0.0.1 md5\"", "rule 1: the address '10.0.0.1' has no mask")]
    [InlineData("hba = \"host all all 10.0.0.0/33 md5\"", "is not a network")]
    [InlineData("hba = \"host all all ::1/128 scram\"", "not an authentication method")]
    [InlineData("hba = \"host all 10.0.0.0/8 md5\"", "a field is missing")]
    [InlineData("hba = \"host a, b \\\"c d#\\\" 10.0.0.0 255.0.0.0 \\\\\\n ldap ldapurl=x # y\"", "^$")]
    [InlineData("hba = [\"hostssl all +ops .example.com cert\", \"include_dir rules\", \"host all all samenet md5\"]", "^$")]
    public void A_line_that_PostgreSQL_would_reject_is_refused(string parameter, string expected) => Assert.Matches(
        expected, Database(parameter).Diagnostics.SingleOrDefault(one => one.Severity == Severity.Error)?.Message ?? "");

    private static ClusterFile Database(string parameter) =>
        Read($"resources.db {{ agent = \"ha:postgresql\", params {{ pgdata = /data, {parameter} }} }}");

    private static Configuration Valid(string text) => Read(Base + text) is var file && file.Configuration is { } read
        ? read : throw new ArgumentException(string.Join('\n', file.Diagnostics));

    private static ClusterFile Read(string text) =>
        ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
}
