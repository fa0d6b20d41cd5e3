using System.Buffers.Binary;
using System.Globalization;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Capture;

/// <summary>Which card has which address on a link, as ARP and neighbour discovery show it, told where it
/// changes.</summary>
/// <param name="address">Only this one; null for all.</param>
public sealed class AddressSightings(VrrpAddress? address)
{
    // Larger links than any that is one.
    private const int MostKnown = 65_536;
    private const byte Icmpv6 = 58;
    private const byte Advertisement = 136;
    private const int AdvertisementBytes = 24;
    private const byte TargetCard = 2;

    // Hosts that have an address are asked for it every half minute or so.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_answerTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<VrrpAddress, Claim> _claims = [];
    private (TimeSpan At, string By)? _asked;
    private bool _isUnanswered;

    /// <summary>Reads one frame.</summary>
    /// <returns>What is new; nothing for most frames.</returns>
    public IEnumerable<Sighting> Take(ReadOnlySpan<byte> frame, LinkType link, TimeSpan now)
    {
        var told = Look(now);
        if (!FrameCodec.TryDecode(frame, link, out var parts))
        {
            return told;
        }

        var payload = frame.Slice(parts.PayloadAt, parts.PayloadBytes);
        return parts.Kind switch
        {
            FrameKind.Arp => [.. told, .. TakeArp(payload, now)],
            FrameKind.Ipv6 when parts.Protocol == Icmpv6 => [.. told, .. TakeAdvertisement(payload, now)],
            _ => told,
        };
    }

    /// <summary>Time went by: was the address asked for in vain?</summary>
    public List<Sighting> Look(TimeSpan now)
    {
        if (_isUnanswered || _asked is not { } asked || now - asked.At < s_answerTime)
        {
            return [];
        }

        _isUnanswered = true;
        return [new Sighting(now, "unanswered", $"{address}", asked.By, $"{asked.By} asks for {address}, and nobody answers")];
    }

    private List<Sighting> TakeArp(ReadOnlySpan<byte> arp, TimeSpan now)
    {
        var (sender, target) = (VrrpAddress.Read(arp.Slice(14, 4)), VrrpAddress.Read(arp.Slice(24, 4)));
        var isRequest = BinaryPrimitives.ReadUInt16BigEndian(arp[6..]) == 1;
        if (isRequest && target == address && sender != target)
        {
            _asked ??= (now, $"{sender}");
        }

        // Who looks whether an address is free says that it has none. Source: RFC 5227, section 2.1.1.
        return arp.Slice(14, 4).SequenceEqual((ReadOnlySpan<byte>)[0, 0, 0, 0]) ? []
            : Take(sender, FrameCodec.CardOf(arp[8..]), sender == target ? "says" : "shows", now);
    }

    private List<Sighting> TakeAdvertisement(ReadOnlySpan<byte> message, TimeSpan now) =>
        message.Length >= AdvertisementBytes + 8 && message[0] == Advertisement
        && message[AdvertisementBytes] == TargetCard
            ? Take(VrrpAddress.Read(message.Slice(8, 16)), FrameCodec.CardOf(message[(AdvertisementBytes + 2)..]), "says", now) : [];

    private List<Sighting> Take(VrrpAddress shown, string card, string how, TimeSpan now)
    {
        if ((address is { } one && shown != one)
            || (!_claims.TryGetValue(shown, out var before) && _claims.Count >= MostKnown))
        {
            return [];
        }

        (_asked, _isUnanswered) = (null, false);
        var (claim, news) = ClaimMachine.Step(before, card, now, s_patience);
        _claims[shown] = claim;
        return news switch
        {
            ClaimNews.First => [new Sighting(now, "has", $"{shown}", card, $"{shown}: {card} {how} that it has it")],
            ClaimNews.Moved => [new Sighting(
                now, "moved", $"{shown}", card, string.Create(
                    CultureInfo.InvariantCulture,
                    $"{shown}: {card} has it now; {before!.Owner} had it {(now - before.At).TotalSeconds:0.0} s ago"))],
            ClaimNews.Fight => [new Sighting(
                now, "fight", $"{shown}", card, $"{shown}: {card} and {claim.Former} both have it: take it from one of them")],
            ClaimNews.Settled => [new Sighting(now, "has", $"{shown}", card, $"{shown}: {card} alone has it again")],
            _ => [],
        };
    }
}
