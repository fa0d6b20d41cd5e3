using System.Diagnostics;
using Ha.Resources.Agents.Systemd;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>What the unit file asks of systemd: each row is a promise that no code of ours can keep alone.</summary>
public sealed class UnitFileTests
{
    private static readonly ILookup<string, string> s_unit = File.ReadLines(Path.Combine(SourceTree.Root, "deploy/systemd/ha.service"))
        .Select(line => line.Split('=', 2)).Where(pair => pair.Length == 2 && pair[0][0] != '#')
        .SelectMany(pair => pair[1].Split(' ').Select(word => (Name: pair[0], Word: word)))
        .ToLookup(pair => pair.Name, pair => pair.Word, StringComparer.Ordinal);

    [Theory]
    // Volumes and virtual machines stay until the resources on them are stopped: nothing else starts that target.
    [InlineData("Wants", "resource-agents-deps.target")]
    [InlineData("After", "resource-agents-deps.target")]
    // The sockets of living routers, and the commands of agents that go on, outlive the program.
    [InlineData("RuntimeDirectory", "ha")]
    [InlineData("RuntimeDirectoryPreserve", "yes")]
    // What runs here outlives it, too, and it comes back.
    [InlineData("KillMode", "process")]
    [InlineData("SendSIGKILL", "no")]
    [InlineData("Restart", "always")]
    public void It_asks_for(string name, string word) => Assert.Contains(word, s_unit[name]);

    [Theory]
    [InlineData("User"), InlineData("ProtectKernelModules"), InlineData("CapabilityBoundingSet")]
    [InlineData("SystemCallFilter"), InlineData("PrivateDevices")]
    public void Nothing_keeps_the_daemon_from_loading_a_watchdog_driver(string name) => Assert.Empty(s_unit[name]);

    [Theory]
    [InlineData(true, "", true)]
    [InlineData(true, "engine = corosync", true)]
    [InlineData(true, "# engine = embedded", true)]
    [InlineData(true, "name = n1\nengine = embedded", false)]
    [InlineData(true, "engine : \"embedded\"", false)]
    [InlineData(false, "", false)]
    public async Task It_goes_with_corosync_where_that_carries_the_cluster(
        bool hasCorosync, string settings, bool isBound)
    {
        var root = Directory.CreateTempSubdirectory().FullName;
        var units = Path.Combine(root, "units");
        foreach (var path in new[] { "etc/ha", "etc/corosync", "etc/systemd/system/multi-user.target.wants", "units" })
        {
            Directory.CreateDirectory(Path.Combine(root, path));
        }

        await File.WriteAllTextAsync(Path.Combine(root, "etc/ha/node.conf"), settings + "\n");
        await File.WriteAllTextAsync(Path.Combine(root, "etc/systemd/system/multi-user.target.wants/ha.service"), "");
        if (hasCorosync)
        {
            await File.WriteAllTextAsync(Path.Combine(root, "etc/corosync/corosync.conf"), "");
        }

        using var generator = Process.Start(
            Path.Combine(SourceTree.Root, "deploy/systemd/ha-engine"), [units, units, units, root]);
        await generator.WaitForExitAsync();

        Assert.Equal(0, generator.ExitCode);
        Assert.Equal(isBound, File.Exists(Path.Combine(units, "ha.service.d/corosync.conf")));
        Assert.Equal(isBound, new FileInfo(Path.Combine(units, "corosync.service.wants/ha.service")).LinkTarget is not null);
        Directory.Delete(root, recursive: true);
    }

