using Ha.Cli.Commands.Recipes;
using Ha.InformationBase.Model;
using Ha.Mariadb.Server;
using Ha.Resources.Linux.Distributions;

namespace Ha.Tests.Resources;

/// <summary>What messages and <c>ha init</c> take from the table of distributions.</summary>
public sealed class DistributionTests
{
    private const string Debian12 = "ID=debian\nVERSION_ID=\"12\"";
    private const string Debian13 = "ID=debian\nVERSION_ID=\"13\"";
    private const string Ubuntu = "ID=ubuntu\nID_LIKE=debian\nVERSION_ID=\"24.04\"";
    private const string Alma8 = "ID=\"almalinux\"\nID_LIKE=\"rhel centos fedora\"\nVERSION_ID=\"8.10\"";
    private const string Rhel9 = "ID=\"rhel\"\nID_LIKE=\"fedora\"\nVERSION_ID=\"9.4\"";
    private const string Oracle10 = "ID=\"ol\"\nID_LIKE=\"fedora\"\nVERSION_ID=\"10.0\"";
    private const string Fedora = "ID=fedora\nVERSION_ID=42";
    private const string Sles15 = "ID=\"sles\"\nID_LIKE=\"suse\"\nVERSION_ID=\"15.6\"";
    private const string Tumbleweed = "ID=\"opensuse-tumbleweed\"\nID_LIKE=\"opensuse suse\"\nVERSION_ID=\"20260101\"";

    [Theory]
    [InlineData(Debian12, "stonith:fence_ipmilan", "run 'apt install fence-agents'")]
    [InlineData(Debian13, "stonith:fence_idrac", "run 'apt install fence-agents-ipmilan'")]
    [InlineData("ID=debian", "stonith:fence_vmware_rest", "run 'apt install fence-agents-vmware-rest'")]
    [InlineData("ID=devuan\nID_LIKE=debian\nVERSION_ID=50", "stonith:fence_pve", "run 'apt install fence-agents'")]
    [InlineData(Debian13, "stonith:fence_own", null)]
    [InlineData(Debian13, "ocf:pacemaker:ping", "run 'apt install pacemaker-resource-agents'")]
    [InlineData(Debian13, "ocf:heartbeat:pgsqlms", "run 'apt install resource-agents-paf'")]
    [InlineData(Debian13, "ocf:acme:Mount", null)]
    [InlineData(Debian13, "lsb:nginx", null)]
    [InlineData(Ubuntu, "stonith:fence_ilo5", "run 'apt install fence-agents-base'")]
    [InlineData("ID=linuxmint\nID_LIKE=\"ubuntu debian\"", "stonith:fence_aws", "run 'apt install fence-agents-extra'")]
    [InlineData(Ubuntu, "ocf:heartbeat:Filesystem", "run 'apt install resource-agents-base resource-agents-extra'")]
    [InlineData(Rhel9, "stonith:fence_xvm", "run 'dnf install fence-virt'")]
    [InlineData(Rhel9, "ocf:heartbeat:IPaddr2", "run 'dnf install resource-agents' (resource-agents is in the High Availability repository)")]
    [InlineData(Fedora, "ocf:linbit:drbd", "run 'dnf install drbd-utils drbd-pacemaker resource-agents'")]
    [InlineData(Sles15, "stonith:fence_sbd", "run 'zypper install fence-agents'")]
    [InlineData(Tumbleweed, "stonith:fence_sbd", "run 'zypper install fence-agents-sbd'")]
    [InlineData("ID=arch", "ocf:heartbeat:IPaddr2", "install this distribution's equivalent of Debian's resource-agents")]
    public void A_missing_agent_has_the_package_of_the_distribution(string release, string name, string? expected)
    {
        Assert.True(AgentName.TryParse(name, out var agent));
        Assert.Equal(expected, OsRelease.DistributionOf(HostWith(release, "")).InstallAgent(agent!));
    }

    [Theory]
    [InlineData("/usr/lib/os-release>ID='rhel'|/usr/bin/apt-get>", "run 'dnf install libpcap'")]
    [InlineData("/usr/bin/zypper>", "run 'zypper install libpcap1'")]
    [InlineData("/usr/bin/apt-get>", "run 'apt install libpcap0.8'")]
    public void Without_the_usual_file_other_files_identify_the_distribution(string files, string expected)
    {
        var distribution = OsRelease.DistributionOf(HostWith("", files));
        Assert.Equal(expected, distribution.Install(distribution.Packages.Libpcap));
    }

