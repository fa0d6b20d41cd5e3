namespace Ha.Resources.Linux.Distributions;

/// <summary>The packages, units and paths of each distribution. <see cref="OsRelease"/> chooses the row.</summary>
/// <remarks>
/// <para>Each comment names its source. Those for RHEL are OpenELA's copies of its source packages, those for SUSE are
/// openSUSE Factory's packages, and those for PGDG are from its repository pgrpms. A value that is marked as unverified
/// was not found in such a source. Only Debian's rows were compared with installed packages.</para>
/// <para>The accounts are the same everywhere: postgres, mysql, redis and valkey. Their home directories differ, and
/// are read from /etc/passwd. PostgreSQL's socket is always in /run/postgresql, and the sockets of FRR and BIRD are in
/// /run/frr and /run/bird (unverified for the RHEL family).</para>
/// </remarks>
internal static class DistributionTable
{
    /// <summary>PostgreSQL of Debian and Ubuntu, and of PGDG's apt repository. Source: postgresql-common.</summary>
    public static PostgresLayout DebianPostgres { get; } = new(
        "postgresql-VERSION", "/usr/lib/postgresql/VERSION/bin", "/var/lib/postgresql/VERSION/main", "postgresql")
    {
        Configurations = "/etc/postgresql",
    };

    /// <summary>PostgreSQL of RHEL's AppStream and of Fedora. Source: postgresql.spec.</summary>
    public static PostgresLayout AppStreamPostgres { get; } =
        new("postgresql-server", "/usr/bin", "/var/lib/pgsql/data", "postgresql")
        {
            InitCommands = ["postgresql-setup --initdb"],
        };

    /// <summary>PGDG's RPMs. Sources: postgresql-15.spec and postgresql-15.service.</summary>
    public static PostgresLayout PgdgPostgres { get; } = new(
        "postgresqlVERSION-server", "/usr/pgsql-VERSION/bin", "/var/lib/pgsql/VERSION/data", "postgresql-VERSION")
    {
        InitCommands = ["/usr/pgsql-VERSION/bin/postgresql-VERSION-setup initdb"],
    };

    /// <summary>PostgreSQL of SUSE. Sources: postgresql-script and postgresql.sysusers.</summary>
    public static PostgresLayout SusePostgres { get; } =
        new("postgresqlVERSION-server", "/usr/lib/postgresqlVERSION/bin", "/var/lib/pgsql/data", "postgresql")
        {
            InitCommands = ["systemctl start postgresql", "systemctl stop postgresql"],
            SettingsFile = "/etc/sysconfig/postgresql",
        };

    /// <summary>All layouts of PostgreSQL. AppStream's is last, because SUSE has links in /usr/bin too.</summary>
    public static IReadOnlyList<PostgresLayout> Postgres { get; } =
        [DebianPostgres, PgdgPostgres, SusePostgres, AppStreamPostgres];

    /// <summary>Debian 12 and its derivatives. Sources: the package indexes and installed packages of Debian 12 and
    /// 13.</summary>
    public static Distribution Debian12 { get; } = new()
    {
        Installer = "apt install",
        UpgradeCommand = "apt-get -y upgrade",
        Packages = new()
        {
            PacemakerAgents = "pacemaker-resource-agents",

            // In Debian 13, libpcap0.8t64 provides this name.
            Libpcap = "libpcap0.8",
            ScsiTools = "sg3-utils",
            Xmllint = "libxml2-utils",
        },
        FenceAgents = FencePackaging.OnePackage,
        SbdSettings = "/etc/default/sbd",
        FrrDaemon = "/usr/lib/frr/bgpd",
        Postgres = [DebianPostgres],
        Mariadb = new(
            "mariadb-server", "/usr/sbin/mariadbd", "mariadb", "/etc/mysql/mariadb.conf.d/50-server.cnf", "/run/mysqld/mysqld.sock")
        {
            BackupPackage = "mariadb-backup", SocketUnit = "mariadb.socket", CreatesData = true,
        },

        // Unverified. Only Ubuntu and Oracle's repository have this package.
        Mysql = new(
            "mysql-server", "/usr/sbin/mysqld", "mysql", "/etc/mysql/mysql.conf.d/mysqld.cnf", "/run/mysqld/mysqld.sock")
        {
            CreatesData = true,
        },
        Redis =
        [
            new("redis", "redis-server", "redis-server", "/usr/bin/redis-server", "/etc/redis/redis.conf", "/var/lib/redis"),
            new("valkey", "valkey-server", "valkey-server", "/usr/bin/valkey-server", "/etc/valkey/valkey.conf", "/var/lib/valkey"),
        ],
    };