    [Fact]
    public async Task Each_listed_unit_gets_the_condition_of_its_permit()
    {
        var root = Directory.CreateTempSubdirectory().FullName;
        var output = Directory.CreateDirectory($"{root}/out").FullName;
        Directory.CreateDirectory($"{root}/etc/ha");
        string[] units = ["-.mount", @"a\x2db@1.service", "db.socket"];
        await File.WriteAllTextAsync(root + UnitGuard.ListFile, UnitGuard.ListOf([.. units, "../x.service", "a b.service"]));
        using var generator =
            Process.Start(Path.Combine(SourceTree.Root, "deploy/systemd/ha-units"), [output, output, output, root]);
        await generator.WaitForExitAsync();

        Assert.Equal(0, generator.ExitCode);
        Assert.Equal(
            units.Select(unit => $"[Unit] ConditionPathExists={UnitGuard.PermitOf("/run", unit)}"
                + (unit == units[1] ? " [Service] Restart=no" : "")),
            Directory.GetFiles(root, "*.conf", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
                .Select(path => string.Join(' ', File.ReadLines(path).Where(line => line[0] != '#'))));
        Directory.Delete(root, recursive: true);
    }

    [Theory]
    [InlineData("SBD_DEVICE=\"/dev/sdb;/dev/sdc\"", true, "", true)]
    [InlineData("SBD_DEVICE=/dev/sdb", false, "", false)]
    [InlineData("#SBD_DEVICE=/dev/sdb\nSBD_DEVICE=\"\"", true, "", false)]
    [InlineData("SBD_DEVICE=/dev/sdb", true, "watchdog = /dev/watchdog0", false)]
    [InlineData("SBD_DEVICE=/dev/sdb\nSBD_WATCHDOG_DEV=/dev/watchdog1", true, "watchdog = /dev/watchdog", true)]
    public async Task It_starts_sbd_where_that_is_enabled_and_has_a_disk_and_a_watchdog(
        string sbd, bool isEnabled, string settings, bool isBound)
    {
        var root = Directory.CreateTempSubdirectory().FullName;
        foreach (var path in new[] { "etc/ha", "etc/default", "etc/systemd/system/corosync.service.requires" })
        {
            Directory.CreateDirectory(Path.Combine(root, path));
        }

        await File.WriteAllTextAsync(Path.Combine(root, "etc/ha/node.conf"), settings + "\n");
        await File.WriteAllTextAsync(Path.Combine(root, "etc/default/sbd"), sbd + "\n");
        if (isEnabled)
        {
            File.CreateSymbolicLink(Path.Combine(root, "etc/systemd/system/corosync.service.requires/sbd.service"), "unit");
        }

        using var generator = Process.Start(Path.Combine(SourceTree.Root, "deploy/systemd/ha-sbd"), [root, root, root, root]);
        await generator.WaitForExitAsync();

        Assert.Equal(0, generator.ExitCode);
        Assert.Equal(isBound, File.Exists(Path.Combine(root, "ha.service.d/sbd.conf")));
        Directory.Delete(root, recursive: true);
    }

    [Theory]
    [InlineData("engine = embedded", "[Unit]\nPartOf=\nRefuseManualStop=true\n")]
    [InlineData("engine = corosync", null)]
    [InlineData("", null)]
    public async Task Sbd_stops_with_corosync_only_if_that_is_the_engine(string settings, string? expected)
    {
        var root = Directory.CreateTempSubdirectory();
        void Write(string directory, string name, string text) =>
            File.WriteAllText($"{root.CreateSubdirectory(directory)}/{name}", text);
        Write("etc/ha", "node.conf", settings);
        Write("etc/corosync", "corosync.conf", "");
        Write("etc/default", "sbd", "SBD_DEVICE=/dev/sdb");
        Write("lib/systemd/system", "sbd.service", "[Unit]\nPartOf=corosync.service\nRefuseManualStop=true\n");
        File.CreateSymbolicLink($"{root.CreateSubdirectory("etc/systemd/system/corosync.service.requires")}/sbd.service", "unit");

        using var generator = Process.Start(
            Path.Combine(SourceTree.Root, "deploy/systemd/ha-sbd"), Enumerable.Repeat(root.FullName, 4));
        await generator.WaitForExitAsync();

        var copy = $"{root}/sbd.service";
        Assert.Equal((0, expected), (generator.ExitCode, File.Exists(copy) ? await File.ReadAllTextAsync(copy) : null));
        root.Delete(recursive: true);
    }
}
