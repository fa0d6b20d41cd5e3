using System.Runtime.InteropServices;

namespace Ha.Testing;

/// <summary>Checks whether the machine meets a <see cref="Need"/>. The checks run during test discovery, so they must
/// be fast and must start nothing.</summary>
internal static class Requirements
{
    private const string Agents = "/usr/lib/ocf/resource.d/heartbeat";
    private const string DebianRoots = "/tmp/ha-debian";

    /// <summary>What is missing and how to get it, or null if the need is met.</summary>
    public static string? WhyMissing(Need need) => need switch
    {
        Need.Root => Unless(Environment.IsPrivilegedProcess, "needs root"),
        Need.Namespaces => WhyMissing(Need.Root) ?? Package("util-linux iproute2", "/usr/bin/unshare", "/usr/bin/ip"),
        Need.Cgroup2 => WhyMissing(Need.Root) ?? Unless(
            File.Exists("/sys/fs/cgroup/cgroup.controllers") || File.Exists("/sys/fs/cgroup/unified/cgroup.controllers"),
            "needs cgroup v2"),
        Need.CgroupFreezer => Unless(File.Exists("/sys/fs/cgroup/freezer/cgroup.procs"), "needs the cgroup v1 freezer"),
        Need.Fuse => Unless(File.Exists("/dev/fuse"), "needs /dev/fuse"),
        Need.Systemd => WhyMissing(Need.Cgroup2) ?? Package("systemd", "/lib/systemd/systemd"),
        Need.HaclientGroup => Unless(
            File.ReadLines("/etc/group").Any(line => line.StartsWith("haclient:", StringComparison.Ordinal)),
            "needs the group haclient: deploy/need resource-agents"),

        Need.Python => Package("python3", "/usr/bin/python3"),
        Need.Spin => Unless(IsOnPath("spin") && IsOnPath("gcc"), "needs spin and gcc: deploy/need spin gcc libc6-dev"),
        Need.Chromium => Unless(
            IsOnPath("chromium") || IsOnPath("chromium-browser") || IsOnPath("google-chrome"),
            "needs chromium on the PATH: deploy/need chromium"),
        Need.Libpcap => Unless(NativeLibrary.TryLoad("libpcap.so.0.8", out _), "needs libpcap: deploy/need libpcap0.8"),
        Need.ResourceAgents => Package(
            "resource-agents", "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs", $"{Agents}/IPaddr2", $"{Agents}/Stateful",
            $"{Agents}/pgsql"),
        Need.PafAgent => Package("resource-agents-paf", $"{Agents}/pgsqlms"),
        Need.Nginx => Package("nginx-light", "/usr/sbin/nginx"),
        Need.Postgres => Server("postgresql-15", "/usr/lib/postgresql/15/bin/initdb"),
        Need.Mariadb => Server("mariadb-server mariadb-backup", "/usr/sbin/mariadbd", "/usr/bin/mariadb-backup"),
        Need.Mysql => WhyMissing(Need.Mariadb) ?? Unless(
            File.Exists(Environment.GetEnvironmentVariable("HA_TEST_MYSQL")),
            "needs HA_TEST_MYSQL, the path of a mysqld from 8.0.26 to 9.x; ./test full databases installs one"),
        Need.Minio => Unless(
            File.Exists(Environment.GetEnvironmentVariable("HA_TEST_MINIO")),
            "needs HA_TEST_MINIO, the path of minio; ./test full witness installs one"),
        Need.OldLibraries => Unless(
            Directory.Exists(Environment.GetEnvironmentVariable("HA_TEST_OLD_LIBRARIES")),
            "needs HA_TEST_OLD_LIBRARIES, a conda environment with glibc 2.28; ./test full packages installs one"),
        Need.Redis => Server("redis-server", "/usr/bin/redis-server"),
        Need.Haproxy => Package("haproxy", "/usr/sbin/haproxy"),
        Need.Patroni => Package(
            "patroni etcd-server etcd-client python3-etcd python3-psycopg2", "/usr/bin/patroni", "/usr/bin/etcd",
            "/usr/bin/etcdctl"),
        Need.TwoPostgresVersions => Unless(
            File.Exists("/var/cache/ha-test/postgresql-17/bin/pg_upgrade"), "needs PostgreSQL 16 and 17; ./test full databases installs them"),
        Need.Pgbackrest => Package("pgbackrest", "/usr/bin/pgbackrest"),
        Need.Corosync => Package("corosync", "/usr/sbin/corosync"),
        Need.Pacemaker => WhyMissing(Need.Cibadmin) ?? Package("pacemaker", "/usr/sbin/pacemakerd"),
        Need.Cibadmin => Package("pacemaker-cli-utils", "/usr/sbin/cibadmin"),
        Need.Keepalived => Package("keepalived", "/usr/sbin/keepalived"),
        Need.Frr => Package("frr", "/usr/lib/frr/vrrpd"),
        Need.Bird => Package("bird2", "/usr/sbin/bird"),
        Need.Knot => Package("knot bind9-dnsutils", "/usr/sbin/knotd", "/usr/bin/nsupdate"),
        Need.AwsCli => Package("awscli curl", "/usr/bin/aws", "/usr/bin/curl"),
        Need.FenceDevices => Package(
            "openipmi ipmitool fence-agents snmpd snmp sbd", "/usr/bin/ipmi_sim", "/usr/bin/ipmitool",
            "/usr/sbin/fence_ipmilan", "/usr/sbin/snmpd", "/usr/bin/snmpget", "/usr/sbin/sbd"),
        Need.Socat => Package("socat", "/usr/bin/socat"),
        Need.Wrk => Package("wrk", "/usr/bin/wrk"),
        Need.Iperf3 => Package("iperf3", "/usr/bin/iperf3"),
        Need.Nftables => WhyMissing(Need.Namespaces) ?? Package("nftables", "/usr/sbin/nft"),
        Need.Alertmanager => Package("prometheus-alertmanager", "/usr/bin/prometheus-alertmanager"),
        Need.Promtool => Package("prometheus", "/usr/bin/promtool"),

        Need.Lab => WhyMissing(Need.Namespaces) ?? WhyMissing(Need.Python) ?? WhyMissing(Need.ResourceAgents)
            ?? WhyMissing(Need.Nginx) ?? Package("nftables", "/usr/sbin/nft")
            ?? Unless(File.Exists(Repository.LabProgram), $"needs {Repository.LabProgram}: run the test with ./test NAME"),
        Need.Debian12Hosts => DebianRoot("bookworm", "./test full packages"),
        Need.Debian13Hosts => DebianRoot("trixie", "./test full packages"),
        Need.ManualHosts => DebianRoot("bookworm-postgresql-15_*_haproxy_nftables", "deploy/lab/manual root"),
        Need.LibvirtHosts => Unless(File.Exists("/dev/net/tun"), "needs /dev/net/tun")
            ?? DebianRoot("bookworm-linux-image-*_fence-virtd_*_curl", "deploy/lab/manual libvirt-root"),
        Need.EnterpriseHosts => DebianRoot("trixie-firewalld_*_curl", "deploy/lab/enterprise root"),
        Need.GuestHosts => DebianRoot("trixie-podman_*_curl", "deploy/lab/manual guest-root"),
        Need.SwitchingHosts => DebianRoot("trixie-*_pcs_crmsh_*", "deploy/lab/manual switching-root"),
        Need.Switching12Hosts => DebianRoot("bookworm-*_pcs_crmsh_*", "deploy/lab/manual switching-12-root"),
        Need.ProductionHosts => DebianRoot("trixie-postgresql_*_openssh-server", "deploy/lab/manual production-root"),
        Need.RandomHosts => Package("openipmi", "/usr/bin/ipmi_sim")
            ?? DebianRoot("trixie-postgresql_*_ipmitool", "deploy/lab/random-faults root --debian 13"),
        Need.KernelHosts => Unless(File.Exists("/dev/net/tun"), "needs /dev/net/tun")
            ?? Package("qemu-system-x86 qemu-utils openssh-client", "/usr/bin/qemu-system-x86_64", "/usr/bin/qemu-img", "/usr/bin/ssh")
            ?? DebianRoot("bookworm-linux-image-amd64_*_pacemaker_*", "deploy/lab/kernels root"),
        Need.SelinuxHosts => Unless(File.Exists("/dev/net/tun"), "needs /dev/net/tun")
            ?? Package("qemu-system-x86 qemu-utils openssh-client", "/usr/bin/qemu-system-x86_64", "/usr/bin/qemu-img", "/usr/bin/ssh")
            ?? DebianRoot("bookworm-linux-image-amd64_*_selinux-*_curl", "HA_LAB_SELINUX=1 deploy/lab/kernels root"),
        Need.RpmHosts => DebianRoot("bookworm-dnf_*_ansible-core", "deploy/lab/rpms root"),
        Need.Ansible => Package("ansible-core openssh-client curl", "/usr/bin/ansible-playbook", "/usr/bin/ssh")
            ?? DebianRoot("bookworm-openssh-server_*", "deploy/lab/fleet root"),

        Need.RecordedCases => Shared("pacemaker-scheduler"),
        Need.RecordedCasesGrader => Shared("tools/scheduler-parity"),
        Need.VrrpCaptures => Shared("vrrp-pcaps"),
        _ => throw new ArgumentOutOfRangeException(nameof(need)),
    };

    private static string? Unless(bool isMet, string reason) => isMet ? null : reason;

    private static string? Package(string packages, params string[] files) =>
        files.FirstOrDefault(file => !File.Exists(file)) is { } missing ? $"needs {missing}: deploy/need {packages}" : null;

    // Database servers run under their own accounts, and switching to those takes root and setpriv.
    private static string? Server(string packages, params string[] files) =>
        WhyMissing(Need.Root) ?? Package("util-linux", "/usr/bin/setpriv") ?? Package(packages, files);

    private static string? DebianRoot(string pattern, string command) => WhyMissing(Need.Cgroup2) ?? Unless(
        Directory.Exists(DebianRoots)
        && Directory.EnumerateDirectories(DebianRoots, pattern).Any(root => File.Exists($"{root}/lib/systemd/systemd")),
        $"needs a root file system for Debian hosts: {command} creates it");

    private static string? Shared(string path) => Unless(
        Path.Exists(Path.Combine(Repository.Root, "..", "shared", path)),
        $"needs ../shared/{path}, which is not part of the repository");

    private static bool IsOnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(directory => File.Exists(Path.Combine(directory, program)));
}
