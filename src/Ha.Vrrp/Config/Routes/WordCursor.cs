using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config.Routes;

/// <summary>Reads the words of a route or routing rule one at a time. The first error is recorded and ends the
/// parsing.</summary>
internal sealed class WordCursor(string text)
{
    private readonly string[] _words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
    private int _at;

    /// <summary>The first error; empty if there is none.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The address family; null until an address, "inet" or "inet6" has determined it.</summary>
    public bool? IsIpv6 { get; private set; }

    /// <summary>Reads the next word.</summary>
    /// <returns>False at the end of the text or after an error.</returns>
    public bool TryNext(out string word)
    {
        word = Problem.Length == 0 && _at < _words.Length ? _words[_at++] : "";
        return word.Length > 0;
    }

    /// <summary>Consumes the next word and returns true if it equals <paramref name="word"/>.</summary>
    public bool Skip(string word)
    {
        var isThere = _at < _words.Length && _words[_at] == word;
        _at += isThere ? 1 : 0;
        return isThere;
    }

    /// <summary>Records an error, unless one is already recorded.</summary>
    public void Fail(string problem) => Problem = Problem.Length == 0 ? problem : Problem;

    /// <summary>Reads the argument of the keyword <paramref name="of"/>.</summary>
    public string Text(string of)
    {
        if (!TryNext(out var word))
        {
            Fail($"'{of}' needs a value");
        }

        return word;
    }

    /// <summary>Reads a network interface name.</summary>
    public string Device(string of)
    {
        var name = Text(of);
        if (name.Length > 15 || name.Contains('/', StringComparison.Ordinal))
        {
            Fail($"'{name}' is not a valid interface name (at most 15 characters, and no '/')");
        }

        return name;
    }

    /// <summary>Reads a number. The prefix 0x selects hexadecimal.</summary>
    public uint Number(string of, uint max = uint.MaxValue, bool isHexadecimal = false)
    {
        var word = Text(of);
        if (TryNumber(word, isHexadecimal, out var number) && number <= max)
        {
            return number;
        }

        Fail($"'{word}' after '{of}' is not a number from 0 to {max}");
        return 0;
    }

    /// <summary>Reads a single number or a range such as 10-20.</summary>
    public NumberRange Range(string of, uint max = uint.MaxValue)
    {
        var word = Text(of);
        var parts = word.Split('-');
        if (parts.Length <= 2 && TryNumber(parts[0], false, out var first) && TryNumber(parts[^1], false, out var last)
            && first <= last && last <= max)
        {
            return new NumberRange(first, last);
        }

        Fail($"'{word}' after '{of}' is not a number or a range such as 10-20, with values from 0 to {max}");
        return new NumberRange(0, 0);
    }

    /// <summary>Reads a firewall mark with an optional mask: 24 or 24/0xff.</summary>
    public (uint Mark, uint Mask) Mark(string of)
    {
        var word = Text(of);
        var parts = word.Split('/');
        if (parts.Length <= 2 && TryNumber(parts[0], false, out var mark)
            && TryNumber(parts.Length == 2 ? parts[1] : "0xffffffff", false, out var mask))
        {
            return (mark, mask);
        }

        Fail($"'{word}' after '{of}' is not a firewall mark such as 0x10 or 0x10/0xff");
        return (0, 0);
    }

    /// <summary>Reads an IP address without a prefix length.</summary>
    public IPAddress? Address(string of)
    {
        var word = Text(of);
        if (word is "inet" or "inet6")
        {
            Family(word);
            word = Text(word);
        }

        if (AddressText.Parse(word) is { } address)
        {
            return CheckFamily(address) ? address : null;
        }

        Fail($"'{word}' after '{of}' is not a valid IP address");
        return null;
    }

    /// <summary>Parses a network prefix. The words "default", "any" and "all" yield a zero-length prefix.</summary>
    public NetworkPrefix? Prefix(string word)
    {
        if (word is "default" or "any" or "all")
        {
            return new NetworkPrefix(IPAddress.Any, 0);
        }

        var parts = word.Split('/');
        if (parts.Length > 2 || AddressText.Parse(parts[0]) is not { } address)
        {
            Fail($"'{word}' is neither a network, such as 10.1.0.0/16, nor a supported keyword");
            return null;
        }

        if (AddressText.ParseNetwork(word) is not { } network)
        {
            Fail($"'{word}' has an invalid prefix length; use 0 to {AddressText.BitsOf(address)} after the /");
            return null;
        }

        if (!network.BaseAddress.Equals(address))
        {
            Fail($"'{word}' has host bits set; use the network address {network}");
        }

        return CheckFamily(address) ? new NetworkPrefix(address, network.PrefixLength) : null;
    }

    /// <summary>Sets the address family from the word "inet" or "inet6".</summary>
    public void Family(string word) => _ = CheckFamily(word == "inet6" ? IPAddress.IPv6Any : IPAddress.Any);

    private static bool TryNumber(string word, bool isHexadecimal, out uint number)
    {
        var isMarked = word.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        var style = isMarked || isHexadecimal ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        return uint.TryParse(isMarked ? word[2..] : word, style, CultureInfo.InvariantCulture, out number);
    }

    private bool CheckFamily(IPAddress address)
    {
        var isIpv6 = address.AddressFamily == AddressFamily.InterNetworkV6;
        if (IsIpv6 is { } known && known != isIpv6)
        {
            Fail("IPv4 and IPv6 addresses cannot be mixed");
            return false;
        }

        IsIpv6 = isIpv6;
        return true;
    }
}
