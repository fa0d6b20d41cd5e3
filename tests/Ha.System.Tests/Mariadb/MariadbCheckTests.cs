using Ha.InformationBase.Model;
using Ha.Mariadb.Server;

namespace Ha.Tests.Mariadb;

/// <summary>What <c>ha check</c> finds on a real MariaDB server, and what the agent then does.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbCheckTests
{
    [Fact, Requires(Need.Mariadb)]
    public async Task An_event_of_a_privileged_account_is_reported_and_runs_only_on_the_primary()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartByHand("n1");
        await farm.Rule(
            "n1", "create database d; create table d.ticks (id int primary key auto_increment); set global event_scheduler = ON; "
            + "create event d.tick on schedule every 1 second do insert into d.ticks values ()");
        Assert.Contains("HA2158 the scheduled SQL events d.tick will stop", await Check(farm, "n1"), StringComparison.Ordinal);
        farm.Configure("event_scheduler = ON", "gtid_domain_id = 7");
        Assert.Matches("(?s)HA2157 gtid_domain_id is 7.*HA2158 the scheduled SQL events d.tick will run only on the primary", await Check(farm, "n1"));

        await farm.Done("n1", "stop");
        await farm.StartAll();
        var last = await farm.Rule("n1", "select coalesce(max(id), 0) from d.ticks");
        await farm.Until("three ticks on the replica", async () =>
            await farm.Rule("n2", $"select count(*) >= 3 from d.ticks where id > {last}") == "1");
        Assert.Equal("OFF", await farm.Rule("n2", "select concat(@@event_scheduler)"));
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);
        Assert.DoesNotContain("HA2158", await Check(farm, "n1"), StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_redo_log_outside_the_data_directory_is_reported_and_not_copied_over()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Shell("mkdir redo");
        File.AppendAllText(farm.DataOf("n2") + ".cnf", $"innodb_log_group_home_dir = {farm.DataOf("redo")}\n");
        Assert.Matches("HA2164 .*innodb-log-group-home-dir", await Check(farm, "n2"));
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Reports("n2", "innodb-log-group-home-dir");
        Assert.False(Directory.Exists($"{farm.DataOf("n2")}/mysql"));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Data_in_another_directory_is_reported_and_no_empty_server_starts()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        File.AppendAllText(farm.DataOf("n2") + ".cnf", $"datadir = {farm.DataOf("n1")}\n");
        Assert.Contains(MariadbInspection.OtherDirectory, await Check(farm, "n2"), StringComparison.Ordinal);
        Assert.Contains("configuration sets datadir to", (await farm.Order("n2", "start")).Reason, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_privileged_account_is_reported_and_a_statement_that_fails_on_a_replica_is_not_shown()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        farm.Parameters["rejoin"] = "none";
        await farm.StartAll();
        await farm.Rule("n1", "create user admin; grant all on *.* to admin");
        Assert.Contains("HA2168 the database account 'admin'@'%'", await Check(farm, "n1"), StringComparison.Ordinal);

        await farm.Rule("n2", "set sql_log_bin = 0; create user twice");
        await farm.Rule("n1", "create user twice identified by 'hunter2'");
        await farm.Reports("n2", "CREATE USER failed");
        Assert.DoesNotContain("hunter2", await farm.Messages("n2") + farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Missing_TLS_files_are_reported_and_replicas_verify_the_primary_with_tls_ca()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        var (key, certificate) = (farm.DataOf("key.pem"), farm.DataOf("cert.pem"));
        farm.Parameters["tls_ca"] = certificate;
        Assert.Matches("(?s)HA2159 tls_ca is .*HA2159 .*has no ssl_cert", await Check(farm, "n1"));
        farm.Configure($"ssl_key = {key}", $"ssl_cert = {certificate}");
        Assert.Contains($"HA2159 ssl_key is set to {key}, which the user mysql cannot read", await Check(farm, "n1"), StringComparison.Ordinal);

        await farm.Shell(
            $"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -addext subjectAltName=IP:127.0.77.1 -keyout {key} -out {certificate} 2> log");
        Assert.DoesNotContain("HA2159", await Check(farm, "n1"), StringComparison.Ordinal);
        await farm.StartAll();
        await farm.Healthy("n1", "n2");

        // The certificate does not have the address of n2.
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Reports("n1", "SSL");

        // The replica takes the corrected parameter without a restart, also after the primary has blocked its host.
        await farm.Rule("n2", "set global max_connect_errors = 1");
        farm.Parameters.Remove("tls_ca");
        await farm.Done("n1", "reload-agent");
        await farm.Healthy("n2", "n1");
    }

    [Theory, Requires(Need.Mariadb), InlineData(false), InlineData(true)]
    public async Task A_wrong_tls_ca_does_not_reach_a_server_that_has_not_restarted(bool exists)
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Healthy("n1", "n2");
        farm.Parameters["tls_ca"] = exists ? "/etc/hostname" : "/nonexistent/ca.pem";
        await farm.Done("n1", "reload-agent");
        await farm.Done("n2", "reload-agent");
        await (exists ? Task.CompletedTask : farm.Reports("n2", "cannot read /nonexistent/ca.pem"));
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Until("n1 to replicate", async () =>
            await farm.Rule("n2", "select count(*) from information_schema.processlist where command = 'Binlog Dump'") == "1");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_missing_configuration_file_is_reported()
    {
        var findings = await MariadbInspection.Inspect(ValueMap<string>.Of([new("config", "/nonexistent/my.cnf")]), [], default);
        Assert.Contains(findings, one => one.Code == "HA2144" && one.Text.Contains("/nonexistent/my.cnf", StringComparison.Ordinal));
    }

    private static async Task<string> Check(MariadbFarm farm, string node)
    {
        var data = farm.DataOf(node);
        var parameters = ValueMap<string>.Of(
            [new("datadir", data), new("config", $"{data}.cnf"), new("socket", $"{data}.sock"), .. farm.Parameters]);
        var findings = await MariadbInspection.Inspect(parameters, [], default);
        return string.Join('\n', findings.Select(finding => $"{finding.Code} {finding.Text}"));
    }
}
