using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>What starts a unit beside the cluster, and what helps.</summary>
public sealed class UnitAdviceTests
{
    [Theory]
    [InlineData("web disabled", "")]
    [InlineData("web static", "")]
    [InlineData("web generated", "")]
    [InlineData("web generated; by multi-user.target static",
        "multi-user.target starts web.service at boot, so the service could run on several hosts. Remove the [Install] section from the "
        + "file that generates the unit (see 'systemctl show -p SourcePath web.service'), then run 'systemctl daemon-reload'")]
    [InlineData("web enabled",
        "systemd starts web.service at boot, outside the cluster's control. Run 'systemctl disable --now web.service' on every node. "
        + "Omit --now on a node where the cluster already runs the service, because --now stops it")]
    [InlineData("web enabled-runtime",
        "systemd starts web.service at boot, outside the cluster's control. Run 'systemctl disable --now --runtime web.service' on every node. "
        + "Omit --now on a node where the cluster already runs the service, because --now stops it")]
    [InlineData("postgresql@15-main enabled-runtime; by postgresql.service enabled",
        "postgresql.service starts postgresql@15-main.service at boot, outside the cluster's control. "
        + "On every node, run 'systemctl disable postgresql.service', or write 'manual' to /etc/postgresql/15/main/start.conf. "
        + "That does not stop a running service, so also run 'systemctl stop postgresql@15-main.service' where the cluster did not start it")]
    [InlineData("postgresql@15-main enabled-runtime; by postgresql.service disabled", "")]
    [InlineData("mariadb disabled; on mariadb.socket enabled",
        "mariadb.socket starts mariadb.service when a client connects to the socket, outside the cluster's control. "
        + "Run 'systemctl disable --now mariadb.socket' on every node")]
    [InlineData("mariadb disabled; on mariadb.socket disabled", "")]
    [InlineData("backup static; on backup.timer enabled; on backup.path enabled",
        "backup.timer starts backup.service on a schedule, outside the cluster's control. "
        + "Run 'systemctl disable --now backup.timer' on every node|"
        + "backup.path starts backup.service when a file changes, outside the cluster's control. "
        + "Run 'systemctl disable --now backup.path' on every node")]
    [InlineData("postgresql disabled; empty; part postgresql@15-main.service; part postgresql@13-old.service",
        "postgresql.service runs no process of its own, so it stays active even if the services that it starts fail. Use the unit that "
        + "runs the service instead: systemd:postgresql@13-old, systemd:postgresql@15-main")]
    public void Each_thing_to_change_is_a_sentence(string situation, string expected)
    {
        var words = situation.Split("; ").Select(part => part.Split(' ')).ToList();
        var unit = Unit(words[0][0] + ".service", words[0][1]) with
        {
            Parts = [.. words.Where(part => part[0] == "part").Select(part => part[1])],
        };
        var advice = UnitAdvice.Check(new UnitDependents(
            unit, [.. words.Where(part => part[0] == "on").Select(part => Unit(part[1], part[2]))],
            [.. words.Where(part => part[0] == "by").Select(part => Unit(part[1], part[2]))],
            words.Any(part => part[0] == "empty")));
        Assert.Equal(expected, string.Join('|', advice));
    }

    private static UnitState Unit(string name, string file) =>
        new() { Name = name, Load = "loaded", Active = "inactive", FileState = file };
}
