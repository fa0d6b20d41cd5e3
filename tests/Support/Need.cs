namespace Ha.Testing;

/// <summary>Something that a test needs from the machine. <see cref="Requirements"/> has the check for each.</summary>
internal enum Need
{
    Root,
    Namespaces,
    Cgroup2,
    CgroupFreezer,
    Fuse,
    Systemd,
    HaclientGroup,

    Python,
    Spin,
    Chromium,
    Libpcap,
    Socat,
    Wrk,
    Iperf3,

    /// <summary>Network namespaces and the nft command.</summary>
    Nftables,
    ResourceAgents,
    PafAgent,
    Nginx,
    Postgres,
    TwoPostgresVersions,
    Mariadb,
    Mysql,
    Redis,
    Patroni,
    Pgbackrest,
    Haproxy,
    Corosync,
    Pacemaker,
    Cibadmin,
    Keepalived,
    Frr,
    Bird,
    Knot,
    Minio,
    OldLibraries,
    AwsCli,
    FenceDevices,
    Promtool,
    Alertmanager,

    /// <summary>Root, the lab's packages, and a published build of ha.</summary>
    Lab,
    Debian12Hosts,
    Debian13Hosts,
    ManualHosts,
    EnterpriseHosts,
    GuestHosts,
    LibvirtHosts,
    ProductionHosts,

    /// <summary>Debian 13 hosts with the databases and fence_ipmilan, and simulated BMCs.</summary>
    RandomHosts,

    /// <summary>The root folder of Debian 13 hosts with Pacemaker, pcs, crmsh and PAF.</summary>
    SwitchingHosts,

    /// <summary>The same for Debian 12.</summary>
    Switching12Hosts,

    /// <summary>QEMU, and Debian hosts with their own kernel.</summary>
    KernelHosts,
    SelinuxHosts,
    RpmHosts,

    /// <summary>Ansible, and Debian hosts with an SSH server.</summary>
    Ansible,

    /// <summary>Pacemaker's recorded scheduler cases in ../shared.</summary>
    RecordedCases,
    RecordedCasesGrader,
    VrrpCaptures,
}
