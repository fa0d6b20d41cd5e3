using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Ha.InformationBase.Checks;

/// <summary>Parses addresses with ports. It accepts no host names, because a check or a rule must not depend on
/// DNS.</summary>
public static class EndpointText
{
    /// <summary>Parses a unicast address without a zone. Returns null for anything else, including short forms such as
    /// 10.1.</summary>
    public static IPAddress? Address(string text) =>
        text.All(letter => char.IsAsciiHexDigit(letter) || letter is '.' or ':')
        && IPAddress.TryParse(text, out var address)
        && (address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == text && address.GetAddressBytes()[0] is > 0 and < 224
            : address is { IsIPv6Multicast: false, IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false }
                && !address.Equals(IPAddress.IPv6Any))
            ? address : null;

    /// <summary>Parses ADDRESS:PORT or [ADDRESS]:PORT. Returns null if the text is invalid.</summary>
    /// <param name="text">The text.</param>
    /// <param name="defaultPort">The port for a text that is only an address; 0 if the port is required.</param>
    public static IPEndPoint? Endpoint(string text, int defaultPort = 0)
    {
        if (Address(text is ['[', .. var inner, ']'] ? inner : text) is { } alone)
        {
            return defaultPort == 0 ? null : new IPEndPoint(alone, defaultPort);
        }

        var colon = text.LastIndexOf(':');
        var host = text[..Math.Max(0, colon)];
        var address = host is ['[', .. var bare, ']'] ? Address(bare) : host.Contains(':') ? null : Address(host);
        return address is not null
            && ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port > 0
            ? new IPEndPoint(address, port) : null;
    }

    /// <summary>Parses an http or https URL whose host is an address. Returns null if it is invalid.</summary>
    public static (IPEndPoint Target, HttpProbe Http)? Url(string text)
    {
        if (text.Split("://", 2) is not [("http" or "https") and var scheme, var rest] || !HttpProbe.IsSafe(rest))
        {
            return null;
        }

        var parts = rest.Split('/', 2);
        var isTls = scheme == "https";
        return Endpoint(parts[0], isTls ? 443 : 80) is { } target
            ? (target, new HttpProbe($"/{parts.ElementAtOrDefault(1)}", "", isTls, HttpProbe.Successful)) : null;
    }
}
