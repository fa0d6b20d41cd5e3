using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts the virtual_ipaddress blocks of one instance. Each line is "ADDRESS[/LENGTH] [brd B] [dev D]
/// [scope S] [label L]", with some more options.</summary>
/// <param name="file">Receives notes and problems.</param>
/// <param name="devices">Receives the interfaces that keepalived tracks because of these addresses.</param>
/// <param name="isSourceUnset">True if the kernel chooses the source address of the router's advertisements.</param>
internal sealed class KeepalivedAddresses(KeepalivedFile file, List<string> devices, bool isSourceUnset)
{
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);

    /// <summary>Converts one block.</summary>
    public HoconValue Of(KeepalivedStatement block)
    {
        var texts = new List<string>();
        foreach (var line in block.Block ?? [])
        {
            if (_known.Add(line.Name.Split('/')[0]))
            {
                texts.Add(TextOf(line));
            }
            else
            {
                file.NoteAt(line, $"the virtual IP {line.Name} was skipped, because the router already has this address");
            }
        }

        return KeepalivedFile.Texts(texts);
    }

    private string TextOf(KeepalivedStatement line)
    {
        var (device, label, broadcast) = ("", "", "");
        var isIpv6 = line.Name.Contains(':', StringComparison.Ordinal);

        // By default, keepalived deprecates only an IPv6 address with the prefix length 128.
        var isPreferred = isIpv6 && line.Name.Split('/') is [_, not "128"];
        for (var at = 1; at < line.Words.Count; at++)
        {
            var option = line.Words[at];
            var hasValue = option is "dev" or "label" or "brd" or "broadcast" or "scope" or "preferred_lft" or "peer"
                or "track_group" && at + 1 < line.Words.Count;
            var value = hasValue ? $" {line.Words[++at]}" : "";
            switch (option, value)
            {
                case ("dev", not ""):
                    device = $" dev{value}";
                    devices.AddRange(line.Words.Contains("no_track") ? [] : [line.Words[at]]);
                    break;
                case ("label", not "") when !isIpv6:
                    label = $" label{value}";
                    break;
                case ("brd" or "broadcast", not "") when !isIpv6 && VrrpAddress.TryParse(line.Words[at], out _):
                    broadcast = $" brd{value}";
                    break;
                case ("preferred_lft", " 0" or " forever") when isIpv6:
                    isPreferred = value == " forever";
                    break;
                case ("scope", " global") or ("nodad" or "-nodad" or "no_track", _):
                    break;

                // keepalived ignores the label of an IPv6 address too.
                case ("label" or "track_group", _):
                case ("scope", _) when line.Name.StartsWith("fe80:", StringComparison.OrdinalIgnoreCase):
                    file.NoteAt(line, $"the option '{option}{value}' of the virtual IP {line.Name} was skipped, because " + option switch
                    {
                        "label" => isIpv6 ? "only IPv4 addresses can have a label" : "the label has no name",
                        "scope" => "a link-local address always has the scope 'link'",
                        _ => "ha does not support this option",
                    });
                    break;
                default:
                    file.LoseAt(line, $"the option '{option}{value}' of the virtual IP {line.Name} is not supported and was skipped");
                    break;
            }
        }

        if (isPreferred && VirtualAddresses.In(line.Name).Any(file.DirectAddresses.Contains))
        {
            isPreferred = false;
            file.NoteAt(line, $"the virtual IP {line.Name} was imported as a deprecated IPv6 address (preferred_lft 0), so the kernel avoids it as a source address. "
                + "With direct routing, the real servers have this address too, and could not answer health checks that come from it");
        }

        if (isPreferred && isSourceUnset)
        {
            isPreferred = false;
            file.LoseAt(line, $"the virtual IP {line.Name} was imported as a deprecated IPv6 address (preferred_lft 0), so it accepts connections, but the kernel avoids it as a source address. "
                + "This keeps advertisements from being sent from it. To keep 'preferred_lft forever', give them a fixed source with unicast_src_ip in keepalived.conf, and import again");
        }

        return line.Name + device + label + broadcast + (isPreferred ? " preferred_lft forever" : "");
    }
}