    /// <summary>Debian 13 and later. Source: its package index.</summary>
    public static Distribution Debian13 { get; } = Debian12 with { FenceAgents = FencePackaging.PackagePerAgent };

    /// <summary>Ubuntu. Sources: its server documentation, and its maintainer's description of the agents' packages on
    /// debian-ha-maintainers in March 2023. The values that it shares with Debian are unverified.</summary>
    public static Distribution Ubuntu { get; } = Debian12 with
    {
        Packages = Debian12.Packages with { ResourceAgents = "resource-agents-base resource-agents-extra" },
        FenceAgents = FencePackaging.BaseAndExtra,
    };

    /// <summary>RHEL 9 and its rebuilds.</summary>
    public static Distribution Rhel9 { get; } = new()
    {
        Installer = "dnf install",
        UpgradeCommand = "dnf -y upgrade",

        // Sources: the spec files of these names, Fedora's drbd.spec, and the requirements in fence-agents.spec.
        // Unverified: pacemaker, lvm2, psmisc, haproxy and libxml2.
        Packages = new()
        {
            Drbd = "drbd-utils drbd-pacemaker",
            Libpcap = "libpcap",
            NfsServer = "nfs-utils",
            Multipath = "device-mapper-multipath",
            Xmllint = "libxml2",
        },

        // Unverified, except that drbd.spec places Pacemaker in that repository and DRBD's tools in EPEL.
        Notes =
        [
            ("resource-agents", "resource-agents is in the High Availability repository"),
            ("pacemaker", "pacemaker is in the High Availability repository"),
            ("drbd-utils", "DRBD's tools are in EPEL, and its kernel module is in ELRepo"),
        ],
        FenceAgents = FencePackaging.PackagePerAgent,

        // Sources: sbd.spec and frr.spec.
        SbdSettings = "/etc/sysconfig/sbd",
        FrrDaemon = "/usr/libexec/frr/bgpd",
        Postgres = [AppStreamPostgres, PgdgPostgres],

        // Sources: mariadb.spec, mysql.spec and their mysql.service.in.
        Mariadb = new(
            "mariadb-server", "/usr/libexec/mariadbd", "mariadb", "/etc/my.cnf.d/mariadb-server.cnf", "/var/lib/mysql/mysql.sock")
        {
            BackupPackage = "mariadb-backup",
        },
        Mysql = new(
            "mysql-server", "/usr/libexec/mysqld", "mysqld", "/etc/my.cnf.d/mysql-server.cnf", "/var/lib/mysql/mysql.sock"),

        // Sources: redis.spec, and Fedora's valkey.spec.
        Redis =
        [
            new("redis", "redis", "redis", "/usr/bin/redis-server", "/etc/redis/redis.conf", "/var/lib/redis"),
            new("valkey", "valkey", "valkey", "/usr/bin/valkey-server", "/etc/valkey/valkey.conf", "/var/lib/valkey"),
        ],
    };

    /// <summary>RHEL 8 and its rebuilds. Source: redis.spec. Which module streams are the defaults is
    /// unverified.</summary>
    public static Distribution Rhel8 { get; } = Rhel9 with
    {
        Notes =
        [
            .. Rhel9.Notes,
            ("postgresql-server", "first select version 13 or later with 'dnf module enable'"),
            ("mariadb-server", "first select version 10.11 with 'dnf module enable'"),
            ("redis", "first run 'dnf module enable redis:6'"),
        ],
        Redis = [Rhel9.Redis[0] with { Config = "/etc/redis.conf" }, Rhel9.Redis[1]],
    };

