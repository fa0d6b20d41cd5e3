using System.Net;
using Ha.Daemon.Alerts;
using Ha.Daemon.Api;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.InformationBase.Model;
using Ha.Resources.Tls;

namespace Ha.Tests.Node;

/// <summary>Names from a directory server, hosts with only IPv6, and FIPS mode.</summary>
public sealed class EnterpriseHostTests
{
    [Theory]
    [InlineData("bob ana,\t@ops", "bob|ana|@ops")]
    [InlineData("jo@example.org, '@domain admins@example.org' kim", "jo@example.org|@domain admins@example.org|kim")]
    [InlineData("o'brien d'arcy", "o'brien|d'arcy")]
    [InlineData("'@unclosed name", "'@unclosed|name")]
    [InlineData("''", "''")]
    public void Quotes_keep_a_name_with_spaces_together(string text, string expected) =>
        Assert.Equal(expected, string.Join('|', AccessNames.Of(text)));

    [Theory]
    [InlineData("ana, @domain admins", "HA2263")]
    [InlineData("ana, '@domain admins'", "")]
    [InlineData("ana bob", "")]
    public void A_group_with_a_space_and_no_quotes_is_reported(string admins, string expected)
    {
        var configuration = new Configuration { Properties = [new() { Values = [new("access-admins", admins)] }] };
        var found = AccessNames.Check(configuration, name => name is "@domain admins" or "ana" or "bob");
        Assert.Equal(expected, string.Concat(found.Select(one => one.Code)));
    }

    [Theory]
    [InlineData("0.0.0.0:7631", "127.0.0.1 fe80::2 fd88::11", "HA2264")]
    [InlineData("0.0.0.0:7631", "10.0.0.1 fd88::11", "")]
    [InlineData("0.0.0.0:7631", "127.0.0.1 fe80::2", "")]
    [InlineData("[::]:7631", "fd88::11", "")]
    [InlineData("127.0.0.1:7631", "127.0.0.1 fd88::11", "")]
    public void An_IPv4_listener_on_an_IPv6_host_is_reported(string listen, string addresses, string expected)
    {
        var settings = new NodeSettings { HealthListen = IPEndPoint.Parse(listen) };
        var found = ListenerInspection.Of(settings, "node.conf", addresses.Split(' ').Select(IPAddress.Parse));
        Assert.Equal(expected, string.Concat(found.Select(one => one.Code)));
    }

    [Theory]
    [InlineData("CRAM-MD5 NTLM PLAIN SCRAM-SHA-256", "PLAIN")]
    [InlineData("SCRAM-SHA-256", "SCRAM-SHA-256")]
    public void Mail_in_FIPS_mode_logs_in_without_MD5(string offered, string expected)
    {
        HashSet<string> mechanisms = [.. offered.Split(' ')];
        MailReceiver.PreferPlainLogin(mechanisms);
        Assert.Equal([expected], mechanisms);
    }

    [Fact]
    public void MD5_is_available_for_the_names_of_members() => Assert.Equal("", FipsMode.AllowMd5ForNames());
}
