using System.Buffers.Binary;
using System.Net.NetworkInformation;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>A virtual IP with its netlink messages and announcement frames encoded in advance, so that a takeover does
/// not allocate.</summary>
internal sealed class HeldAddress
{
    private const int OwnPrefixIpv4 = 32;
    private const int OwnPrefixIpv6 = 128;
    private const int LinkLocalPrefix = 64;

    // IFA_BROADCAST and IFA_CACHEINFO in linux/if_addr.h.
    private const ushort BroadcastAttribute = 4;
    private const ushort LifetimeAttribute = 6;

    /// <summary>Prepares all addresses of a router.</summary>
    /// <param name="settings">The router's configuration.</param>
    /// <param name="parent">The router's interface.</param>
    /// <param name="own">The macvlan device with the virtual MAC, or the router's interface if there is none.</param>
    /// <param name="isRouter">True if this host forwards packets of the address family.</param>
    /// <param name="deviceOf">Looks up an interface that an address names.</param>
    public static HeldAddress[] AllOf(
        VirtualRouterSettings settings, LinkDevice parent, LinkDevice own, bool isRouter,
        Func<string, LinkDevice> deviceOf) =>
    [
        .. settings.Addresses.Select(address =>
        {
            var isElsewhere = address.Interface.Length > 0 && address.Interface != settings.Interface;
            var device = isElsewhere ? deviceOf(address.Interface) : own;
            return new HeldAddress(
                address, device, isElsewhere ? device.Index : parent.Index, !isElsewhere && own != parent, isRouter,
                AddressThread.LeaseSeconds);
        }),
    ];

    /// <summary>Encodes the messages for one address.</summary>
    /// <param name="address">The virtual IP.</param>
    /// <param name="device">The device to add the address to.</param>
    /// <param name="announceDevice">The index of the interface for announcements: that device or its parent.</param>
    /// <param name="isVirtual">True if the device is a macvlan with the virtual MAC.</param>
    /// <param name="isRouter">True if this host forwards packets of the address family.</param>
    /// <param name="leaseSeconds">The address's lifetime if it is not renewed.</param>
    public HeldAddress(
        VirtualAddress address, LinkDevice device, int announceDevice, bool isVirtual, bool isRouter, uint leaseSeconds)
    {
        Address = address.Address;
        Device = device.Index;
        AnnounceDevice = announceDevice;
        Hardware = device.Hardware;

        // On a macvlan, add the address as a /32 or /128 by default. The parent interface usually has the subnet route,
        // and a second such route could attract its traffic. Only a link-local address needs its /64.
        var prefix = !isVirtual ? address.PrefixLength
            : address.Address is { IsIpv6: true, IsLinkLocal: true } ? LinkLocalPrefix
            : address.KeepsPrefix ? address.PrefixLength
            : address.Address.IsIpv6 ? OwnPrefixIpv6 : OwnPrefixIpv4;
        var ip = address.Address.ToIPAddress();
        Add = Encode(
            new AddressMessage(true, device.Index, ip, prefix, address.IsPreferred ? 0 : leaseSeconds)
            {
                NoPrefixRoute = !isVirtual && NetworkRoutes.IsHostsOwn(device.Name, ip, prefix),
                Label = address.Label,
            },
            AddressMessageCodec.RequestWithAck | AddressMessageCodec.CreateOrReplace);
        if (address.IsPreferred)
        {
            // The codec's lease would deprecate the address. The fields are the preferred lifetime, the valid lifetime
            // and two timestamps.
            var lease = BitConverter.GetBytes(leaseSeconds);
            Add = WithAttribute(Add, LifetimeAttribute, [.. lease, .. lease, .. new byte[8]]);
        }

        if (address.Broadcast is { } broadcast)
        {
            Add = WithAttribute(Add, BroadcastAttribute, broadcast.ToIPAddress().GetAddressBytes());
        }

        Remove = Encode(new AddressMessage(false, device.Index, ip, prefix, 0), AddressMessageCodec.RequestWithAck);
        var mac = new PhysicalAddress(device.Hardware);
        Announcement = address.Address.IsIpv6
            ? AnnouncementCodec.NeighbourAdvertisement(ip, mac, isRouter)
            : AnnouncementCodec.ArpReply(ip, mac);
        ArpRequest = address.Address.IsIpv6 ? [] : AnnouncementCodec.ArpRequest(ip, mac);
    }

    public VrrpAddress Address { get; }

    /// <summary>The index of the device that the address is added to.</summary>
    public int Device { get; }

    /// <summary>The index of the interface on which the address is announced.</summary>
    public int AnnounceDevice { get; }

    /// <summary>The MAC address that answers for this address on this host.</summary>
    public byte[] Hardware { get; }

    /// <summary>The netlink message that adds the address or renews its lease.</summary>
    public byte[] Add { get; }

    /// <summary>The netlink message that removes the address.</summary>
    public byte[] Remove { get; }

    /// <summary>The gratuitous ARP reply or unsolicited neighbor advertisement.</summary>
    public byte[] Announcement { get; }

    /// <summary>The gratuitous ARP request, for devices that ignore the reply form; empty for IPv6.</summary>
    public byte[] ArpRequest { get; }

    // The value's length must be a multiple of four.
    private static byte[] WithAttribute(byte[] message, ushort type, byte[] value)
    {
        var length = (ushort)(4 + value.Length);
        byte[] whole = [.. message, .. BitConverter.GetBytes(length), .. BitConverter.GetBytes(type), .. value];
        BinaryPrimitives.WriteInt32LittleEndian(whole, whole.Length);
        return whole;
    }

    private static byte[] Encode(AddressMessage message, ushort flags)
    {
        Span<byte> room = stackalloc byte[AddressMessageCodec.MaxBytes];
        return room[..AddressMessageCodec.Encode(message, flags, room)].ToArray();
    }
}
