using System.Globalization;
using System.Net.Sockets;
using Ha.Hocon;
using Ha.Vrrp.Config.Routes;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts keepalived's virtual_routes and virtual_rules. Their lines use the syntax of <c>ip route add</c>
/// and <c>ip rule add</c>, plus some keepalived keywords.</summary>
internal static class KeepalivedRoutes
{
    // Options that are dropped on import, with the number of arguments that each takes.
    private static readonly Dictionary<string, int> s_dropped = new(StringComparer.Ordinal)
    {
        ["no_track"] = 0, ["track_group"] = 1, ["proto"] = 1, ["protocol"] = 1, ["realms"] = 1, ["rtt"] = 1, ["rttvar"] = 1,
        ["rto_min"] = 1, ["features"] = 1, ["fastopen_no_cookie"] = 1, ["congctl"] = 1,
    };

    /// <summary>Converts the lines of a block and adds a problem for each unsupported line. Returns null if no line is
    /// left.</summary>
    /// <param name="file">Receives notes and problems.</param>
    /// <param name="block">The block.</param>
    /// <param name="devices">Receives the interfaces that keepalived tracks because of these routes.</param>
    public static HoconValue? Of(KeepalivedFile file, KeepalivedStatement block, List<string> devices)
    {
        var isRule = block.Name == "virtual_rules";
        var texts = new List<string>();
        foreach (var line in block.Block ?? [])
        {
            var subject = $"the {(isRule ? "rule" : "route")} '{string.Join(' ', line.Words)}'";
            var text = TextOf(file, line, subject);
            var (route, problem) = isRule ? (null, RuleText.Read(text).Problem) : RouteText.Read(text);
            if (problem.Length > 0)
            {
                file.Lose(block, $"has a {(isRule ? "rule" : "route")} on line {line.Line} that was skipped ({problem})");
                continue;
            }

            if (route is { Hops: [{ Device.Length: > 0 } hop] } && !line.Words.Contains("no_track"))
            {
                devices.Add(hop.Device);
            }

            if (line.Words.FirstOrDefault(word => word.StartsWith("vrrp.", StringComparison.Ordinal)) is { } device)
            {
                file.LoseAt(line, $"{subject} uses keepalived's device {device}, to which ha gives another name; in the generated file, replace {device} with "
                    + "vr4.VRID.INDEX (for IPv6, vr6.VRID.INDEX), where VRID is the instance's virtual_router_id, "
                    + "and INDEX is the index of the instance's parent interface (the number before a name such as eth0 in 'ip link')");
            }

            texts.Add(route is not null && NeedsScope(route) ? $"{text} scope global" : text);
        }

        return texts.Count == 0 ? null : KeepalivedFile.Texts(texts);
    }

    // The ip command gives an IPv4 route without a gateway the scope link, and keepalived the scope global.
    private static bool NeedsScope(Route route) => route is { Kind: "unicast", Scope: null }
        && route.To.Address.AddressFamily == AddressFamily.InterNetwork && route.Hops.All(hop => hop.Via is null);

    private static string TextOf(KeepalivedFile file, KeepalivedStatement line, string subject)
    {
        var words = new List<string>();
        for (var at = 0; at < line.Words.Count; at++)
        {
            var word = line.Words[at];
            if (s_dropped.TryGetValue(word, out var count))
            {
                Report(file, line, subject, string.Join(' ', line.Words.Skip(at).Take(count + 1)));
                at += count;
                continue;
            }

            words.Add(word);

            // Convert the tos or dsfield value to hexadecimal. keepalived reads it as decimal, but the ip command reads
            // it as hexadecimal.
            if (word is "tos" or "dsfield" && at + 1 < line.Words.Count
                && byte.TryParse(line.Words[at + 1], NumberStyles.None, CultureInfo.InvariantCulture, out var service))
            {
                words.Add($"0x{service:x2}");
                at++;
            }
        }

        return string.Join(' ', words);
    }

    private static void Report(KeepalivedFile file, KeepalivedStatement line, string subject, string option)
    {
        if (option == "no_track")
        {
            file.NoteAt(line, $"the option 'no_track' was skipped, so ha restores {subject} if another program deletes it");
        }
        else if (option.StartsWith("track_group", StringComparison.Ordinal))
        {
            file.NoteAt(line, $"the option '{option}' of {subject} was skipped, because ha does not support keepalived's track_group");
        }
        else
        {
            file.LoseAt(line, $"the option '{option}' of {subject} is not supported and was skipped");
        }
    }
}
