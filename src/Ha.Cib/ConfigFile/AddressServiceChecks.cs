using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about a <c>dnsupdate</c> resource on which others depend. The behavior is that of resource-agents
/// 4.12.</summary>
internal static class AddressServiceChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var followed =
            from set in configuration.Resources.SelectMany(ResourceTree.Of).OfType<Group>()
            from member in set.Members.SkipLast(1)
            where configuration.WithTemplate(member).Agent is { Class: "ocf", Type: "dnsupdate" }
            select (set.Id, member);
        foreach (var (groupId, member) in followed)
        {
            diagnostics.Warning(
                "HA2189", new Position(member.Origin.File ?? "", member.Origin.Line, member.Origin.Column),
                $"resource '{member.Id}': each restart of the ha daemon also restarts the resources that follow it in group '{groupId}'. "
                + "The daemon probes all resources when it starts, and the dnsupdate agent always answers a probe with 'stopped'",
                $"make '{member.Id}' the group's last member");
        }
    }
}
