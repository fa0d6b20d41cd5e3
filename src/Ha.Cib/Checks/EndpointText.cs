using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>Parses addresses with ports. It accepts no host names, because a check or a rule must not depend on
/// DNS.</summary>
public static class EndpointText
{
    /// <summary>Parses a unicast address without a zone. Returns null for anything else, including short forms such as
    /// 10.1.</summary>
    public static IPAddress? Address(string text) =>
        AddressText.Parse(text) is { } address && IsUnicast(address) ? address : null;

    /// <summary>Parses ADDRESS:PORT or [ADDRESS]:PORT. Returns null if the text is invalid.</summary>
    /// <param name="text">The text.</param>
    /// <param name="defaultPort">The port for a text that is only an address; 0 if the port is required.</param>
    public static IPEndPoint? Endpoint(string text, int defaultPort = 0) =>
        !text.Contains('%') && AddressText.ParseEndpoint(text, defaultPort) is { } found && IsUnicast(found.Address)
            ? found : null;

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

    private static bool IsUnicast(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? address.GetAddressBytes()[0] is > 0 and < 224
        : address is { IsIPv6Multicast: false, IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false }
            && !address.Equals(IPAddress.IPv6Any);
}
