using System.Net;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip.Bgp;

namespace Ha.Api.Views;

/// <summary>Adds what the load balancers have published to <c>ha status</c> and <c>ha why</c>.</summary>
internal static class BalancerView
{
    /// <summary>Returns the status with the balancers' servers and problems. A balancer whose director has no server
    /// is an outage.</summary>
    public static StatusReply With(StatusReply status, Cib cib, bool isActive)
    {
        var all = isActive ? BalancerReport.Configured(cib.Configuration).Select(one => ReportsOf(cib, one.Id))
            .Where(reports => reports.Count > 0).ToList() : [];
        if (all.Count == 0)
        {
            return status;
        }

        var shown = all.SelectMany(Shown).ToList();
        var attention = all.SelectMany(reports => Problems(cib, reports).Select(
            text => new AttentionReply(text, $"ha why {reports[0].Id}"))).ToList();
        attention.AddRange(all.Where(reports => status.Transition == "settled" && !reports.Exists(one => one.Active))
            .Select(reports => new AttentionReply(
                cib.Status.Nodes.FirstOrDefault(node => node is { IsMember: true, IsProcessUp: false, Expected: "member" }) is { } away
                    ? $"No running ha daemon has the listen address ({reports[0].Listen}) of balancer {reports[0].Id}. "
                        + $"If {away.Name} has it, that host keeps balancing with its last rules, and ignores health checks and drains until ha runs there again."
                    : $"Balancer {reports[0].Id} gets no traffic, because its listen address ({reports[0].Listen}) is not assigned to any node that runs the balancer.",
                $"ha why {reports[0].Id}")));
        var bypassed = all.Where(_ => status.Transition == "settled").SelectMany(reports =>
            Bypasses(cib, reports[0]).Select(text => new AttentionReply(text, $"ha why {reports[0].Id}"))).ToList();
        return status with
        {
            Balancers = shown,
            Attention = [.. status.Attention, .. attention, .. bypassed],
            State = shown.Exists(report => report.Active && report.HasNoServer()) || bypassed.Count > 0 ? "DOWN"
                : status.State == "HEALTHY" && attention.Count > 0 ? "DEGRADED" : status.State,
        };
    }

    /// <summary>If the resource is a balancer, appends which servers are in and why the others are not.</summary>
    public static WhyReply AppendTo(WhyReply reply, Cib cib, string id, string? on)
    {
        var reports = ReportsOf(cib, id).FindAll(report => on is null || report.Node == on);
        if (Shown(reports).FirstOrDefault() is not { } shown)
        {
            return reply;
        }

        var servers = shown.Servers.ToLookup(server => server.State == BalancerServerReport.In);
        var names = servers[true].Select(server => server.Name).ToList();
        var reasons = servers[false].Select(server => $"Backend server {server.Name} is out of service: {server.Reason}.").ToList();
        var problems = reports.Where(report => report.Problem.Length > 0).ToList();
        var where = shown.Active ? $"{shown.Node} has that IP address" : on is null ? "That IP address is not assigned to any node that runs the balancer" : $"{on} does not have that IP address";
        var targets = $"backend {(names.Count == 1 ? "server" : "servers")} {CauseText.Join(names)}";
        var serving = names.Count == 0 ? "The balancer cannot serve connections, because none of its backend servers is in service"
            : shown.Active ? $"new connections go to {targets}"
            : $"the balancer gets no traffic{(on is null ? "" : " on that node")}. Once {on ?? "one of the balancer's nodes"} has the address, new connections will go to {targets}";
        return reply with
        {
            Answer = string.Join(
                ' ', [reply.Answer, $"The load balancer's listen address is {shown.Listen}. {where}{(names.Count == 0 ? "." : ", and")} {serving}.",
                    .. reasons, .. problems.Select(Problem), .. Bypasses(cib, shown)]),
            Causes =
            [
                .. reply.Causes,
                .. reasons.Select(text => new CauseReply("server-out", shown.Node, text, "")),
                .. problems.Select(report => new CauseReply("degraded", report.Node, report.Problem, "")),
            ],
            Next =
            [
                .. servers[false].Where(server => IsDrained(cib, id, server.Name))
                    .Select(server => $"ha balancer undrain {id} {server.Name}     to send new connections to backend server {server.Name} again"),
                .. reply.Next.Where(next => !next.StartsWith("ha move ", StringComparison.Ordinal)),
            ],
        };
    }

    /// <summary>True if a command has drained the server.</summary>
    public static bool IsDrained(Cib cib, string balancer, string server) =>
        MetaAttributes.Of(cib.Configuration, balancer, BalancerReport.DrainedPrefix + server) is not null;

