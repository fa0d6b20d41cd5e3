using System.Globalization;
using Ha.Resources.Linux;

namespace Ha.Vrrp.Network;

/// <summary>A snapshot of a network interface that virtual routers use.</summary>
/// <param name="Name">The interface name.</param>
/// <param name="Index">The interface index.</param>
/// <param name="Hardware">The six-byte MAC address.</param>
/// <param name="IsUp">True if the interface is up and has carrier.</param>
public sealed record LinkDevice(string Name, int Index, byte[] Hardware, bool IsUp)
{
    private const int RunningFlags = 0x41;

    /// <summary>Looks up an interface by name.</summary>
    /// <returns>Null if it does not exist or has no six-byte MAC address.</returns>
    public static LinkDevice? Find(string name)
    {
        var index = (int)Libc.if_nametoindex(name);
        if (index == 0)
        {
            return null;
        }

        try
        {
            var text = File.ReadAllText($"/sys/class/net/{name}/address").Trim();
            var hardware = Convert.FromHexString(text.Replace(":", "", StringComparison.Ordinal));
            return hardware.Length == 6 ? new LinkDevice(name, index, hardware, IsRunning(name)) : null;
        }
        catch (Exception e) when (e is IOException or FormatException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Stands for the missing device of an address. Its index is unused, so that only the operations on that
    /// address fail.</summary>
    public static LinkDevice Absent(string name) => new(name, int.MaxValue, new byte[6], IsUp: false);

    /// <summary>Returns true if the named interface is up and has carrier.</summary>
    public static bool IsRunning(string name)
    {
        try
        {
            var flags = File.ReadAllText($"/sys/class/net/{name}/flags").Trim();
            var carrier = File.ReadAllText($"/sys/class/net/{name}/carrier").Trim();
            return (int.Parse(flags[2..], NumberStyles.HexNumber, CultureInfo.InvariantCulture) & 1) != 0
                && carrier == "1";
        }
        catch (Exception e) when (e is IOException or FormatException or UnauthorizedAccessException)
        {
            // Reading the carrier file fails while the interface is down.
            return false;
        }
    }
}
