using System.Globalization;
using System.Net;
using Ha.Balancing;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.Resources.Checks;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts a virtual_server block to balancers. Source: keepalived.conf(5).</summary>
internal static class KeepalivedVirtualServer
{
    private const int FtpPort = 21;

    // These have no effect here: they tune logging, SNMP or the start of checks, or ask for what always happens.
    private static readonly string[] s_harmless =
    [
        "alpha", "omega", "warmup", "ha_suspend", "inhibit_on_failure", "sorry_server_inhibit", "snmp_name", "ip_family",
        "sh-fallback", "mh-fallback", "log_all_failures",
    ];

    /// <summary>Adds the block's balancer to the file, or one for each member of a virtual_server_group.</summary>
    public static void Take(KeepalivedFile file, KeepalivedStatement block)
    {
        var forward = MethodOf(block);
        var protocol = Last(block, "protocol");
        var (method, transport) = (forward?.Value.ToUpperInvariant() ?? "NAT", protocol?.Value.ToLowerInvariant() ?? "udp");
        if (method is not ("DR" or "NAT") || transport is not ("tcp" or "udp"))
        {
            var cause = method is "DR" or "NAT" ? protocol! : forward!;
            Skip(file, block, $"{cause.Name} {cause.Value} is not supported");
            return;
        }

        // These schedulers keep a standby server unused, so spreading the connections could corrupt a database.
        if (Last(block, "lb_algo", "lvs_sched") is { Value: "fo" or "ovf" } ordered)
        {
            Skip(file, block, $"{ordered.Name} {ordered.Value} is not supported");
            return;
        }

        var services = ServicesOf(file, block);
        if (protocol is null && services.Count > 0)
        {
            file.Note(block, $"{TitleOf(block)} sets no protocol, so it balances UDP, as in keepalived 2.2; if the service uses TCP, add 'protocol TCP' and import the file again");
        }

        if (services.Count > 0 && file.Balancers.Count == 0)
        {
            file.Note(block, "traffic no longer passes this host's input chain, as it did with IPVS; if firewall rules there restrict the clients, list them in each balancer's setting 'clients'");
        }

        if (method == "NAT" && transport == "tcp" && services.Exists(listen => listen.Port == FtpPort))
        {
            file.Lose(block, $"{TitleOf(block)} balances only FTP's control connections, because ha has no counterpart of the module ip_vs_ftp; let clients open their data connections to the servers directly");
        }

        var settings = services.Count == 0 ? [] : SettingsOf(file, block, method);
        foreach (var (index, listen) in services.Index())
        {
            var name = $"{transport}-{NameOf(listen)}";
            var servers = ServersOf(file, block, listen, method, details: index == 0 ? file : file.Scratch());
            if (servers.Count == 0 || file.Balancers.ContainsKey(name))
            {
                file.Lose(block, $"{listen} was skipped, because it {(servers.Count == 0 ? "has no usable real_server" : "is defined twice")}");
                continue;
            }

            file.Balancers.Add(name, (block, HoconWriter.Object(
            [
                ("listen", HoconWriter.Text($"{listen}/{transport}")),
                ("forward", HoconWriter.Text(method == "DR" ? "direct" : "nat")),
                .. settings,
                .. FallbackOf(file, block, listen, method, servers),
                .. WithSharedCheck(servers),
            ])));
        }
    }

    /// <summary>Returns the addresses of the virtual servers with direct routing. It reports nothing.</summary>
    public static HashSet<IPAddress> DirectAddresses(IReadOnlyList<KeepalivedStatement> statements)
    {
        var scratch = new KeepalivedFile("", [], statements, hasDefaultUser: false);
        return
        [
            .. statements.Where(one => one.Name == "virtual_server" && MethodOf(one)?.Value.ToUpperInvariant() is "DR")
                .SelectMany(block => ServicesOf(scratch, block)).Select(listen => listen.Address),
        ];
    }

    /// <summary>Returns the last statement of a block that has one of the names; null if there is none.</summary>
    public static KeepalivedStatement? Last(KeepalivedStatement block, params string[] names) =>
        block.Block?.LastOrDefault(statement => names.Contains(statement.Name));

    /// <summary>Returns the address and port, or the group, that identify a virtual_server in messages.</summary>
    public static string TitleOf(KeepalivedStatement block) => string.Join(' ', block.Words.Skip(1));

    /// <summary>Reports a statement that has no counterpart, unless it has no effect.</summary>
    public static void Drop(KeepalivedFile file, KeepalivedStatement statement)
    {
        if (statement.Name is "nat_mask" or "net_mask")
        {
            file.Note(statement, "was skipped; keepalived ignores it too");
        }
        else if (!s_harmless.Contains(statement.Name))
        {
            file.Lose(statement, "is not supported for load balancing and was skipped; remove it if you do not need it");
        }
    }

    private static void Skip(KeepalivedFile file, KeepalivedStatement block, string why) => file.Lose(
        block, $"{TitleOf(block)} was skipped, because {why}; change this virtual_server, or let keepalived continue to manage it with 'keepalived -C' (load balancing only, no VRRP)");

