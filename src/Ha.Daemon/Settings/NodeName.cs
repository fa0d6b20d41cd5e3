using System.Net;
using System.Text.RegularExpressions;
using Ha.Daemon.Hosting;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Daemon.Settings;

/// <summary>Finds this host in the engine's node list if node.conf sets no name. The host name alone would not do,
/// because cloud-init, DHCP or an administrator can change it at any time.</summary>
internal static partial class NodeName
{
    private static readonly TimeSpan s_resolveTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the settings with the name under which the node list has this host.</summary>
    public static NodeSettings Resolve(NodeSettings settings)
    {
        var own = new Lazy<HashSet<IPAddress>>(LocalAddresses.All);
        bool IsLocal(IPAddress address) => !IPAddress.IsLoopback(address) && own.Value.Contains(address);
        bool HasKey(string node) => File.Exists(NodeKeyFile.PathOf(settings with { Name = node }));
        bool NamesThisHost(string text) => AddressText.ParseStored(text) is { } address
            ? IsLocal(address) : HostNames.Resolve(text, s_resolveTimeout).Any(IsLocal);
        return settings with
        {
            Name = settings.IsEmbedded
                ? InNodeList(settings.Name, EngineFiles.Of(settings).ReadNodes(out _)?.Nodes ?? [], HasKey, IsLocal)
                : InCorosync(settings.Name, new HostReader().Read(NodeSettings.CorosyncFile), NamesThisHost),
        };
    }

    /// <summary>Returns the node that fits this host best, or the host name if no single node does. A node's key and
    /// its address each count more than the host name, which may even have become that of another node.</summary>
    public static string InNodeList(
        string hostName, IEnumerable<EngineNode> nodes, Func<string, bool> hasKey, Func<IPAddress, bool> isLocal)
    {
        int FitOf(EngineNode node) =>
            (hasKey(node.Name) ? 2 : 0) + (node.Addresses.Any(isLocal) ? 2 : 0) + (node.Name == hostName ? 1 : 0);
        var best = nodes.GroupBy(FitOf).Where(equal => equal.Key > 0).MaxBy(equal => equal.Key);
        return best?.ToList() is [var only] ? only.Name : hostName;
    }

    /// <summary>Returns the name of the entry that corosync takes for its own: the one with the host's name, with or
    /// without a domain, and otherwise the one with an address of this host. Source: corosync.conf(5).</summary>
    /// <param name="hostName">The host name, which is also the result if no single entry fits.</param>
    /// <param name="text">The content of corosync.conf.</param>
    /// <param name="isLocal">Returns true for an address of this host, or a name that resolves to one.</param>
    public static string InCorosync(string hostName, string text, Func<string, bool> isLocal)
    {
        var nodes = NodeSection().Matches(Comment().Replace(text, ""))
            .Select(section => Setting().Matches(section.Groups[1].Value)
                .ToLookup(one => one.Groups[1].Value, one => one.Groups[2].Value, StringComparer.Ordinal))
            .Where(keys => keys.Contains("name"))
            .Select(keys => (Name: keys["name"].Last(), Address: keys["ring0_addr"].LastOrDefault()))
            .ToList();
        if (nodes.Exists(node => node.Name == hostName))
        {
            return hostName;
        }

        var named = nodes.FindAll(
            node => string.Equals(node.Name.Split('.')[0], hostName, StringComparison.OrdinalIgnoreCase));
        return (named.Count > 0 ? named : nodes.FindAll(node => isLocal(node.Address ?? node.Name))) is [var only]
            ? only.Name : hostName;
    }

    [GeneratedRegex("#.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\bnode\s*\{([^{}]*)\}")]
    private static partial Regex NodeSection();

    [GeneratedRegex(@"(?<!\S)(name|ring0_addr)\s*:\s*(\S+)")]
    private static partial Regex Setting();
}
