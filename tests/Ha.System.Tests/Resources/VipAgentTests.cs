using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Tests.Resources;

/// <summary>The built-in address, against the kernel, in a network of its own.</summary>
public sealed class VipAgentTests
{
    private const string Old = "10.66.0.9";
    private const string New = "2001:db8:66::9";

    [Fact, Requires(Need.Namespaces)]
    public Task An_address_comes_is_announced_is_leased_and_goes() =>
        OwnNamespace.Run($"{typeof(VipAgentTests).FullName}.{nameof(Inside_an_address_comes_and_goes)}");

    [Fact, Requires(Need.Namespaces)]
    public Task An_address_that_somebody_takes_away_is_noticed_and_one_that_is_stopped_is_not() =>
        OwnNamespace.Run($"{typeof(VipAgentTests).FullName}.{nameof(Inside_an_address_is_missed)}");

    [Fact, Requires(Need.Namespaces)]
    public Task An_address_starts_again_while_the_host_lacks_its_own() =>
        OwnNamespace.Run($"{typeof(VipAgentTests).FullName}.{nameof(Inside_the_hosts_address_is_removed)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_the_hosts_address_is_removed()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var agent = new VipAgent();
        Assert.Equal(5, await Code(agent, "start", "ip=10.66.0.255"));
        Assert.Equal(0, await Code(agent, "stop", "ip=10.66.0.255"));
        Assert.Equal(0, await Code(agent, "start", $"ip={Old}"));
        await OwnNamespace.Say("/usr/bin/ip", "-4", "addr", "flush", "dev", "v0");
        Assert.Equal(0, await Code(agent, "stop", $"ip={Old}"));
        Assert.Equal(0, await Code(agent, "start", $"ip={Old}"));
        Assert.Equal(0, await Code(agent, "monitor", $"ip={Old}"));
        Assert.Equal(0, await Code(agent, "stop", $"ip={Old}"));
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_an_address_is_missed()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        var patience = TimeSpan.FromSeconds(20);
        using var happened = new BlockingCollection<string>();
        using var watch = new AddressWatch(happened.Add);
        using var agent = new VipAgent();
        await Start(Old);
        await OwnNamespace.Say("/usr/bin/ip", "addr", "del", $"{Old}/24", "dev", "v0");
        Assert.True(happened.TryTake(out var resource, patience));
        Assert.Equal($"vip-ip={Old}", resource);

        await Start(Old);
        await OwnNamespace.Say("/usr/bin/ip", "link", "set", "v1", "down");
        Assert.True(happened.TryTake(out _, patience));

        await OwnNamespace.Say("/usr/bin/ip", "link", "set", "v1", "up");
        await Start(Old);
        await Start(New);
        watch.AfterOperation(Request("stop", $"ip={Old}"), new AgentResult(OperationStatus.Done, 0, "", default));
        await OwnNamespace.Say("/usr/bin/ip", "addr", "del", $"{Old}/24", "dev", "v0");
        await OwnNamespace.Say("/usr/bin/ip", "addr", "del", $"{New}/64", "dev", "v0");
        Assert.True(happened.TryTake(out resource, patience));
        Assert.Equal($"vip-ip={New}", resource);

        async Task Start(string ip) =>
            watch.AfterOperation(Request("start", $"ip={ip}"), await agent.Run(Request("start", $"ip={ip}"), default));
    }

