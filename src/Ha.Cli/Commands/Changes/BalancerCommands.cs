using System.CommandLine;
using Ha.Api;
using Ha.Api.Views;
using Ha.Balancing;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha balancer</c> commands. A drain is a runtime override of the balancer's resource, which all
/// directors act on.</summary>
internal static class BalancerCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("balancer", "Drain a backend server of a load balancer, or return it to service")
    {
        Drain("drain", "Send no new connections to a server. Its open TCP connections continue", "true"),
        Drain("undrain", "Send new connections to a drained server again, once its health check passes", null),
    });

    private static Command Drain(string verb, string description, string? value)
    {
        var (balancer, server) = (Arguments.Name("balancer", "The load balancer"),
            Arguments.Name("server", "The backend server's name. If the backends are cluster nodes, use the node name"));
        var flags = new ChangeFlags();
        var command = new Command(verb, description) { balancer, server };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var (id, name) = (parsed.GetRequiredValue(balancer), parsed.GetRequiredValue(server));
            return ChangeRun.Submit(
                parsed, flags, cancel, named: [id],

                // A drained server may have been removed from the file since.
                cib => value is null && BalancerView.IsDrained(cib, id, name) ? null : UnknownServer(cib, id, name),
                (reason, _) => new CibChange.SetMeta(id, BalancerReport.DrainedPrefix + name, value, reason));
        });
        return command;
    }

    private static string? UnknownServer(Cib cib, string id, string name)
    {
        var balancers = BalancerReport.Configured(cib.Configuration).ToList();
        if (balancers.Find(one => one.Id == id) is not { } primitive)
        {
            return NameLookup.NotFoundMessage("balancer", id, balancers.ConvertAll(one => one.Id));
        }

        if (DrainRules.FormerNameOf(cib, primitive) is { } old)
        {
            return $"Balancer {id} still runs under its former name {old}, so this change would have no effect. End maintenance mode, or restore the former name.";
        }

        var names = BalancerParameters.Read(primitive).Balancer is { } balancer
            ? ClusterServerRules.Of(cib, balancer, []).ConvertAll(status => status.Server.Name) : [name];
        return names.Contains(name) ? null : $"Balancer {id} has no server '{name}'. Its servers are {string.Join(", ", names)}.";
    }
}
