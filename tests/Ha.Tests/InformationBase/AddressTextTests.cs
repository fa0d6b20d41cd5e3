using Ha.InformationBase.Model;

namespace Ha.Tests.InformationBase;

public sealed class AddressTextTests
{
    [Theory]
    [InlineData("10.88.0.70", "10.88.0.70")]
    [InlineData("0.0.0.0", "0.0.0.0")]
    [InlineData("2001:DB8:0:0::0001", "2001:db8::1")]
    [InlineData("::ffff:10.0.0.1", "::ffff:10.0.0.1")]
    public void An_address_is_read_in_any_case(string text, string expected)
    {
        Assert.Equal(expected, AddressText.Parse(text)?.ToString());
        Assert.Null(AddressText.Problem(text));
    }

    [Theory]
    [InlineData("10.88.0.070", "leading zero")]
    [InlineData("010.088.000.009", "leading zero")]
    [InlineData("10.88.62", "four numbers")]
    [InlineData("173539390", "four numbers")]
    [InlineData("10.88.0.1.", "four numbers")]
    [InlineData("10.88.0.500", "greater than 255")]
    [InlineData("0xa.88.0.1", "neither")]
    [InlineData("10.88.0,50", "neither")]
    [InlineData("::ffff:10.0.0.070", "neither")]
    [InlineData("[2001:db8::1]", "neither")]
    [InlineData("shop.example.com", "neither")]
    [InlineData("10.88.0.50 ", "space")]
    [InlineData("10.88.0.50/24", "prefix length")]
    [InlineData("[2001:db8::1]:80", "port")]
    [InlineData("fe80::1%1", "zone")]
    [InlineData("", "empty")]
    public void Text_that_is_no_plain_address_is_refused_with_the_reason(string text, string reason)
    {
        Assert.Null(AddressText.Parse(text));
        Assert.Contains(reason, AddressText.Problem(text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.1.2.3/23", "10.1.2.0/23")]
    [InlineData("10.1.2.3", "10.1.2.3/32")]
    [InlineData("10.1.2.3/0", "0.0.0.0/0")]
    [InlineData("2001:db8::1/64", "2001:db8::/64")]
    [InlineData("10.1.2.3/33", null)]
    [InlineData("10.1.2.3/+8", null)]
    [InlineData("10.1.2.3/", null)]
    [InlineData("10.1/16", null)]
    public void A_prefix_length_must_fit_the_family(string text, string? expected) =>
        Assert.Equal(expected, AddressText.ParseNetwork(text)?.ToString());

    [Theory]
    [InlineData("0.0.0.0:7630", "0.0.0.0:7630")]
    [InlineData("[::]:7630", "[::]:7630")]
    [InlineData("[fe80::1%2]:80", "[fe80::1%2]:80")]
    [InlineData("127.1:80", null)]
    [InlineData("10.0.0.010:80", null)]
    [InlineData("10.0.0.1:0", null)]
    [InlineData("10.0.0.1:65536", null)]
    [InlineData("2001:db8::1:80", null)]
    [InlineData("7630", null)]
    public void An_endpoint_needs_an_exact_address_and_a_port(string text, string? expected) =>
        Assert.Equal(expected, AddressText.ParseEndpoint(text)?.ToString());

    [Fact]
    public void A_committed_address_still_means_what_was_started() =>
        Assert.Equal("10.88.0.56", Assert.Single(VirtualAddresses.In("10.88.0.070")).ToString());
}
