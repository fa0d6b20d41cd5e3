namespace Ha.Resources.Linux.Distributions;

/// <summary>A distribution's names for the packages that messages ask for. A value can have several names, separated
/// by spaces. The defaults are those that all distributions of <see cref="DistributionTable"/> share, or
/// most.</summary>
internal sealed record PackageNames
{
    /// <summary>The agents of ocf:heartbeat.</summary>
    public string ResourceAgents { get; init; } = "resource-agents";

    /// <summary>The agents of ocf:pacemaker.</summary>
    public string PacemakerAgents { get; init; } = "pacemaker";

    /// <summary>The agent ocf:heartbeat:pgsqlms.</summary>
    public string Paf { get; init; } = "resource-agents-paf";

    /// <summary>drbdadm and the agent ocf:linbit:drbd.</summary>
    public string Drbd { get; init; } = "drbd-utils";

    public string Nftables { get; init; } = "nftables";

    public required string Libpcap { get; init; }

    public string NfsServer { get; init; } = "nfs-kernel-server";

    public string Lvm { get; init; } = "lvm2";

    /// <summary>fuser, with which the agent Filesystem ends the processes that prevent an unmount.</summary>
    public string Fuser { get; init; } = "psmisc";

    public string Sbd { get; init; } = "sbd";

    /// <summary>sg_persist, for fence_scsi.</summary>
    public string ScsiTools { get; init; } = "sg3_utils";

    /// <summary>mpathpersist, for fence_mpath.</summary>
    public string Multipath { get; init; } = "multipath-tools";

    /// <summary>xmllint, for the agent VirtualDomain.</summary>
    public required string Xmllint { get; init; }

    public string Haproxy { get; init; } = "haproxy";
}