    [Theory]
    [InlineData("ip=nonsense", "start", 6)]
    [InlineData("", "start", 6)]
    [InlineData("ip=192.0.2.200 cidr_netmask=33", "start", 6)]
    [InlineData("ip=192.0.2.200 cidr_netmask=x", "start", 6)]
    [InlineData("ip=192.0.2.200 nic=none0", "start", 5)]
    [InlineData("ip=192.0.2.200", "monitor", 7)]
    [InlineData("ip=192.0.2.200", "stop", 0)]
    [InlineData("ip=192.0.2.200", "validate-all", 0)]
    [InlineData("ip=192.0.2.200", "promote", 3)]
    public async Task What_cannot_be_is_refused_with_the_code_that_it_means(string parameters, string action, int code)
    {
        using var agent = new VipAgent();
        Assert.Equal(code, (await Run(agent, action, parameters)).ExitCode);
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_an_address_comes_and_goes()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var agent = new VipAgent();
        using var wire = new Socket(AddressFamily.Packet, SocketType.Raw, ProtocolType.Unspecified);
        wire.Bind(new WirePoint(NetworkInterface.GetAllNetworkInterfaces().Single(card => card.Name == "v1")));
        foreach (var ip in (string[])[Old, New])
        {
            Assert.Equal(7, (await Run(agent, "monitor", $"ip={ip}")).ExitCode);
            Assert.Equal(0, (await Run(agent, "start", $"ip={ip}")).ExitCode);
            Assert.Equal(0, (await Run(agent, "monitor", $"ip={ip}")).ExitCode);
            Assert.Equal(IPAddress.Parse(ip), await Announced(wire, ip));
            var shown = await OwnNamespace.Say("/usr/bin/ip", "-o", "addr", "show", "dev", "v0", "to", ip);
            Assert.Matches(@"valid_lft 1[12]\dsec", shown);
            Assert.Contains(ip == Old ? "/24" : "/64", shown, StringComparison.Ordinal);
            Assert.Equal(0, (await Run(agent, "start", $"ip={ip}")).ExitCode);
        }

        Assert.Equal(0, (await Run(agent, "stop", $"ip={Old}")).ExitCode);
        Assert.Equal(7, (await Run(agent, "monitor", $"ip={Old}")).ExitCode);
        Assert.Equal(0, (await Run(agent, "stop", $"ip={Old}")).ExitCode);
        Assert.Equal("", await OwnNamespace.Say("/usr/bin/ip", "-o", "addr", "show", "to", Old));
        Assert.Equal(0, (await Run(agent, "monitor", $"ip={New}")).ExitCode);

        // A card without a network is no place for an address; one that is named is, with its own length.
        Assert.Equal(5, (await Run(agent, "start", "ip=192.0.2.1")).ExitCode);
        Assert.Equal(0, (await Run(agent, "start", "ip=192.0.2.1 nic=v0 cidr_netmask=28")).ExitCode);
        Assert.Contains("/28", await OwnNamespace.Say("/usr/bin/ip", "-o", "addr", "show", "to", "192.0.2.1"), StringComparison.Ordinal);
        await OwnNamespace.Say("/usr/bin/ip", "link", "set", "v0", "down");
        using var unplugged = new VipAgent { IsUnplugged = () => true };
        await Run(unplugged, "monitor", "ip=192.0.2.1");
        await Eventually.TrueAsync(async () => (await Run(agent, "monitor", "ip=192.0.2.1")).ExitCode == 1);

        // An unplugged node is fenced or returns, so its failure would only cause a restart.
        Assert.Equal(0, (await Run(unplugged, "monitor", "ip=192.0.2.1")).ExitCode);
    }

    [Fact]
    public async Task A_link_may_be_down_briefly()
    {
        var (time, due) = (new Microsoft.Extensions.Time.Testing.FakeTimeProvider(), new TaskCompletionSource());
        var grace = new CarrierGrace(time);
        bool HasFailed(bool isDown) => grace.HasFailed("vip", isDown, _ => due.TrySetResult());
        Assert.False(HasFailed(isDown: true));
        time.Advance(CarrierGrace.Limit * 2);
        await due.Task.WaitAsync(Eventually.Limit);
        Assert.True(HasFailed(isDown: true));
        Assert.False(HasFailed(isDown: false));
        Assert.False(HasFailed(isDown: true));
    }

