using System.Globalization;
using System.Text;
using Ha.Resources.Linux.Processes;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>A router that forwards and nothing else drops packets to its addresses, all but neighbour discovery.
/// Source: RFC 9568, section 6.1 (Accept_Mode). The rules are in nftables from the start to the end: where the
/// addresses are not, they match nothing.</summary>
/// <param name="plan">The routers.</param>
internal sealed class AcceptFilter(VrrpPlan plan)
{
    private static readonly string[] s_places = ["/usr/sbin/nft", "/sbin/nft", "/usr/bin/nft"];
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>The rules of a router: they replace those of an earlier run.</summary>
    public static string RulesOf(VirtualRouterSettings settings)
    {
        var table = TableOf(settings);
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"add table inet {table}\ndelete table inet {table}\n");
        text.Append(CultureInfo.InvariantCulture, $"table inet {table} {{\n  chain input {{\n");
        text.Append("    type filter hook input priority -300; policy accept;\n");
        text.Append("    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept\n");
        foreach (var address in settings.Addresses.Select(one => one.Address))
        {
            text.Append(
                CultureInfo.InvariantCulture, $"    {(address.IsIpv6 ? "ip6" : "ip")} daddr {address} drop\n");
        }

        return text.Append("  }\n}\n").ToString();
    }

    /// <summary>Sets the rules.</summary>
    /// <exception cref="LinkException">nft is not there, or refuses.</exception>
    public void Set() => Tell(string.Concat(Strict().Select(RulesOf)));

    /// <summary>Takes them away; what is not there any more is no error.</summary>
    public void Clear()
    {
        foreach (var settings in Strict())
        {
            var table = TableOf(settings);
            Tell($"add table inet {table}\ndelete table inet {table}\n");
        }
    }

    private static string TableOf(VirtualRouterSettings settings) => string.Create(
        CultureInfo.InvariantCulture,
        $"ha_vrrp{(settings.IsIpv6 ? 6 : 4)}_{settings.Vrid}_{string.Concat(settings.Interface.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'))}");

    private static void Tell(string rules)
    {
        if (rules.Length == 0)
        {
            return;
        }

        var program = s_places.FirstOrDefault(File.Exists)
            ?? throw new LinkException("accept = false needs the program nft; install nftables");
        var end = ChildProcess.Run(
            program, [program, "-f", "-"], new Dictionary<string, string>(), rules, s_timeout, CancellationToken.None)
            .GetAwaiter().GetResult();
        if (end.ExitCode != 0)
        {
            throw new LinkException($"nft does not take the rules of accept = false: {end.Errors.Trim()}");
        }
    }

    private IEnumerable<VirtualRouterSettings> Strict() =>
        plan.Routers.Select(router => router.Settings).Where(settings => !settings.Accepts && !settings.IsOwner);
}
