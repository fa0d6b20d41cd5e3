using Ha.Hocon;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.Text;

/// <summary>Formats the table of load balancers and their servers.</summary>
internal static class BalancerText
{
    public static string Of(IReadOnlyList<BalancerReport> balancers)
    {
        var table = new TextTable(new(22), new(22, Gap: 1), new(11, Gap: 1), new(6, IsNumber: true));
        void Add(params string[] cells) => table.Add([.. cells.Select(cell => PlainText.Line(cell))]);
        Add("BALANCERS", "address", "state", "weight", "note");
        foreach (var balancer in balancers)
        {
            Add(balancer.Id, balancer.Listen, balancer.Active ? "active" : "inactive", "", NoteOf(balancer));
            foreach (var server in balancer.Servers)
            {
                Add($"  {server.Name}", server.Address, server.State, $"{server.Weight}", server.Reason);
            }
        }

        return table.ToString();
    }

    private static string NoteOf(BalancerReport balancer) =>
        $"{balancer.Forward}; {balancer.Node} {(balancer.Active ? "has" : "does not have")} the address"
        + (balancer.Problem.Length > 0 ? $"; {balancer.Problem}" : "");
}
