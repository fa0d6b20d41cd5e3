using System.Net;
using System.Net.Sockets;
using Ha.Api;
using Ha.Engine;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Clusters;

/// <summary>Parses a node on the command line: NAME=ADDRESS[,ADDRESS...], or a NAME that is also a host name. An
/// address may be a host name. It is resolved once, here, so that the cluster never depends on DNS.</summary>
internal static class NodeArgument
{
    private static readonly TimeSpan s_resolveTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the node, without an ID yet, or an error.</summary>
    /// <param name="text">The argument.</param>
    /// <param name="resolve">Returns the addresses of a host name; null for the system's resolver.</param>
    public static (EngineNode? Node, string Error) Parse(string text, Func<string, IPAddress[]>? resolve = null)
    {
        var cut = text.IndexOf('=', StringComparison.Ordinal);
        var name = cut < 0 ? text : text[..cut];
        if (NameChecks.Problem(name) is { } problem)
        {
            return (null, $"'{NameChecks.ForDisplay(name)}' is not a valid node name: {problem}; {NameChecks.Fix}");
        }

        var addresses = new List<IPAddress>();
        foreach (var word in cut < 0 ? [name] : text[(cut + 1)..].Split(','))
        {
            var (address, error) = AddressText.ParseWithZone(word) is { } literal ? (literal, "")
                : IsHostName(word) ? Choose(word, (resolve ?? Resolve)(word))
                : (null, $"'{UserText.Printable(word)}' is neither an IP address nor a host name.");
            if (address is null)
            {
                return (null, $"{error} Give the node's IP address as {name}=IP, or as {name}=IP1,IP2 if the cluster uses two networks.");
            }

            addresses.Add(address);
        }

        return (new EngineNode(0, name, 1, addresses.ToValueList()), "");
    }

    /// <summary>Parses several nodes, and returns the first error.</summary>
    public static (List<EngineNode> Nodes, string Error) ParseAll(IEnumerable<string> texts)
    {
        var read = texts.Select(text => Parse(text)).ToList();
        return ([.. read.Select(one => one.Node).OfType<EngineNode>()],
            read.Select(one => one.Error).FirstOrDefault(error => error.Length > 0) ?? "");
    }

    // A mistyped address such as 10.0.0.300 must not be looked up.
    private static bool IsHostName(string text) => AddressText.ParseStored(text) is null
        && Uri.CheckHostName(text) == UriHostNameType.Dns && !text.Split('.')[^1].All(char.IsAsciiDigit);

    // IPv4 is preferred, so that the nodes of a dual-stack network get the same family.
    private static (IPAddress? Address, string Error) Choose(string host, IPAddress[] found)
    {
        var usable = found.Distinct().Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal).ToList();
        var ipv4 = usable.FindAll(one => one.AddressFamily == AddressFamily.InterNetwork);
        return (ipv4.Count > 0 ? ipv4 : usable) switch
        {
            [var only] => (only, ""),
            [] when found.Length == 0 => (null, $"The host name '{host}' cannot be resolved."),
            [] => (null, $"The host name '{host}' resolves to {found[0]}, which other hosts cannot reach. Check /etc/hosts."),
            var several => (null, $"The host name '{host}' has several addresses ({string.Join(", ", several)})."),
        };
    }

    private static IPAddress[] Resolve(string host) => HostNames.Resolve(host, s_resolveTimeout);
}
