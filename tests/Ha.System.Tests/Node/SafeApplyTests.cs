using System.Diagnostics;
using System.Text.Json;
using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>What <c>ha apply</c>, <c>ha rollback</c> and <c>ha config show</c> print, ask and refuse.</summary>
public sealed class SafeApplyTests : IAsyncLifetime
{
    private const string WithC = TestNode.Configuration + "\n# For the reports.\nresources.c { agent = \"ocf:lab:c\" }\n";

    private TestNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task A_script_sees_the_difference_and_is_not_asked()
    {
        await Run("apply", Write("a.conf", WithC));
        var (code, output, _) = await Run("apply", Write("a.conf", TestNode.Configuration + "\nresources.a.op.monitor.interval = 5s"), "--remove", "c");
        Assert.Equal(0, code);
        Assert.Matches("(?m)^- resources.c ", output);
        Assert.EndsWith("\nApplied revision 3: 1 changed, 1 removed.\n", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", ExitCode.Refused)]
    [InlineData("", "--json", ExitCode.Refused)]
    [InlineData("", "--remove a", ExitCode.Refused)]
    [InlineData("", "--dry-run", ExitCode.Ok)]
    [InlineData("", "--remove c", ExitCode.Ok)]
    [InlineData("", "--yes", ExitCode.Refused)]
    [InlineData("cluster.properties.confirm-removals = false", "", ExitCode.Ok)]
    public async Task A_script_must_name_a_removal(string more, string flags, int expected)
    {
        await Run("apply", Write("a.conf", WithC));
        var (code, _, _) = await Run(
            ["apply", Write("a.conf", $"{TestNode.Configuration}\n{more}"), .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        Assert.Equal(expected, code);
        Assert.Equal(expected == ExitCode.Ok && flags != "--dry-run" ? 3 : 2, _node.View.Cib.Revision);
    }

    [Fact]
    public async Task A_rollback_needs_the_confirmation_too()
    {
        await Run("apply", Write("a.conf", WithC));
        var (code, _, error) = await Run("rollback", "1");
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("add --remove c.", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_position_is_shown_only_on_request()
    {
        Assert.Equal("Node n1 is draining.\n", (await Run("node", "drain", "n1")).Out);
        Assert.Equal("Node n1 can run resources again. (membership epoch 3, entry 7 in the cluster's log of changes)\n", (await Run("node", "undrain", "n1", "--verbose")).Out);
    }

    [Fact]
    public async Task An_unchanged_file_creates_no_revision()
    {
        var path = Write("a.conf", WithC);
        Assert.Equal((true, 2), await Apply(path));
        await Run("stop", "c");
        await Run("node", "drain", "n2");
        _node.Proposed.Clear();
        Assert.Equal((false, 2), await Apply(path));
        Assert.Equal("No changes. The configuration is still revision 2.\n", (await Run("apply", path)).Out);
        Assert.Equal(ExitCode.RevisionMoved, (await Run("apply", path, "--expect-rev", "1")).Code);
        Assert.Empty(_node.Proposed);

        // A comment is stored too, and a drop-in changes the configuration without changing the file.
        Assert.Equal((true, 3), await Apply(Write("a.conf", WithC + "# More.\n")));
        Directory.CreateDirectory(Path.Combine(_node.Folder, "conf.d"));
        Write("conf.d/d.conf", "resources.d.agent = \"ocf:lab:d\"");
        Assert.Equal((true, 4), await Apply(path));
        Assert.Contains("not the whole configuration", (await Run("config", "show")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_undoes_another_files_revision_is_reported()
    {
        const string outdated = "based on an older revision, because it undoes changes of revision 2";
        var mine = Write("mine.conf", WithC);
        await Run("apply", mine);
        var edit = "\nrsc-defaults.resource-stickiness = 5";
        Assert.Contains(outdated, (await Run("apply", Write("old.conf", TestNode.Configuration + edit), "--dry-run")).Error, StringComparison.Ordinal);

        // A current copy is fine, and so is deleting what this same file added.
        Assert.DoesNotContain("older", (await Run("apply", Write("copy.conf", WithC + edit), "--dry-run")).Error, StringComparison.Ordinal);
        Assert.DoesNotContain("older", (await Run("apply", Write("mine.conf", TestNode.Configuration), "--dry-run")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_is_reported_as_outdated_after_a_setting_has_changed_twice()
    {
        static string With(int value) => $"{TestNode.Configuration}\nrsc-defaults.resource-stickiness = {value}";
        var mine = Write("mine.conf", With(1));
        await Run("apply", mine);
        await Run("apply", Write("other.conf", With(2)));
        await Run("apply", Write("other.conf", With(3)));
        Assert.Contains("based on an older revision", (await Run("apply", mine, "--dry-run")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("engine = embedded", null)]
    [InlineData("metrics {", "node.conf has an error")]
    [InlineData("watchdog = /nonexistent/watchdog", "/nonexistent/watchdog does not exist")]
    public void A_restart_keeps_the_resources_only_if_the_next_daemon_can_start(string text, string? obstacle)
    {
        var found = Ha.Daemon.Hosting.RestartCheck.Obstacle(Write("node.conf", $"nodes-file = \"{_node.Folder}/none\"\n{text}"), null);
        Assert.True(obstacle is null ? found is null : found?.Contains(obstacle, StringComparison.Ordinal), found);
    }

    [Theory]
    [InlineData("name = other", "the node name would change from n1 to other")]
    [InlineData("name = n1", "not in a cluster")]
    public void A_restart_does_not_keep_the_resources_if_the_node_would_not_rejoin(string text, string obstacle)
    {
        var path = Write("node.conf", $"engine = embedded\nnodes-file = \"{_node.Folder}/none\"\n{text}");
        var running = new Ha.Daemon.Settings.NodeSettings { Name = "n1", Engine = "embedded" };
        Assert.Contains(obstacle, Ha.Daemon.Hosting.RestartCheck.Obstacle(path, running), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_file_comes_back_as_it_was_written()
    {
        var path = Write("a.conf", WithC);
        await Run("apply", path);
        Assert.Equal((0, WithC, ""), await Run("config", "show"));
        Assert.Equal(TestNode.Configuration, (await Run("config", "show", "1")).Out);

        var (_, output, error) = await Run("rollback", "1", "--remove", "c");
        Assert.Matches("(?m)^- resources.c ", output);
        Assert.Contains("out of date", error, StringComparison.Ordinal);
        Assert.Contains("undoes changes of revision 3", (await Run("apply", path, "--dry-run")).Error, StringComparison.Ordinal);
        await Run("config", "show", "--out", path);
        Assert.Equal((TestNode.Configuration, WithC), (File.ReadAllText(path), File.ReadAllText(path + ".old1")));
    }

    [Theory]
    [InlineData("no", "", ExitCode.Refused)]
    [InlineData("yes", "", ExitCode.Ok)]
    [InlineData("no", "--yes", ExitCode.Refused)]
    [InlineData("no", "--yes --remove a", ExitCode.Ok)]
    public async Task A_terminal_is_asked_before_a_resource_is_stopped_or_deleted(
        string answer, string flag, int expected)
    {
        var running = new HistoryEntry { Id = "a_last_0", Operation = "start", CallId = 1, TransitionKey = "0:1:0:x" };
        _node.Become(CibChanges.Apply(
            _node.View.Cib, new CibChange.RecordResult("n1", "a", new AgentName("ocf", "lab", "a"), running, null, 1)).Cib);
        var path = Write("a.conf", string.Join('\n', TestNode.Configuration.Split('\n').Where(line => !line.Contains("lab:a"))));
        var (code, output) = await AtTerminal($"apply {path} {flag}", answer);
        Assert.True(code == expected, output);
        Assert.Equal(flag.Length == 0, output.Contains("This change will stop a and delete a. Type 'yes'", StringComparison.Ordinal));
        Assert.Equal(expected == ExitCode.Ok ? 1 : 0, _node.Proposed.Count);
        if (answer == "yes")
        {
            Assert.Equal(1, Assert.IsType<CibChange.SetConfiguration>(_node.Proposed[0].Change).ExpectedRevision);
        }
    }

    [Theory]
    [InlineData("init service --port 80800", "--port must be a port from 1 to 65535, not '80800'.")]
    [InlineData("apply a.conf --expect-rev new", "--expect-rev must be a whole number, not 'new'.")]
    public async Task A_wrong_number_is_explained(string words, string expected) =>
        Assert.Contains(expected, (await Run(words.Split(' '))).Error, StringComparison.Ordinal);

    [Fact]
    public async Task A_terminal_is_not_asked_about_an_addition()
    {
        var (code, output) = await AtTerminal($"apply {Write("a.conf", WithC)}", "no");
        Assert.True(code == 0, output);
        Assert.Contains("Applied revision 2: 1 added.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_preview_shows_the_differences_and_its_own_limits()
    {
        var path = Path.Combine(_node.Folder, "backup.tar");
        File.WriteAllBytes(path, Ha.Cli.Commands.Backups.BackupFile.Of(_node.View.Cib, "/nowhere", "/nowhere", DateTimeOffset.UnixEpoch));
        await Run("apply", Write("a.conf", WithC));
        Assert.Matches("(?m)^- resources.c ", (await Run("restore", path, "--dry-run")).Out);
        _node.Become(_node.View.Cib, new Ha.Actors.Replication.EpochState.Inactive("forming", IsQuorate: true, TimeSpan.Zero));
        var (_, _, error) = await Run("rollback", "1", "--dry-run");
        Assert.Contains("may therefore start or stop more resources, or fence more nodes, than this preview shows", error, StringComparison.Ordinal);
    }

    private Task<(int Code, string Out, string Error)> Run(params string[] words) => CommandLine.Run(_node, words);

    private async Task<(bool Changed, int Revision)> Apply(string path)
    {
        using var reply = JsonDocument.Parse((await Run("apply", path, "--json")).Out);
        return (reply.RootElement.GetProperty("changed").GetBoolean(), reply.RootElement.GetProperty("revision").GetInt32());
    }

    private async Task<(int Code, string Output)> AtTerminal(string arguments, string answer)
    {
        var line = $"{Path.Combine(AppContext.BaseDirectory, "ha")} {arguments} --no-wait --no-agents --socket {_node.Socket}";
        using var script = Process.Start(new ProcessStartInfo("script", ["-qec", line, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["TERM"] = "dumb" },
        })!;
        await script.StandardInput.WriteLineAsync(answer);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var output = await script.StandardOutput.ReadToEndAsync(limit.Token);
        await script.WaitForExitAsync(limit.Token);
        return (script.ExitCode, output);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_node.Folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
