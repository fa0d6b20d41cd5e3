using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ha.Resources.Agents.Vip;
using Ha.Tests.Resources;
using Ha.Vrrp.Config;
using Ha.Vrrp.Config.Routes;
using Ha.Vrrp.Keepalived;
using Ha.Vrrp.Network;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>Of many made files keepalived and our reader understand the same. HA_KEEPALIVED_FILES says how many,
/// HA_KEEPALIVED_FIRST the number of the first.</summary>
[Trait("Tier", "full/vrrp")]
public sealed class KeepalivedAgreementTests
{
    private const int Usual = 150;

    // Those of keepalived's own package.
    private const string Samples = "/usr/share/doc/keepalived/samples";

    // keepalived shows what it understood when it starts, which it does in a network without a way out.
    private const string Script = """
        mount -t tmpfs none /run
        ip link set lo up
        for i in eth0 eth1 eth2 eth3 eth0.1; do ip link add $i type bridge; ip link set $i up; done
        ip addr add 192.0.2.5/24 dev eth0; ip addr add 10.9.0.5/24 dev eth1
        cd "$0"
        for f in *.conf; do
          timeout 10 keepalived -t -f $f > $f.test 2>&1; echo $? > $f.code
          mkfifo $f.said # Of its own: the last one may still be ending, with words in its pipe.
          keepalived -n -l -d -P -p $f.p1 -r $f.p2 -f $f > $f.said 2>&1 & k=$!
          sed '/< Interfaces >/q' < $f.said > $f.dump
          kill -9 $k $(cat $f.p2 2> /dev/null) 2> /dev/null; wait $k 2> /dev/null
        done
        exit 0
        """;

