using System.Net;
using System.Net.NetworkInformation;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;
using PacketDotNet;
using PacketDotNet.Ndp;

namespace Ha.Tests.Vrrp.Link;

/// <summary>Every kind of frame that we build, as PacketDotNet reads it. It reads our own frames alone: on damaged ones
/// it throws, and never ends on some.</summary>
public sealed class SecondOpinionTests
{
    private static readonly PhysicalAddress s_card = new([0, 0, 0x5e, 0, 1, 51]);
    private static readonly PhysicalAddress s_everyone = new([255, 255, 255, 255, 255, 255]);

    [Theory]
    [InlineData("request")]
    [InlineData("reply")]
    [InlineData("gratuitous")]
    public void An_ARP_announcement_says_that_the_address_is_at_our_card(string form)
    {
        var address = IPAddress.Parse("192.0.2.7");
        var (ethernet, arp) = Read<ArpPacket>(form switch
        {
            "request" => AnnouncementCodec.ArpRequest(address, s_card),
            "reply" => AnnouncementCodec.ArpReply(address, s_card),
            _ => AnnouncementCodec.GratuitousArp(address, s_card),
        });
        Assert.Equal(
            (EthernetType.Arp, s_card, s_everyone),
            (ethernet.Type, ethernet.SourceHardwareAddress, ethernet.DestinationHardwareAddress));
        Assert.Equal(
            (LinkLayers.Ethernet, EthernetType.IPv4, 6, 4),
            (arp.HardwareAddressType, arp.ProtocolAddressType, arp.HardwareAddressLength, arp.ProtocolAddressLength));
        Assert.Equal(
            (s_card, address, address),
            (arp.SenderHardwareAddress, arp.SenderProtocolAddress, arp.TargetProtocolAddress));
        Assert.Equal(form == "reply" ? ArpOperation.Response : ArpOperation.Request, arp.Operation);
    }

    [Theory]
    [InlineData("2001:db8::7", true)]
    [InlineData("fe80::1", false)]
    public void A_neighbour_advertisement_is_sound_and_says_that_the_address_is_at_our_card(string ip, bool isRouter)
    {
        var address = IPAddress.Parse(ip);
        var (ethernet, packet) = Read<IPv6Packet>(AnnouncementCodec.NeighbourAdvertisement(address, s_card, isRouter));
        Assert.Equal((EthernetType.IPv6, s_card), (ethernet.Type, ethernet.SourceHardwareAddress));
        Assert.Equal(
            (address, IPAddress.Parse("ff02::1"), 255, ProtocolType.IcmpV6),
            (packet.SourceAddress, packet.DestinationAddress, packet.HopLimit, packet.NextHeader));
        var message = packet.Extract<IcmpV6Packet>();
        Assert.Equal((IcmpV6Type.NeighborAdvertisement, 0), (message.Type, message.Code));
        Assert.Equal(32, packet.PayloadLength);
        Assert.True(message.ValidIcmpChecksum);
        var advertisement = packet.Extract<NdpNeighborAdvertisementPacket>();
        Assert.Equal(
            (address, isRouter, true), (advertisement.TargetAddress, advertisement.Router, advertisement.Override));
        var option = Assert.IsType<NdpLinkLayerAddressOption>(Assert.Single(advertisement.OptionsCollection));
        Assert.Equal(s_card, option.LinkLayerAddress);
    }

    [Theory]
    [InlineData(3, "192.0.2.1", "192.0.2.100", "224.0.0.18")]
    [InlineData(2, "192.0.2.1", "192.0.2.100", "224.0.0.18")]
    [InlineData(3, "fe80::1", "fe80::100", "ff02::12")]
    public void An_advert_goes_in_a_sound_IP_packet_to_the_group_and_no_further(
        int version, string source, string address, string group)
    {
        var isIpv6 = source.Contains(':', StringComparison.Ordinal);
        var settings = new VirtualRouterSettings
        {
            Id = "r",
            Vrid = 51,
            Version = (byte)version,
            IsIpv6 = isIpv6,
            Interface = "eth0",
            Addresses = [],
            Advertised = [VrrpAddress.Of(IPAddress.Parse(address))],
        };
        using var sender = new AdvertSender(
            settings, new LinkDevice("eth0", 2, s_card.GetAddressBytes(), true), null!, null);
        var effect = new VirtualRouterEffect
        {
            Kind = VirtualRouterEffectKind.SendAdvert, Priority = 100, IntervalCs = 100,
        };
        var own = VrrpAddress.Of(IPAddress.Parse(source));
        for (var time = 1; time <= 3; time++)
        {
            var (ethernet, packet) = Read<IPPacket>(sender.FrameOf(effect, own).ToArray());
            Assert.Equal(
                (s_card, isIpv6 ? EthernetType.IPv6 : EthernetType.IPv4),
                (ethernet.SourceHardwareAddress, ethernet.Type));
            Assert.Equal(
                (IPAddress.Parse(source), IPAddress.Parse(group), 255, 112),
                (packet.SourceAddress, packet.DestinationAddress, packet.TimeToLive, (int)packet.Protocol));
            Assert.Equal(VrrpCodec.MessageBytesOf(version, 1, isIpv6), packet.PayloadLength);
            if (packet is IPv4Packet four)
            {
                Assert.True(four.ValidIPChecksum);
                Assert.Equal((time, 0xc0), (four.Id, four.TypeOfService));
            }
        }
    }

    private static (EthernetPacket Ethernet, T Inner) Read<T>(byte[] frame)
        where T : Packet
    {
        var ethernet = Assert.IsType<EthernetPacket>(Packet.ParsePacket(LinkLayers.Ethernet, frame));
        return (ethernet, ethernet.Extract<T>());
    }
}
