using Ha.Api.Replies;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.Views;

/// <summary>Adds what the load balancers have published to <c>ha status</c> and <c>ha why</c>.</summary>
internal static class BalancerView
{
    /// <summary>Returns the reports for the status, or null if no balancer runs.</summary>
    public static List<BalancerReport>? OfDirectors(Cib cib) => BalancerReport.Configured(cib.Configuration)
        .SelectMany(one => Shown(ReportsOf(cib, one.Id))).ToList() is [_, ..] reports ? reports : null;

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
                    .. reasons, .. problems.Select(report => BalancerConditions.Problem(report).Text),
                    .. BalancerConditions.Bypasses(cib, shown).Select(one => one.Text)]),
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

    public static List<BalancerReport> ReportsOf(Cib cib, string id) => [.. BalancerReport.Published(cib, id)];

    // The reports of the directors, or any one if no node has the address.
    private static IEnumerable<BalancerReport> Shown(List<BalancerReport> reports) =>
        reports.Exists(report => report.Active) ? reports.Where(report => report.Active) : reports.Take(1);
}
