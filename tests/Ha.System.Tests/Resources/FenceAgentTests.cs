using System.Text;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;
using Ha.Resources.Secrets;

namespace Ha.Tests.Resources;

/// <summary>Fence agents as child processes: what they are told, and what their answers mean.</summary>
public sealed class FenceAgentTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    // device's parameters, action, target, what the agent reads
    [InlineData("ip=10.0.0.9 login=a", "reboot", "n1", "ip=10.0.0.9 login=a action=reboot nodename=n1 port=n1")]
    [InlineData("pcmk_host_map=n1:7;n2:8", "off", "n2", "action=off nodename=n2 port=8")]
    [InlineData("pcmk_host_map=n1:7;n2:8", "off", "n3", "action=off nodename=n3 port=n3")]
    [InlineData("pcmk_host_argument=plug", "off", "n1", "action=off nodename=n1 plug=n1")]
    [InlineData("pcmk_host_argument=none", "off", "n1", "action=off nodename=n1")]
    [InlineData("port=5", "off", "n1", "port=5 action=off nodename=n1")]
    [InlineData("plug=vm-7", "off", "n1", "plug=vm-7 action=off nodename=n1")]
    [InlineData("plug=vm-7 pcmk_host_map=n1:8", "off", "n1", "plug=vm-7 action=off nodename=n1")]
    [InlineData("port=dynamic pcmk_host_map=n1:8", "off", "n1", "action=off nodename=n1 port=8")]
    [InlineData("pcmk_host_argument=id id=5", "off", "n1", "id=5 action=off nodename=n1")]
    [InlineData("pcmk_reboot_action=off pcmk_host_list=n1", "reboot", "n1", "action=off nodename=n1 port=n1")]
    [InlineData("pcmk_monitor_action=status", "monitor", "", "action=status")]
    [InlineData("", "list", "", "action=list")]
    public async Task An_agent_reads_its_parameters_from_its_standard_input(
        string parameters, string action, string target, string expected)
    {
        Agent($"cat > {_folder.File("in")}\necho arguments: $# >> {_folder.File("in")}\n");
        var result = await Run(action, target, parameters);
        Assert.True(result.Succeeded, result.Text);
        Assert.Equal(
            expected.Replace(' ', '\n') + "\narguments: 0\n", await File.ReadAllTextAsync(_folder.File("in")));
    }

    [Fact]
    public async Task An_agent_is_told_to_turn_off_its_own_timeouts_as_under_Pacemaker()
    {
        Agent("echo $PCMK_service\n");
        Assert.Equal("pacemaker-fenced", (await Run("off", "n1", "")).Text);
    }

    [Theory]
    [InlineData("status on off reboot", true)]
    [InlineData("on off reboot", false)]
    [InlineData("status on off", false)]
    public async Task Only_an_agent_that_reads_and_switches_power_is_asked_for_it(string actions, bool isAsked)
    {
        var listed = string.Concat(actions.Split(' ').Select(name => $"<action name=\"{name}\"/>"));
        Agent($"""
            grep -q action=status && touch {_folder.File("asked")} && exit 2
            echo '<resource-agent name="fence_t"><parameters/><actions>{listed}</actions></resource-agent>'

            """);
        var result = await new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null)).Run(
            Request("status", "n1", [], null) with { NeedsPowerSwitch = true }, CancellationToken.None);
        Assert.Equal((isAsked, isAsked), (result.IsOff, File.Exists(_folder.File("asked"))));
    }

    [Theory]
    [InlineData(2, "pcmk_monitor_retries=1", 1)]
    [InlineData(2, "ip=a", 0)]
    [InlineData(3, "ip=a", 1)]
    [InlineData(3, "pcmk_monitor_retries=4", 0)]
    public async Task A_monitor_is_retried(int firstSuccess, string parameter, int exitCode)
    {
        Agent($"grep -q action=monitor || exit 1\necho >> {_folder.File("calls")}\n[ $(wc -l < {_folder.File("calls")}) = {firstSuccess} ]\n");
        var request = new AgentRequest
        {
            ResourceId = "power",
            Agent = Request("monitor", "", [], null).Agent,
            Action = "monitor",
            Node = "n1",
            Interval = TimeSpan.FromMinutes(1),
            Timeout = TimeSpan.FromMinutes(1),
            Parameters = ValueMap<string>.Empty.SetItem(parameter.Split('=')[0], parameter.Split('=')[1]),
        };
        var agents = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null));
        Assert.Equal(exitCode, (await agents.Run(request, CancellationToken.None)).ExitCode);
    }

    [Fact]
    public async Task An_agent_gets_the_current_variables_of_the_site()
    {
        Agent("echo \"$https_proxy $PCMK_service\"\n");
        var agents = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null))
        {
            Site = new(_folder.File("env")),
        };
        Assert.Equal("pacemaker-fenced", (await agents.Run(Request("off", "n1", [], null), CancellationToken.None)).Text);
        await File.WriteAllTextAsync(_folder.File("env"), "https_proxy=http://p:3128\r\nwrong\r\nPCMK_service=x", Encoding.Unicode);
        Assert.Equal(
            "http://p:3128 pacemaker-fenced", (await agents.Run(Request("off", "n1", [], null), CancellationToken.None)).Text);
    }

    [Fact]
    public async Task A_canceled_agent_is_ended_and_has_not_succeeded()
    {
        Agent($"touch {_folder.File("began")}\nsleep 600\n");
        using var cancel = new CancellationTokenSource();
        var running = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null)).Run(
            Request("reboot", "n1", [], TimeSpan.FromMinutes(5)), cancel.Token);
        Eventually.True(() => File.Exists(_folder.File("began")), "the agent has begun");
        await cancel.CancelAsync();
        var result = await running;
        Assert.Equal((false, "the fence agent was killed by signal 15"), (result.Succeeded, result.Text));
    }

    [Fact]
    public async Task A_parameter_cannot_smuggle_in_another()
    {
        Agent($"cat > {_folder.File("in")}\n");
        await Run("off", "n1", [new("login", "a\naction=on"), new("x\naction", "on")]);
        Assert.Equal("action=off\nnodename=n1\nport=n1\n", await File.ReadAllTextAsync(_folder.File("in")));
    }

    [Theory]
    [InlineData("off", "exit 0", true, "")]
    [InlineData("off", "echo 'Success: Powered OFF'", true, "Success: Powered OFF")]
    [InlineData("off", "echo 'no such plug' >&2; exit 1", false, "no such plug")]
    [InlineData("off", "exit 1", false, "the fence agent exited with status 1")]
    [InlineData("off", "exit 2", false, "the fence agent exited with status 2")]
    [InlineData("status", "exit 2", true, "off")]
    [InlineData("monitor", "exit 2", true, "off")]
    [InlineData("off", "kill -KILL $$", false, "the fence agent was killed by signal 9")]
    [InlineData("off", "sleep 600", false, "timed out after 0.5 s")]
    [InlineData("off", "trap '' TERM; sleep 600", false, "timed out after 0.5 s")]
    [InlineData("off", "printf 'a\\033b\\n' >&2; exit 1", false, "a\\x1bb")]
    [InlineData("off", "head -c 10000000 /dev/urandom; echo >&2; echo bad >&2; exit 1", false, "bad")]
    [InlineData("off", "exec <&-; exit 0", true, "")]
    public async Task Only_an_agent_that_says_so_has_succeeded(string action, string text, bool succeeded, string said)
    {
        Agent(text + "\n");
        var result = await Run(action, "n1", "", TimeSpan.FromSeconds(text.Contains("sleep", StringComparison.Ordinal) ? 0.5 : 30));
        Assert.Equal((succeeded, said), (result.Succeeded, result.Text));
    }

    [Fact]
    public async Task An_error_does_not_show_a_password()
    {
        Agent("echo \"ERROR: Cannot run command snmpwalk -c 'hunter2' 192.0.2.1\" >&2; exit 1\n");
        var result = await Run("off", "n1", "password=hunter2 ip=192.0.2.1");
        Assert.EndsWith("-c '***' 192.0.2.1", result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_that_reads_nothing_keeps_nobody_waiting()
    {
        Agent("exit 0\n");
        var result = await Run("off", "n1", [new("big", new string('x', 1_000_000))]);
        Assert.True(result.Succeeded, result.Text);
    }

    [Fact]
    public async Task The_list_of_hosts_is_handed_on()
    {
        Agent("echo 'n1,on'; echo 'n2,off'\n");
        Assert.Equal("n1,on\nn2,off\n", (await Run("list", "", "")).Output);
    }

    [Fact]
    public async Task An_agent_that_is_not_there_has_fenced_nobody()
    {
        var result = await Run("off", "n1", "");
        Assert.False(result.Succeeded);
        Assert.Contains("fence_t does not exist", result.Text, StringComparison.Ordinal);
        _folder.Write("fence_t", "#!/bin/sh\n", UnixFileMode.UserRead);
        Assert.Contains("is not executable", (await Run("off", "n1", "")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_device_is_watched_where_it_was_started()
    {
        Agent("read l; [ -e $0.broken ] && { echo 'no power switch' >&2; exit 1; }; exit 0\n");
        var agents = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null));
        Assert.Equal("7", await Watch(agents, "monitor", 0));
        Assert.Equal("0", await Watch(agents, "start", 0));
        Assert.Equal("0", await Watch(agents, "monitor", 0));
        Assert.Equal("0", await Watch(agents, "monitor", 60));
        _folder.Write("fence_t.broken", "");
        Assert.Equal("1 no power switch", await Watch(agents, "monitor", 60));
        Assert.Equal("0", await Watch(agents, "stop", 0));
        Assert.Equal("7", await Watch(agents, "monitor", 0));
        Assert.Equal("1 no power switch", await Watch(agents, "start", 0));
        Assert.StartsWith("3 ", await Watch(agents, "promote", 0), StringComparison.Ordinal);
    }

    [Theory]
    // what the agent says that it can do, device's parameters, was it started here; what it was asked for
    [InlineData("on off reboot", "", false, "reboot")]
    [InlineData("on off", "", false, "reboot metadata off")]
    [InlineData("on off", "", true, "monitor metadata off")]
    [InlineData("on off reboot", "", true, "monitor metadata reboot")]
    [InlineData("on off", "pcmk_reboot_action=on", false, "on")]
    [InlineData("", "", false, "reboot metadata")]
    public async Task An_agent_that_knows_no_reboot_switches_off(
        string can, string parameters, bool isStarted, string expected)
    {
        var actions = string.Concat(can.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(action => $"<action name='{action}'/>"));
        Agent(
            $$"""
            while read l; do case $l in action=*) a=${l#action=};; esac; done
            echo $a >> {{_folder.File("asked")}}
            [ $a != metadata ] || echo "<resource-agent><actions>{{actions}}</actions></resource-agent>"
            case " {{can}} metadata monitor " in *" $a "*) exit 0;; *) exit 1;; esac

            """);
        var agents = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null));
        if (isStarted)
        {
            Assert.Equal("0", await Watch(agents, "start", 0));
        }

        var result = await agents.Run(Request("reboot", "n1", Pairs(parameters), null), CancellationToken.None);
        Assert.Equal(can.Length > 0, result.Succeeded);
        Assert.Equal(expected, (await File.ReadAllTextAsync(_folder.File("asked"))).Trim().Replace('\n', ' '));
    }

    [Theory]
    // the parameter that the agent has, and what it is told after it was started here
    [InlineData("plug", "nodename=n1 plug=n1")]
    [InlineData("port", "nodename=n1 port=n1")]
    [InlineData("domain", "nodename=n1")]
    public async Task A_node_is_named_by_the_parameter_that_the_agent_has(string has, string expected)
    {
        var said = $"<parameters><parameter name='{has}'/></parameters><actions><action name='off'/></actions>";
        Agent($"cat > $0.in\n! grep -q metadata $0.in || echo \"<resource-agent>{said}</resource-agent>\"\n");
        var agents = new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null));
        Assert.Equal("0", await Watch(agents, "start", 0));
        Assert.True((await agents.Run(Request("off", "n1", [], null), CancellationToken.None)).Succeeded);
        Assert.Equal(
            $"action=off {expected}",
            (await File.ReadAllTextAsync(_folder.File("fence_t.in"))).Trim().Replace('\n', ' '));
    }

    private static async Task<string> Watch(FenceAgents agents, string action, int intervalSeconds)
    {
        var result = await agents.Run(
            new AgentRequest
            {
                Agent = new AgentName("stonith", null, "fence_t"),
                ResourceId = "power",
                Action = action,
                Interval = TimeSpan.FromSeconds(intervalSeconds),
                Timeout = TimeSpan.FromSeconds(30),
                Node = "n1",
            },
            CancellationToken.None);
        return $"{result.ExitCode} {result.ExitReason}".TrimEnd();
    }

    private void Agent(string text) => _folder.Write("fence_t", "#!/bin/sh\n" + text);

    private Task<FenceResult> Run(string action, string target, string parameters, TimeSpan? timeout = null) =>
        Run(action, target, Pairs(parameters), timeout);

    private Task<FenceResult> Run(
        string action, string target, KeyValuePair<string, string>[] parameters, TimeSpan? timeout = null) =>
        new FenceAgents(_folder.Path, new SecretStore(_folder.File("secrets"), null)).Run(
            Request(action, target, parameters, timeout), CancellationToken.None);

    private static KeyValuePair<string, string>[] Pairs(string parameters) =>
    [
        .. parameters.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2))
            .Select(pair => new KeyValuePair<string, string>(pair[0], pair[1])),
    ];

    private static FenceRequest Request(
        string action, string target, KeyValuePair<string, string>[] parameters, TimeSpan? timeout) => new()
    {
        DeviceId = "power",
        Agent = new AgentName("stonith", null, "fence_t"),
        Action = action,
        Target = target,
        Parameters = ValueMap<string>.Of(parameters),
        Timeout = timeout ?? TimeSpan.FromSeconds(30),
    };

    [Theory]    // as fence_apc_snmp and fence_ipmilan end
    [InlineData("2026-12-18 16:07:24,575 ERROR: Returned 1: Timeout\r\n\n2026-12-18 16:07:24,605 ERROR: Please use '-h' for usage\n", "Returned 1: Timeout")]
    [InlineData("warning: old\nno module\n", "no module")]
    public void The_reason_of_a_failure_is_what_went_wrong(string errors, string expected) =>
        Assert.Equal(expected, FenceAgents.ErrorOf(errors));
}
