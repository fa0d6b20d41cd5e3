using System.Text;
using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>Virtual routers in a cluster file: what is right is planned, and each mistake gets one error with its
/// place.</summary>
public sealed class RouterFileTests
{
    private const string Right = """
        cluster { name = x }
        nodes { a { id = 1 } }
        resources {
          r {
            agent = "ha:virtual-router"
            params { vrid = 51, interface = eth0
              addresses = "192.0.2.100/24"
              class = free
            }
          }
          db { agent = "ocf:lab:db" }
        }
        clones { c { of = r, meta { promotable = true } } }
        fencing { p { agent = fence_x, targets = [a] } }
        """;

    [Fact]
    public void What_is_right_gets_none() => Assert.Equal([], Errors(Right));

    [Theory] // what is written instead of what; the place and the words of the one error
    [InlineData("vrid = 51", "vrid = 0", "6:14", "vrid is '0'", "1 to 255")]
    [InlineData("vrid = 51,", "", "4:5", "vrid is missing", "1 to 255")]
    [InlineData("\"192.0.2.100/24\"", "\"192.0.2.100/33\"", "7:7", "invalid prefix length", "1 to 32")]
    [InlineData("\"192.0.2.100/24\"", "\"192.0.2/24 eth0\"", "7:7", "is not a valid IP address", "192.0.2.1/24")]
    [InlineData("\"192.0.2.100/24\"", "\"192.0.2.1, 192.0.2.1\"", "7:7", "twice", "remove one")]
    [InlineData("\"192.0.2.100/24\"", "\"fd00::1/64\"", "7:7", "link-local", "fe80::10/64")]
    [InlineData("class = free", "class = fencd", "8:7", "class is 'fencd'", "free, bound or fenced")]
    [InlineData("class = free", "class = bound", "8:7", "class is 'bound': this value of the agent parameter requires bound_to", "bound_to = RESOURCE")]
    [InlineData("class = free", "class = free, bound_to = db", "8:21", "cannot be used with class = free", "class = bound")]
    [InlineData("class = free", "class = bound, bound_to = dx", "8:22", "no such resource", "")]
    [InlineData("class = free", "track_resources = \"dx\"", "8:7", "no such resource", "")]
    [InlineData("class = free", "track_resources = \"db:5\"", "8:7", "optionally followed by a colon and a negative weight", "-50")]
    [InlineData("class = free", "class = fenced, foreign = true", "8:23", "only with class = free", "class = free")]
    [InlineData("class = free", "preempt = true", "8:7", "the scheduler chooses", "location constraint")]
    [InlineData("class = free", "advertise_interval = 5ms", "8:7", "advertise_interval is '5ms'", "10ms")]
    [InlineData("class = free", "advertise_interval = 15ms", "8:7", "multiples of 10ms", "")]
    [InlineData("class = free", "version = 2, advertise_interval = 500ms", "8:20", "whole seconds", "version = 3")]
    [InlineData("class = free", "password = \"secret://x\"", "8:7", "version 3 does not support passwords", "secret")]
    [InlineData("class = free", "unicast = \"192.0.2.1\"", "8:7", "at least two addresses", "all routers")]
    [InlineData("class = free", "grant_length = 0.5s", "8:7", "grant_length", "1s")]
    [InlineData("class = free", "without_quorum = stop", "8:7", "without_quorum is 'stop'", "keep or yield")]
    [InlineData("meta { promotable = true }", "meta { promotable = false }", "4:5", "promotable clone", "promotable = true")]
    [InlineData(
        "fencing { p { agent = fence_x, targets = [a] } }", "resources.r.params.class = fenced", "14:20", "requires fencing", "fence devices")]
    public void A_mistake_gets_one_error_with_its_place(
        string written, string instead, string place, string what, string hint)
    {
        Assert.Contains(written, Right, StringComparison.Ordinal);
        var error = Assert.Single(Errors(Right.Replace(written, instead, StringComparison.Ordinal)));
        Assert.StartsWith($"{place} ", error, StringComparison.Ordinal);
        Assert.Contains(what, error, StringComparison.Ordinal);
        Assert.Contains(hint, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_of_one_number_on_one_interface_get_an_error()
    {
        var text = Right + """

            resources.r2 = ${resources.r}
            clones.c2 { of = r2, meta { promotable = true } }
            """;
        Assert.Contains("both use VRID 51 on eth0", Assert.Single(Errors(text)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_hosts_plan_has_the_class_and_what_the_policy_engine_gives_comes_later()
    {
        var (router, mistakes) = VirtualRouterParameters.Read("r", ValueMap<string>.Of(
        [
            new("vrid", "51"), new("interface", "eth0"), new("addresses", "192.0.2.100/24, fe80::10/64"),
            new("class", "fenced"), new("advertise_interval", "100ms"), new("virtual_mac", "true"),
        ]));
        Assert.True(mistakes.IsEmpty);
        var (plan, wrong) = ClusterRouterResolver.Of(router!, "a", Addresses);
        Assert.Equal([], wrong);
        Assert.Equal(2, plan!.Routers.Count);
        Assert.All(plan.Routers, one => Assert.Equal(
            (VipClass.Fenced, false, 0, "r"), (one.Settings.Class, one.Settings.Preempt, one.Rank, one.Settings.SyncGroup)));
        Assert.Equal(new RouterGroup("r", 0, 2), Assert.Single(plan.Groups));
    }

    [Theory]
    [InlineData("false", true, "192.0.2.12 member")]  // our own: ranks are known
    [InlineData("true", false, "192.0.2.12 foreign")] // strangers
    public void Unicast_names_all_routers_and_ours_is_found(string foreign, bool isMember, string expected)
    {
        var (router, _) = VirtualRouterParameters.Read("r", ValueMap<string>.Of(
        [
            new("vrid", "51"), new("interface", "eth0"), new("addresses", "192.0.2.100/24"),
            new("unicast", "192.0.2.11, 192.0.2.12"), new("foreign", foreign),
        ]));
        var (plan, _) = ClusterRouterResolver.Of(router!, "a", Addresses);
        var settings = Assert.Single(plan!.Routers).Settings;
        var peer = Assert.Single(settings.Peers);
        Assert.Equal(expected, $"{peer.Address} {(peer.IsMember ? "member" : "foreign")}");
        Assert.Equal((isMember, !isMember, "192.0.2.11"), (peer.IsMember, settings.HasForeignPeers, settings.Source.ToString()));
    }

    private static IReadOnlyList<InterfaceAddress>? Addresses(string name) => name == "eth0"
        ? [Of("192.0.2.11", 24), Of("fe80::11", 64)] : null;

    private static InterfaceAddress Of(string text, int bits)
    {
        Assert.True(VrrpAddress.TryParse(text, out var address));
        return new InterfaceAddress(address, bits);
    }

    private static List<string> Errors(string text) =>
    [
        .. ClusterFileReader.Read(
            [("c.conf", Encoding.UTF8.GetBytes(text))], new NoHoconFiles(),
            new HoconEnvironment(new HashSet<string>(), _ => null), BuiltInAgents.Catalog.Validation).Diagnostics
            .Where(item => item.Severity == Severity.Error)
            .Select(item => $"{item.At.Line}:{item.At.Column} {item.Message} {item.Fix}"),
    ];
}
