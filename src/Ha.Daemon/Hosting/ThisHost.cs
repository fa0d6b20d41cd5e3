using System.Globalization;
using Ha.Actors.Membership;
using Ha.Daemon.Settings;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Reads which machine this is from sysfs.</summary>
internal static class ThisHost
{
    // The values of addr_assign_type. Source: Linux, Documentation/ABI/testing/sysfs-class-net.
    private const string Permanent = "0";
    private const string Assigned = "3";

    private const string Ethernet = "1";
    private const int NoArp = 0x80;

    // The placeholder of many mainboards, in the form that UuidOf returns.
    private const string PlaceholderUuid = "00000000020304050006000700080009";

    /// <summary>Returns this host, or null if its boot is unknown. It uses up a confirmation.</summary>
    public static LocalHost? Of(NodeSettings settings)
    {
        var now = TimeProvider.System.GetUtcNow();
        var (boot, confirmation) = (HostBoot.Read(now), ConfirmationFile(settings));
        var isConfirmed = File.Exists(confirmation) && KernelFile.Read(confirmation) == boot.Name;
        if (isConfirmed)
        {
            File.Delete(confirmation);
        }

        var (uptime, readAt) = (now > boot.At ? now - boot.At : TimeSpan.Zero, TimeProvider.System.GetTimestamp());
        return boot.Name.Length == 0 ? null : new LocalHost(
            Read(boot.Name, "/sys"), () => uptime + TimeProvider.System.GetElapsedTime(readAt), isConfirmed);
    }

    /// <summary>Returns this host's identity, or null if its boot is unknown.</summary>
    public static HostIdentity? Identity() =>
        HostBoot.Read(TimeProvider.System.GetUtcNow()).Name is { Length: > 0 } boot ? Read(boot, "/sys") : null;

    /// <summary>The file in which <c>ha node confirm-host</c> leaves the boot's name for the next daemon.</summary>
    public static string ConfirmationFile(NodeSettings settings) =>
        Path.Combine(Path.GetDirectoryName(settings.Socket) ?? "/run/ha", "confirmed-host");

    /// <summary>Returns the identity that a sysfs shows. A container has no card of its own, so the addresses that were
    /// assigned to its interfaces count instead. Random addresses never do.</summary>
    public static HostIdentity Read(string boot, string sysfs)
    {
        var net = Path.Combine(sysfs, "class/net");
        var links = (Directory.Exists(net) ? Directory.GetDirectories(net) : [])
            .Where(link => Value(link, "type") == Ethernet).ToList();
        var cards = links.Select(PermanentAddress).Where(address => address.Length > 0).ToList();
        return HostIdentity.Of(
            boot, UuidOf(Value(sysfs, "class/dmi/id/product_uuid")),
            cards.Count > 0 ? cards : links.Where(HasAssignedAddress).Select(link => Value(link, "address")));
    }

    // A bond gives its ports one address, and keeps theirs in perm_hwaddr.
    private static string PermanentAddress(string link) =>
        !Directory.Exists(Path.Combine(link, "device")) ? ""
        : Value(link, "bonding_slave/perm_hwaddr") is { Length: > 0 } own ? own
        : Value(link, "addr_assign_type") == Permanent ? Value(link, "address") : "";

    // Bridges, VLANs and dummies come and go, and all hosts share the address of a VRRP router.
    private static bool HasAssignedAddress(string link) => Value(link, "addr_assign_type") == Assigned
        && !Value(link, "uevent").Contains("DEVTYPE=", StringComparison.Ordinal)
        && !Value(link, "address").StartsWith("00:00:5e:", StringComparison.Ordinal)
        && Value(link, "flags") is ['0', 'x', .. var digits]
        && int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var flags)
        && (flags & NoArp) == 0;

    // SMBIOS 2.6 changed the byte order of the first three fields, so a firmware update can swap them. All zeros or all
    // ones mean that there is no UUID. Source: DMTF DSP0134, section 7.2.1.
    private static string UuidOf(string text)
    {
        if (!Guid.TryParse(text, out var uuid))
        {
            return "";
        }

        var bytes = uuid.ToByteArray();
        bytes.AsSpan(0, 8).Sort();
        var digits = Convert.ToHexStringLower(bytes);
        return digits == PlaceholderUuid || bytes.Distinct().Count() == 1 ? "" : digits;
    }

    private static string Value(string directory, string name) => KernelFile.Read(Path.Combine(directory, name)).Trim();
}
