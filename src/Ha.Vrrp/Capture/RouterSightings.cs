using System.Globalization;
using Ha.Hocon;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Capture;

/// <summary>Tracks the VRRP routers on a link from captured frames and reports changes. Used by <c>ha vrrp
/// watch</c>.</summary>
public sealed class RouterSightings
{
    // Bounds memory use: twice the number of VRIDs in both address families.
    private const int MaxTracked = 1024;
    private const byte AuthenticationHeader = 51;
    private const byte FullTtl = 255;
    private const int SilentIntervals = 3;

    private readonly SortedDictionary<(byte Vrid, bool IsIpv6), Router> _routers = [];
    private readonly HashSet<string> _refused = [];

    /// <summary>Processes one captured frame.</summary>
    /// <returns>The changes that it reveals; empty for most frames.</returns>
    public IEnumerable<Sighting> OnFrame(ReadOnlySpan<byte> frame, LinkType link, TimeSpan now)
    {
        var events = CheckTimeouts(now);
        if (!FrameCodec.TryDecode(frame, link, out var parts) || parts.IsFragment
            || parts.Kind is not (FrameKind.Ipv4 or FrameKind.Ipv6)
            || !TryFind(frame.Slice(parts.PayloadAt, parts.PayloadBytes), parts.Protocol, out var payload))
        {
            return events;
        }

        var sender = parts.IpHeader.Source.ToString();
        var why = !VrrpCodec.TryDecode(payload, parts.IpHeader, out var advert, out var error) ? Describe(error)
            : advert.Checksum == VrrpChecksumForms.None ? "the VRRP checksum is wrong"
            : parts.IpHeader.Destination.IsMulticast && parts.IpHeader.Ttl != FullTtl
                ? $"the TTL is {parts.IpHeader.Ttl} instead of 255, so the packet may come from another network" : "";
        if (why.Length > 0)
        {
            return _refused.Count < MaxTracked && _refused.Add($"{sender} {why}")
                ? [.. events, new Sighting(now, "refused", "", sender, $"{sender} sends invalid advertisements: {why}")] : events;
        }

        return [.. events, .. Take(advert, AddressesOf(payload, advert), sender, now)];
    }

    /// <summary>Reports the routers that have newly missed three advertisement intervals.</summary>
    public List<Sighting> CheckTimeouts(TimeSpan now)
    {
        var events = new List<Sighting>();
        foreach (var (key, router) in _routers)
        {
            if (!router.IsSilent && now - router.Claim.At > router.Timeout)
            {
                router.IsSilent = true;
                var name = NameOf(key);
                events.Add(new Sighting(now, "silent", name, router.Claim.Owner, router.HasResigned
                    ? $"{name}: no advertisements since {router.Claim.Owner} gave up the active role {Ago(now - router.Claim.At)} ago"
                    : $"{name}: no advertisements; the last one came from {router.Claim.Owner} {Ago(now - router.Claim.At)} ago"));
            }
        }

        return events;
    }

    private List<Sighting> Take(in VrrpAdvert advert, string addresses, string sender, TimeSpan now)
    {
        var key = (advert.Vrid, advert.IsIpv6);
        var name = NameOf(key);
        if (!_routers.TryGetValue(key, out var router))
        {
            if (_routers.Count >= MaxTracked)
            {
                return [];
            }

            _routers.Add(key, router = new Router());
        }

        var interval = TimeSpan.FromMilliseconds(10 * Math.Max(advert.IntervalCs, 1));
        var before = router.Claim;
        var wasResigned = router.HasResigned;
        var wasSilent = router.IsSilent;
        var (claim, news) = ClaimMachine.Step(before, sender, now, interval * SilentIntervals);
        var description = string.Create(
            CultureInfo.InvariantCulture,
            $"version {advert.Version}, priority {advert.Priority}, advertisement interval {HoconUnits.Show(interval)}, {addresses}");
        var previous = router.LastAdvertText;
        (router.Claim, router.Timeout, router.IsSilent) = (claim, interval * SilentIntervals, false);
        router.HasResigned = advert.Priority == 0;
        if (router.HasResigned)
        {
            return wasResigned && before?.Owner == sender ? []
                : [new Sighting(now, "resigned", name, sender, $"{name}: {sender} gave up the active role (priority 0), so a backup can take over at once")];
        }

        router.LastAdvertText = description;
        return news switch
        {
            ClaimChange.First => [new Sighting(now, "active", name, sender, $"{name}: {sender} is active ({description})")],
            ClaimChange.Moved => [new Sighting(
                now, "active", name, sender, $"{name}: {sender} is active now ({description}); {before!.Owner} "
                + (wasResigned ? "gave up the active role" : $"last advertised {Ago(now - before.At)} ago"))],
            ClaimChange.Fight => [new Sighting(
                now, "fight", name, sender, $"{name}: {sender} and {claim.Former} are both active (split brain). They do "
                + "not receive each other's advertisements, or they are configured with different VRRP versions, passwords or virtual IPs.")],
            ClaimChange.Settled => [new Sighting(now, "active", name, sender, $"{name}: conflict resolved; only {sender} is active")],
            _ when wasSilent || wasResigned =>
                [new Sighting(now, "back", name, sender, $"{name}: {sender} is active again ({description})")],
            _ when previous != description && !claim.IsConflict =>
                [new Sighting(now, "changed", name, sender, $"{name}: {sender} changed its advertisement (now: {description}; before: {previous})")],
            _ => [],
        };
    }

    // A VRRPv2 message may follow an IPsec Authentication Header. Source: RFC 2338, section 5.3.6.3.
    private static bool TryFind(ReadOnlySpan<byte> packet, byte protocol, out ReadOnlySpan<byte> message)
    {
        var header = protocol == AuthenticationHeader && packet.Length > 1 && packet[0] == VrrpCodec.Protocol
            ? (packet[1] + 2) * 4 : 0;
        message = packet[Math.Min(header, packet.Length)..];
        return protocol == VrrpCodec.Protocol || header > 0;
    }

    private static string Describe(VrrpDecodeError error) => error switch
    {
        VrrpDecodeError.UnknownVersion => "the VRRP version is neither 2 nor 3",
        VrrpDecodeError.NotAdvertisement => "the packet type is not ADVERTISEMENT",
        _ => "the packet is too short for the number of IP addresses that its header declares; the sender may be using CARP, a different protocol with the same IP protocol number as VRRP",
    };

    private static string AddressesOf(ReadOnlySpan<byte> payload, in VrrpAdvert advert)
    {
        var addresses = new string[advert.Count];
        for (var index = 0; index < addresses.Length; index++)
        {
            addresses[index] = VrrpCodec.AddressAt(payload, advert, index).ToString();
        }

        return addresses.Length == 0 ? "no virtual IP" : $"virtual IP{(addresses.Length == 1 ? "" : "s")} {string.Join(" ", addresses)}";
    }

    private static string NameOf((byte Vrid, bool IsIpv6) key) =>
        string.Create(CultureInfo.InvariantCulture, $"router {key.Vrid} (IPv{(key.IsIpv6 ? 6 : 4)})");

    private static string Ago(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");

    private sealed class Router
    {
        public Claim Claim { get; set; } = null!;

        public TimeSpan Timeout { get; set; }

        public bool IsSilent { get; set; }

        public bool HasResigned { get; set; }

        public string LastAdvertText { get; set; } = "";
    }
}
