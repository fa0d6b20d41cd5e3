using System.Globalization;
using System.Runtime.InteropServices;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>Manages the macvlan device that carries a router's virtual MAC. The device is up only while the router is
/// active, so that a backup never transmits with that MAC.</summary>
internal static class VirtualDevice
{
    /// <summary>Returns the name of a router's macvlan, such as "vr4.51.2" (family, VRID and parent interface
    /// index).</summary>
    public static string NameOf(VirtualRouterSettings settings, int parent) => string.Create(
        CultureInfo.InvariantCulture, $"vr{(settings.IsIpv6 ? 6 : 4)}.{settings.Vrid}.{parent}");

    /// <summary>Returns the virtual MAC as six bytes.</summary>
    public static byte[] HardwareOf(VirtualRouterSettings settings)
    {
        var mac = settings.VirtualMac;
        return [(byte)(mac >> 40), (byte)(mac >> 32), (byte)(mac >> 24), (byte)(mac >> 16), (byte)(mac >> 8),
            (byte)mac];
    }

    /// <summary>Creates the macvlan in the down state and applies its sysctls. A device left by an earlier run is
    /// replaced, unless its addresses are still in use.</summary>
    /// <exception cref="LinkException">The kernel refused to create the device.</exception>
    public static LinkDevice Create(
        NetlinkSocket netlink, VirtualRouterSettings settings, LinkDevice parent, KernelSettings kernel,
        bool isInUse = false)
    {
        var name = NameOf(settings, parent.Index);
        var hardware = HardwareOf(settings);
        var device = isInUse && LinkDevice.Find(name) is { } there && there.Hardware.AsSpan().SequenceEqual(hardware)
            ? there : null;
        var error = 0;
        if (device is null)
        {
            Remove(netlink, name);
            error = netlink.Request(LinkMessageCodec.EncodeMacvlan(name, parent.Index, hardware));
            device = error == 0 ? LinkDevice.Find(name) : null;
        }

        if (device is null)
        {
            throw new LinkException(
                $"Cannot create the virtual MAC device {name} for router '{settings.Id}' on {parent.Name}: {(error == 0 ? "the new device was not found" : Marshal.GetPInvokeErrorMessage(error))}.");
        }

        _ = kernel.Apply(
            RequiredSysctls.ForVirtualDevice(name, settings.IsIpv6, kernel.IsForwarding(settings.IsIpv6)),
            isOurDevice: true);
        return device;
    }

    /// <summary>Deletes the device if it exists.</summary>
    public static void Remove(NetlinkSocket netlink, string name)
    {
        if ((int)Libc.if_nametoindex(name) is not 0 and var index)
        {
            Span<byte> message = stackalloc byte[LinkMessageCodec.MaxBytes];
            _ = netlink.Request(message[..LinkMessageCodec.EncodeDelete(index, message)]);
        }
    }
}