    private static string NameOf(IPEndPoint target) =>
        $"{target.Address.ToString().Replace('.', '-').Replace(':', '-')}-{target.Port}";

    // Parses ADDRESS [PORT]. A missing port, or port 0, is replaced by the default.
    private static IPEndPoint? EndpointOf(IEnumerable<string> words, int defaultPort) => words.ToList() switch
    {
        [var address] => EndpointText.Address(address) is null ? null : EndpointText.Endpoint(address, defaultPort),
        [var address, "0"] => EndpointOf([address], defaultPort),
        [var address, var port] => EndpointText.Endpoint($"[{address}]:{port}"),
        _ => null,
    };

    private static List<IPEndPoint> ServicesOf(KeepalivedFile file, KeepalivedStatement block)
    {
        if (block.Words is not [_, "group", var name])
        {
            if (EndpointOf(block.Words.Skip(1), 0) is { } listen)
            {
                return [listen];
            }

            Skip(file, block, WhyNoService([.. block.Words.Skip(1)]));
            return [];
        }

        if (file.VirtualServerGroup(name)?.Block is not [_, ..] members)
        {
            Skip(file, block, $"virtual_server_group {name} is not defined or is empty");
            return [];
        }

        var services = new List<IPEndPoint>();
        foreach (var member in members)
        {
            var expanded = AddressesOf(member.Name).Select(address => EndpointOf([address, .. member.Words.Skip(1)], 0))
                .OfType<IPEndPoint>().ToList();
            services.AddRange(expanded);
            if (expanded.Count == 0)
            {
                file.LoseAt(member, $"the member '{string.Join(' ', member.Words)}' of virtual_server_group {name} was skipped, because {WhyNoService(member.Words)}; list each address with its port");
            }
        }

        return services;
    }

    private static string WhyNoService(IReadOnlyList<string> words) => words is ["fwmark", ..] ? "fwmark is not supported"
        : EndpointOf(words, 1) is not null ? "its port is 0 or missing, and load balancing of all ports is not supported"
        : $"'{string.Join(' ', words)}' is not one IP address and one port";

    // Expands a range of the last part of an address, such as 192.0.2.1-10 or 2001:db8::8-f. Any other text, and a
    // range with more addresses than a file can have balancers, is returned unchanged.
    private static IEnumerable<string> AddressesOf(string text)
    {
        var isIpv6 = text.Contains(':', StringComparison.Ordinal);
        var prefix = text[..(text.LastIndexOf(isIpv6 ? ':' : '.') + 1)];
        var style = isIpv6 ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        int? Number(string part) => ushort.TryParse(part, style, CultureInfo.InvariantCulture, out var value)
            && (isIpv6 || value <= byte.MaxValue) ? value : null;
        return text[prefix.Length..].Split('-') is [var from, var to] && Number(from) is { } first
            && Number(to) - first + 1 is > 0 and <= Balancer.MaxBalancers and int count
            ? Enumerable.Range(first, count)
                .Select(part => prefix + part.ToString(isIpv6 ? "x" : "d", CultureInfo.InvariantCulture))
            : [text];
    }

    private static List<(string, HoconValue)> SettingsOf(KeepalivedFile file, KeepalivedStatement block, string method)
    {
        List<(string, HoconValue)> settings = [];
        foreach (var statement in block.Block ?? [])
        {
            switch (statement.Name)
            {
                case "persistence_timeout" when uint.TryParse(statement.Value, out var seconds) && seconds > 86_400:
                    file.LoseOnce(statement, $"{seconds} was reduced to one day, which is the longest persistence that ha supports");
                    settings.Insert(0, ("persistence", HoconWriter.Text("24h")));
                    break;
                case "persistence_timeout" when statement.Value != "0":
                    if (file.Seconds(statement, statement.Value.Length > 0 ? statement.Value : "360") is { } timeout)
                    {
                        settings.Insert(0, ("persistence", timeout));
                    }

                    break;
                case "persistence_granularity" when statement.Value is "255.255.255.255" or "128":
                case "quorum" when statement.Value == "1":
                case "hysteresis" when statement.Value == "0":
                case "sorry_server_lvs_method" when statement.Value.ToUpperInvariant() == method:
                case "lb_kind" or "lvs_method" or "lb_algo" or "lvs_sched" or "protocol" or "persistence_timeout"
                    or "real_server" or "sorry_server" or "sh-port" or "mh-port":
                case var name when KeepalivedServerCheck.IsInherited(name):
                    break;
                default:
                    Drop(file, statement);
                    break;
            }
        }

        var scheduler = Last(block, "lb_algo", "lvs_sched");
        var spreading = method == "DR" ? "a weighted hash of the client's address and port" : "weighted round robin";
        switch (scheduler?.Value)
        {
            case "sh" or "mh" when Last(block, "sh-port", "mh-port") is null:
                settings.Add(("source-hash", HoconWriter.Text("true")));
                break;
            case "dh" or "lblc" or "lblcr":
                file.Lose(scheduler, $"{scheduler.Value} is not supported and was replaced by {spreading}");
                break;
            case "rr" or "wrr" when method == "NAT":
                break;
            case { } other:
                file.Note(scheduler, $"{other} was replaced by {spreading}");
                break;
            default:
                file.Note(block, $"{TitleOf(block)} sets no lb_algo (lvs_sched), so ha uses its own default, and distributes connections by {spreading}");
                break;
        }

        return settings;
    }

