using System.Net;
using System.Net.Sockets;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Queries a routing daemon for how far it has advertised an address. The argument <c>query</c>
/// returns the reply to a command, or null if there is none or it is too long.</summary>
internal static class AdvertisementQueries
{
    public static async Task<Advertisement> OfFrr(
        IReadOnlyList<BgpSession> sessions, IPAddress address, Func<string, Task<string?>> query)
    {
        Task<string?> Show(string what) => query($"show bgp {RoutedAddressRules.NameOf(address.AddressFamily)} unicast {what} json");
        Task<string?> SentTo(BgpSession session) => Show($"neighbors {session.Name} advertised-routes");
        var prefix = PrefixOf(address);
        var route = await Show($"{prefix}") ?? "";
        var receivers = sessions.Where(one => FrrReplies.IsAdvertised(route, [one])).ToList();
        foreach (var session in receivers)
        {
            // A host with too many routes to read would otherwise be reported as DOWN forever.
            if (!session.DelaysUpdates || await SentTo(session) is not { } sent
                || FrrReplies.SentFor(sent, address).Contains(prefix))
            {
                return Advertisement.Sent;
            }
        }

        if (receivers.Count > 0 || !FrrReplies.HasOwnPath(route))
        {
            return receivers.Count > 0 ? Advertisement.Queued : Advertisement.None;
        }

        // A static route that covers the address does not count, because it does not move with the address.
        foreach (var session in sessions.Where(one => one.Families.Contains(address.AddressFamily)))
        {
            foreach (var network in FrrReplies.SentFor(await SentTo(session) ?? "", address))
            {
                if (FrrReplies.IsAdvertisedAggregate(await Show($"{network}") ?? "", session))
                {
                    return Advertisement.Aggregated;
                }
            }
        }

        return Advertisement.None;
    }

    // "exported" lists what BIRD has passed to the session. "export" only runs the filter, and ignores export limits.
    public static async Task<Advertisement> OfBird(
        IReadOnlyList<BgpSession> sessions, IPAddress address, Func<string, Task<string?>> query)
    {
        foreach (var session in sessions.Where(one => one.Families.Contains(address.AddressFamily)))
        {
            async Task<string> Show(string mode) => await query($"show route {PrefixOf(address)} {mode} '{session.Name}' all") ?? "";
            var (exported, filtered) = (await Show("exported"), await Show("export"));
            if (BirdReplies.HasOwnRoute(BirdReplies.IsSyntaxError(exported) ? filtered : exported)
                && BirdReplies.HasNextHop(filtered, session, address.AddressFamily))
            {
                return Advertisement.Sent;
            }
        }

        return Advertisement.None;
    }

    private static IPNetwork PrefixOf(IPAddress address) =>
        new(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128);
}
