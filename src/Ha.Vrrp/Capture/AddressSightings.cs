using System.Buffers.Binary;
using System.Globalization;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Capture;

/// <summary>Tracks which MAC address answers for each IP address on a link, from ARP and neighbor discovery, and
/// reports changes. Used by <c>ha arp watch</c>.</summary>
/// <param name="address">The only address to track; null for all.</param>
public sealed class AddressSightings(VrrpAddress? address)
{
    // Bounds memory use. No real link has this many hosts.
    private const int MaxTracked = 65_536;
    private const byte Icmpv6 = 58;
    private const byte Advertisement = 136;
    private const int AdvertisementBytes = 24;
    private const byte TargetMacOption = 2;

    // How long a MAC address still counts as holding an IP address after it was last seen. An address in use typically
    // appears in ARP about every 30 seconds.
    private static readonly TimeSpan s_claimTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_answerTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<VrrpAddress, Claim> _claims = [];
    private (TimeSpan At, string By)? _asked;
    private bool _isUnanswered;

    /// <summary>Processes one captured frame.</summary>
    /// <returns>The changes that it reveals; empty for most frames.</returns>
    public IEnumerable<Sighting> OnFrame(ReadOnlySpan<byte> frame, LinkType link, TimeSpan now)
    {
        var events = CheckTimeouts(now);
        if (!FrameCodec.TryDecode(frame, link, out var parts))
        {
            return events;
        }

        var payload = frame.Slice(parts.PayloadAt, parts.PayloadBytes);
        return parts.Kind switch
        {
            FrameKind.Arp => [.. events, .. TakeArp(payload, now)],
            FrameKind.Ipv6 when parts.Protocol == Icmpv6 => [.. events, .. TakeAdvertisement(payload, now)],
            _ => events,
        };
    }

    /// <summary>Reports, once, that an ARP request for the tracked address has gone unanswered for a second.</summary>
    public List<Sighting> CheckTimeouts(TimeSpan now)
    {
        if (_isUnanswered || _asked is not { } asked || now - asked.At < s_answerTime)
        {
            return [];
        }

        _isUnanswered = true;
        return [new Sighting(now, "unanswered", $"{address}", asked.By, $"No host answered the ARP request for {address} that {asked.By} sent")];
    }

    private List<Sighting> TakeArp(ReadOnlySpan<byte> arp, TimeSpan now)
    {
        var (sender, target) = (VrrpAddress.Read(arp.Slice(14, 4)), VrrpAddress.Read(arp.Slice(24, 4)));
        var isRequest = BinaryPrimitives.ReadUInt16BigEndian(arp[6..]) == 1;
        if (isRequest && target == address && sender != target)
        {
            _asked ??= (now, $"{sender}");
        }

        // An ARP probe has the sender address 0.0.0.0 and claims nothing. Source: RFC 5227, section 2.1.1.
        return arp.Slice(14, 4).SequenceEqual((ReadOnlySpan<byte>)[0, 0, 0, 0]) ? []
            : Take(sender, FrameCodec.FormatMac(arp[8..]), sender == target ? "gratuitous ARP" : "ARP", now);
    }

    private List<Sighting> TakeAdvertisement(ReadOnlySpan<byte> message, TimeSpan now) =>
        message.Length >= AdvertisementBytes + 8 && message[0] == Advertisement
        && message[AdvertisementBytes] == TargetMacOption
            ? Take(VrrpAddress.Read(message.Slice(8, 16)), FrameCodec.FormatMac(message[(AdvertisementBytes + 2)..]), "neighbor advertisement", now) : [];

    private List<Sighting> Take(VrrpAddress shown, string mac, string how, TimeSpan now)
    {
        if ((address is { } one && shown != one)
            || (!_claims.TryGetValue(shown, out var before) && _claims.Count >= MaxTracked))
        {
            return [];
        }

        (_asked, _isUnanswered) = (null, false);
        var (claim, news) = ClaimMachine.Step(before, mac, now, s_claimTimeout);
        _claims[shown] = claim;
        return news switch
        {
            ClaimChange.First => [new Sighting(now, "has", $"{shown}", mac, $"{shown}: held by the host with MAC address {mac} (learned from {how})")],
            ClaimChange.Moved => [new Sighting(
                now, "moved", $"{shown}", mac, string.Create(
                    CultureInfo.InvariantCulture,
                    $"{shown}: moved to {mac}; last seen at the previous MAC address {before!.Owner} {(now - before.At).TotalSeconds:0.0} s ago"))],
            ClaimChange.Fight => [new Sighting(
                now, "fight", $"{shown}", mac, $"{shown}: address conflict between {mac} and {claim.Former}. The hosts with these MAC addresses both claim the IP address; remove it from one of them.")],
            ClaimChange.Settled => [new Sighting(now, "has", $"{shown}", mac, $"{shown}: conflict resolved; only {mac} has the address")],
            _ => [],
        };
    }
}
