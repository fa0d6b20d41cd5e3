using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.Resources;

/// <summary>A cluster file held against the agents of the host that reads it.</summary>
public sealed class AgentInspectionTests : IDisposable
{
    private const string Metadata =
        """
        <resource-agent name="a"><parameters>
        <parameter name="ip" required="1"><content type="string"/></parameter>
        <parameter name="port"><content type="integer"/></parameter>
        </parameters><actions><action name="monitor" timeout="20s"/></actions></resource-agent>
        """;

    private readonly AgentFolder _folder = new();

    public AgentInspectionTests()
    {
        _folder.Ocf("a", $"cat <<'X'\n{Metadata}\nX\n");
        _folder.Ocf("mute", "exit 1\n");
        _folder.Write("fence_a", $"#!/bin/sh\ncat <<'X'\n{Metadata}\nX\n");
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_host_is_inspected_under_its_node_name()
    {
        var directory = Directory.CreateTempSubdirectory("ha-inspect-");
        var file = Path.Combine(directory.FullName, "node.conf");
        Assert.Equal(Environment.MachineName, AgentInspection.SettingsIn(file).Name);
        File.WriteAllText(file, "name = n7\n");
        Assert.Equal("n7", AgentInspection.SettingsIn(file).Name);
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task An_enabled_unit_is_no_warning()
    {
        await using var systemd = new StandInSystemd();
        systemd.Units["web.service"] = new StandInUnit { FileState = "enabled" };
        var read = ClusterFileReader.ReadText("resources.web { agent = \"systemd:web\" }");
        var inspected = await AgentInspection.Of(
            read, new NodeSettings { RunDirectory = systemd.Folder }, checksHost: true, CancellationToken.None);
        Assert.False(inspected.HasErrors);
        Assert.DoesNotContain(inspected.Diagnostics, item => item.Code == "HA2129");
    }

    [Fact]
    public async Task A_unit_that_runs_nothing_is_a_warning()
    {
        await using var systemd = new StandInSystemd();
        systemd.Units["db.service"] = new StandInUnit
        {
            Oneshot = "/bin/true",
            Parts = ["db@main.service"],
        };
        var inspected = await AgentInspection.Of(
            ClusterFileReader.ReadText("resources.db { agent = \"systemd:db\" }"),
            new NodeSettings { RunDirectory = systemd.Folder }, checksHost: true, CancellationToken.None);
        Assert.EndsWith(
            ": systemd:db@main", Assert.Single(inspected.Diagnostics, item => item.Code == "HA2129").Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("resources.r { agent = \"ocf:test:a\", params { ip = x, port = 80 } }", "usable")]
    [InlineData("resources.r { agent = \"ocf:test:a\", params { ip = x, prt = 80 } }",
        "usable: warning HA2122 'r': ocf:test:a has no parameter prt (did you mean port?)")]
    [InlineData("resources.r { agent = \"ocf:test:a\", params { ip = x, port = many } }",
        "refused: error HA2124 'r': port is 'many'; write a whole number")]
    [InlineData("resources.r { agent = \"ocf:test:a\" }, groups.g.members = [r]",
        "refused: error HA2121 'r' lacks the parameter ip, which ocf:test:a requires (write params { ip = ... })")]
    [InlineData("templates.t { agent = \"ocf:test:a\", params { ip = x } }, resources.r { template = t }", "usable")]
    [InlineData("templates.t { agent = \"ocf:test:a\" }, resources.r { template = t }",
        "refused: error HA2121 'r' lacks the parameter ip, which ocf:test:a requires (write params { ip = ... })")]
    [InlineData("resources.r { agent = \"ocf:test:none\" }",
        "usable: warning HA2120 'r': its agent ocf:test:none is not installed on this host (install the agent on every node that may run the resource; ignore this warning if this host will never run it)")]
    [InlineData("resources.r { agent = \"ocf:test:mute\" }",
        "usable: warning HA2127 the parameters of 'r' cannot be checked: the metadata action of PATH exited with status 1")]
    [InlineData("nodes.n1 { id = 1 }, fencing.f { agent = fence_a, targets = [n1], params { ip = x } }", "usable")]
    public async Task The_agents_of_this_host_have_a_say(string text, string expected)
    {
        var read = ClusterFileReader.ReadText(text);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        var known = read.Diagnostics.Count;
        var settings = new NodeSettings
        {
            OcfRoot = _folder.Path,
            FenceDirectory = _folder.Path,
            InitDirectory = _folder.Path,
            RunDirectory = _folder.Path,
        };
        var inspected = await AgentInspection.Of(read, settings, checksHost: true, CancellationToken.None);
        var said = string.Join(" | ", inspected.Diagnostics.Skip(known).Select(item =>
            $"{(item.Severity == Severity.Error ? "error" : "warning")} {item.Code} {item.Message}"
            + (item.Fix.Length > 0 ? $" ({item.Fix})" : "")));
        Assert.Equal(
            expected,
            (inspected.HasErrors ? "refused" : "usable") + (said.Length > 0 ? ": " : "")
            + said.Replace(_folder.File("resource.d/test/mute"), "PATH", StringComparison.Ordinal));
    }
}
