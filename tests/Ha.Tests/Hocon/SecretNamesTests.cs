using Ha.Hocon;

namespace Ha.Tests.Hocon;

/// <summary>Which names hold secrets, as agents and fence agents call them.</summary>
public sealed class SecretNamesTests
{
    [Theory]
    [InlineData("passwd")]
    [InlineData("password")]
    [InlineData("PASSWORD")]
    [InlineData("pass")]
    [InlineData("replication_passwd")]
    [InlineData("replication_password")]
    [InlineData("monpassword")]
    [InlineData("test_pass")]
    [InlineData("snmp_priv_passwd")]
    [InlineData("passwd2")]
    [InlineData("secret")]
    [InlineData("client_secret")]
    [InlineData("clientSecret")]
    [InlineData("api_token")]
    [InlineData("access-key")]
    [InlineData("key")]
    [InlineData("community")]
    public void A_secret_is_known_by_its_name(string name) => Assert.True(SecretNames.IsSecret(name));

    [Theory]
    [InlineData("passwd_script")]
    [InlineData("passwd_file")]
    [InlineData("key_file")]
    [InlineData("key-mode")]
    [InlineData("bypass")]
    [InlineData("passive")]
    [InlineData("keyboard")]
    [InlineData("monkey")]
    [InlineData("pgdata")]
    [InlineData("ip")]
    [InlineData("")]
    public void Other_names_hold_none(string name) => Assert.False(SecretNames.IsSecret(name));

    [Fact]
    public void An_error_does_not_show_the_line_with_a_secret()
    {
        const string Text = "params { pgdata = 5, replication_passwd = hunter2 }";
        var error = new Diagnostic(Severity.Error, "X", new Position("a.conf", 1, 10), "pgdata is wrong");
        Assert.DoesNotContain("hunter2", error.Render(Text), StringComparison.Ordinal);
        Assert.Contains("pgdata = 5", error.Render("params { pgdata = 5 }"), StringComparison.Ordinal);
    }
}
