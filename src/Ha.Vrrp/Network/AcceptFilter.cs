using System.Globalization;
using System.Text;
using Ha.Balancing;
using Ha.Resources.Linux.Processes;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>Implements Accept_Mode = false (RFC 9568, section 6.1) with nftables: drops packets addressed to the
/// virtual IPs, except neighbor discovery and the services of balancers with direct routing. The rules stay installed
/// for the life of the process, since nothing else is sent to this host while the addresses are on another.</summary>
/// <param name="config">The virtual routers.</param>
internal sealed class AcceptFilter(ResolvedVrrpConfig config)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Installs the rules.</summary>
    /// <exception cref="LinkException">nft is missing or rejects the rules.</exception>
    public void Set() => RunNft(string.Concat(NonAccepting().Select(RulesOf)));

    /// <summary>Removes the rules. Rules that are already gone are not an error.</summary>
    /// <param name="next">A configuration that takes over, whose tables are left in place; null for none.</param>
    public void Clear(ResolvedVrrpConfig? next = null)
    {
        var kept = next is null ? [] : new AcceptFilter(next).NonAccepting().Select(TableOf).ToList();
        foreach (var settings in NonAccepting().Where(one => !kept.Contains(TableOf(one))))
        {
            var table = TableOf(settings);
            RunNft($"add table inet {table}\ndelete table inet {table}\n");
        }
    }

    private static string TableOf(VirtualRouterSettings settings) => string.Create(
        CultureInfo.InvariantCulture,
        $"ha_vrrp{(settings.IsIpv6 ? 6 : 4)}_{settings.Vrid}_{string.Concat(settings.Interface.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'))}");

    private static void RunNft(string rules)
    {
        if (rules.Length == 0)
        {
            return;
        }

        var program = Nftables.Program
            ?? throw new LinkException($"The setting accept = false requires the nft command. To install it, {Nftables.HowToInstall}.");
        var end = ChildProcess.Run(
            program, [program, "-f", "-"], new Dictionary<string, string>(), rules, s_timeout, CancellationToken.None)
            .GetAwaiter().GetResult();
        if (end.ExitCode != 0)
        {
            throw new LinkException($"nft rejected the rules for accept = false: {end.Errors.Trim()}");
        }
    }

    // Returns the nftables script for a router. It replaces any table left by an earlier run.
    private string RulesOf(VirtualRouterSettings settings)
    {
        var table = TableOf(settings);
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"add table inet {table}\ndelete table inet {table}\n");
        text.Append(CultureInfo.InvariantCulture, $"table inet {table} {{\n  chain input {{\n");
        text.Append("    type filter hook input priority -300; policy accept;\n");
        text.Append("    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept\n");

        // Direct routing keeps the virtual IP as the destination, also for a server on this host.
        foreach (var balancer in config.Balancers.Where(one => one.Forward == Forwarding.Direct))
        {
            var address = $"{(balancer.IsIpv6 ? "ip6" : "ip")} daddr {balancer.Listen.Address}";
            text.Append(
                CultureInfo.InvariantCulture, $"    {address} {balancer.Protocol} dport {balancer.Listen.Port} accept\n");
            text.Append(CultureInfo.InvariantCulture, $"    {address} {Ruleset.TooBig(balancer)} accept\n");
        }

        foreach (var address in settings.Addresses.Select(one => one.Address))
        {
            text.Append(
                CultureInfo.InvariantCulture, $"    {(address.IsIpv6 ? "ip6" : "ip")} daddr {address} drop\n");
        }

        return text.Append("  }\n}\n").ToString();
    }

    private IEnumerable<VirtualRouterSettings> NonAccepting() =>
        config.Routers.Select(router => router.Settings).Where(settings => !settings.Accepts && !settings.IsOwner);
}
