using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Web;

/// <summary>Chooses the URL under which the other nodes link to this node's web UI.</summary>
internal static class WebAddress
{
    /// <summary>Returns the URL, or null if no other node should link to this one.</summary>
    /// <param name="certified">The DNS names in the configured certificate. A browser accepts no others.</param>
    public static string? Of(
        IPEndPoint listen, IEnumerable<string> certified, Configuration configuration, string node)
    {
        if (IPAddress.IsLoopback(listen.Address) || Witnesses.Contains(configuration, node))
        {
            return null;
        }

        var name = certified.Select(one => one.Replace("*", node.Split('.')[0], StringComparison.Ordinal))
            .FirstOrDefault(one => $"{one}.".StartsWith($"{node}.", StringComparison.OrdinalIgnoreCase));
        return name is null && AddressOf(listen.Address, configuration, node) is { } address
            ? $"https://{new IPEndPoint(address, listen.Port)}/" : $"https://{name ?? node}:{listen.Port}/";
    }

    private static IPAddress? AddressOf(IPAddress listen, Configuration configuration, string node)
    {
        var isDualStack = listen.Equals(IPAddress.IPv6Any);
        if (!isDualStack && !listen.Equals(IPAddress.Any))
        {
            return listen;
        }

        var addresses = MemberList.Of(configuration) is { } list
            ? list.Members.Where(one => one.Name == node).SelectMany(one => one.Addresses)
            : configuration.Nodes.Where(one => one.Name == node).SelectMany(one => one.Addresses);
        return addresses.Select(AddressText.ParseStored).OfType<IPAddress>()
            .FirstOrDefault(one => isDualStack || one.AddressFamily == listen.AddressFamily);
    }
}
