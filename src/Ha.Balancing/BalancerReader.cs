using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;
using static Ha.InformationBase.ConfigFile.SectionValues;

namespace Ha.Balancing;

/// <summary>Reads and validates load balancers.</summary>
internal static class BalancerReader
{
    private const int MysqlPort = 3306;

    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    /// <summary>Reads the balancers section of a file for <c>ha vrrp run</c>.</summary>
    /// <param name="scriptUser">The account for the check scripts that name none; empty for the default.</param>
    public static ValueList<Balancer> ReadStandalone(FileScope root, string scriptUser)
    {
        Server WithUser(Server server) => server.Check is { Command.IsEmpty: false, User: "" } check
            ? server with { Check = check with { User = scriptUser } } : server;
        var balancers = new List<Balancer>();
        foreach (var (id, body, _) in root.Objects(BalancerSchema.Key))
        {
            if (body.Raw("servers-of") is HoconScalar { IsNull: false })
            {
                ReportError(body, "servers-of", $"the setting '{body.Join("servers-of")}' takes the backend servers from a cluster resource, but this file is for 'ha vrrp run', which runs without a cluster",
                    "remove that setting, and list the servers in servers { NAME { address = ... } }");
            }

            if (Read(id, body) is { } balancer)
            {
                balancers.Add(balancer with { Servers = balancer.Servers.Select(WithUser).ToValueList() });
            }
        }

        CheckTogether(balancers, root.Diagnostics);
        return balancers.ToValueList();
    }

    /// <summary>Reads one balancer. Returns null after reporting an error.</summary>
    public static Balancer? Read(string id, FileScope scope)
    {
        var errors = scope.Diagnostics.ErrorCount;
        var (listen, isUdp) = ListenOf(scope);
        var port = InRange(scope, "port", 1, ushort.MaxValue) ?? listen?.Port ?? 1;
        var balancer = new Balancer
        {
            Id = id,
            Listen = listen ?? new IPEndPoint(IPAddress.None, 0),
            IsUdp = isUdp,
            Clients = ClientsOf(scope, listen),
            Forward = scope.Keyword("forward", "direct", "nat", "full-nat") switch
            {
                "direct" => Forwarding.Direct,
                "nat" => Forwarding.Nat,
                _ => Forwarding.FullNat,
            },
            ServersOf = scope.Text("servers-of") ?? "",
            Port = port,
            Check = scope.Object("check") is { } check ? CheckReader.OfServer(check) : isUdp
                ? null : new ServiceCheck(),
            Persistence = DurationInRange(scope, "persistence", TimeSpan.Zero, s_day) ?? TimeSpan.Zero,
            IsSourceHashed = scope.Boolean("source-hash") ?? false,
            ExpectsReplies = scope.Boolean("expect-replies"),
            StopDelay = DurationInRange(scope, "stop-delay", TimeSpan.Zero, TimeSpan.FromSeconds(30)) ?? TimeSpan.FromSeconds(2),
            Origin = scope.At,
        };
        var targets = new HashSet<IPEndPoint>();
        balancer = balancer with
        {
            Servers = scope.Objects("servers").Select(item => ServerOf(item.Id, item.Body, balancer, targets)).ToValueList(),
            Fallback = TargetOf(scope, "fallback", balancer, targets),
        };
        CheckCombinations(scope, balancer);
        scope.RejectUnknownKeys(BalancerSchema.Balancer);
        return scope.Diagnostics.ErrorCount == errors && listen is not null ? balancer : null;
    }

    /// <summary>Checks the rules that involve several balancers.</summary>
    public static void CheckTogether(IReadOnlyList<Balancer> balancers, DiagnosticList diagnostics)
    {
        foreach (var same in balancers.GroupBy(one => one.ListenText).Where(group => group.Count() > 1))
        {
            diagnostics.Error(
                "HA2181", PlaceOf(same.Last().Origin), $"the balancers '{same.First().Id}' and '{same.Last().Id}' both listen on {same.Key}",
                "merge the two balancers, or change the listen address or port of one of them");
        }

        static bool IsBare(ServiceCheck? check, int? port) =>
            check is { Http: null, Command.IsEmpty: true } && (check.Port ?? port) == MysqlPort;
        foreach (var balancer in balancers.Where(one => one.ServersOf.Length > 0 ? IsBare(one.Check, one.Port)
            : one.Servers.Any(server => IsBare(server.Check, server.Target?.Port))))
        {
            diagnostics.Warning(
                "HA2183", PlaceOf(balancer.Origin),
                $"MariaDB and MySQL count each TCP check of the balancer '{balancer.Id}' as a connection error, and block the load balancer's host after max_connect_errors such errors",
                "set skip-name-resolve on the database servers, which also turns off that error count, or set the balancer's check.command to a script that logs in");
        }

        if (balancers.Count > Balancer.MaxBalancers
            || balancers.Sum(one => one.Servers.Count) > Balancer.MaxServersInAll)
        {
            diagnostics.Error(
                "HA2180", PlaceOf(balancers[^1].Origin),
                $"a configuration file may have at most {Balancer.MaxBalancers} balancers, with {Balancer.MaxServersInAll} servers in all",
                "remove some balancers or backend servers, or move some balancers to other hosts");
        }
    }

