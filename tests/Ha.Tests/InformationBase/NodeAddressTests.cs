using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.InformationBase;

public sealed class NodeAddressTests
{
    [Theory]
    [InlineData("192.0.2.11/24", "write 192.0.2.11")]
    [InlineData("2001:db8::1/64", "write 2001:db8::1")]
    [InlineData("192.0.2.11", null)]
    public void A_prefix_length_gets_a_warning(string address, string? fix) => Assert.Equal(
        fix,
        ClusterFileReader.ReadText($"nodes.n1.addresses = [\"{address}\"]").Diagnostics
            .SingleOrDefault(one => one.Code == "HA2199")?.Fix);
}
