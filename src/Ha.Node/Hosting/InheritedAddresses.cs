using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Fencing;

namespace Ha.Node.Hosting;

/// <summary>Resumes the renewal of the virtual IPs that the previous daemon left on this host. The scheduler's probes
/// do that too, but they need quorum, and the addresses would expire while the daemon waits for it.</summary>
internal static class InheritedAddresses
{
    /// <summary>Returns a probe for each <c>ha:vip</c> resource that may be running on the node.</summary>
    public static IEnumerable<AgentRequest> Probes(Cib cib, string node) =>
        from id in cib.Status.Find(node) is { } state ? ActivityChecks.PossiblyRunning(state) : []
        join written in cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            on InstanceId.ResourceOf(id) equals written.Id
        let primitive = cib.Configuration.Templates.FirstOrDefault(one => one.Id == written.TemplateId)
            ?.Complete(written) ?? written
        where primitive.Agent == VipAgent.Metadata.Agent
        select new AgentRequest
        {
            Agent = VipAgent.Metadata.Agent,
            ResourceId = id,
            Action = OperationName.Monitor,
            Timeout = TimeSpan.FromSeconds(5),
            Parameters = FencingDevices.ParametersOf(primitive),
            Node = node,
        };
}
