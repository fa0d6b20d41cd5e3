using System.Diagnostics;
using Ha.Tests.Resources;
using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>Runs <c>ha vrrp run</c> in a network namespace, and checks the kernel's addresses and the notify
/// calls.</summary>
public sealed class RunningRouterTests
{
    private const string Imported = """
        global_defs {
          script_user root
          vrrp_version 3
        }
        vrrp_sync_group alone {
          group {
            four
          }
        }
        vrrp_instance four {
          interface v0
          virtual_router_id 4
          use_vmac
          virtual_ipaddress {
            10.77.0.1/24 brd 10.77.0.127
          }
          virtual_routes {
            10.78.0.0/16 dev v0
          }
          notify_master "/NOTIFY active"
          notify_backup "/NOTIFY backup"
          notify_stop "/NOTIFY stopped"
        }
        vrrp_instance six {
          interface v0
          virtual_router_id 6
          virtual_ipaddress {
            fe80::6/64
            2001:db8:66::6/64
            2001:db8:66::7
          }
        }
        """;

    private const string Handwritten = """
        vrrp.script-user = root
        vrrp.routers.web {
          vrid = 51, interface = v0, members.a { }
          addresses = ["10.66.0.100/24", "10.66.0.101/24"]
          notify-active = ["/NOTIFY", active], notify-backup = ["/NOTIFY", backup], notify-stopped = ["/NOTIFY", stopped]
        }
        """;

