using Ha.Hocon;
using Ha.Resources.Agents;
using Ha.Resources.Proxy;

namespace Ha.Tests.Resources;

/// <summary>Which proxy the variables name for a URL.</summary>
public sealed class ProxyRulesTests
{
    [Theory]
    [InlineData("https://a.example", "https_proxy=http://p:1", "http://p:1/")]
    [InlineData("http://a.example", "https_proxy=http://p:1", null)]
    [InlineData("https://a.example", "HTTPS_PROXY=q:2\nhttps_proxy=p:1", "http://p:1/")]
    [InlineData("https://a.example", "HTTPS_PROXY=https://bob:p@/#s@q:2\nhttps_proxy=", "https://q:2/")]
    [InlineData("http://a.example", "all_proxy=socks5h://p:1", "socks5://p:1/")]
    [InlineData("https://a.example", "https_proxy=ftp://p:1", null)]
    [InlineData("http://localhost:9093", "http_proxy=p:1", null)]
    [InlineData("http://[::1]:9093", "http_proxy=p:1", null)]
    [InlineData("http://127.0.0.1:9093", "http_proxy=127.0.0.1:1", "http://127.0.0.1:1/")]
    public void The_variable_of_the_scheme_names_the_proxy(string url, string file, string? expected) =>
        Assert.Equal(expected, ProxyRules.For(new(url), Source(file))?.Url.AbsoluteUri);

    [Theory]
    [InlineData("a.example", "*", true)]
    [InlineData("a.example", "x, A.Example", true)]
    [InlineData("a.example", "example", true)]
    [InlineData("a.example", ".a.example", true)]
    [InlineData("b.a.example", "*.example", true)]
    [InlineData("ba.example", "a.example", false)]
    [InlineData("a.example", ".,", false)]
    [InlineData("a.example", "a.example:443", true)]
    [InlineData("a.example:8443", "a.example:443", false)]
    [InlineData("10.1.2.3", "10.0.0.0/8", true)]
    [InlineData("10.1.2.3", "10.1.2.3:443", true)]
    [InlineData("10.1.2.3", "2.3,10.2.0.0/16,fd00::/8", false)]
    [InlineData("[fd00::443]", "fd00:0::443", true)]
    [InlineData("[fd00::1]", "[fd00::1]:443", true)]
    [InlineData("[fd00::1]", "fd00::/8", true)]
    public void An_exception_is_a_domain_an_address_or_a_network(string host, string exceptions, bool isDirect) =>
        Assert.Equal(isDirect, ProxyRules.For(new($"https://{host}/"), Source($"https_proxy=p:1\nno_proxy={exceptions}")) is null);

    [Theory]
    [InlineData("no_proxy=b.example", "http://unit:1/")]
    [InlineData("https_proxy=file:1", "http://file:1/")]
    [InlineData("https_proxy=file:1\nno_proxy=a.example", null)]
    public void The_unit_counts_only_if_the_file_has_no_proxy(string file, string? expected) => Assert.Equal(
        expected, ProxyRules.For(new("https://a.example"), Source(file), Source("https_proxy=unit:1"))?.Url.AbsoluteUri);

    private static Func<string, string?> Source(string text) =>
        AgentEnvironment.Parse("f", text, new DiagnosticList()).ToDictionary().GetValueOrDefault;
}
