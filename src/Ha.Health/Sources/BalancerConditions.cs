using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Health.Sources;

/// <summary>Problems that the load balancers have published.</summary>
internal static class BalancerConditions
{
    public static readonly ConditionKind NoServer = new(
        "balancer-down", Severity.Critical, "The active load balancer has no backend server in service.",
        "Repair or undrain a server.");

    public static readonly ConditionKind Bypassed = new(
        "balancer-bypassed", Severity.Critical, "A node has a balancer's address, but does not run the balancer.",
        "Let the balancer run there, or keep the address off that node.");

    public static readonly ConditionKind Degraded = new(
        "balancer-degraded", Severity.Warning, "A load balancer reports a problem on a node.",
        "Follow the text.");

    public static readonly ConditionKind NoAddress = new(
        "balancer-without-address", Severity.Warning, "No node that runs a balancer has its address.",
        "Start the resource that has the address.");

    public static readonly ConditionKind ServerFailing = new(
        "server-failing", Severity.Warning, "A backend server fails its check.",
        "Repair the server, or drain it.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
        from balancer in BalancerReport.Configured(input.Cib.Configuration)
        let reports = BalancerReport.Published(input.Cib, balancer.Id).ToList()
        where input.View.IsActive && reports.Count > 0
        from condition in Reported(reports).Concat(input.IsSettled ? OfAddress(input.Cib, reports) : [])
        select condition with { Next = $"ha why {balancer.Id}" };

    public static Condition Problem(BalancerReport report) =>
        Degraded.Of(report.Id, $"Balancer {report.Id} on {report.Node}: {report.Problem}.") with { Part = report.Node };

    // A server that only a backup director cannot reach matters too, because it would be out after a failover.
    private static IEnumerable<Condition> Reported(List<BalancerReport> reports) =>
    [
        .. reports.Where(report => report.Active && report.HasNoServer()).Select(report => NoServer.Of(
            report.Id,
            $"Balancer {report.Id} on {report.Node} has no backend server in service, and cannot serve new connections to {report.Listen}.")
            with { Part = report.Node }),
        .. reports.Where(report => report.Problem.Length > 0).Select(Problem),
        .. from report in reports
           from server in report.Servers
           where server.State is "failing" or "unreachable"
           orderby report.Active descending
           group (report.Node, server.Reason) by server.Name into same
           let nodes = same.Count() == reports.Count ? "" : $" on {CauseText.Join(same.Select(one => one.Node))}"
           select ServerFailing.Of(
               reports[0].Id, $"Backend server {same.Key} is failing in balancer {reports[0].Id}{nodes}: {same.First().Reason}.")
               .CausedBy(NodeConditions.Down.KeyOf(same.Key)) with { Part = same.Key },
    ];

    private static IEnumerable<Condition> OfAddress(Cib cib, List<BalancerReport> reports) =>
        reports.Exists(one => one.Active) ? Bypasses(cib, reports[0])
        : Bypasses(cib, reports[0]).Prepend(WithoutAddress(cib, reports[0]));

    private static Condition WithoutAddress(Cib cib, BalancerReport report)
    {
        if (cib.Status.Nodes.FirstOrDefault(node => node is { IsMember: true, IsProcessUp: false, Expected: "member" })
            is { } away)
        {
            return NoAddress.Of(
                report.Id,
                $"No running ha daemon has the listen address ({report.Listen}) of balancer {report.Id}. "
                + $"If {away.Name} has it, that host keeps balancing with its last rules, and ignores health checks and drains until ha runs there again.")
                .CausedBy(NodeConditions.Down.KeyOf(away.Name));
        }

        return NoAddress.Of(
            report.Id,
            $"Balancer {report.Id} gets no traffic, because its listen address ({report.Listen}) is not assigned to any node that runs the balancer.")
            .CausedBy(HoldersOf(cib, report).SelectMany(one => ResourceConditions.KeysOf(one.Id)));
    }

    private static IEnumerable<Primitive> HoldersOf(Cib cib, BalancerReport report) =>
        AddressText.ParseEndpoint(report.Listen.Split('/')[0]) is { } listen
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

    public static IEnumerable<Condition> Bypasses(Cib cib, BalancerReport report) =>
        NodesWithoutBalancer(cib, report).Select(node => Bypassed.Of(
            report.Id,
            $"{node} has the listen address ({report.Listen}) of balancer {report.Id}, but does not run the balancer, so the clients that reach {node} are not forwarded. "
            + $"Let the balancer run there, or keep {AddressOf(cib, report)} off that node.") with { Part = node });
}
