using System.Text.RegularExpressions;
using static Ha.Lab.Tests.LabDatabase;

namespace Ha.Lab.Tests;

/// <summary>Clients reach PostgreSQL through a real HAProxy with the manual's configuration, and through the address
/// for reads of postgres-reads.conf.</summary>
[Requires(Need.Lab, Need.Postgres, Need.Haproxy), Trait("Tier", "full/databases")]
public sealed class HealthEndpointTests
{
    private const string Writes = "host=10.77.0.200 port=5000";
    private const string Reads = "host=10.77.0.200 port=5001";
    private const string ReadAddress = "host=10.77.0.101";

    [Fact]
    public void Clients_follow_a_switchover_and_a_failover()
    {
        using var lab = Lab.Up(Hosts.Length, Engine.Embedded);
        Array.ForEach(Hosts, host => Listen(lab, host));
        LabDatabase.Postgres.Start(lab, "postgres-reads");
        var first = LabDatabase.Postgres.AwaitPrimary(lab);
        StartProxy(lab);
        Shell(lab, first, "psql -U postgres -c 'create table t (i int primary key)'");
        AwaitWrite(lab, first, row: 1);

        var (second, third) = ((first % 3) + 1, ((first + 1) % 3) + 1);
        Shell(lab, first, $"ha db mark n{third} no-reads");
        AwaitReads(lab, second, "1");
        Shell(lab, first, $"ha move db-clone --to n{second} --allow vip --wait=2m");
        AwaitWrite(lab, second, row: 2);
        AwaitReads(lab, first, "1,2");

        // The last replica that is not marked must stay synchronous.
        Shell(lab, first, $"ha db mark n{first} no-sync");
        Assert.Contains("too few synchronous replicas", lab.Ha(first, "db", "mark", $"n{third}", "no-sync").Output, StringComparison.Ordinal);
        Shell(lab, first, $"ha db mark n{first} no-sync --off; ha db mark n{first} no-promote");

        // With one readable replica, the address for reads has no spare node, and the cluster is degraded.
        Shell(lab, first, $"ha db mark n{third} no-reads --off");
        Assert.Equal(second, LabDatabase.Postgres.AwaitPrimary(lab));
        Shell(lab, first, $"ha db mark n{second} no-reads; ha db mark n{third} no-reads");
        lab.Command("kill", $"{second}");
        AwaitWrite(lab, third, row: 3);
        AwaitReads(lab, first, "1,2,3");
    }

    // The host's init restarts the daemon, which then reads the new setting.
    private static void Listen(Lab lab, int host)
    {
        Shell(lab, host, $"echo 'health.listen = \"0.0.0.0:7631\"' >> /etc/ha/node.conf; kill -KILL {lab.DaemonPid(host)}");
        lab.Until($"the health port on n{host}", () => Shell(lab, host, "ss -Hltn sport = :7631").Length > 0
            && Hosts.All(other => lab.IsSettled(other, Hosts.Length)));
    }

    // HAProxy runs on the lab's client, and ends with the lab.
    private static void StartProxy(Lab lab)
    {
        var writes = Regex.Match(File.ReadAllText($"{Lab.Root}/docs/databases.md"), "listen writes[^`]*").Value
            .Replace("10.0.0.2", "10.77.0.1", StringComparison.Ordinal);
        var reads = writes.Replace("writes", "reads", StringComparison.Ordinal).Replace(":5000", ":5001", StringComparison.Ordinal)
            .Replace("/primary", "/replica", StringComparison.Ordinal);
        var file = Path.GetTempFileName();
        File.WriteAllText(file, $"global\nmaxconn 100\ndefaults\ntimeout connect 5s\n{writes}\n{reads}\n");
        var output = lab.Command("client", "sh", "-c", "/usr/sbin/haproxy -D -f \"$0\" && echo started", file);
        File.Delete(file);
        Assert.Contains("started", output, StringComparison.Ordinal);
    }

    private static void AwaitWrite(Lab lab, int primary, int row) => Await(
        lab, Writes, $"insert into t values ({row}) on conflict do nothing; select inet_server_addr()", $"10.77.0.1{primary}");

    private static void AwaitReads(Lab lab, int replica, string rows)
    {
        const string rowsSql = "string_agg(i::text, ',' order by i) from t";
        Await(lab, Reads, $"select inet_server_addr(), {rowsSql}", $"10.77.0.1{replica}|{rows}");
        lab.Until($"the address for reads on n{replica}", () => Shell(lab, replica, "ip -o address show to 10.77.0.101").Length > 0);
        Await(lab, ReadAddress, $"select pg_is_in_recovery(), {rowsSql}", $"t|{rows}");
    }

    // HAProxy takes turns among the servers that are up, so three equal answers show that no other server is.
    private static void Await(Lab lab, string server, string sql, string expected)
    {
        var answer = "";
        Eventually.True(
            () => Hosts.All(_ => (answer = lab.Command(
                "client", "timeout", "20", "psql", "-XqAt", $"{server} user=postgres connect_timeout=5", "-c", sql).Trim()) == expected),
            $"'{expected}' from {server}", () => $"{answer}\n{lab.Ha(1, "status").Output}", TimeSpan.FromMilliseconds(200));
    }
}
