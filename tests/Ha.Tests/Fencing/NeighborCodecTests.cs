using System.Net;
using System.Net.NetworkInformation;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Network;
using PacketDotNet;

namespace Ha.Tests.Fencing;

/// <summary>The frames with which the hosts of a pair look for each other. PacketDotNet is the second reader.</summary>
public sealed class NeighborCodecTests
{
    private static readonly PhysicalAddress s_own = PhysicalAddress.Parse("52:54:00:00:00:01");
    private static readonly PhysicalAddress s_router = PhysicalAddress.Parse("52:54:00:00:00:fe");

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.2", true), InlineData("192.0.2.1", "192.0.2.2", false)]
    [InlineData("2001:db8::1", "2001:db8::2", true), InlineData("2001:db8::1", "2001:db8::2", false)]
    public void A_relayed_ping_goes_to_the_router_and_names_the_peer(string own, string peer, bool acknowledges)
    {
        var frame = NeighborCodec.RelayedPing(
            IPAddress.Parse(peer), IPAddress.Parse(own), s_own, s_router, acknowledges);
        var ethernet = (EthernetPacket)Packet.ParsePacket(LinkLayers.Ethernet, frame);
        var ip = ethernet.Extract<IPPacket>();
        Assert.Equal(
            (s_router, own, peer), (ethernet.DestinationHardwareAddress, $"{ip.SourceAddress}", $"{ip.DestinationAddress}"));
        Assert.True(ip is IPv4Packet v4 ? v4.ValidIPChecksum && AnnouncementCodec.Checksum(frame.AsSpan(34)) == 0
            : AnnouncementCodec.Checksum(frame.AsSpan(22, 32), frame.AsSpan(54)) == 0);
        Assert.Equal(acknowledges, NeighborCodec.IsAcknowledgment(frame.AsSpan(14)));
        Assert.All(Enumerable.Range(14, frame.Length - 14), end =>
            Assert.False(NeighborCodec.IsAcknowledgment(frame.AsSpan(14..end))));
    }

    [Fact]
    public void A_question_shows_its_sender_and_is_no_answer()
    {
        var (own, peer) = (IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"));
        var frame = NeighborCodec.Solicitation(peer, own, s_own);
        var arp = Packet.ParsePacket(LinkLayers.Ethernet, frame).Extract<ArpPacket>();
        Assert.Equal(
            (ArpOperation.Request, own, peer), (arp.Operation, arp.SenderProtocolAddress, arp.TargetProtocolAddress));
        Assert.False(NeighborCodec.IsAnswer(frame, s_own));

        var answer = new EthernetPacket(s_router, s_own, EthernetType.Arp)
        {
            PayloadPacket = new ArpPacket(ArpOperation.Response, s_own, own, s_router, peer),
        }.Bytes;
        Assert.True(NeighborCodec.IsAnswer(answer, s_own));
        Assert.False(NeighborCodec.IsAnswer(answer, s_router));
        Assert.All(Enumerable.Range(0, 22), end => Assert.False(NeighborCodec.IsAnswer(answer.AsSpan(0, end), s_own)));
    }

    [Fact]
    public void A_solicitation_has_a_source_and_its_option()
    {
        var own = IPAddress.Parse("2001:db8::1");
        var frame = NeighborCodec.Solicitation(IPAddress.Parse("2001:db8::ab:cdef"), own, s_own);
        var ip = Packet.ParsePacket(LinkLayers.Ethernet, frame).Extract<IPv6Packet>();
        Assert.Equal((own, "ff02::1:ffab:cdef", 32), (ip.SourceAddress, $"{ip.DestinationAddress}", (int)ip.PayloadLength));
        Assert.Equal(0, AnnouncementCodec.Checksum(frame.AsSpan(22, 32), frame.AsSpan(54)));
    }
}
