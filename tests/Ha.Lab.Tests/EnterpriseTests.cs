namespace Ha.Lab.Tests;

/// <summary>The package on hosts with only IPv6, firewalld, sssd and OpenSSL's FIPS provider.</summary>
[Trait("Tier", "full/enterprise")]
public sealed class EnterpriseTests
{
    [Fact, Requires(Need.Lab, Need.EnterpriseHosts)]
    public void A_cluster_forms_and_fails_over_on_enterprise_hosts()
    {
        var (code, output) = Lab.Script("enterprise", ["--name", Lab.NewPrefix()]);
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }
}