    public static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);

    private static (IPEndPoint? Listen, bool IsUdp) ListenOf(FileScope scope)
    {
        var text = scope.Required("listen", "write listen = \"192.0.2.100:80/tcp\"");
        var parts = text.ToLowerInvariant().Split('/');
        var listen = parts is [_] or [_, "tcp" or "udp"] ? EndpointText.Endpoint(parts[0]) : null;
        if (text.Length > 0 && (listen is null || IPAddress.IsLoopback(listen.Address)))
        {
            ReportInvalid(scope, "listen", text, listen is not null ? "a load balancer cannot listen on a loopback address; write the virtual IP that clients connect to"
                : "write a virtual IP, a port, and tcp or udp, such as \"192.0.2.100:80/tcp\" or \"[2001:db8::100]:53/udp\"");
            return (null, false);
        }

        return (listen, parts is [_, "udp"]);
    }

    private static ValueList<IPNetwork> ClientsOf(FileScope scope, IPEndPoint? listen)
    {
        var texts = scope.Texts("clients");
        if (texts.Count > Balancer.MaxClients || scope.Raw("clients") is HoconArray { Items.Count: 0 })
        {
            ReportError(
                scope, "clients", $"{scope.Join("clients")} has {texts.Count} networks, but needs 1 to {Balancer.MaxClients}",
                "list the clients' networks, or remove the setting to admit all clients");
        }

        var networks = new List<IPNetwork>();
        foreach (var text in texts.Take(Balancer.MaxClients))
        {
            if (AddressText.ParseNetwork(text) is { } network
                && (listen is null || listen.AddressFamily == network.BaseAddress.AddressFamily))
            {
                networks.Add(network);
            }
            else
            {
                ReportInvalid(scope, "clients", text, "write an address or a network of the same IP version as 'listen', such as \"10.0.0.0/8\"");
            }
        }

        return [.. networks];
    }

    private static void CheckCombinations(FileScope scope, Balancer balancer)
    {
        if (balancer.Servers.IsEmpty == (balancer.ServersOf.Length == 0))
        {
            scope.Diagnostics.Error(
                "HA2180", scope.Place, $"{scope.Path} must have either servers or servers-of, but has {(balancer.Servers.IsEmpty ? "neither" : "both")}. "
                + "'servers' lists the backend servers; 'servers-of' names a resource, and the nodes that run that resource become the backend servers",
                balancer.Servers.IsEmpty ? "write servers { a { address = 192.0.2.21 } }" : "remove one of the two settings");
        }

        if (balancer.Servers.Count > Balancer.MaxServers)
        {
            Refuse(scope, "servers", $"{scope.Path} has more than {Balancer.MaxServers} servers", "remove some");
        }

        if (balancer.Fallback is not null && balancer.Servers.Any(server => server.Name == Balancer.FallbackName))
        {
            Refuse(scope, "servers", $"{scope.Path} has a server named {Balancer.FallbackName}, but that name is reserved for the server in the balancer's setting 'fallback'", "rename that entry in 'servers'");
        }

        if (balancer is { ExpectsReplies: not null, Listen.Port: > 0 }
            and ({ IsUdp: false } or { Forward: Forwarding.Direct }))
        {
            Refuse(scope, "expect-replies", $"{scope.Path} sets expect-replies, which applies only to a UDP service with NAT", "remove the setting");
        }

        if (balancer is { Forward: Forwarding.Direct, Listen.Port: > 0 } && balancer.Port != balancer.Listen.Port)
        {
            Refuse(scope, "port", $"{scope.Path} uses direct routing, which cannot change the port of a connection, but its setting 'port' differs from the port in 'listen'",
                "remove the setting 'port', or set 'forward' to nat or full-nat");
        }
    }

    private static Server ServerOf(string name, FileScope scope, Balancer balancer, HashSet<IPEndPoint> targets)
    {
        var target = scope.Required("address", "write address = 192.0.2.21").Length == 0
            ? null : TargetOf(scope, "address", balancer, targets);
        var server = new Server(
            name, target, InRange(scope, "weight", 0, ushort.MaxValue) ?? 1,
            scope.Object("check") is { } check ? CheckReader.OfServer(check, balancer.Check) : balancer.Check);
        scope.RejectUnknownKeys(BalancerSchema.Server);
        return server;
    }

    private static IPEndPoint? TargetOf(FileScope scope, string key, Balancer balancer, HashSet<IPEndPoint> targets)
    {
        if (scope.Text(key) is not { } text)
        {
            return null;
        }

        if (EndpointText.Endpoint(text, balancer.Port) is not { } target)
        {
            ReportInvalid(scope, key, text, "write an IP address with an optional port, such as 192.0.2.21, \"192.0.2.21:8080\" or \"[2001:db8::21]:8080\"");
            return null;
        }

        // Without a valid listen key, there is nothing to compare the address with.
        var (problem, fix) = balancer.Listen.Port == 0 ? ("", "")
            : target.AddressFamily != balancer.Listen.AddressFamily
                ? ("is not of the same IP version as the balancer's listen address", "use a separate balancer for IPv4 and for IPv6")
            : target.Equals(balancer.Listen) ? ("is the balancer's own listen address and port", "use the address of the server that is to receive the connections")
            : balancer.Forward == Forwarding.Direct && target.Port != balancer.Listen.Port
                && target.Port != balancer.Port
                ? ("has a port that differs from the balancer's listen port, but direct routing cannot change the port", "remove the port, or set 'forward' to nat or full-nat")
            : balancer.Forward != Forwarding.Direct && IPAddress.IsLoopback(target.Address)
                ? ("is a loopback address, to which the kernel does not forward client connections", "use an address of a network interface")
            : !targets.Add(target) ? ("is listed twice: another server of this balancer has the same address and port",
                key == "fallback" ? "use a fallback server that is not listed in 'servers'" : "list the server only once; to send it more connections, raise its weight")
            : ("", "");
        if (problem.Length > 0)
        {
            Refuse(scope, key, $"{scope.Join(key)} ({target}) {problem}", fix);
        }

        return target;
    }

    private static void Refuse(FileScope scope, string key, string what, string fix) =>
        scope.Diagnostics.Error("HA2180", scope.PlaceOf(key), what, fix);
}
