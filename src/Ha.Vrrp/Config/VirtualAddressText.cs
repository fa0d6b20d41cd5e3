using System.Globalization;
using System.Text;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>Parses a virtual IP in the syntax of <c>ip address add</c>: "ADDRESS[/LENGTH] [dev D] [label L] [brd B]
/// [preferred_lft forever]". Without a prefix length, the address is a /32 or /128.</summary>
internal static class VirtualAddressText
{
    private const int MaxDeviceName = 15;
    private const string WrongForm = "is not a valid address; use the form 192.0.2.1/24 or \"192.0.2.1/24 dev eth1\"";

    /// <summary>Returns the address, or null and an error that continues a sentence about the text.</summary>
    public static (VirtualAddress? Address, string Error) Read(string text, bool isAdvertised)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var options = words.Skip(1).Chunk(2).ToList();
        if (words.Length % 2 == 0 || options.DistinctBy(option => option[0]).Count() < options.Count)
        {
            return (null, WrongForm);
        }

        var parts = words[0].Split('/');
        if (parts.Length > 2 || !VrrpAddress.TryParse(parts[0], out var address) || address.IsNone
            || address.IsMulticast)
        {
            return (null, "is not a valid host address; use an address such as 192.0.2.1/24");
        }

        var maxPrefix = address.Bytes * 8;
        var prefix = maxPrefix;
        if (parts.Length == 2 && (!int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out prefix)
            || prefix < 1 || prefix > maxPrefix))
        {
            return (null, $"has an invalid prefix length; use 1 to {maxPrefix} after the /");
        }

        (VirtualAddress? Address, string Error) result = (new VirtualAddress(address, prefix, "", isAdvertised), "");
        foreach (var option in options)
        {
            result = result.Address is null ? result : WithOption(result.Address, option[0], option[1]);
        }

        return result;
    }

    /// <summary>True if Linux accepts the text as the name of an interface.</summary>
    public static bool IsDeviceName(string name) =>
        name.Length is > 0 and <= MaxDeviceName && name is not ("." or "..")
        && !name.Any(letter => letter is '/' or ':' || char.IsWhiteSpace(letter) || char.IsControl(letter));

    private static (VirtualAddress?, string) WithOption(VirtualAddress address, string name, string value)
    {
        var isIpv6 = address.Address.IsIpv6;
        return name switch
        {
            "dev" when IsDeviceName(value) => (address with { Interface = value }, ""),
            "dev" => (null, $"has an invalid interface name after 'dev'; a name has at most {MaxDeviceName} characters and no ':' or '/' (for an alias, write 'dev eth0 label eth0:1')"),
            "label" when !isIpv6 && Encoding.UTF8.GetByteCount(value) <= MaxDeviceName =>
                (address with { Label = value }, ""),
            "label" => (null, $"has an invalid label; labels are supported only for IPv4 addresses, with at most {MaxDeviceName} characters"),
            "brd" when !isIpv6 && VrrpAddress.TryParse(value, out var broadcast) && !broadcast.IsIpv6 =>
                (address with { Broadcast = broadcast }, ""),
            "brd" when isIpv6 => (null, "has an invalid broadcast address; brd is supported only for IPv4"),
            "brd" => (null, "has an invalid broadcast address; write a complete IPv4 address after brd, as in brd 192.0.2.255"),
            "preferred_lft" when isIpv6 && value == "forever" => (address with { IsPreferred = true }, ""),
            "preferred_lft" when isIpv6 => (null, "has an invalid preferred_lft; only the value forever is supported"),
            "preferred_lft" => (null, "has an invalid preferred_lft; remove this option, which is supported only for IPv6 addresses"),
            _ => (null, WrongForm),
        };
    }
}
