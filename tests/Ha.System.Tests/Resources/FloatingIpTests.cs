using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Secrets;
using Ha.Tests.Database;
using Ha.Tests.Node;
using Ha.Tests.Tidy;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Resources;

/// <summary>A provider's floating IP, with the kernel and the shipped programs. These run only in a network namespace
/// that has no way out, so that they cannot reach a real provider.</summary>
public sealed class FloatingIpTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly AgentFolder _folder = new();
    private readonly SecretStore _secrets;
    private readonly ProviderCommand _command;

    public FloatingIpTests()
    {
        _secrets = new SecretStore(_folder.File("secrets"), null);
        _secrets.Save("token", MockProvider.GoodToken);
        _command = new ProviderCommand(_secrets, new AgentEnvironment(_folder.File("agents.env")));
    }

    public void Dispose() => _folder.Dispose();

    [Theory, Requires(Need.Namespaces, Need.Python)]
    [InlineData(nameof(Inside_the_programs_follow_the_APIs))]
    [InlineData(nameof(Inside_an_address_is_started_repaired_and_stopped))]
    public Task The_shipped_programs_work_with_mocks_of_both_providers(string test) =>
        OwnNamespace.Run($"{typeof(FloatingIpTests).FullName}.{test}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_the_programs_follow_the_APIs()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        foreach (var name in ProviderSettings.Shipped)
        {
            using var mock = new MockProvider(name);
            var program = Install(name, mock);
            await Expect("Elsewhere (server 22|Droplet web-2)$", program, "status");
            await Expect("Here", program, "status", "n1=web-2");
            await Expect("Here", program, "status", "n1=22");
            await Expect("Refused .* no servers named web-3", program, "status", "n1=web-3");
            await Expect("Refused .* does not know", program, "status", "n1=33");
            await Expect("Refused .*parameters? ip", program, "status", address: "203.0.113.8");
            await Expect(name == "hetzner" ? "Elsewhere" : "Refused .*only IPv4", program, "status", address: MockProvider.Address6);
            await ExpectAssignments(program, mock);
            await ExpectOutages(program, mock);
        }
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_an_address_is_started_repaired_and_stopped()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        foreach (var name in ProviderSettings.Shipped)
        {
            using var mock = new MockProvider(name);
            await RunAddress(Install(name, mock), mock);
        }
    }

    [Fact, Trait("Tier", "full/integration"), Requires(Need.Namespaces, Need.Python)]
    public Task A_cluster_moves_and_repairs_a_floating_IP_and_keeps_it_without_the_API() =>
        OwnNamespace.Run($"{typeof(FloatingIpTests).FullName}.{nameof(Inside_a_cluster_runs)}");

    // The daemons share one interface, so nothing here may cause a probe while the address runs.
    [Fact, Trait("Tier", "inner")]
    public async Task Inside_a_cluster_runs()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var mock = new MockProvider("hetzner");
        using var cluster = new DaemonCluster();
        string[] nodes = ["n1", "n2", "n3"];
        var file = _folder.Write("cluster.conf", $$"""
            cluster { name = t, properties.fencing-enabled = false }
            resources.vip { agent = "ha:vip", params { ip = {{MockProvider.Address}}, nic = v0, announce = provider } }
            resources.vip.params { provider = "{{Install("hetzner", mock)}}", token = "secret://t", provider_interval = 10s }
            resources.vip.params.servers = "n2=web-2"
            constraints.location.first { rsc = vip, node = n1, score = 50 }
            rsc-defaults.resource-stickiness = 100
            """);
        Array.ForEach(nodes, node => File.AppendAllText(cluster.Config(node), $"\nagent-environment = \"{_folder.File("agents.env")}\""));
        var status = "";
        Task Shows(string text) => Eventually.TrueAsync(
            async () => (status = $"{(await cluster.Run("n1", "status")).Reply}").Contains(text, StringComparison.Ordinal), text, () => status);
        string Journals() => string.Concat(nodes.Select(node => File.ReadAllText($"{cluster.Root}/{node}/journal")));

        await cluster.Create();
        await cluster.SetSecret("n1", MockProvider.GoodToken, "t");
        mock.Troubles.Enqueue("locked");
        await cluster.Ok("n1", $"apply {file} --remove app --yes --wait 2m");
        Assert.Equal(11, mock.Holder);
        await Shows("no servers named n3");

        await cluster.Ok("n1", "move vip --to n2 --yes --wait 2m");
        Assert.Equal(22, mock.Holder);

        Enumerable.Repeat("limited", 100).ToList().ForEach(mock.Troubles.Enqueue);
        mock.Holder = 11;
        await Shows("DOWN");
        mock.Troubles.Clear();
        Eventually.True(() => mock.Holder == 22, details: Journals);

        await cluster.SetSecret("n1", "s3cret-expired", "t");
        await Shows("cannot be asked where");
        Assert.Contains("DEGRADED", status, StringComparison.Ordinal);
        Assert.Contains(MockProvider.Address, await OwnNamespace.Say("/usr/bin/ip", "addr"), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", status + Journals(), StringComparison.Ordinal);
        Assert.DoesNotContain("Running stop of vip", File.ReadAllText($"{cluster.Root}/n2/journal"), StringComparison.Ordinal);
        await cluster.Ok("n1", "stop vip --yes --wait 2m");
    }

    [Fact]
    public async Task A_program_gets_the_token_and_the_site_variables_only_in_its_environment()
    {
        _folder.Write("agents.env", "https_proxy=http://proxy.invalid:3128\nHA_NODE=wrong\n");
        var program = _folder.Write(
            "move", "#!/bin/sh\necho \"$* $HA_RESOURCE $HA_NODE $HA_SERVER $HA_ADDRESS $HA_TIMEOUT $https_proxy $HA_TOKEN\" >&2; exit 1");
        await Expect(@"^Failed assign vip n1 web-1 203.0.113.7 120 http://proxy.invalid:3128 \*{5}$", program, "assign", "n1=web-1");
    }

    [Theory]
    [InlineData(null, "700", "Refused .* does not exist")]
    [InlineData("#!/bin/sh\necho here", "600", "Refused .* not executable")]
    [InlineData("#!/no/python3\n", "700", "Refused .* interpreter is missing")]
    [InlineData("#!/bin/sh\n", "700", "Refused .* printed neither")]
    public Task A_broken_program_is_named(string? text, string mode, string expected) => Expect(
        expected, text is null ? _folder.File("none") : _folder.Write("move", text, (UnixFileMode)Convert.ToInt32(mode, 8)), "status");

    [Fact, Requires(Need.Root)]
    public Task A_program_that_other_users_can_modify_does_not_run() => Expect(
        "Refused .* must not run as root", _folder.Write("move", "#!/bin/sh\necho here", AgentFolder.Executable | UnixFileMode.OtherWrite), "status");

    [Fact]
    public async Task A_hanging_program_is_killed()
    {
        var program = _folder.Write("move", "#!/bin/sh\nexec tail -f /dev/null");
        var answer = await _command.Run(Target(program, "", MockProvider.Address), "status", TimeSpan.Zero, default);
        Assert.Contains("timed out", answer.Text, StringComparison.Ordinal);
    }

    private async Task ExpectAssignments(string program, MockProvider mock)
    {
        foreach (var (trouble, expected) in ((string, string)[])
            [("locked", "has refused .*HTTP 42[23]"), ("limited", "rate limit"), ("errored", "could not assign")])
        {
            mock.Troubles.Enqueue(trouble);
            await Expect($"Failed .*{expected}", program, "assign");
        }

        _secrets.Save("token", MockProvider.ReadOnlyToken);
        await Expect("Refused .* rejects the token .*403", program, "assign");
        _secrets.Save("token", "s3cret-expired");
        await Expect("Refused .* rejects the token .*401", program, "status");
        _secrets.Save("token", "s3cret\nheader");
        await Expect("Refused .* invalid character", program, "status");
        _secrets.Save("token", MockProvider.GoodToken);

        mock.Holder = null;
        await Expect("Elsewhere no ", program, "status");
        await Expect("Accepted", program, "assign");
        Assert.Equal(11, mock.Holder);
        await Expect("Accepted", program, "assign");
    }

    private async Task ExpectOutages(string program, MockProvider mock)
    {
        foreach (var (code, body, expected) in ((int, string, string)[])
            [(503, "<html>", "HTTP 503"), (200, "<html>", "not as documented"), (200, "{}", "not as documented"), (302, "", "HTTP 302")])
        {
            mock.Outage = (code, body);
            await Expect($"Failed .*{expected}", program, "status");
        }

        Assert.DoesNotContain(mock.Requests, one => one.Contains("/moved", StringComparison.Ordinal));
        _folder.Write("agents.env", $"{mock.Variable}=http://api.invalid\n");
        await Expect("Refused .* unencrypted", program, "status");

        // The mock stands for a proxy that cannot connect.
        mock.Requests.Clear();
        mock.Outage = (502, "");
        _folder.Write("agents.env", $"{mock.Variable}=https://api.invalid\nhttps_proxy={mock.Origin}\n");
        await Expect("Failed .* is unreachable", program, "status");
        Assert.StartsWith("CONNECT api.invalid:443", Assert.Single(mock.Requests), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", mock.Requests.Single(), StringComparison.Ordinal);
    }

    private async Task RunAddress(string program, MockProvider mock)
    {
        var time = new FakeTimeProvider();
        var provided = new ProviderAddresses(new MemoryCluster("n1", "n2").Of("n1"), time, _command);
        using var vip = new VipAgent { Provided = provided };
        var agents = new HostAgents(vip, vip, vip, vip, new LsbAgents("/none"), _secrets, new StartRecord());
        Task<AgentResult> Run(string action, int interval = 0) =>
            agents.Run(Request(action, interval, program), default);
        static Task<string> Addresses() => OwnNamespace.Say("/usr/bin/ip", "-o", "addr", "show", "dev", "v0");
        Task Monitored(int code) => Eventually.TrueAsync(async () =>
        {
            await provided.WhenIdle("vip");
            time.Advance(TimeSpan.FromSeconds(30));
            var result = await Run("monitor", 10);
            Assert.True(result.ExitCode is OcfExit.Ok or OcfExit.Degraded, $"{result}");
            return result.ExitCode == code;
        });

        await OwnNamespace.Say("/usr/bin/ip", "route", "flush", "default");
        Assert.Equal(OcfExit.NotRunning, (await Run("monitor")).ExitCode);
        Assert.Contains("no default route", (await Run("start")).ExitReason, StringComparison.Ordinal);

        // The route ends at the namespace's unused end of the cable.
        await OwnNamespace.Say("/usr/bin/ip", "route", "add", "default", "dev", "v0");
        var started = await Run("start");
        Assert.Equal((0, "", 11), (started.ExitCode, started.ExitReason, mock.Holder));
        Assert.DoesNotContain("token", started.RestartParameters!);
        Assert.Contains($"{MockProvider.Address}/32", await Addresses(), StringComparison.Ordinal);
        Assert.Equal(0, (await Run("reload-agent")).ExitCode);

        await provided.WhenIdle("vip");
        mock.Holder = 22;
        await Monitored(OcfExit.Degraded);
        await Monitored(OcfExit.Ok);
        Assert.Equal(11, mock.Holder);

        _secrets.Delete("token");
        await Monitored(OcfExit.Degraded);
        _secrets.Save("token", MockProvider.GoodToken);
        await Monitored(OcfExit.Ok);

        mock.Outage = (503, "");
        await Monitored(OcfExit.Degraded);
        await provided.WhenIdle("vip");
        mock.Requests.Clear();
        Assert.Equal(0, (await Run("stop")).ExitCode);
        Assert.DoesNotContain(MockProvider.Address, await Addresses(), StringComparison.Ordinal);
        Assert.Empty(mock.Requests);
    }

    private static AgentRequest Request(string action, int interval, string program) => new()
    {
        Agent = VipAgent.Metadata.Agent, ResourceId = "vip", Node = "n1", Action = action, Timeout = s_patience,
        Interval = TimeSpan.FromSeconds(interval), Parameters = Parameters(program, "", MockProvider.Address),
    };

    private static ValueMap<string> Parameters(string program, string servers, string address) => ValueMap<string>.Empty
        .SetItem("ip", address).SetItem("announce", "provider").SetItem("provider", program)
        .SetItem("token", "secret://token").SetItem("servers", servers);

    private static ProviderTarget Target(string program, string servers, string address) => new(
        "vip", "n1", IPAddress.Parse(address), VipParameters.Read(Parameters(program, servers, address)).Parameters!.Provider!);

    // Copies a shipped program, because other users may be able to write to the checkout, and points it at the mock.
    private string Install(string name, MockProvider mock)
    {
        Assert.True(OwnNamespace.IsHere());
        string Copy(string file) => _folder.Write(file, File.ReadAllBytes($"{SourceTree.Root}/deploy/hooks/{file}"));
        _folder.Write("agents.env", $"{mock.Variable}={mock.Url}\n");
        Copy("floating_ip.py");
        return Copy($"floating-ip-{name}");
    }

    private async Task Expect(
        string pattern, string program, string action, string servers = "", string address = MockProvider.Address)
    {
        var answer = await _command.Run(Target(program, servers, address), action, s_patience, default);
        Assert.Matches(pattern, $"{answer.Verdict} {answer.Text}");
        Assert.DoesNotContain("s3cret", answer.Text, StringComparison.Ordinal);
    }
}
