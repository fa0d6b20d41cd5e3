using System.Text.Json;
using Ha.Api;
using Ha.Cli.Commands.Recipes;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>The files that <c>ha init</c> writes, and the snippets of <c>ha agent describe</c>.</summary>
public sealed class InitCommandTests : IAsyncLifetime
{
    private TestNode _node = null!;

    public static IEnumerable<object[]> Recipes => Recipe.All.Select(recipe => new object[] { recipe.Name });

    private string Target => Path.Combine(_node.Folder, "cluster.conf");

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [MemberData(nameof(Recipes))]
    public async Task Each_recipe_passes_the_check_and_has_a_lab_test(string recipe)
    {
        var own = recipe switch
        {
            "service" or "container" => " --unit nginx",
            "postgresql" => " --param pgdata=/srv/pg",
            "vm" => " --param config=/etc/guest.xml",
            "drbd" => " --param device=/dev/drbd0 --param directory=/srv/data --unit nginx",
            "application" => " --param device=/dev/drbd0 --param directory=/d --unit nginx --param pgdata=/srv/pg",
            "nfs" => " --param device=/dev/drbd0 --param directory=/srv/data --param clientspec=*",
            "shared-disk" => " --param vgname=shared --param lvname=data --param directory=/srv/data",
            _ => "",
        } + (recipe == "vm" ? "" : " --address 10.0.0.100/24");
        var (code, output, _) = await Init(
            $"{recipe}{own} --fence-param username=ha --fence-param n1:ip=10.9.0.11 --fence-param n2:ip=10.9.0.12");
        Assert.Equal(0, code);
        Assert.DoesNotContain("FILL_IN", output, StringComparison.Ordinal);
        Assert.Contains("for the nodes n1, n2", output, StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, check.Error);
        Assert.Contains(
            Directory.GetFiles(Path.Combine(SourceTree.Root, "tests/Ha.Lab.Tests/manual"), "*.txt"),
            script => File.ReadAllText(script).Contains($" ha init {recipe} ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--fence none", "fencing-enabled = false")]
    [InlineData("--fence watchdog --witness-store https://store.example/b", "witness-store = \"https://store.example/b\"")]
    [InlineData("--fence fence_pdu --fence-param n1:plug=3 --fence-param note=a\"${b}", "target-map { n1 = 3, n2 = n2 }")]
    [InlineData("--fence fence_sbd --fence-param devices=/dev/a,/dev/b", "priority-fencing-delay = 15s")]
    public async Task Other_kinds_of_fencing_pass_the_check(string options, string expected)
    {
        await Init($"haproxy --address fd00::100 {options}");
        Assert.Contains(expected, File.ReadAllText(Target), StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, check.Error);
    }

    [Theory]
    [InlineData("drbd --param device=/dev/drbd0", "files")]
    [InlineData("shared-disk --param vgname=a --param lvname=b --unit app --address 10.0.0.100", "volume, files, vip, app")]
    [InlineData("nfs --param vgname=a --param lvname=b --param clientspec=* --address fd00::", "volume, files, nfs-server, export, vip")]
    public async Task Storage_starts_before_what_uses_it(string arguments, string members)
    {
        await Init($"{arguments} --param directory=/srv/data/ --fence none");
        Assert.Contains($"members = [{members}]", File.ReadAllText(Target), StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, check.Error);
    }

    [Theory]
    [InlineData("--fence fence_pdu", true)]
    [InlineData("--fence none", false)]
    public async Task Two_nodes_that_fence_each_other_are_advised_to_add_a_witness(string options, bool isAdvised)
    {
        var (_, output, _) = await Init($"haproxy --address fd00::100 {options}");
        Assert.Equal(isAdvised, output.Contains("--witness", StringComparison.Ordinal));
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.Equal(isAdvised, check.Error.Contains("Advice: Add a third host as a witness", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("service --unit nginx --address 203.0.113.7", "hetzner", "hetzner")]
    [InlineData("redis --address 2001:db8:7::1/64", "/usr/local/sbin/move", "provider")]
    public async Task A_floating_IP_passes_the_check_and_its_token_is_a_step(
        string recipe, string provider, string secret)
    {
        var (_, output, _) = await Init($"{recipe} --provider {provider} --fence none");
        Assert.Contains($"'ha secret set {secret}'", output, StringComparison.Ordinal);
        Assert.Contains("announce = provider", File.ReadAllText(Target), StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0 && !check.Error.Contains("'vip'", StringComparison.Ordinal), check.Error);
        Assert.Equal(ExitCode.Usage, (await Init($"{recipe} --provider hezner")).Code);
        Assert.Equal(ExitCode.Usage, (await Init($"redis --provider {provider}")).Code);
    }

    [Fact]
    public async Task DRBD_is_limited_to_two_nodes_of_a_larger_cluster()
    {
        const string Drbd = "drbd --param device=/dev/drbd0 --param directory=/srv/data --fence none";
        var text = $"{TestNode.Configuration}\nnodes.n3.id = 3";
        var configuration = Ha.InformationBase.ConfigFile.ClusterFileReader.ReadText(text).Configuration!;
        _node.Become(_node.View.Cib with { Configuration = configuration });
        Assert.Contains("--param nodes=n1,n2", (await Init(Drbd)).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await Init($"{Drbd} --param nodes=n1,n3")).Code);
        Assert.Contains("node = n2, score = -INFINITY", File.ReadAllText(Target), StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, check.Error);
    }

    [Theory]
    [InlineData("fence_scsi", "params { devices = /dev/a }\n}")]
    [InlineData("fence_scsi --fence-param n1:plug=a1 --fence-param n2:plug=a2", "target-map { n1 = a1, n2 = a2 }")]
    [InlineData("fence_mpath --fence-param n1:plug=1 --fence-param n2:plug=2", "target-map { n1 = 1, n2 = 2 }")]
    public async Task Fencing_by_reservations_comes_with_a_watchdog_and_valid_keys(string options, string expected)
    {
        var text = $"{TestNode.Configuration}\nnodes.w {{ id = 3, witness = true }}";
        var configuration = Ha.InformationBase.ConfigFile.ClusterFileReader.ReadText(text).Configuration!;
        _node.Become(_node.View.Cib with { Configuration = configuration });
        var arguments = $"haproxy --address 10.0.0.100 --fence {options} --fence-param devices=/dev/a";
        Assert.Equal(ExitCode.Usage, (await Init($"{arguments} --fence-param key=1")).Code);
        Assert.Equal(0, (await Init(arguments)).Code);
        Assert.Contains(expected, File.ReadAllText(Target).Replace("\"", ""), StringComparison.Ordinal);
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, check.Error);
    }

    [Fact]
    public async Task A_witness_counts_as_the_third_node_for_watchdog_fencing()
    {
        var text = $"{TestNode.Configuration}\nnodes.w {{ id = 3, witness = true }}";
        var configuration = Ha.InformationBase.ConfigFile.ClusterFileReader.ReadText(text).Configuration!;
        _node.Become(_node.View.Cib with { Configuration = configuration });
        var (code, output, _) = await Init("haproxy --address 10.0.0.100 --fence watchdog");
        Assert.Equal(0, code);
        Assert.Matches("(?s)'ha check --node'.*(This|On this) host.*pausing one also pauses its watchdog", output);
        Assert.Contains("fencing-watchdog-timeout", File.ReadAllText(Target), StringComparison.Ordinal);
        Assert.Contains("w.witness = true", File.ReadAllText(Target), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_values_are_listed_and_block_the_file()
    {
        var (_, output, _) = await Init("service");
        Assert.All(
            ["--address IP", "--unit UNIT", "--fence-param n2:ip=ADDRESS", "'ha secret set fence'"],
            step => Assert.Contains(step, output, StringComparison.Ordinal));
        var (code, _, error) = await CommandLine.Run(_node, "apply", Target);
        Assert.Equal(ExitCode.BadConfiguration, code);
        Assert.Contains("FILL_IN", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_earlier_file_is_lost()
    {
        File.WriteAllText(Target, "first");
        Assert.Contains("ha:redis", (await Init("redis --dry-run")).Out, StringComparison.Ordinal);
        Assert.Equal("first", File.ReadAllText(Target));
        await Init("redis");
        await Init("redis");
        await Init("mariadb");
        Assert.Equal("first", File.ReadAllText(Target + ".old1"));
        Assert.Contains("ha:redis", File.ReadAllText(Target + ".old2"), StringComparison.Ordinal);
        Assert.False(File.Exists(Target + ".old3"));
        Assert.Empty(_node.Proposed);
    }

    [Theory]
    [InlineData("service --address 10.1")]
    [InlineData("service --address 10.0.0.1/33")]
    [InlineData("service --fence watchdog")]
    [InlineData("service --fence ipmi")]
    [InlineData("service --fence-param n7:ip=1")]
    [InlineData("service --fence-param ip")]
    [InlineData("redis --unit redis")]
    [InlineData("vm --address 10.0.0.1")]
    [InlineData("container --param a=b")]
    [InlineData("drbd --param vgname=a")]
    [InlineData("drbd --param nodes=n1,n1")]
    [InlineData("drbd --param nodes=n1,n7")]
    [InlineData("drbd --param directory=")]
    [InlineData("nfs --unit nginx")]
    [InlineData("nfs --param vgname=a --param device=/dev/drbd0")]
    [InlineData("shared-disk --param directory=/")]
    [InlineData("shared-disk --param directory=srv")]
    [InlineData("shared-disk --fence fence_sbd --fence-param n1:devices=/dev/a")]
    [InlineData("shared-disk --fence fence_scsi --fence-param devices=/dev/a")]
    [InlineData("oracle")]
    public async Task A_bad_option_writes_nothing(string arguments)
    {
        Assert.Equal(ExitCode.Usage, (await Init(arguments)).Code);
        Assert.False(File.Exists(Target));
    }

    [Theory]
    [InlineData("ha:vip", "ha:vip")]
    [InlineData("ha:redis", "ha:redis")]
    [InlineData("mount", "ocf:acme:Mount")]
    [InlineData("fence_acme", "fence_acme")]
    public async Task An_installed_agent_is_listed_and_its_snippet_is_valid(string asked, string name)
    {
        var settings = InstallAgents();
        Assert.Contains(name, (await CommandLine.Run(null, "agent", "list", "--config", settings)).Out, StringComparison.Ordinal);
        using var reply = JsonDocument.Parse((await CommandLine.Run(null, "agent", "describe", asked, "--config", settings, "--json")).Out);
        Assert.Equal(name, reply.RootElement.GetProperty("name").GetString());
        var snippet = reply.RootElement.GetProperty("snippet").GetString()!;
        File.WriteAllText(Target, $"{TestNode.Configuration}\n{snippet.Replace("[${FILL_IN}]", "[n1]").Replace("${FILL_IN}", "10.0.0.5")}");
        var check = await CommandLine.Run(_node, "check", Target, "--no-agents");
        Assert.True(check.Code == 0, snippet + check.Error);
    }

    [Fact]
    public async Task An_agents_parameters_are_described()
    {
        var (_, output, _) = await CommandLine.Run(null, "agent", "describe", "ocf:acme:Mount", "--config", InstallAgents());
        Assert.Matches(@"device +The block device \(required\)", output);
        Assert.Contains("start { timeout = 1m }", output, StringComparison.Ordinal);
        var (code, _, error) = await CommandLine.Run(null, "help", "fence_nonesuch");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains("ha agent list", error, StringComparison.Ordinal);
        Assert.Contains("resources.my-vip {", (await CommandLine.Run(null, "help", "ha:vip")).Out, StringComparison.Ordinal);
    }

    private Task<(int Code, string Out, string Error)> Init(string arguments) =>
        CommandLine.Run(_node, ["init", .. arguments.Split(' '), "--out", Target]);

    private string InstallAgents()
    {
        Directory.CreateDirectory($"{_node.Folder}/resource.d/acme");
        foreach (var path in (string[])[$"{_node.Folder}/resource.d/acme/Mount", $"{_node.Folder}/fence_acme"])
        {
            File.WriteAllText(path, """
                #!/bin/sh
                echo '<resource-agent name="acme"><parameters><parameter name="device" required="1">
                <shortdesc>The block device</shortdesc><content type="string"/></parameter></parameters>
                <actions><action name="start" timeout="60s"/><action name="monitor" timeout="40s" interval="20s"/></actions></resource-agent>'
                """);
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        File.WriteAllText($"{_node.Folder}/node.conf", $"ocf-root = \"{_node.Folder}\", fence-folder = \"{_node.Folder}\"");
        return $"{_node.Folder}/node.conf";
    }
}