    [Theory, Requires(Need.Namespaces)]
    [InlineData(nameof(Inside_an_imported_router_behaves_as_under_keepalived))]
    [InlineData(nameof(Inside_SIGHUP_reloads_the_file_and_moves_nothing))]
    [InlineData(nameof(Inside_a_sync_group_stays_active_through_a_reload_and_another_interface_being_recreated))]
    [InlineData(nameof(Inside_deleted_devices_affect_only_their_own_addresses))]
    public Task The_service_runs(string test) => OwnNamespace.Run($"{typeof(RunningRouterTests).FullName}.{test}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_an_imported_router_behaves_as_under_keepalived()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        var result = KeepalivedImport.Of(Imported, "a");
        Assert.Empty(result.Problems);
        using var service = new Service(result.Text);
        await Shows("route", "10.77.0.0/24 dev vr4.4.");
        await Shows("route", "10.78.0.0/16 dev v0 proto 112 \n");
        await Shows("addr", "10.77.0.1/24 brd 10.77.0.127 ");
        await Shows("addr show deprecated", "2001:db8:66::7/128");
        await Shows("addr show dynamic -deprecated", "2001:db8:66::6/64");
        await Shows("addr show dynamic -deprecated", "fe80::6/64");
        Assert.Equal(["backup", "active", "stopped"], await service.Stop());
        Assert.DoesNotContain("::6/64", await Ip("addr"), StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_SIGHUP_reloads_the_file_and_moves_nothing()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        using var service = new Service(Handwritten);
        await Shows("addr", "10.66.0.101/24");
        using var monitor = new Output("/usr/bin/ip", "-o", "monitor", "address");

        // A renewal of the address shows that the monitor is listening.
        await monitor.Shows("10.66.0.100/24");
        await service.Reload("vrrp {");
        await service.Log.Shows("was not reloaded");
        await service.Reload(Handwritten.Replace("interface = v0", "interface = typo0", StringComparison.Ordinal));
        await service.Log.Shows("because the new one would stop router");
        await service.Reload(Handwritten.Replace("101/24", "101/24 dev gone0", StringComparison.Ordinal));
        await service.Log.Shows("interface gone0 does not exist");
        await service.Reload(Handwritten.Replace("10.66.0.101", "10.66.0.102", StringComparison.Ordinal));
        await monitor.Shows("10.66.0.102/24");
        var deleted = monitor.Text.Split('\n').Where(line => line.StartsWith("Deleted", StringComparison.Ordinal));
        Assert.Contains("10.66.0.101/24", Assert.Single(deleted), StringComparison.Ordinal);

        // The reload causes no call. By default, a stop passes through the backup role.
        Assert.Equal(["backup", "active", "backup", "stopped"], await service.Stop());
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_a_sync_group_stays_active_through_a_reload_and_another_interface_being_recreated()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        static async Task CreateInterface()
        {
            await Ip("link add late0 up type veth peer name late1");
            await Ip("link set late1 up");
            await Ip("addr add 10.67.0.1/24 dev late0");
        }

        const string Config = Handwritten + """

            vrrp.routers.mail { vrid = 52, interface = v0, members.a { }, addresses = ["10.66.0.110/24"] }
            vrrp.routers.late { vrid = 53, interface = late0, members.a { }, addresses = ["10.67.0.100/24"] }
            vrrp.sync-groups.both.routers = [mail, web]
            """;
        await CreateInterface();
        using var service = new Service(Config);
        await Shows("addr", "10.66.0.101/24");
        await Shows("addr", "10.67.0.100/24");
        await service.Reload(Config.Replace("10.66.0.101", "10.66.0.102", StringComparison.Ordinal));
        await Shows("addr", "10.66.0.102/24");

        await Ip("link del late0");
        await CreateInterface();
        await Shows("addr", "10.67.0.100/24");
        Assert.Equal(["backup", "active", "backup", "stopped"], await service.Stop());
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_deleted_devices_affect_only_their_own_addresses()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        static async Task Create(string name)
        {
            await Ip($"link add {name}0 up type veth peer name {name}1");
            await Ip($"link set {name}1 up");
        }

        var config = Handwritten + """

            vrrp.routers.web.more-addresses = ["10.68.0.100/24 dev gone0", "10.69.0.100/24 dev back0"]
            vrrp.routers.late { vrid = 53, interface = late0, members.a { }, addresses = ["10.67.0.100/24"] }
            vrrp.routers.mac { vrid = 54, interface = v0, members.a { }, addresses = ["10.66.0.120/24"], virtual-mac = true }
            """;
        await Task.WhenAll(Create("gone"), Create("back"), Create("late"));
        await Ip("addr add 10.67.0.1/24 dev late0");
        using var service = new Service(config);
        await Shows("addr", "10.69.0.100/24");
        await Shows("addr", "10.66.0.120/");

        await Ip("link del gone0");
        await Ip("link del late0");
        await Ip("link del back0");
        await Create("back");
        await Shows("addr", "10.69.0.100/24");

        await service.Reload(config.Replace("10.66.0.101", "10.66.0.102", StringComparison.Ordinal));
        await Shows("addr", "10.66.0.102/24");

        await Ip($"link del vr4.54.{(await Ip("-o link show v0")).Split(':')[0]}");
        await Shows("addr", "10.66.0.120/");

        await Create("gone");
        await Shows("addr", "10.68.0.100/24");
        Assert.Equal(["backup", "active", "backup", "stopped"], await service.Stop());
    }

    private static Task<string> Ip(string words) => OwnNamespace.Say("/usr/bin/ip", words.Split(' '));

    private static Task Shows(string words, string expected) => Eventually.TrueAsync(
        async () => (await Ip(words)).Contains(expected, StringComparison.Ordinal), $"'{expected}' in ip {words}");

    // A running program and what it has printed so far.
    private sealed class Output : IDisposable
    {
        private readonly System.Collections.Concurrent.ConcurrentQueue<string?> _lines = new();

        public Output(string program, params string[] words)
        {
            // Under nohup, the program would inherit SIGHUP as ignored.
            Process = Process.Start(new ProcessStartInfo("/usr/bin/env", ["--default-signal=HUP", program, .. words])
            {
                RedirectStandardOutput = true, RedirectStandardError = true,
            })!;
            Process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
            Process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
            Process.BeginOutputReadLine();
            Process.BeginErrorReadLine();
        }

        public Process Process { get; }

        public string Text => string.Join('\n', _lines);

        public Task Shows(string expected) => Eventually.TrueAsync(
            () => Task.FromResult(Text.Contains(expected, StringComparison.Ordinal)), expected, () => Text);

        public void Dispose()
        {
            Process.Kill(entireProcessTree: true);
            Process.Dispose();
        }
    }

    // In a configuration, /NOTIFY stands for a script that records its first argument.
    private sealed class Service : IDisposable
    {
        private readonly AgentFolder _folder = new();

        public Service(string config)
        {
            _folder.Write("notify", $"#!/bin/sh\necho \"$1\" >> {_folder.File("calls")}\n");
            Log = new Output(
                Path.Combine(AppContext.BaseDirectory, "ha"), "vrrp", "run", Write(config), "--name", "a", "--control", _folder.File("sock"));
        }

        public Output Log { get; }

        public Task Reload(string config)
        {
            Write(config);
            return Signal("HUP");
        }

        // Returns all notify calls since the start.
        public async Task<string[]> Stop()
        {
            await Signal("TERM");
            await Log.Process.WaitForExitAsync().WaitAsync(Eventually.Limit);
            Assert.True(Log.Process.ExitCode == 0, Log.Text);
            return await File.ReadAllLinesAsync(_folder.File("calls"));
        }

        public void Dispose()
        {
            Log.Dispose();
            _folder.Dispose();
        }

        private string Write(string config) =>
            _folder.Write("vrrp.conf", config.Replace("/NOTIFY", _folder.File("notify"), StringComparison.Ordinal));

        private Task<string> Signal(string name) => OwnNamespace.Say("/bin/sh", "-c", $"kill -{name} {Log.Process.Id}");
    }
}
