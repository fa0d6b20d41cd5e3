using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Takeover;

/// <summary>What is known about running the agents of a Pacemaker cluster under HaCluster.</summary>
internal static class KnownAgents
{
    public const string Unsupported = "unsupported";

    // These run in the project's tests.
    private static readonly string[] s_tested =
    [
        "IPaddr2", "Dummy", "Stateful", "ping", "nginx", "pgsqlms", "redis", "drbd", "Filesystem", "LVM-activate",
        "nfsserver", "exportfs", "podman", "VirtualDomain", "fence_ipmilan", "fence_redfish", "fence_apc_snmp",
        "fence_sbd", "fence_scsi",
    ];

    private static readonly string[] s_pafAttributes =
        ["lsn_location", "nodes", "cancel_switchover", "recover_master", "recover_primary"];

    public static IReadOnlyList<AgentSupport> Of(Configuration configuration) =>
    [
        .. from agent in Primitives(configuration).Select(one => one.Agent).OfType<AgentName>().Distinct()
           let reason = WhyUnsupported(agent)
           select new AgentSupport(
               $"{agent}", reason is not null ? Unsupported : agent.Class == "systemd" || s_tested.Contains(agent.Type)
                   ? "tested" : "untested",
               reason ?? ""),
    ];

    /// <summary>Returns the names of the private node attributes that the configured agents are known to set.</summary>
    public static IEnumerable<string> PrivateAttributes(Configuration configuration) =>
        Primitives(configuration).SelectMany(one => one.Agent?.Type switch
        {
            "pgsqlms" => s_pafAttributes.Select(name => $"{name}-{one.Id}"),
            "ag" => [$"{one.Id}-sequence-number", $"{one.Id}-lease-expiry"],
            _ => [],
        });

    public static IEnumerable<Primitive> Primitives(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Select(configuration.WithTemplate);

    private static string? WhyUnsupported(AgentName agent) => agent.Type switch
    {
        "controld" or "lvmlockd" or "clvm" or "clvmd" or "o2cb" or "dlm" =>
            "DLM asks Pacemaker's fencer, so the locks of GFS2, OCFS2 and lvmlockd would stay blocked after a node fails",
        ['S', 'A', 'P', ..] => "SAP's hooks and safety checks have never run with HaCluster",
        "ClusterMon" => "it needs crm_mon as a daemon. Use an alert instead",
        "remote" => "Pacemaker Remote is not implemented. The host must become a worker",
        _ when agent.Class is "nagios" or "upstart" or "heartbeat" => "its class is not implemented",
        not "external/sbd" when agent.IsFencing && !agent.Type.StartsWith("fence_", StringComparison.Ordinal) =>
            "it is a plugin of cluster-glue. Use a fence_* agent instead",
        _ => null,
    };
}
