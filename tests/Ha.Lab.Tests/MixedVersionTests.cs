using System.Text.Json;
using System.Text.Json.Nodes;
using Ha.InformationBase.Records;

namespace Ha.Lab.Tests;

/// <summary>Failover in a cluster whose nodes run two builds, as during a rolling upgrade or downgrade.</summary>
/// <remarks>The lab starts one program on all hosts, the one in HA_PROGRAM. The test points that variable at a script
/// that selects a build by host name. The variable belongs to the whole process, so the test runs alone.</remarks>
[Requires(Need.Lab), Trait("Tier", "full/lab"), Collection("alone")]
public sealed class MixedVersionTests : IDisposable
{
    private const string Spool = "/var/lib/ha/history.db.new";
    private const string ProgramVariable = "HA_PROGRAM";

    private static readonly int[] s_hosts = [1, 2, 3];

    private readonly string? _originalProgram = Environment.GetEnvironmentVariable(ProgramVariable);
    private readonly string _current = Path.GetDirectoryName(Path.GetFullPath(Repository.LabProgram))!;
    private readonly string _released = ReleasedBuild.Prepare();
    private readonly string _selector = Directory.CreateTempSubdirectory("ha-mixed-").FullName;

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(ProgramVariable, _originalProgram);
        Directory.Delete(_selector, recursive: true);
    }

    [Theory, EachBuild]
    public void Resources_fail_over_between_the_builds_in_both_directions(Build coordinatorBuild)
    {
        using var lab = Up(s_hosts.Length, Engine.Embedded, coordinatorBuild);

        // The coordinator is the longest-standing member with the lowest ID, so never n3. "same" has its build, and
        // "other" has or gets the other one.
        var coordinator = int.Parse(lab.Status(1)!.Value.GetProperty("coordinator").GetString()![1..], null);
        var (same, other) = (3 - coordinator, 3);

        // A fenced host stays off until the test starts it. The scores decide the target of each failover, and are
        // lower than the stickiness, so that nothing moves back.
        lab.Apply(coordinator, text => $$"""
            {{text}}
            cluster.properties.fencing-action = off
            constraints.location {
              first-choice { rsc = www, node = n{{other}}, score = 60 }
              second-choice { rsc = www, node = n{{same}}, score = 50 }
            }
            """);
        AwaitAgreement(lab, coordinator, active: other);

        Select(other, coordinatorBuild == Build.Released ? Build.Current : Build.Released);
        FailOver(lab, from: other, to: same, coordinator);
        Move(lab, to: other, coordinator);

        // The cluster is now mixed. Fail over in each direction under the same coordinator.
        FailOver(lab, from: other, to: same, coordinator);
        FailOver(lab, from: same, to: other, coordinator);

        // The coordinator fails while it runs the resources. Both its role and the resources go to the other build.
        Move(lab, to: coordinator, coordinator);
        FailOver(lab, from: coordinator, to: other, coordinator: other);

        // The released build shows a record that it does not know as an ordinary option. This build shows the same
        // entry as a condition, or not at all.
        AwaitSame("events", host => string.Join('\n', lab.Events(host).Split('\n')
            .Where(line => line.Split(' ') is not [_, "WARNING:" or "CRITICAL:" or "RESOLVED:", ..])
            .Where(line => !line.Contains($" set {JsonRecords.Prefix}", StringComparison.Ordinal))));
        AwaitSame("CIB", host =>
            lab.On(host, "curl", "-fsm", "10", "--unix-socket", "/run/ha/api.sock", "http://ha/v1/cib") is (0, var json)
                ? $"{JsonNode.Parse(json)!["cib"]}" : "");
    }

    [Theory, WithReleasedBuild(2, Engine.Embedded), WithReleasedBuild(3, Engine.Embedded)]
    [WithReleasedBuild(2, Engine.Corosync), WithReleasedBuild(3, Engine.Corosync), Requires(Need.Corosync)]
    public void A_rolling_upgrade_under_load_stops_nothing_and_fences_nobody(int count, Engine engine)
    {
        var hosts = Enumerable.Range(1, count).ToList();
        using var lab = Up(count, engine, Build.Released);
        lab.Apply(1, text => count == 3 ? text : string.Join(
            '\n', text.Replace(", n3]", "]", StringComparison.Ordinal).Split('\n')
                .Where(line => !line.Contains("n3 {", StringComparison.Ordinal))));
        lab.UntilReady();
        var active = int.Parse(lab.Where(1)[0][1..], null);
        var server = lab.On(active, "cat", "/run/ha-lab-web/nginx.pid").Output;

        using var load = new ClientLoad(lab, active);
        foreach (var host in hosts)
        {
            // A lab host has no systemd. Its init restarts a killed daemon as the unit does.
            Select(host, Build.Current);
            Assert.Equal(0, lab.On(host, "kill", "-KILL", lab.DaemonPid(host)).Code);
            lab.Until($"the new build on n{host}", () => lab.On(host, "ps", "-eww", "-o", "args").Output
                .Contains($"{_current}/ha run ", StringComparison.Ordinal));
            lab.Until("a ready cluster", () => IsReadyUnderLoad(lab, hosts));
            load.AwaitProgress();
        }

        Assert.Equal(0, load.FailedRequests);
        Assert.Equal(0, lab.PowerActs());
        Assert.Equal(server, lab.On(active, "cat", "/run/ha-lab-web/nginx.pid").Output);
        Assert.DoesNotMatch(" stop (vip|web) on ", lab.Events(1));
    }

    private Lab Up(int hosts, Engine engine, Build build)
    {
        File.Copy($"{Repository.Root}/tests/Ha.Lab.Tests/mixed/ha", $"{_selector}/ha");
        // A cluster in which every node has this build raises its level, and the released build then refuses it.
        Array.ForEach(s_hosts, host => Select(host, host == 3 ? Build.Released : build));
        Environment.SetEnvironmentVariable(ProgramVariable, _selector);
        return Lab.Up(hosts, engine);
    }

    // Takes effect at the next start of ha on the host.
    private void Select(int host, Build build)
    {
        File.Delete($"{_selector}/n{host}");
        File.CreateSymbolicLink($"{_selector}/n{host}", build == Build.Released ? _released : _current);
    }

    private void FailOver(Lab lab, int from, int to, int coordinator)
    {
        var fenced = lab.PowerActs();
        AwaitSpooledEvents(lab, from);
        lab.Command("kill", $"{from}");
        lab.Until(
            $"the failover from n{from} to n{to}", () => Agree(lab, [.. s_hosts.Except([from])], coordinator, to));
        Assert.True(lab.PowerActs() > fenced, $"the resources moved, but n{from} was not fenced");

        lab.Command("power", $"{from}", "on");
        AwaitAgreement(lab, coordinator, to);
        Assert.All(s_hosts, host => Assert.Contains(
            $"{new FileInfo($"{_selector}/n{host}").LinkTarget}/ha run ",
            lab.On(host, "ps", "-eww", "-o", "args").Output));
    }

    // The released build can spool a change before its events. If it is killed in between, it never fetches those
    // events from its peers, and the comparison of the histories would fail.
    private static void AwaitSpooledEvents(Lab lab, int host) => lab.Until($"the last event in the spool of n{host}", () =>
        lab.Events(host).Split('\n')[^1].Split(' ')[0] is { Length: > 0 } number
        && lab.On(host, "sh", "-c", $"test ! -e {Spool} || grep -qi '^events .*\"number\":{number}[,}}]' {Spool}").Code == 0);

    private static void Move(Lab lab, int to, int coordinator)
    {
        var (code, output) = lab.Ha(to, "move", "www", "--to", $"n{to}", "--wait=4m");
        Assert.True(code == 0, output);
        AwaitAgreement(lab, coordinator, to);
    }

    private static void AwaitAgreement(Lab lab, int coordinator, int active) => lab.Until(
        $"all hosts online, coordinator n{coordinator}, resources on n{active}",
        () => Agree(lab, s_hosts, coordinator, active));

    // The hosts report the same idle state, and the kernels show the address and the web server only where reported.
    private static bool Agree(Lab lab, int[] hosts, int coordinator, int active) =>
        hosts.All(host => lab.IsSettled(host, hosts.Length) && lab.Where(host).SequenceEqual([$"n{active}"])
            && CoordinatorOf(lab.Status(host)) == $"n{coordinator}")
        && lab.HaveAddress().SequenceEqual([$"n{active}"])
        && s_hosts.Where(lab.HasServer).SequenceEqual([active]);

    // Only the coordinator can say that it is idle. A node of another release waits for a pause between changes, and
    // the load leaves none.
    private static bool IsReadyUnderLoad(Lab lab, List<int> hosts) =>
        hosts.All(host => lab.SeesOnline(host, hosts.Count) && lab.Where(host).Length == 1)
        && hosts.Any(host => CoordinatorOf(lab.Status(host)) == $"n{host}" && lab.IsSettled(host, hosts.Count));

    private static string? CoordinatorOf(JsonElement? status) => status?.GetProperty("coordinator").GetString();

    private static void AwaitSame(string what, Func<int, string> read)
    {
        string[] texts = [];
        Eventually.True(
            () => (texts = [.. s_hosts.Select(read)]).Distinct().ToList() is [{ Length: > 0 }],
            $"the same {what} on all hosts", () => Differences(texts), TimeSpan.FromSeconds(2));
    }

    private static string Differences(string[] texts) => string.Join(
        '\n',
        from host in s_hosts
        from line in texts.SelectMany(text => text.Split('\n')).Except(texts[host - 1].Split('\n'))
        select $"n{host} lacks: {line}");
}
