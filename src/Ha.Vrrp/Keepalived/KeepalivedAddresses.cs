using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts keepalived's virtual_ipaddress blocks. Each line is "ADDRESS[/LENGTH] [brd B] [dev D] [scope S]
/// [label L]", with some more options.</summary>
internal static class KeepalivedAddresses
{
    /// <summary>Converts one block.</summary>
    /// <param name="file">Receives notes and problems.</param>
    /// <param name="block">The block.</param>
    /// <param name="known">The router's addresses so far, to which this block's are added.</param>
    public static HoconValue Of(KeepalivedFile file, KeepalivedStatement block, HashSet<string> known)
    {
        var texts = new List<string>();
        foreach (var line in block.Block ?? [])
        {
            if (known.Add(line.Name.Split('/')[0]))
            {
                texts.Add(TextOf(file, line));
            }
            else
            {
                file.Note(line, "was skipped, because the router already has this address");
            }
        }

        return KeepalivedFile.Texts(texts);
    }

    private static string TextOf(KeepalivedFile file, KeepalivedStatement line)
    {
        var (device, label) = ("", "");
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
                    break;

                // keepalived ignores the label of an IPv6 address too.
                case ("label", not "") when !line.Name.Contains(':', StringComparison.Ordinal):
                    label = $" label{value}";
                    break;
                case ("scope", " global") or ("nodad" or "-nodad", _):
                    break;
                case ("peer" or "preferred_lft" or "noprefixroute", _):
                case ("scope", _) when !line.Name.StartsWith("fe80:", StringComparison.OrdinalIgnoreCase):
                    file.Lose(line, $"was imported without {option}{value}, which is not supported");
                    break;
                default:
                    file.Note(line, $"was imported without {option}{value}");
                    break;
            }
        }

        return line.Name + device + label;
    }
}
