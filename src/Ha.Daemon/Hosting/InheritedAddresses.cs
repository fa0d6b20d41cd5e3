using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Vip;

namespace Ha.Daemon.Hosting;

/// <summary>Resumes the renewal of the virtual IPs that the previous daemon left on this host. The scheduler's probes
/// do that too, but they need quorum, and the addresses would expire while the daemon waits for it.</summary>
internal static class InheritedAddresses
{
    /// <summary>Returns a probe for each <c>ha:vip</c> resource that may be running on the node, with the parameters
    /// that it was started with if those are known.</summary>
    public static IEnumerable<AgentRequest> Probes(Cib cib, string node, StartedDefinitions started) =>
        from pair in started.All().UnionBy(Configured(cib, node), pair => pair.Key)
        where pair.Value.Agent == VipAgent.Metadata.Agent
        select new AgentRequest
        {
            Agent = VipAgent.Metadata.Agent,
            ResourceId = pair.Key,
            Action = OperationName.Monitor,
            Timeout = TimeSpan.FromSeconds(5),
            Parameters = pair.Value.Parameters,
            Node = node,
        };

    private static IEnumerable<KeyValuePair<string, StartedDefinition>> Configured(Cib cib, string node) =>
        from id in cib.Status.Find(node) is { } state ? ActivityChecks.PossiblyRunning(state) : []
        join written in cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            on InstanceId.ResourceOf(id) equals written.Id
        let primitive = cib.Configuration.WithTemplate(written)
        where primitive.Agent is not null
        select KeyValuePair.Create(
            id, new StartedDefinition(primitive.Agent!, primitive.Parameters.EffectiveValues(), null));
}
