using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>Lines that keepalived accepts without doing what they seem to say.</summary>
public sealed class KeepalivedSurpriseTests
{
    [Theory]
    [InlineData("", "unicast_peer 192.0.2.2", "has no braces")]
    [InlineData("", "use_vmac\nvirtual_routes {\n10.9.0.0/24 dev vrrp.5\n}", "keepalived's device vrrp.5")]
    [InlineData("vrrp_script c {\nscript \"</dev/tcp/127.0.0.1/80\"\n}", "track_script {\nc\n}", "uses shell syntax")]
    public void A_line_that_ha_would_treat_differently_is_a_problem(string before, string inside, string problem)
    {
        var result = KeepalivedImport.Of(
            $"{before}\nvrrp_instance A {{\ninterface eth0\nvirtual_router_id 5\n{inside}\nvirtual_ipaddress {{\n192.0.2.100/24\n}}\n}}\n",
            "lb1");
        Assert.Contains(result.Problems, text => text.Contains(problem, StringComparison.Ordinal));
    }
}
