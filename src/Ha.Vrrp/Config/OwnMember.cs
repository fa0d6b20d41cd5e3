using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>Finds this host among the members of a file's virtual routers, also after its host name has
/// changed.</summary>
public static class OwnMember
{
    /// <summary>Returns the first that exists of: the member with the host's name, the member whose address the host
    /// has, the member that the host was before, and the file's only member. The last is what the keepalived import
    /// writes. Returns the host name if there is none of them.</summary>
    /// <param name="section">The parsed configuration section.</param>
    /// <param name="hostName">The current host name.</param>
    /// <param name="formerName">The member that this host last ran as; empty if that is unknown.</param>
    /// <param name="addressesOf">Returns an interface's addresses, or null if it does not exist.</param>
    public static string NameIn(
        VrrpSection section, string hostName, string formerName,
        Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf)
    {
        var members = section.Routers.SelectMany(router => router.Members, (router, member) => (router, member))
            .ToList();
        var names = members.Select(one => one.member.Node).Distinct(StringComparer.Ordinal).ToList();
        if (names.Contains(hostName))
        {
            return hostName;
        }

        bool IsLocal(VrrpRouter router, VrrpMember member) => VrrpAddress.TryParse(member.Address, out var address)
            && addressesOf(member.Interface.Length > 0 ? member.Interface : router.Interface)
                ?.Any(one => one.Address == address) is true;
        var local = members.Where(one => IsLocal(one.router, one.member)).Select(one => one.member.Node)
            .Distinct(StringComparer.Ordinal).ToList();
        return local is [var addressed] ? addressed
            : names.Contains(formerName) ? formerName
            : names is [var only] ? only
            : hostName;
    }
}
