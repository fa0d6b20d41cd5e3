using System.Text.Json;
using System.Text.RegularExpressions;

namespace Ha.Lab.Tests;

/// <summary>A database on the three hosts of a lab, and the shell commands that prepare and inspect it.</summary>
/// <param name="Kind">The agent's name without its class.</param>
/// <param name="Parameters">The resource parameters that replace those of the example file.</param>
/// <param name="Prepare">Runs on every host, and creates the data on n1.</param>
/// <param name="Write">Adds a row on the primary, and waits for a replica.</param>
/// <param name="Count">Prints the number of rows on the local server.</param>
/// <param name="Copy">Prints a text that changes when a replica gets a new copy of the data.</param>
internal sealed partial record LabDatabase(
    string Kind, string Parameters, string Prepare, string Write, string Count, string Copy)
{
    public static readonly int[] Hosts = [1, 2, 3];

    public static readonly LabDatabase Postgres = new(
        "postgresql", "pgdata = /var/lib/postgresql/data, replication_user = postgres",
        """
        cd /var/lib/postgresql; chown postgres: .; install -d -o postgres /run/postgresql
        [ "$(uname -n)" = n1 ] || exit 0
        setpriv --reuid=postgres --regid=postgres --init-groups \
          /usr/lib/postgresql/15/bin/initdb -N -D data -A trust --locale=C
        printf "listen_addresses = '*'\nshared_buffers = 32MB\n" >> data/postgresql.conf
        printf 'host %s all 10.77.0.0/24 trust\n' all replication >> data/pg_hba.conf
        """,
        "psql -U postgres -c 'create table if not exists t (i int); insert into t values (1)'",
        "psql -U postgres -Atc 'select count(*) from t'",
        "stat -c %i /var/lib/postgresql/data/base");

    public static readonly LabDatabase Mariadb = new(
        "mariadb", "replication_password = lab, config = /run/ha-lab/my.cnf",
        """
        chown mysql: /var/lib/mysql
        [ "$(uname -n)" = n1 ] || exit 0
        # The hosts share /tmp, and a starting server would delete the temporary tables of the others.
        printf '[mariadbd]\nskip-name-resolve\ninnodb_log_file_size = 16M\ntmpdir = /dev/shm\n' > /run/ha-lab/my.cnf
        mariadb-install-db --defaults-file=/run/ha-lab/my.cnf --user=mysql --datadir=/var/lib/mysql --skip-test-db
        """,
        "mariadb -e 'create database if not exists d; create table if not exists d.t (i int); insert into d.t values (1)'",
        "mariadb -Ne 'select count(*) from d.t'",
        "stat -c %i /var/lib/mysql/ibdata1");

    public static readonly LabDatabase Redis = new(
        "redis", "password = lab, accept_loss = true, config = /run/ha-lab/redis.conf",
        """
        chown redis: /var/lib/redis
        printf 'requirepass lab\nappendonly yes\nlogfile /var/lib/redis/log\n' > /run/ha-lab/redis.conf
        """,
        "printf 'incr rows\\nwait 1 0\\n' | REDISCLI_AUTH=lab redis-cli",
        "REDISCLI_AUTH=lab redis-cli get rows",
        "grep -c 'Full resync from' /var/lib/redis/log || true");

    /// <summary>Runs a shell command on a host, and returns its output. The command must succeed.</summary>
    public static string Shell(Lab lab, int host, string command)
    {
        var (code, output) = lab.On(host, "timeout", "120", "sh", "-ec", command);
        Assert.True(code == 0, $"on n{host}: {command}\n{output}");
        return output.Trim();
    }

    /// <summary>Prepares the hosts, and applies a file of hocon/examples with the lab's nodes and fencing.</summary>
    public void Start(Lab lab, string example)
    {
        Array.ForEach(Hosts, host => Shell(lab, host, Prepare));
        var text = File.ReadAllText($"{Lab.Root}/hocon/examples/{example}.conf");
        var resources = DatabaseParameters().Replace(
            text[text.IndexOf("\nresources {", StringComparison.Ordinal)..], $"params {{ {Parameters} }}", 1);
        lab.Apply(1, _ => $$"""
            cluster.name = db
            nodes { {{string.Join(", ", Hosts.Select(host => $"n{host} {{ id = {host}, addresses = [10.77.0.1{host}] }}"))}} }
            fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
            rsc-defaults.resource-stickiness = 100
            {{resources.Replace("10.0.0.20", "10.77.0.10", StringComparison.Ordinal)}}
            """);
    }

    /// <summary>Waits until the cluster is healthy and both replicas are synchronous. Returns the primary.</summary>
    public int AwaitPrimary(Lab lab)
    {
        var primary = 0;
        Eventually.True(
            () => Hosts.All(host => lab.Status(host) is { } status && IsHealthy(status))
                && lab.HaveAddress() is [var holder] && (primary = holder[1] - '0') > 0
                && lab.On(1, "/run/ha/tools/crm_attribute", "-G", "-q", "-n", $"{Kind}-record-db").Output.Trim().Split(' ')
                    is [_, _, var recorded, _, _, var replicas]
                && recorded == holder && replicas == string.Join(',', Hosts.Except([primary]).Select(host => $"n{host}")),
            "a primary with two synchronous replicas", () => lab.Ha(1, "status").Output, TimeSpan.FromMilliseconds(200));
        return primary;
    }

    private static bool IsHealthy(JsonElement status) => status.GetProperty("state").GetString() == "HEALTHY"
        && status.GetProperty("transition").GetString() == "settled";

    [GeneratedRegex(@"params \{[^}]*\}")]
    private static partial Regex DatabaseParameters();
}