    [Fact, Requires(Need.Namespaces, Need.Keepalived)]
    public async Task Made_files_mean_the_same_to_both()
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable("HA_KEEPALIVED_FILES"), out var wanted) ? wanted : Usual;
        var first = int.TryParse(Environment.GetEnvironmentVariable("HA_KEEPALIVED_FIRST"), out var from) ? from : 0;
        using var folder = new AgentFolder();
        var texts = Enumerable.Range(first, count).ToDictionary(NameOf, KeepalivedFiles.Of, StringComparer.Ordinal);
        foreach (var sample in Directory.Exists(Samples) ? Directory.GetFiles(Samples, "keepalived.conf.*") : [])
        {
            var text = await File.ReadAllTextAsync(sample);
            if (text.Contains("vrrp_instance", StringComparison.Ordinal))
            {
                texts.Add($"{Path.GetFileName(sample)}.conf", text);
            }
        }

        foreach (var (name, text) in texts)
        {
            await File.WriteAllTextAsync(folder.File(name), text);
        }

        using var process = Process.Start(new ProcessStartInfo(
            "/usr/bin/unshare", ["--net", "--mount", "--pid", "--fork", "--kill-child", "/bin/bash", "-c", Script, folder.Path])
        {
            RedirectStandardError = true,
        })!;
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        var different = new StringBuilder();
        foreach (var (name, text) in texts)
        {
            var path = folder.File(name);
            Assert.True(File.Exists($"{path}.code"), errors);
            var isFine = (await File.ReadAllTextAsync($"{path}.code")).Trim() == "0";
            var theirs = Theirs(await File.ReadAllTextAsync($"{path}.dump"));
            var ours = Ours(text, out var isRefused);

            if (theirs.Length == 0 && !char.IsDigit(name[0]))
            {
                // A sample that needs a kernel with IPVS.
                continue;
            }

            // What keepalived complains of may be refused by the import; what is carried means the same.
            if (theirs != ours && (isFine || !isRefused))
            {
                different.Append(CultureInfo.InvariantCulture, $"== {name}: keepalived -t ends with {await File.ReadAllTextAsync($"{path}.code")}")
                    .Append(await File.ReadAllTextAsync($"{path}.test"))
                    .Append(CultureInfo.InvariantCulture, $"-- keepalived\n{theirs}\n-- ours\n{ours}\n");
            }
        }

        if (Environment.GetEnvironmentVariable("HA_KEEPALIVED_REPORT") is { Length: > 0 } report)
        {
            await File.WriteAllTextAsync(report, different.ToString());
        }

        Assert.True(different.Length == 0, different.ToString());
    }

    private static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"{number:D5}.conf");

    private static string Ours(string text, out bool isRefused)
    {
        var result = KeepalivedImport.Of(text, "lb1");
        isRefused = result.Problems.Except(result.Losses).Any();
        if (isRefused)
        {
            return string.Join('\n', result.Problems);
        }

        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text));
        if (section is null)
        {
            return string.Join('\n', diagnostics);
        }

        var (plan, mistakes) = VrrpConfigResolver.Of(section, "lb1", AddressesOf);
        return plan is null
            ? string.Join('\n', mistakes)
            : string.Join('\n', section.Routers.OrderBy(router => router.Id, StringComparer.Ordinal)
                .Select(router => string.Join(' ', router.Id, $"v{router.Version}", router.Interface, router.Vrid, router.Members[0].Priority,
                router.Interval.TotalMilliseconds, $"[{router.Password}]", router.Preempt ? "preempt" : "stays",
                string.Join(',', router.Addresses.Concat(router.MoreAddresses).Select(one => Plain(one.Text))
                    .Order(StringComparer.Ordinal)),
                string.Join(',', router.TrackedChecks.Select(id => section.Checks.First(check => check.Id == id))
                    .Where(check => check.Interface.Length == 0)
                    .Select(check => $"{NameOf(check.Id)}={check.Weight}{(check.IsReversed ? "r" : "")}").Order(StringComparer.Ordinal)),
                RoutesOf(plan.Routers.Where(one => one.Source.Id == router.Id)))))
                + string.Concat(section.Checks.Where(check => text.Contains($"vrrp_script {NameOf(check.Id)}", StringComparison.Ordinal)
                        && section.Routers.Any(router => router.TrackedChecks.Contains(check.Id)))
                    .DistinctBy(check => NameOf(check.Id)).OrderBy(check => check.Id, StringComparer.Ordinal)
                    .Select(check => $"\n{NameOf(check.Id)} every {check.Interval.TotalSeconds} {check.Rise}/{check.Fall}"));
    }

    private static string RoutesOf(IEnumerable<ResolvedRouter> plans) => string.Concat(plans.SelectMany(plan =>
        plan.Settings.Routes.Select(route => $"\n  {Show(WithScope(route))}").Concat(plan.Settings.Rules.Select(rule => $"\n  {Show(rule)}"))));

    // Without a scope, ha gives an IPv4 route that has no gateway the scope link. keepalived always uses global, or 0.
    private static Route WithScope(Route route) =>
        route is { Scope: null, Kind: "unicast" } && route.Hops.All(hop => hop.Via is null)
        && route.To.Address.GetAddressBytes().Length == 4 ? route with { Scope = 253 } : route;

    private static string Show(Route route) =>
        $"{route with { Scope = route.Scope ?? 0, Hops = [], Metrics = [] }} {string.Join(' ', route.Hops)} {string.Join(' ', route.Metrics)}";

    // Numbers from 16384 down are given where the file has none; rules that are no router's get some, too.
    private static string Show(RoutingRule rule) =>
        $"{rule with { Priority = rule.Priority is > 16000 and <= 16384 ? 0 : rule.Priority, Table = rule.Table.Length > 0 ? $"{RouteTables.NumberOf(rule.Table)}" : "" }}";

    // keepalived shows a route in the words in which it reads one, with its own number among protocols.
    private static IEnumerable<string> TheirRoutes(string router) => Below(router, "Virtual Routes").Select(line =>
            Show(RouteText.Read(Regex.Replace(ToHexadecimal(line), "\\badd blackhole", "blackhole")).Route!))
        .Concat(Below(router, "Virtual Rules").Select(line => Show(RuleText.Read(ToHexadecimal(line)).Rule!)));

    private static string ToHexadecimal(string line) => Regex.Replace(
        Regex.Replace(line, " proto(col)? 18| no_track| tos 0x0", ""), " tos ([0-9]+)\\b(?!x)",
        match => $" tos 0x{int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture):x}");

    // A check with a weight of its own in one router has a name that says so.
    private static string NameOf(string check) => Regex.Replace(check, "-(reverse-)?(up|down)[0-9]+$", "");

    private static IReadOnlyList<InterfaceAddress> AddressesOf(string name) =>
    [
        .. (name == "eth0" ? (string[])["192.0.2.5", "fe80::1"] : ["10.9.0.5", "fe80::1"]).Select(text =>
            VrrpAddress.TryParse(text, out var parsed)
                ? new InterfaceAddress(parsed, text.Contains(':', StringComparison.Ordinal) ? 64 : 24)
                : throw new InvalidOperationException(text)),
    ];

    private static string Plain(string address) => address.Split(' ')[0].Split('/')[0];

    private static string Theirs(string dump)
    {
        // Two processes write: what the other one says stands in between, without a blank before it.
        var text = Regex.Replace(dump, "^.*? [0-9]{4}: ", "", RegexOptions.Multiline);
        text = Regex.Replace(text, "^[A-Z(].*\n", "", RegexOptions.Multiline);
        var routers = text.Split(" VRRP Instance = ").Skip(1).Select(part => part.Split("------<")[0]);
        return string.Join('\n', routers.Order(StringComparer.Ordinal).Select(router => string.Join(
            ' ', router.Split('\n')[0].Trim(), $"v{Value(router, "VRRP Version")}",
            Regex.Replace(Value(router, "Interface"), "^.*vmac on ([^,]+).*$", "$1"),
            Value(router, "Virtual Router ID"), Value(router, "Priority").Replace("255", "254", StringComparison.Ordinal),
            Interval(Value(router, "Advert interval")),
            $"[{Value(router, "Password")}]",
            Value(router, "Preempt").StartsWith("enabled", StringComparison.Ordinal) ? "preempt" : "stays",
            string.Join(',', Below(router, "Virtual IP").Concat(Below(router, "Virtual IP Excluded"))
                .Select(Plain).Distinct().Order(StringComparer.Ordinal)),
            string.Join(',', Below(router, "Tracked scripts").Concat(Below(router, "Tracked processes"))
                .Select(Check).Order(StringComparer.Ordinal)),
            string.Concat(TheirRoutes(router).Select(route => $"\n  {route}")))))
            + string.Concat(text.Split(" VRRP Script = ").Skip(1).Order(StringComparer.Ordinal).Select(script =>
                $"\n{script.Split('\n')[0].Trim()} every {Value(script, "Interval").Split(' ')[0]} {Value(script, "Rise")}/{Value(script, "Fall")}"));
    }

    private static string Value(string router, string name) =>
        Regex.Match(router, $"^ +{name} = (.*)$", RegexOptions.Multiline).Groups[1].Value.Trim();

    private static double Interval(string text) => Regex.Match(text, "^([0-9.]+) (milli-)?sec") is { Success: true } match
        ? double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * (match.Groups[2].Success ? 1 : 1000) : -1;

    // The lines that are further in than a title.
    private static IEnumerable<string> Below(string router, string title)
    {
        var lines = router.Split('\n');
        var at = Array.FindIndex(lines, line => Regex.IsMatch(line, $"^ +{title}( \\(.*\\))? ?:? *$"));
        return at < 0 ? [] : lines.Skip(at + 1)
            .TakeWhile(line => line.Length - line.TrimStart().Length > lines[at].Length - lines[at].TrimStart().Length)
            .Select(line => line.Trim());
    }

    private static string Check(string line) => Regex.Match(line, "^(\\S+) weight (-?[0-9]+)( reverse)?") is { Success: true } match
        ? $"{match.Groups[1].Value}={match.Groups[2].Value}{(match.Groups[3].Success ? "r" : "")}" : $"{line.Split(' ')[0]}=0";
}