    /// <summary>RHEL 10 and its rebuilds, in which Valkey replaces Redis. Source: Fedora's valkey.spec. The name of
    /// MySQL's package is unverified.</summary>
    public static Distribution Rhel10 { get; } = Rhel9 with
    {
        Mysql = Rhel9.Mysql! with { Package = "mysql8.4-server" },
        Redis = [Rhel9.Redis[1], Rhel9.Redis[0]],
    };

    /// <summary>Fedora, which has all packages in one repository. Source: valkey.spec; otherwise as RHEL.</summary>
    public static Distribution Fedora { get; } = Rhel9 with { Notes = [], Redis = Rhel10.Redis };

    /// <summary>SLES 15 and openSUSE Leap 15. That they still agree with Factory is unverified.</summary>
    public static Distribution Suse15 { get; } = new()
    {
        Installer = "zypper install",
        UpgradeCommand = "zypper -n update",

        // Sources: the spec files of these names, libpcap.spec and nfs-utils.spec.
        // Unverified: pacemaker, resource-agents-paf, lvm2, psmisc, haproxy and libxml2-tools.
        Packages = new() { Libpcap = "libpcap1", Xmllint = "libxml2-tools" },

        // Unverified.
        Notes = [("resource-agents", "on SLES, resource-agents is in the High Availability extension")],

        // Where the agents have separate packages, fence-agents-all provides this name. Source: fence-agents.spec.
        FenceAgents = FencePackaging.OnePackage,

        // Sources: sbd.spec and frr.spec.
        SbdSettings = "/etc/sysconfig/sbd",
        FrrDaemon = "/usr/lib/frr/bgpd",
        Postgres = [SusePostgres, PgdgPostgres],

        // Sources: mariadb.spec, my.ini and mysql-systemd-helper.
        Mariadb = new("mariadb", "/usr/sbin/mariadbd", "mariadb", "/etc/my.cnf", "/run/mysql/mysql.sock")
        {
            BackupPackage = "mariadb",
        },
        Mysql = null,

        // Sources: redis.spec, redis@.service, redis-conf.patch, valkey.spec and valkey@.service. Each server is an
        // instance with a name, and the package prepares the instance "default".
        Redis =
        [
            new("redis", "redis", "redis@default", "/usr/sbin/redis-server", "/etc/redis/default.conf", "/var/lib/redis/default")
            {
                ExampleConfig = "/etc/redis/default.conf.example",
            },
            new("valkey", "valkey", "valkey@default", "/usr/bin/valkey-server", "/etc/valkey/default.conf", "/var/lib/valkey/default")
            {
                ExampleConfig = "/etc/valkey/default.conf.example",
            },
        ],
    };

    /// <summary>SLES 16, openSUSE Leap 16 and Tumbleweed. Sources: fence-agents.spec and valkey.spec. That
    /// SLES 16 prefers Valkey is unverified.</summary>
    public static Distribution Suse16 { get; } = Suse15 with
    {
        FenceAgents = FencePackaging.PackagePerAgent,
        Redis = [Suse15.Redis[1], Suse15.Redis[0]],
    };

    /// <summary>Any other distribution. Messages then give Debian's names as examples.</summary>
    public static Distribution Unknown { get; } = Debian12 with { Installer = null };

    /// <summary>The rows, in the order in which their paths are searched.</summary>
    public static IReadOnlyList<Distribution> All { get; } =
        [Debian12, Debian13, Ubuntu, Rhel9, Rhel8, Rhel10, Fedora, Suse15, Suse16];

    /// <summary>All layouts of MariaDB, followed by those of MySQL.</summary>
    public static IReadOnlyList<MariadbLayout> Mariadb { get; } =
        [.. All.Select(row => row.Mariadb).Concat(All.Select(row => row.Mysql).OfType<MariadbLayout>()).Distinct()];

    /// <summary>All layouts of Redis and Valkey.</summary>
    public static IReadOnlyList<RedisLayout> Redis { get; } = [.. All.SelectMany(row => row.Redis).Distinct()];
}