    // A file is PATH>TEXT, a link is PATH=>TARGET, and !>TEXT is what the MariaDB configuration sets.
    [Theory]
    [InlineData(Debian12, "mariadb", "", "", "'apt install mariadb-server mariadb-backup'.*stop mariadb.socket mariadb'.*50-server.cnf")]
    [InlineData(Ubuntu, "mariadb", "/lib/systemd/system/mysql.service>|!>--socket=/var/run/mysqld/mysqld.sock", "", "'apt install mysql-server'.*stop mysql'.*mysqld.cnf")]
    [InlineData(Rhel9, "mariadb", "", "socket=/var/lib/mysql/mysql.sock", "'dnf install mariadb-server mariadb-backup'.*stop mariadb'.*start mariadb'.*/etc/my.cnf.d/mariadb-server.cnf")]
    [InlineData(Rhel9, "mariadb", "/usr/lib/systemd/system/mysqld.service>|!>--datadir=/srv/my/\n--socket=/srv/my/s", "datadir=/srv/my socket=/srv/my/s", "'dnf install mysql-server'.*stop mysqld'")]
    [InlineData(Alma8, "mariadb", "/usr/lib/systemd/system/mysqld.service>|/usr/lib/systemd/system/mariadb.service>", "socket=/var/lib/mysql/mysql.sock", "mariadb-backup' .first select version 10.11")]
    [InlineData(Sles15, "mariadb", "", "socket=/run/mysql/mysql.sock", "'zypper install mariadb'.*/etc/my.cnf")]
    [InlineData(Debian12, "redis", "", "", "'apt install redis-server'.*stop redis-server'")]
    [InlineData(Debian12, "redis", "/usr/local/bin/valkey-server>", "", "requirepass")]
    [InlineData(Debian13, "redis", "/usr/bin/valkey-server>|/etc/valkey/valkey.conf>dir /srv/v/", "datadir=/srv/v", "stop valkey-server'.*/etc/valkey/valkey.conf")]
    [InlineData(Alma8, "redis", "/usr/bin/redis-server>|/etc/redis.conf>dir /var/lib/redis", "", "stop redis'.* /etc/redis.conf")]
    [InlineData(Rhel9, "redis", "/usr/bin/redis-server>|/etc/redis/redis.conf>dir ./", "", "'dnf install redis'.*stop redis'.*/etc/redis/redis.conf")]
    [InlineData(Oracle10, "redis", "/usr/bin/valkey-server>", "", "'dnf install valkey'.*stop valkey'")]
    [InlineData(Fedora, "redis", "/usr/bin/valkey-server>|/usr/bin/redis-server=>/usr/bin/valkey-server", "program=/usr/bin/valkey-server", "stop valkey'")]
    [InlineData(Sles15, "redis", "/usr/sbin/redis-server>", "config=/etc/redis/default.conf datadir=/var/lib/redis/default", "stop redis@default'.*cp -a /etc/redis/default.conf.example")]
    public async Task A_database_recipe_follows_the_installed_server(
        string release, string recipe, string files, string parameters, string steps)
    {
        var host = HostWith(release, files);
        var request = await RecipeDatabases.Complete(RequestOf(host, recipe), host, CancellationToken.None);
        Assert.Equal(parameters, string.Join(' ', request.Parameters.Select(one => $"{one.Name}={one.Value}")));
        Assert.Matches(steps, StepsOf(request));
    }

    [Theory]
    [InlineData(Debian12, "nfs", "fence_ipmilan", "'apt install drbd-utils resource-agents psmisc'.*'apt install nfs-kernel-server', and run.*'apt install fence-agents'")]
    [InlineData(Rhel9, "nfs", "fence_ipmilan", "EPEL.*'dnf install nfs-utils', and run.*'dnf install fence-agents-ipmilan'")]
    [InlineData(Rhel9, "shared-disk", "fence_scsi", "'dnf install lvm2 resource-agents psmisc'.*'dnf install fence-agents-scsi sg3_utils'")]
    [InlineData(Ubuntu, "shared-disk", "fence_sbd", "'apt install fence-agents-base sbd'.*/etc/default/sbd")]
    [InlineData(Tumbleweed, "vm", "fence_own", "On every node, install fence_own.*'zypper install resource-agents libxml2-tools'")]
    public void A_recipe_names_the_packages_of_its_agents(string release, string recipe, string fence, string steps) =>
        Assert.Matches(steps, StepsOf(RequestOf(HostWith(release, ""), recipe) with { Fence = fence }));

    [Theory]
    [InlineData(Debian12, "", "--port=1", null)]
    [InlineData(Debian12, "", "--socket=/tmp/s", "/tmp/s")]
    [InlineData(Rhel9, "", "--port=1", "/var/lib/mysql/mysql.sock")]
    [InlineData(Rhel9, "", "--socket=/run/mysqld/mysqld.sock", null)]
    [InlineData(Rhel9, "/run/second.sock", "--port=1", null)]
    public void The_default_socket_is_reported_where_clients_use_another(
        string release, string parameter, string option, string? expected)
    {
        var layout = OsRelease.DistributionOf(HostWith(release, "")).Mariadb;
        var findings = MariadbInspection.Socket(ValueMap<string>.Empty.SetItem("socket", parameter), [option], layout);
        Assert.Equal(expected, findings.SingleOrDefault()?.Fix.Split(' ')[^1]);
    }

    private static RecipeRequest RequestOf(FakeHost host, string recipe) =>
        new(Recipe.All.Single(one => one.Name == recipe), "c", ["n1", "n2"])
        {
            Distribution = OsRelease.DistributionOf(host),
        };

    private static string StepsOf(RecipeRequest request)
    {
        var draft = new RecipeDraft();
        RecipeFile.Of(request, draft);
        return string.Join(' ', draft.Steps);
    }

    private static FakeHost HostWith(string release, string files)
    {
        var host = new FakeHost { Files = { ["/etc/os-release"] = release } };
        foreach (var file in files.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split('>')))
        {
            var (entries, key) = file[0] switch
            {
                "!" => (host.Outputs, "my_print_defaults mysqld server mariadb mariadbd"),
                [.. var link, '='] => (host.Links, link),
                var path => (host.Files, path),
            };
            entries[key] = file[1];
        }

        return host;
    }
}
