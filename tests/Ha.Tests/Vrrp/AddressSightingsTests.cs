using System.Net;
using System.Net.NetworkInformation;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Capture;

namespace Ha.Tests.Vrrp;

public sealed class AddressSightingsTests
{
    /// <summary>At which second which card (a, b, c) announces the address, and what is told.</summary>
    [Theory]
    [InlineData("0a 1a 2a", "has a")]
    [InlineData("0a 5b 9b", "has a, moved b")]
    [InlineData("0a 5b 6a", "has a, moved b, moved a")]                        // one last word of the former holder
    [InlineData("0a 5b 6a 7b 8a 9b", "has a, moved b, moved a, fight b")]      // two have it; said once
    [InlineData("0a 1b 2a 3b 30b 90b 91a", "has a, moved b, moved a, fight b, has b, moved a")]
    [InlineData("0a 100b 200a 300b", "has a, moved b, moved a, moved b")]      // planned moves
    public void Tells_a_move_from_a_fight(string announcements, string expected)
    {
        foreach (var address in (string[])["10.0.0.100", "fd00::100"])
        {
            var sightings = new AddressSightings(null);
            var told = new List<Sighting>();
            foreach (var word in announcements.Split(' '))
            {
                told.AddRange(sightings.OnFrame(
                    Announce(address, word[^1]), LinkType.Ethernet, TimeSpan.FromSeconds(int.Parse(word[..^1]))));
            }

            Assert.Equal(expected, string.Join(", ", told.Select(sighting => $"{sighting.Kind} {sighting.By[^1]}")));
            Assert.All(told, sighting => Assert.Equal(address, sighting.Subject));
        }
    }

    [Fact]
    public void Tells_once_that_nobody_answers_for_the_address_that_was_named()
    {
        var address = VrrpAddress.Of(IPAddress.Parse("10.0.0.100"));
        var sightings = new AddressSightings(address);
        var question = AnnouncementCodec.GratuitousArp(IPAddress.Parse("10.0.0.9"), Card('c'));
        address.Write(question.AsSpan(38));
        Assert.Empty(sightings.OnFrame(question, LinkType.Ethernet, TimeSpan.Zero));
        Assert.Empty(sightings.CheckTimeouts(TimeSpan.FromSeconds(0.9)));
        Assert.Equal("No host answered the ARP request for 10.0.0.100 that 10.0.0.9 sent", Assert.Single(sightings.CheckTimeouts(TimeSpan.FromSeconds(1))).Text);
        Assert.Empty(sightings.CheckTimeouts(TimeSpan.FromSeconds(2)));
        Assert.Equal("has", Assert.Single(sightings.OnFrame(
            Announce("10.0.0.100", 'a'), LinkType.Ethernet, TimeSpan.FromSeconds(3))).Kind);
    }

    private static byte[] Announce(string address, char card) => address.Contains(':', StringComparison.Ordinal)
        ? AnnouncementCodec.NeighbourAdvertisement(IPAddress.Parse(address), Card(card))
        : AnnouncementCodec.GratuitousArp(IPAddress.Parse(address), Card(card));

    private static PhysicalAddress Card(char name) => PhysicalAddress.Parse($"02:00:00:00:00:0{name}");
}
