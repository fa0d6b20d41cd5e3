using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.Actors.Replication;
using Ha.Api.Procedures.ClusterTests;
using Ha.Daemon.Hosts;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Checks;
using Ha.Resources.Linux.Distributions;
using Ha.Resources.Linux.Processes;

namespace Ha.Daemon.ClusterTests;

/// <summary>Causes the faults of <c>ha test cluster</c> on this host. Those that affect the daemon run in a unit of
/// their own, begin after a delay in which the daemon records them, and end without it.</summary>
/// <param name="view">Returns the committed state.</param>
/// <param name="kill">Kills the processes of a resource, and returns false if it has none.</param>
/// <param name="ringAddresses">Returns the cluster addresses of all nodes.</param>
/// <param name="mark">What the next daemon inherits from this one.</param>
internal sealed class HostFaults(
    Func<ReplicaView> view, Func<ResourceHistory, bool> kill, Func<IReadOnlyCollection<IPAddress>> ringAddresses,
    EpochMark mark)
{
    private const string Runner = "/usr/bin/systemd-run";
    private const string Table = "inet ha_cluster_test", ArpTable = "arp ha_cluster_test";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20);

    // Longer than the other nodes wait before they fence this one, plus a slow fencing.
    private long Seconds => (long)(5 * view().DetectionTime.TotalSeconds) + 120;

    private static string WithoutNft =>
        $"It needs the nft command. To install it, {Distribution.Host.Install(Distribution.Host.Packages.Nftables)}.";

    public static Task<TestOutcome> RestartDaemon() => RunLater("systemctl --no-block restart ha.service");

    /// <summary>Kills the processes of each of the primitives.</summary>
    public TestOutcome Kill(IReadOnlyList<string> primitives)
    {
        var killed = (view().Cib.Status.Find(view().Self)?.History ?? [])
            .Where(history => primitives.Contains(InstanceId.ResourceOf(history.ResourceId))).Where(kill).ToList();
        return killed is [] ? new(Skipped: "It has no processes that the cluster knows.") : new();
    }

    public Task<TestOutcome> HangDaemon() =>
        RunLater($"kill -STOP {Environment.ProcessId}; sleep {Seconds}; kill -CONT {Environment.ProcessId}");

    /// <summary>Drops the packets between the nodes' cluster addresses. The elements expire in the kernel.</summary>
    public Task<TestOutcome> CutLink()
    {
        var addresses = ringAddresses();
        var peers = addresses.Except(LocalAddresses.All()).ToList();
        if (peers is [] || CommandFiles.InSearchPath("nft") is not { } nft)
        {
            return Task.FromResult(new TestOutcome(
                Skipped: peers is [] ? "It needs cluster addresses that are given as IP addresses." : WithoutNft));
        }

        var rules = string.Concat(peers.GroupBy(address => address.AddressFamily).Select(family =>
        {
            var (name, type) = family.Key == AddressFamily.InterNetwork ? ("ip", "ipv4_addr") : ("ip6", "ipv6_addr");
            var own = string.Join(", ", addresses.Except(peers).Where(one => one.AddressFamily == family.Key).Select(Plain));
            var elements = string.Join(", ", family.Select(peer => $"{Plain(peer)} timeout {Seconds}s"));
            return $"set peers_{name} {{ type {type}; flags timeout; elements = {{ {elements} }}; }}\n"
                + $"chain in_{name} {{ type filter hook input priority -300; {name} saddr @peers_{name} {name} daddr {{ {own} }} drop; }}\n"
                + $"chain out_{name} {{ type filter hook postrouting priority 300; {name} daddr @peers_{name} {name} saddr {{ {own} }} drop; }}\n";
        }));
        return RunLater($"{nft} 'table {Table} {{\n{rules}}}' && sleep {Seconds}; {nft} delete table {Table}");

        static string Plain(IPAddress address) => new IPAddress(address.GetAddressBytes()).ToString();
    }

    /// <summary>Makes this host look as if it had been reset. All its packets are dropped until the elements expire in
    /// the kernel, and the next daemon waits for its peer as after a boot.</summary>
    public Task<TestOutcome> Isolate()
    {
        if (CommandFiles.InSearchPath("nft") is not { } nft)
        {
            return Task.FromResult(new TestOutcome(Skipped: WithoutNft));
        }

        var seconds = (long)TestSteps.IsolationOf(view()).TotalSeconds;
        var cards = string.Join(", ", NetworkInterface.GetAllNetworkInterfaces()
            .Where(nic => nic.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(nic => $"{nic.GetIPProperties().GetIPv4Properties().Index} timeout {seconds}s"));
        var rules = $"set cut {{ type iface_index; flags timeout; elements = {{ {cards} }}; }}\n"
            + "chain inward { type filter hook input priority -300; iif @cut drop; }\n"
            + "chain outward { type filter hook output priority 300; oif @cut drop; }\n";
        mark.Close();
        return RunLater(
            $"{nft} 'table {Table} {{\n{rules}}}\ntable {ArpTable} {{\n{rules}}}' && kill -KILL {Environment.ProcessId} && sleep {seconds}; {nft} 'delete table {Table}; delete table {ArpTable}'");
    }

    private static async Task<TestOutcome> RunLater(string script)
    {
        if (!OwnService.IsThisProcess)
        {
            return new(Skipped: "The daemon does not run as ha.service.");
        }

        var end = await ChildProcess.Run(
            Runner, [Runner, "--quiet", "--collect", "--description=ha test cluster", "/bin/sh", "-c", $"sleep 2; {script}"],
            new Dictionary<string, string>(StringComparer.Ordinal), "", s_limit, CancellationToken.None);
        return end is { ExitCode: 0, SpawnError: 0, TimedOut: false }
            ? new() : new($"systemd-run could not start the fault: {SafeText.Of(end.Errors.Trim())}");
    }
}
