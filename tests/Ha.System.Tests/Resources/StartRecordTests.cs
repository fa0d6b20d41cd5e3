using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Secrets;

namespace Ha.Tests.Resources;

/// <summary>What an agent that cannot be run leaves open: whether its resource runs here.</summary>
public sealed class StartRecordTests : IDisposable
{
    private static readonly DateTimeOffset s_now = TimeProvider.System.GetUtcNow();

    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("mode 644", "is not executable; run 'chmod +x ")]
    [InlineData("missing", "does not exist; install the package that provides this agent")]
    [InlineData("no interpreter", "the interpreter in its #! line does not exist")]
    [InlineData("no first line", "its first line does not name an interpreter")]
    [InlineData("a folder", "is a directory, not an agent")]
    [InlineData("writable by all", "chmod go-w ")]
    public async Task What_never_started_here_is_not_installed_and_needs_no_stop(string how, string reason)
    {
        Break(how);
        var agents = Agents(new StartRecord());
        var looked = await Run(agents, "monitor");
        Assert.Equal((OperationStatus.NotInstalled, 5), (looked.Status, looked.ExitCode));
        Assert.Contains(reason, looked.ExitReason, StringComparison.Ordinal);
        Assert.NotEqual(0, (await Run(agents, "start")).ExitCode);
        var stopped = await Run(agents, "stop");
        Assert.Equal((OperationStatus.Done, 0), (stopped.Status, stopped.ExitCode));
    }

    [Theory]
    [InlineData("mode 644")]
    [InlineData("missing")]
    [InlineData("no interpreter")]
    public async Task What_was_started_here_may_run_whatever_became_of_its_agent(string how)
    {
        _folder.Ocf("a", "exit 0\n");
        Assert.Equal(0, (await Run(Agents(Record()), "start")).ExitCode);
        Break(how);

        // The program was started anew meanwhile, and has only the record.
        var agents = Agents(Record());
        var looked = await Run(agents, "monitor");
        Assert.Equal((OperationStatus.Error, 1), (looked.Status, looked.ExitCode));
        Assert.NotEqual(0, (await Run(agents, "stop")).ExitCode);

        _folder.Ocf("a", "exit 0\n");
        Assert.Equal(0, (await Run(agents, "stop")).ExitCode);
        Break(how);
        Assert.Equal(5, (await Run(Agents(Record()), "monitor")).ExitCode);
    }

    [Fact]
    public async Task What_was_found_running_here_may_run()
    {
        _folder.Ocf("a", "exit 0\n");
        Assert.Equal(0, (await Run(Agents(Record()), "monitor")).ExitCode);
        Break("missing");
        Assert.Equal(1, (await Run(Agents(Record()), "monitor")).ExitCode);
    }

    [Fact]
    public async Task A_start_that_failed_may_have_left_something()
    {
        _folder.Ocf("a", "exit 1\n");
        Assert.Equal(1, (await Run(Agents(Record()), "start")).ExitCode);
        Break("mode 644");
        Assert.Equal(1, (await Run(Agents(Record()), "monitor")).ExitCode);
    }

    [Fact]
    public void A_log_that_was_written_in_this_boot_by_a_program_without_a_record_leaves_everything_open()
    {
        _folder.Write("log.db", "x");
        Assert.True(Record().MayRun("a"));

        // It stays open for the programs that follow, but for what was seen to be stopped.
        var record = Record();
        var request = Request("monitor");
        _ = record.AfterOperation(request, new AgentResult(OperationStatus.Done, 7, "", TimeSpan.Zero), record.BeforeOperation(request));
        Assert.False(Record().MayRun("a"));
        Assert.True(Record().MayRun("b"));
    }

    [Fact]
    public void What_was_started_before_the_host_booted_is_gone()
    {
        Directory.CreateDirectory(_folder.File("run"));
        _folder.Write("run/started", "another-boot/1\nonly\na");
        File.SetLastWriteTimeUtc(_folder.Write("log.db", "x"), DateTime.UnixEpoch);
        Assert.False(Record().MayRun("a"));
    }

    [Theory]
    [InlineData("a:0")]
    [InlineData("a\nb")]
    [InlineData("ä %0A")]
    public void Any_name_comes_back_as_it_was(string id)
    {
        _ = Record().BeforeOperation(Request("start") with { ResourceId = id });
        Assert.True(Record().MayRun(id));
        Assert.False(Record().MayRun("a"));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(400)]
    public void A_record_that_grew_and_shrank_has_what_is_left(int count)
    {
        var record = Record();
        var names = Enumerable.Range(0, count).Select(number => $"service-{number}").ToList();
        names.ForEach(name => record.BeforeOperation(Request("start") with { ResourceId = name }));
        names[1..].ForEach(name => record.AfterOperation(
            Request("stop") with { ResourceId = name }, new AgentResult(OperationStatus.Done, 0, "", default), true));
        Assert.Equal(names[..1], names.Append("").Where(Record().MayRun));
    }

    [Fact]
    public void Operations_write_nothing_to_the_state_directory()
    {
        _ = Record().BeforeOperation(Request("start"));
        Assert.Empty(Directory.GetFiles(_folder.Path));
        Assert.True(Record().MayRun("a"));
    }

    [Theory]
    [InlineData(6, 1, 6)]
    [InlineData(6, 0, 0)]
    [InlineData(1, 1, 1)]
    public async Task A_failed_stop_after_a_rejected_start_is_misconfigured(int start, int stop, int expected)
    {
        _folder.Ocf("a", $"[ $1 = start ] && exit {start}\nexit {stop}\n");
        var record = new StartRecord();
        var agents = Agents(record);
        Assert.Equal(start, (await Run(agents, "start")).ExitCode);
        Assert.Equal((expected, expected != 0), ((await Run(agents, "stop")).ExitCode, record.MayRun("a")));
    }

    private StartRecordFile Record() => StartRecordFile.Open(_folder.File("run"), _folder.Path, s_now);

    private void Break(string how)
    {
        var path = _folder.File("resource.d/test/a");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Delete(path);
        switch (how)
        {
            case "mode 644":
                _folder.Ocf("a", "exit 0\n", UnixFileMode.UserRead | UnixFileMode.UserWrite);
                break;
            case "no interpreter":
                _folder.Write("resource.d/test/a", "#!/does/not/exist\n");
                break;
            case "no first line":
                _folder.Write("resource.d/test/a", "exit 0\n");
                break;
            case "a folder":
                Directory.CreateDirectory(path);
                break;
            case "writable by all":
                _folder.Ocf("a", "exit 0\n", AgentFolder.Executable | UnixFileMode.OtherWrite);
                break;
        }
    }

    private HostAgents Agents(StartRecord record)
    {
        var ocf = new OcfAgents(_folder.Path, "/none");
        return new HostAgents(
            ocf, ocf, ocf, ocf, new LsbAgents("/none"), new SecretStore(_folder.File("secrets"), null), record);
    }

    private static Task<AgentResult> Run(HostAgents agents, string action) =>
        agents.Run(Request(action), CancellationToken.None);

    private static AgentRequest Request(string action) => new()
    {
        Agent = new AgentName("ocf", "test", "a"),
        ResourceId = "a",
        Action = action,
        Timeout = TimeSpan.FromSeconds(30),
        Node = "n1",
    };
}
