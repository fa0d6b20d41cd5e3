using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Ha.InformationBase.Model;

/// <summary>The only parser for IP addresses, with or without a prefix length or a port. The framework's parsers are
/// banned elsewhere, because they read 10.0.0.070 as octal, complete 10.1 to 10.0.0.1, and drop a port or a zone that
/// they cannot use. Every method returns null for text that is missing or invalid.</summary>
public static class AddressText
{
    /// <summary>Parses four decimal numbers without leading zeros, or an IPv6 address without a zone.</summary>
    public static IPAddress? Parse(string? text)
    {
        if (text is null || !text.All(letter => char.IsAsciiHexDigit(letter) || letter is '.' or ':')
            || ParseStored(text) is not { } address)
        {
            return null;
        }

        var last = text[(text.LastIndexOf(':') + 1)..];
        var isExact = address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == text
            : !last.Contains('.') || Parse(last) is not null;
        return isExact ? address : null;
    }

    /// <summary>Parses an address that may have an IPv6 zone, as in fe80::1%eth0. A node's address may have one, and so
    /// may text that <see cref="IPAddress.ToString"/> wrote.</summary>
    public static IPAddress? ParseWithZone(string? text) => text?.Split('%') switch
    {
        [var plain] => Parse(plain),
        [var plain, [_, ..] zone] when Parse(plain) is { AddressFamily: AddressFamily.InterNetworkV6 }
            && !zone.Any(letter => letter is '/' or ']' || char.IsWhiteSpace(letter)) => ParseStored(text),
        _ => null,
    };

    /// <summary>Parses ADDRESS or ADDRESS/LENGTH. The address keeps its host bits.</summary>
    public static (IPAddress Address, int? Length)? ParseWithPrefix(string? text) => text?.Split('/') switch
    {
        [var plain] when Parse(plain) is { } address => (address, null),
        [var plain, var bits] when Parse(plain) is { } address && ParsePrefixLength(bits, address) is { } length =>
            (address, length),
        _ => null,
    };

    /// <summary>Parses the number after the slash: 0 to 32 for an IPv4 address, and 0 to 128 for IPv6.</summary>
    public static int? ParsePrefixLength(string? text, IPAddress address) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var length) && length <= BitsOf(address)
            ? length : null;

    /// <summary>Parses ADDRESS/LENGTH as the network that contains the address. An address without a length is a
    /// network of one host.</summary>
    public static IPNetwork? ParseNetwork(string? text)
    {
        if (ParseWithPrefix(text) is not var (address, given))
        {
            return null;
        }

        var (bytes, length) = (address.GetAddressBytes(), given ?? BitsOf(address));
        for (var at = 0; at < bytes.Length; at++)
        {
            bytes[at] &= (byte)(0xff << (8 - Math.Clamp(length - (at * 8), 0, 8)));
        }

        return new IPNetwork(new IPAddress(bytes), length);
    }

    /// <summary>Parses ADDRESS:PORT or [ADDRESS]:PORT. An IPv6 address with a port needs the brackets.</summary>
    /// <param name="text">The text.</param>
    /// <param name="defaultPort">The port for a text that is only an address; 0 if the port is required.</param>
    public static IPEndPoint? ParseEndpoint(string? text, int defaultPort = 0)
    {
        text ??= "";
        if (ParseWithZone(text is ['[', .. var inner, ']'] ? inner : text) is { } alone)
        {
            return defaultPort == 0 ? null : new IPEndPoint(alone, defaultPort);
        }

        var colon = text.LastIndexOf(':');
        var host = text[..Math.Max(0, colon)];
        var address = host is ['[', .. var bare, ']'] ? ParseWithZone(bare) : host.Contains(':') ? null : Parse(host);
        return address is not null && ParsePort(text[(colon + 1)..]) is { } port ? new IPEndPoint(address, port) : null;
    }

    /// <summary>Parses a TCP or UDP port, from 1 to 65535.</summary>
    public static int? ParsePort(string? text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;

    /// <summary>Reads an address as the C library does, with octal numbers and short forms. Use it only to learn which
    /// address is already in use: one in another program's configuration, or one that was committed without a check.
    /// Never use it to accept input.</summary>
#pragma warning disable RS0030 // The one call of the framework's parser.
    public static IPAddress? ParseStored(string? text) => IPAddress.TryParse(text, out var address) ? address : null;
#pragma warning restore RS0030

    /// <summary>Returns a clause that says why <see cref="Parse"/> refuses the text, or null if it does not.</summary>
    public static string? Problem(string? text) => (text ?? "") switch
    {
        var valid when Parse(valid) is not null => null,
        "" => "it is empty",
        var spaced when spaced.Any(char.IsWhiteSpace) => "it contains a space",
        var cidr when cidr.Contains('/') => "it has a prefix length",
        var endpoint when ParseEndpoint(endpoint) is not null => "it has a port",
        var zoned when ParseWithZone(zoned) is not null => "it has a zone",
        var dotted when dotted.All(letter => char.IsAsciiDigit(letter) || letter == '.') => dotted.Split('.') switch
        {
            var numbers when numbers.Length != 4 || numbers.Contains("") => "an IPv4 address has four numbers",
            var numbers when numbers.Any(number => number is ['0', _, ..]) =>
                "a number has a leading zero, which some programs read as octal",
            _ => "a number is greater than 255",
        },
        _ => "it has neither the form 192.0.2.1 nor the form 2001:db8::1",
    };

    /// <summary>Returns the length of an address in bits.</summary>
    public static int BitsOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128;
}
