using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Secrets;

namespace Ha.Tests.Resources;

/// <summary>An OCF agent's metadata decides which parameters need a restart, and which action reloads.</summary>
public sealed class ReloadTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("1.0", "reload", "port")]
    [InlineData("", "reload", "port")]
    [InlineData("unknown", "reload", "port")]
    [InlineData("1.0", "monitor", null)]
    [InlineData("1.1", "reload", null)]
    [InlineData(" 1.10 ", "reload", null)]
    [InlineData("1.0", "reload reload-agent", "port user")]
    [InlineData("1.1", "reload reload-agent", "port user")]
    public async Task A_start_reports_the_parameters_that_need_a_restart(string version, string actions, string? names)
    {
        var result = await Run(version, actions, "start");
        Assert.Equal(names, result.RestartParameters is { } found ? string.Join(' ', found) : null);
    }

    [Theory]
    [InlineData("1.0", "reload", "reload")]
    [InlineData("1.0", "reload reload-agent", "reload-agent")]
    [InlineData("1.1", "reload reload-agent", "reload-agent")]
    public async Task A_reload_calls_the_action_that_applies_parameters(string version, string actions, string expected)
    {
        var result = await Run(version, actions, "reload-agent");
        Assert.Equal($"{expected} 2\n", await File.ReadAllTextAsync(_folder.File("calls")));
        Assert.NotNull(result.RestartParameters);
    }

    private Task<AgentResult> Run(string version, string actions, string action)
    {
        _folder.Ocf("a", $"""
            if [ "$1" != meta-data ]; then echo "$1 $OCF_RESKEY_level" >> {_folder.File("calls")}; exit 0; fi
            echo '<resource-agent name="a" version="2.0"><version>{version}</version><parameters>
            <parameter name="port" unique="1"/><parameter name="user"/><parameter name="level" reloadable="1"/>
            </parameters><actions>{string.Concat(actions.Split(' ').Select(name => $"<action name=\"{name}\"/>"))}
            </actions></resource-agent>'
            """);
        var ocf = new OcfAgents(_folder.Path, "/none");
        var secrets = new SecretStore(_folder.File("secrets"), null);
        var agents = new HostAgents(ocf, ocf, ocf, ocf, new LsbAgents("/none"), secrets, new StartRecord())
        {
            Reloads = new(_folder.Path),
        };
        var request = new AgentRequest
        {
            Agent = new AgentName("ocf", "test", "a"),
            ResourceId = "a",
            Action = action,
            Parameters = ValueMap<string>.Of([KeyValuePair.Create("level", "2")]),
            Timeout = TimeSpan.FromSeconds(30),
            Node = "n1",
        };
        return agents.Run(request, CancellationToken.None);
    }
}
