namespace Ha.Resources.Linux.Distributions;

/// <summary>How a distribution divides the fence agents into packages.</summary>
internal enum FencePackaging
{
    /// <summary>The package fence-agents has them all.</summary>
    OnePackage,

    /// <summary>Each agent has a package, such as fence-agents-ipmilan.</summary>
    PackagePerAgent,

    /// <summary>fence-agents-base has a few, and fence-agents-extra the others.</summary>
    BaseAndExtra,
}

/// <summary>Finds the package of a fence agent.</summary>
/// <remarks>Sources: fence-agents.spec of RHEL 10 and of openSUSE, Debian 13's package index, and the page "Pacemaker
/// fence agents" of Ubuntu's server documentation. Not every distribution builds every agent.</remarks>
internal static class FencePackages
{
    private const string Prefix = "fence_";

    // A site's own agent is in no package, so only these names get one.
    private static readonly string[] s_agents =
    [
        "aliyun", "alom", "amt", "amt_ws", "apc", "apc_snmp", "aws", "azure_arm", "bladecenter", "brocade", "cisco_mds",
        "cisco_ucs", "drac5", "eaton_snmp", "eaton_ssh", "emerson", "eps", "gce", "heuristics_ping", "hpblade",
        "ibm_powervs", "ibm_vpc", "ibmblade", "ifmib", "ilo2", "ilo_moonshot", "ilo_mp", "ilo_ssh", "intelmodular",
        "ipdu", "ipmilan", "kdump", "kubevirt", "lpar", "mpath", "netio", "nutanix_ahv", "openstack", "ovh", "pve",
        "raritan", "redfish", "rhevm", "rsa", "rsb", "sbd", "scsi", "vbox", "virsh", "vmware", "vmware_rest",
        "vmware_soap", "vmware_vcloud", "wti", "xenapi", "zvm",
    ];

    private static readonly string[] s_base = ["ipmilan", "mpath", "sbd", "scsi", "virsh"];

    /// <summary>Returns the package of an agent such as fence_ipmilan; null if the agent is unknown.</summary>
    public static string? Of(FencePackaging packaging, string agent)
    {
        var name = agent.StartsWith(Prefix, StringComparison.Ordinal) ? MainAgentOf(agent[Prefix.Length..]) : "";
        if (name is "virt" or "xvm")
        {
            return "fence-virt";
        }

        return !s_agents.Contains(name) ? null : packaging switch
        {
            FencePackaging.PackagePerAgent => $"fence-agents-{name.Replace('_', '-')}",
            FencePackaging.BaseAndExtra => s_base.Contains(name) ? "fence-agents-base" : "fence-agents-extra",
            _ => "fence-agents",
        };
    }

    // Some agents are other names of an agent, and are in its package.
    private static string MainAgentOf(string name) => name switch
    {
        "idrac" or "ilo3" or "ilo4" or "ilo5" or "imm" or "ipmilanplus" => "ipmilan",
        "ilo" => "ilo2",
        "ilo3_ssh" or "ilo4_ssh" or "ilo5_ssh" => "ilo_ssh",
        "tripplite_snmp" => "apc_snmp",
        "zvmip" => "zvm",
        _ => name,
    };
}
