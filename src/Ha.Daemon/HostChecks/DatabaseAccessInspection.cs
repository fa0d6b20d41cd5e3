using System.Globalization;
using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;
using Ha.Resources.Network;

namespace Ha.Daemon.HostChecks;

/// <summary>Checks what every built-in database needs from the host's firewall and accounts.</summary>
internal static class DatabaseAccessInspection
{
    private static readonly string[] s_portParameters = ["port", "copy_port"];

    /// <summary>Returns the warnings for this host.</summary>
    public static Task<IReadOnlyList<Diagnostic>> Of(
        Configuration configuration, IEnumerable<Primitive> primitives, string self, CancellationToken cancel) =>
        Of(configuration, primitives, self, new HostReader(), ProgramAccounts.OfHost, cancel);

    /// <summary>Returns warnings about the databases. They apply only to a node that runs resources.</summary>
    /// <param name="primitives">The primitives, with their templates applied.</param>
    /// <param name="self">This host's node name.</param>
    public static async Task<IReadOnlyList<Diagnostic>> Of(
        Configuration configuration, IEnumerable<Primitive> primitives, string self, IHostReader host,
        ProgramAccounts accounts, CancellationToken cancel)
    {
        var (diagnostics, firewall) = (new DiagnosticList(), (FirewalldInspection?)null);
        var peers = Witnesses.OtherNodes(configuration).Where(node => node.Name != self)
            .SelectMany(node => node.Addresses.Take(1))
            .Select(AddressText.ParseStored)
            .OfType<IPAddress>().ToList();
        foreach (var primitive in primitives)
        {
            if (BuiltInAgents.Catalog.Find(primitive.Agent) is not { Workload: not null } database)
            {
                continue;
            }

            string? ValueOf(string name) => FencingDevices.ParametersOf(primitive).GetValueOrDefault(name)
                ?? database.Metadata.Parameters.FirstOrDefault(one => one.Name == name)?.Default;

            firewall ??= await FirewalldInspection.Read(host, cancel);
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            foreach (var finding in s_portParameters.SelectMany(name => OfPort(ValueOf(name), peers, firewall))
                .Concat(OfAccount(ValueOf("user"), accounts)))
            {
                diagnostics.Warning(finding.Code, at, $"'{primitive.Id}' on {self}: {finding.Text}", finding.Fix);
            }
        }

        return diagnostics.Items;
    }

    private static IEnumerable<HostFinding> OfPort(string? text, List<IPAddress> peers, FirewalldInspection firewall) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var port)
        && firewall.ZoneThatBlocks(peers, port) is { } zone
            ? [new HostFinding("HA2261", $"firewalld blocks TCP port {port}, so the other nodes cannot replicate from this one", $"on every node, {FirewallAdvice.Command(port, zone)}")]
            : [];

    private static IEnumerable<HostFinding> OfAccount(string? name, ProgramAccounts accounts) =>
        name is [_, ..] && accounts.LocalUser(name) is null && accounts.User(name) is not null
            ? [new HostFinding("HA2262", $"the account {name} comes from a directory service, so the server can refuse the agent's logins while that service fails",
                "add the account to /etc/passwd on every node, with the same IDs")]
            : [];
}
