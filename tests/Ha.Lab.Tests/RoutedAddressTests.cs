namespace Ha.Lab.Tests;

/// <summary>The recipes of docs/routed-addresses.md, on hosts in two subnets; see deploy/lab/routed.</summary>
[Requires(Need.Lab), Trait("Tier", "full/routed")]
public sealed class RoutedAddressTests
{
    [Fact, Requires(Need.Frr)]
    public void Traffic_follows_an_address_that_FRR_advertises() => Check("frr");

    [Fact, Requires(Need.Frr, Need.Bird)]
    public void Traffic_follows_an_address_that_BIRD_advertises() => Check("bird");

    [Fact, Requires(Need.Knot)]
    public void A_DNS_record_follows_its_resource() => Check("dns");

    [Fact, Requires(Need.AwsCli)]
    public void A_route_in_a_mock_of_AWS_follows_its_resource() => Check("aws");

    private static void Check(string recipe)
    {
        var (code, output) = Lab.Script("routed", "--prefix", Lab.NewPrefix(), recipe);
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }
}
