using Ha.Hocon;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.Text;

/// <summary>Formats the table of load balancers and their servers.</summary>
internal static class BalancerText
{
    public static string Of(IReadOnlyList<BalancerReport> balancers) =>
        Row("BALANCERS", "address", "state", "weight", "note") + string.Concat(balancers.Select(balancer =>
            Row(balancer.Id, balancer.Listen, balancer.Active ? "active" : "inactive", "", NoteOf(balancer))
            + string.Concat(balancer.Servers.Select(server =>
                Row($"  {server.Name}", server.Address, server.State, $"{server.Weight}", server.Reason)))));

    private static string NoteOf(BalancerReport balancer) =>
        $"{balancer.Forward}; {balancer.Node} {(balancer.Active ? "has" : "does not have")} the address"
        + (balancer.Problem.Length > 0 ? $"; {balancer.Problem}" : "");

    private static string Row(string name, string address, string state, string weight, string note) =>
        PlainText.Line($"{name,-22}  {address,-22} {state,-11} {weight,6}  {note}").TrimEnd() + "\n";
}