    [Fact]
    public async Task Failures_are_cleared_when_the_link_has_been_up_for_a_while()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var (start, cleared) = (time.GetTimestamp(), TimeSpan.Zero);
        var watching = new CarrierGrace(time).WatchForReturn(
            "vip", () => time.GetElapsedTime(start).TotalSeconds <= 10,
            _ => Task.FromResult((cleared = time.GetElapsedTime(start)) > TimeSpan.Zero));
        await Eventually.TrueAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(watching.IsCompleted);
        });
        Assert.True(cleared.TotalSeconds > 10);
    }

    [Fact, Requires(Need.Namespaces)]
    public Task The_hosts_own_network_and_addresses_stay_whatever_becomes_of_a_virtual_one() => OwnNamespace.Run(
        $"{typeof(VipAgentTests).FullName}.{nameof(Inside_the_hosts_own_network_and_addresses_stay)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_the_hosts_own_network_and_addresses_stay()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var agent = new VipAgent(static () => [IPAddress.Parse("10.66.0.3"), IPAddress.Parse("10.66.0.4")]);
        const string Six = "2001:db8:66::100";
        Task<string> Network() => Ip("-6 route show 2001:db8:66::/64");

        // One that stands there for good, as keepalived and IPaddr2 leave it, becomes ours, and goes.
        await Ip($"addr add {Six}/64 dev v0 nodad");
        Assert.Equal((0, 0), (await Code(agent, "monitor", $"ip={Six}"), await Code(agent, "start", $"ip={Six}")));
        Assert.Matches("valid_lft 1[12].sec preferred_lft 0sec", await Ip($"addr show to {Six}"));
        Assert.DoesNotContain("expires", await Network(), StringComparison.Ordinal);

        // The host's own connections do not come from it.
        Assert.Contains("src 2001:db8:66::2 ", await Ip("-6 route get 2001:db8:66::77"), StringComparison.Ordinal);
        Assert.Equal(0, await Code(agent, "stop", $"ip={Six}"));
        Assert.Equal("", await Ip($"addr show to {Six}"));
        Assert.Contains("dev v0", await Network(), StringComparison.Ordinal);
        Assert.DoesNotContain("expires", await Network(), StringComparison.Ordinal);

        // Another node's: that one is not here, and must not come here.
        var other = await Run(agent, "start", "ip=10.66.0.4");
        Assert.Equal(6, other.ExitCode);
        Assert.Contains("the address that a node uses for cluster communication", other.ExitReason, StringComparison.Ordinal);
        Assert.Equal("", await Ip("addr show to 10.66.0.4"));

        // The host's own: its only one on an interface, or one that the cluster speaks from.
        await Ip("addr add 10.66.0.3/24 dev v0");
        foreach (var own in (string[])["10.66.0.2", "10.66.0.3", "2001:db8:66::2"])
        {
            var parameters = own == "10.66.0.3" ? $"ip={own} cidr_netmask=32 nic=v0" : $"ip={own}";
            var start = await Run(agent, "start", parameters);
            Assert.Equal(6, start.ExitCode);
            Assert.Contains("own address on v0", start.ExitReason, StringComparison.Ordinal);
            Assert.Equal((6, 0), (await Code(agent, "monitor", parameters), await Code(agent, "stop", parameters)));
            Assert.Contains("valid_lft forever", await Ip($"addr show to {own}"), StringComparison.Ordinal);
        }
    }

    [Fact, Requires(Need.Namespaces)]
    public Task A_stop_ends_every_form_of_its_address_and_no_other() => OwnNamespace.Run(
        $"{typeof(VipAgentTests).FullName}.{nameof(Inside_a_stop_ends_every_form_of_its_address_and_no_other)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_a_stop_ends_every_form_of_its_address_and_no_other()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var agent = new VipAgent();

        // Two prefix lengths are two addresses to the kernel.
        await Ip("addr add 10.66.0.9/32 dev v0");
        await Ip("addr add 10.66.0.9/24 dev v0");
        Assert.Equal((0, 0), (await Code(agent, "monitor", "ip=10.66.0.9"), await Code(agent, "stop", "ip=10.66.0.9")));
        Assert.Equal("", await Ip("addr show to 10.66.0.9"));

        // A link-local one is found again; its namesake on another interface is somebody else's.
        await Ip("addr add fe80::100/64 dev v1 nodad");
        Assert.Equal(6, await Code(agent, "start", "ip=fe80::100"));
        Assert.Equal(7, await Code(agent, "monitor", "ip=fe80::100 nic=v0"));
        Assert.Equal(0, await Code(agent, "start", "ip=fe80::100 nic=v0"));
        Assert.Equal(0, await Code(agent, "monitor", "ip=fe80::100 nic=v0"));
        Assert.Equal(0, await Code(agent, "stop", "ip=fe80::100 nic=v0"));
        Assert.Equal("", await Ip("addr show dev v0 to fe80::100"));
        Assert.NotEqual("", await Ip("addr show dev v1 to fe80::100"));

        // In a network where the interface has no address of its own the second hangs on the first.
        const string First = "ip=192.0.2.1 nic=v0 cidr_netmask=24";
        const string Second = "ip=192.0.2.2 nic=v0 cidr_netmask=24";
        Assert.Equal((0, 0), (await Code(agent, "start", First), await Code(agent, "start", Second)));
        Assert.Equal((0, 0), (await Code(agent, "stop", First), await Code(agent, "monitor", Second)));
        const string FirstSix = "ip=2001:db8:77::1 nic=v0 cidr_netmask=64";
        const string SecondSix = "ip=2001:db8:77::2 nic=v0 cidr_netmask=64";
        Assert.Equal((0, 0), (await Code(agent, "start", FirstSix), await Code(agent, "start", SecondSix)));
        Assert.Equal((0, 0), (await Code(agent, "stop", FirstSix), await Code(agent, "monitor", SecondSix)));
        Assert.Contains("dev v0", await Ip("-6 route show 2001:db8:77::/64"), StringComparison.Ordinal);

        // On another interface than the one that is named it is a failure, not a success; and a stop finds it.
        var wrong = await Run(agent, "monitor", "ip=192.0.2.2 nic=v1");
        Assert.Equal((1, "the virtual IP is on interface v0, but parameter nic is v1"), (wrong.ExitCode, wrong.ExitReason));
        Assert.Equal(0, await Code(agent, "stop", "ip=192.0.2.2 nic=v1"));
        Assert.Equal("", await Ip("addr show to 192.0.2.2"));
    }

    [Fact, Requires(Need.Namespaces)]
    public Task A_stop_removes_an_address_whatever_is_wrong_with_its_parameters() =>
        OwnNamespace.Run($"{typeof(VipAgentTests).FullName}.{nameof(Inside_parameters_are_wrong)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_parameters_are_wrong()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var agent = new VipAgent();
        foreach (var stored in (string[])["ip=10.66.0.070", "ip=10.66.56", "ip=10.66.0.56 lease=1s announce=x"])
        {
            await Ip("addr add 10.66.0.56/24 dev v0 valid_lft 100 preferred_lft 100");
            Assert.Equal((0, 0), (await Code(agent, "monitor", stored), await Code(agent, "stop", stored)));
            Assert.Equal("", await Ip("addr show to 10.66.0.56"));
        }

        const string Typo = "ip=10.66.0.500";
        Assert.Equal(
            (7, 6, 0), (await Code(agent, "monitor", Typo), await Code(agent, "start", Typo), await Code(agent, "stop", Typo)));

        // The secret may have had a valid value at the start.
        Assert.Equal(6, await Code(agent, "stop", "ip=secret://gone"));

        Assert.Equal(0, await Code(agent, "start", "ip=10.66.0.9/28"));
        Assert.Contains("10.66.0.9/28", await Ip("addr show to 10.66.0.9"), StringComparison.Ordinal);
        Assert.Equal(0, await Code(agent, "stop", "ip=10.66.0.9/28"));
        Assert.Equal("", await Ip("addr show to 10.66.0.9"));
    }

    private static Task<string> Ip(string words) => OwnNamespace.Say("/usr/bin/ip", ["-o", .. words.Split(' ')]);

    private static async Task<int> Code(VipAgent agent, string action, string parameters) =>
        (await Run(agent, action, parameters)).ExitCode;

    // The first announcement of this address that comes out at the other end of the cable.
    private static async Task<IPAddress> Announced(Socket wire, string ip)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var frame = new byte[2048];
        while (true)
        {
            var count = await wire.ReceiveAsync(frame, limit.Token);
            if (AnnouncementCodec.TryDecode(frame.AsSpan(0, count), out var announcement, out _)
                && announcement.Address.Equals(IPAddress.Parse(ip)))
            {
                return announcement.Address;
            }
        }
    }

    private static Task<AgentResult> Run(VipAgent agent, string action, string parameters) =>
        agent.Run(Request(action, parameters), CancellationToken.None);

    private static AgentRequest Request(string action, string parameters) => new()
    {
        Agent = new AgentName("ha", null, "vip"),
        ResourceId = "vip-" + parameters,
        Action = action,
        Timeout = TimeSpan.FromSeconds(10),
        Parameters = ValueMap<string>.Of(parameters.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', 2)).Select(pair => new KeyValuePair<string, string>(pair[0], pair[1]))),
        Node = "n1",
    };

    /// <summary>sockaddr_ll for all that comes on one card.</summary>
    private sealed class WirePoint(NetworkInterface card) : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override SocketAddress Serialize()
        {
            var address = new SocketAddress(AddressFamily.Packet, 20);
            BinaryPrimitives.WriteUInt16BigEndian(address.Buffer.Span[2..], 3);
            BinaryPrimitives.WriteInt32LittleEndian(address.Buffer.Span[4..], Netlink.IndexOf(card.Name));
            return address;
        }
    }
}