    private static IEnumerable<(string, HoconValue)> FallbackOf(
        KeepalivedFile file, KeepalivedStatement block, IPEndPoint listen, string method, List<ImportedServer> servers)
    {
        if (Last(block, "sorry_server") is not { } sorry || TargetOf(file, sorry, listen, method) is not { } target)
        {
            return [];
        }

        if (servers.Exists(server => server.Name == NameOf(target)))
        {
            file.LoseOnce(sorry, $"{sorry.Value} was skipped, because it is also a real_server; while all checks fail, ha refuses new connections");
            return [];
        }

        return [("fallback", HoconWriter.Text(target.ToString()))];
    }

    // The block's method is only the default for its real servers, but a sorry_server uses it too.
    private static KeepalivedStatement? MethodOf(KeepalivedStatement block) =>
        (block.Block ?? []).Where(statement => statement.Name == "real_server")
        .Select(server => Last(server, "lb_kind", "lvs_method"))
        .DistinctBy(own => own?.Value.ToUpperInvariant()).ToList() is [{ } common]
        && Last(block, "sorry_server") is null ? common : Last(block, "lb_kind", "lvs_method");

    private static IPEndPoint? TargetOf(
        KeepalivedFile file, KeepalivedStatement server, IPEndPoint listen, string method)
    {
        var target = EndpointOf(server.Words.Skip(1), listen.Port);
        var problem = target is null ? "the server is not given as an IP address with a port"
            : target.AddressFamily != listen.AddressFamily ? "the server's IP version differs from that of the virtual_server"
            : target.Equals(listen) || (method == "DR" && target.Address.Equals(listen.Address))
                ? $"it has the address of the virtual server {listen} itself"
            : method == "NAT" && IPAddress.IsLoopback(target.Address) ? "NAT to a loopback address is not supported"
            : Last(server, "lb_kind", "lvs_method") is { } own && own.Value.ToUpperInvariant() != method
                ? $"its forwarding method ({own.Name} {own.Value}) differs from that of the virtual_server, and ha supports only one method per virtual_server"
            : "";
        if (problem.Length > 0)
        {
            file.LoseOnce(server, $"{server.Value} was skipped, because {problem}");
            return null;
        }

        if (method == "DR" && target!.Port != listen.Port)
        {
            file.NoteOnce(server, $"{server.Value} gets its traffic on port {listen.Port}, because direct routing does not change the port; keepalived does the same");
            return new IPEndPoint(target.Address, listen.Port);
        }

        return target;
    }

    // Findings that are the same for all members of a group go to "details".
    private static List<ImportedServer> ServersOf(
        KeepalivedFile file, KeepalivedStatement block, IPEndPoint listen, string method, KeepalivedFile details)
    {
        // These schedulers treat all weights above 0 as equal.
        var isUnweighted = Last(block, "lb_algo", "lvs_sched")?.Value is "rr" or "lc";
        var servers = new List<ImportedServer>();
        foreach (var server in (block.Block ?? []).Where(statement => statement.Name == "real_server"))
        {
            if (TargetOf(file, server, listen, method) is not { } target)
            {
                continue;
            }

            if (servers.Exists(other => other.Name == NameOf(target)))
            {
                details.Note(server, $"{server.Value} was skipped, because it is listed twice; keepalived ignores it too");
                continue;
            }

            List<(string, HoconValue)> entries = [("address", HoconWriter.Text(target.ToString()))];
            if (Last(server, "weight") is { } weight && details.Number(weight, weight.Value, 0, ushort.MaxValue)
                is HoconScalar { Text: not "1" } number && (!isUnweighted || number.Text == "0"))
            {
                entries.Add(("weight", number));
            }

            var checkPort = EndpointOf(server.Words.Skip(1), listen.Port)!.Port;
            servers.Add(new ImportedServer(
                NameOf(target), entries, KeepalivedServerCheck.Of(details, block, server, target, checkPort)));
        }

        return servers;
    }

    // A check that all servers have in common is written once, for the balancer.
    private static IEnumerable<(string, HoconValue)> WithSharedCheck(List<ImportedServer> servers)
    {
        var isShared = servers.DistinctBy(server => HoconWriter.Line(server.Check)).Count() == 1;
        if (isShared)
        {
            yield return ("check", servers[0].Check);
        }

        yield return ("servers", HoconWriter.Object(servers.Select(server => (server.Name, (HoconValue)HoconWriter.Object(
            isShared ? server.Entries : server.Entries.Append(("check", server.Check)))))));
    }

    private sealed record ImportedServer(string Name, List<(string, HoconValue)> Entries, HoconValue Check);
}
