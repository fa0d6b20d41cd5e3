using System.Text.Json;
using Ha.Cli.Text;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Capture;
using Ha.Vrrp.Protocol;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>Models a host that receives captured frames, to show whether its virtual routers would accept them. All the
/// routers are assumed to be on the captured interface.</summary>
/// <param name="Routers">The host's virtual routers.</param>
/// <param name="Own">The host's own addresses.</param>
internal sealed record VrrpReceiver(VirtualRouterSettings[] Routers, VrrpAddress[] Own)
{
    private const byte AuthenticationHeader = 51;

    /// <summary>Validates a VRRP message by the rules of each VRRP RFC and by the rules that ha itself applies
    /// ("dual"). Writes as JSON whether each would accept or discard it.</summary>
    public void Write(Utf8JsonWriter json, ReadOnlySpan<byte> message, in FrameParts parts)
    {
        var (ours, verdict) = Judge(message, parts, VrrpPolicy.Dual);
        json.WriteStartObject("verdict");
        json.WriteString("router", verdict.Router >= 0 ? Routers[verdict.Router].Id : null);
        json.WriteString("rfc9568", Judge(message, parts, VrrpPolicy.Rfc9568).Text);
        json.WriteString("rfc5798", Judge(message, parts, VrrpPolicy.Rfc5798).Text);
        if (!message.IsEmpty && message[0] >> 4 == 2)
        {
            json.WriteString("rfc3768", Judge(message, parts, VrrpPolicy.Rfc9568).Text);
        }

        json.WriteString("dual", ours);
        json.WriteEndObject();
    }

    private (string Text, VrrpVerdict Verdict) Judge(
        ReadOnlySpan<byte> message, in FrameParts parts, VrrpPolicy policy)
    {
        if (parts.IsFragment)
        {
            var piece = new VrrpVerdict(-1, VrrpDiscard.Fragment, VrrpRemarks.None);
            return (VerdictText.Of(piece), piece);
        }

        var verdict = AdvertChecks.Validate(Routers, Own, message, parts.IpHeader, policy, out _);
        if (parts.Protocol == AuthenticationHeader && verdict.IsAccepted)
        {
            // The IPsec authentication header is recognized but never accepted, because RFC 3768 removed it.
            verdict = verdict with { Discard = VrrpDiscard.AuthType, Remarks = VrrpRemarks.None };
        }

        return (VerdictText.Of(verdict), verdict);
    }
}