    private static List<BalancerReport> ReportsOf(Cib cib, string id) => [.. BalancerReport.Published(cib, id)];

    // The reports of the directors, or any one if no node has the address.
    private static IEnumerable<BalancerReport> Shown(List<BalancerReport> reports) =>
        reports.Exists(report => report.Active) ? reports.Where(report => report.Active) : reports.Take(1);

    private static IEnumerable<Primitive> HoldersOf(Cib cib, BalancerReport report) =>
        IPEndPoint.TryParse(report.Listen.Split('/')[0], out var listen)
            ? VirtualAddresses.HoldersOf(cib.Configuration, listen.Address) : [];

    // The resource that has the balancer's address, or its clone.
    private static string AddressOf(Cib cib, BalancerReport report) =>
        HoldersOf(cib, report).FirstOrDefault() is { Id: var id }
            ? cib.Configuration.Resources.OfType<Clone>()
                .FirstOrDefault(clone => ResourceTree.Of(clone).Any(part => part.Id == id))?.Id ?? id
            : "RESOURCE";

    // The nodes that receive the address's traffic, but do not run the balancer. An address on lo belongs to a server
    // of direct routing, and a virtual router has its address only while it is promoted.
    private static List<string> NodesWithoutBalancer(Cib cib, BalancerReport report)
    {
        static bool Is(Activity activity, NodeState node, string id) =>
            node.HistoryOf(id) is { } history && ActivityChecks.Of(history) == activity;
        var holders = HoldersOf(cib, report).Select(cib.Configuration.WithTemplate)
            .Where(one => one.Parameters.EffectiveValue("nic") != "lo").ToList();
        return
        [
            .. from node in cib.Status.Nodes
               where Is(Activity.Stopped, node, report.Id) && holders.Exists(one =>
                   Is(one.Agent is { Type: "virtual-router" } ? Activity.Promoted : Activity.Started, node, one.Id))
               select node.Name,
        ];
    }

    private static IEnumerable<string> Bypasses(Cib cib, BalancerReport report) =>
        NodesWithoutBalancer(cib, report).Select(node =>
            $"{node} has the listen address ({report.Listen}) of balancer {report.Id}, but does not run the balancer, so the clients that reach {node} are not forwarded. "
            + $"Let the balancer run there, or keep {AddressOf(cib, report)} off that node.");

    private static string MoveAdvice(Cib cib, BalancerReport director, List<BalancerReport> reports) =>
        reports.Find(other => !other.Active && !other.HasNoServer() && other.Problem.Length == 0
            && RoutedAddressRules.HasNoKnownFault(cib, other.Node) && !BreaksAnother(cib, director, other.Node))
            is { } better
            ? $" The balancer on {better.Node} has servers in service. Repair {director.Node}, or move the virtual IP with 'ha move {AddressOf(cib, director)} --to {better.Node}'." : "";

    // True if another balancer on the director's address works there, but not on the node.
    private static bool BreaksAnother(Cib cib, BalancerReport director, string node) =>
        BalancerReport.Configured(cib.Configuration)
            .Select(one => ReportsOf(cib, one.Id).FindAll(report => !report.HasNoServer()))
            .Any(working => !working.Exists(report => report.Node == node) && working.Exists(
                report => report.Node == director.Node && AddressOf(cib, report) == AddressOf(cib, director)));

    private static string Problem(BalancerReport report) => $"Balancer {report.Id} on {report.Node}: {report.Problem}.";

    // A server that only a backup director cannot reach matters too, because it would be out after a failover. A
    // problem with forwarding shows only on the director that has traffic, so it is no reason to suggest a move.
    private static IEnumerable<string> Problems(Cib cib, List<BalancerReport> reports) =>
    [
        .. reports.Where(report => report.Active && report.HasNoServer())
            .Select(report => $"Balancer {report.Id} on {report.Node} has no backend server in service, and cannot serve new connections to {report.Listen}."
                + (report.Problem.Length == 0 ? MoveAdvice(cib, report, reports) : "")),
        .. reports.Where(report => report.Problem.Length > 0).Select(Problem),
        .. from report in reports
           from server in report.Servers
           where server.State is "failing" or "unreachable"
           orderby report.Active descending
           group (report.Node, server.Reason) by server.Name into same
           let nodes = same.Count() == reports.Count ? "" : $" on {CauseText.Join(same.Select(one => one.Node))}"
           select $"Backend server {same.Key} is failing in balancer {reports[0].Id}{nodes}: {same.First().Reason}.",
    ];
}
