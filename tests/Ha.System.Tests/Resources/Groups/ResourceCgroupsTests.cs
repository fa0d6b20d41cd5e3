using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Tests.Resources.Groups;

/// <summary>Agents whose processes have a group of their own, on this machine's real control groups.</summary>
[Requires(Need.Cgroup2)]
public sealed class ResourceCgroupsTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    private readonly AgentFolder _folder = new();
    private readonly BlockingCollection<string> _happened = [];
    private readonly ConcurrentQueue<string> _warnings = new();
    private readonly ResourceCgroups _groups;
    private readonly string _name = $"t{Environment.ProcessId}-{Guid()}";

    public ResourceCgroupsTests() => _groups = NewGroups();

    public void Dispose()
    {
        _groups.Dispose();
        _happened.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task What_calls_setsid_and_forks_away_ends_with_its_operation()
    {
        var file = Path.Combine(_folder.Path, "pid");
        _folder.Ocf("slow", $"""
            setsid sh -c 'setsid sh -c "echo \$\$ > {file}; exec sleep 1000" &'
            exec sleep 1000
            """);
        var result = await Run("slow", "start", TimeSpan.FromSeconds(1));
        Assert.Equal(OperationStatus.Timeout, result.Status);
        Assert.Null(ProcessStat.Find(int.Parse(await File.ReadAllTextAsync(file))));
    }

    [Theory]
    [InlineData("monitor")]
    [InlineData("stop")]
    public async Task An_operation_that_is_late_does_not_take_the_service_along(string action)
    {
        var file = WriteDaemon($"[ $1 != {action} ] || exec sleep 1000");
        Assert.Equal(0, (await Run("daemon", "start", s_patience)).ExitCode);
        Assert.Equal(OperationStatus.Timeout, (await Run("daemon", action, TimeSpan.FromSeconds(1))).Status);
        Assert.NotNull(ProcessStat.Find(Number(file)));
        Kill(file);
    }

    [Fact]
    public async Task A_service_that_dies_is_noticed_at_once()
    {
        var file = WriteDaemon("");
        Assert.Equal(0, (await Run("daemon", "start", s_patience)).ExitCode);
        // A process that has just become another program has no memory for a moment.
        Eventually.True(() => _groups.UsageOf(_name) is { Processes: 1, MemoryBytes: > 0 });
        Kill(file);
        Assert.True(_happened.TryTake(out var resource, s_patience));
        Assert.Equal(_name, resource);
        Assert.Null(_groups.UsageOf(_name));
    }

    [Fact]
    public async Task The_next_program_finds_the_group_and_watches_it()
    {
        var file = WriteDaemon("");
        Assert.Equal(0, (await Run("daemon", "start", s_patience)).ExitCode);
        _groups.Dispose();
        using var next = NewGroups();
        Assert.NotNull(next.UsageOf(_name));
        Assert.Equal(0, (await Run("daemon", "monitor", s_patience, next)).ExitCode);
        Kill(file);
        Assert.True(_happened.TryTake(out _, s_patience));
    }

    [Fact]
    public async Task What_is_stopped_by_its_agent_is_no_news_and_leaves_no_group()
    {
        var file = WriteDaemon("[ $1 != stop ] || kill -9 $(cat $0.pid)");
        Assert.Equal(0, (await Run("daemon", "start", s_patience)).ExitCode);
        Assert.Equal(0, (await Run("daemon", "stop", s_patience)).ExitCode);
        Assert.Null(ProcessStat.Find(Number(file)));
        Assert.Null(_groups.UsageOf(_name));
    }

    [Fact, Requires(Need.CgroupFreezer)]
    public async Task What_hangs_in_the_kernel_is_not_stopped_whatever_its_agent_says()
    {
        // A process that the older kind of freezer holds does not end when it is killed, as one that waits for a disk.
        const string freezer = "/sys/fs/cgroup/freezer";
        var ice = $"{freezer}/{_name}";
        Directory.CreateDirectory(ice);
        _folder.Ocf("disk", $"[ $1 != start ] || {{ echo $$ > {ice}/cgroup.procs; echo FROZEN > {ice}/freezer.state; }}");
        var start = await Run("disk", "start", TimeSpan.FromSeconds(1));
        Assert.Equal(OperationStatus.Timeout, start.Status);
        Assert.Contains("is stuck in the kernel", start.ExitReason);
        var stop = await Run("disk", "stop", s_patience);
        Assert.Equal((OperationStatus.Error, 1), (stop.Status, stop.ExitCode));
        Assert.Contains("is stuck in the kernel", stop.ExitReason);

        await File.WriteAllTextAsync(ice + "/freezer.state", "THAWED");
        Eventually.True(() => _groups.UsageOf(_name) is null);
        stop = await Run("disk", "stop", s_patience);
        Assert.Equal((OperationStatus.Done, 0), (stop.Status, stop.ExitCode));
        Directory.Delete(ice);
    }

    [Fact]
    public async Task A_resource_starts_without_its_scope_if_systemd_is_unreachable_and_one_warning_is_logged()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "systemd/system"));
        var warnings = new ConcurrentQueue<string>();
        using var groups = new ResourceCgroups("n2", _folder.Path, _happened.Add, TimeProvider.System)
        {
            Warn = warnings.Enqueue,
        };
        _folder.Ocf("brief", "exit 0");
        Assert.Equal(0, (await Run("brief", "start", s_patience, groups)).ExitCode);
        Assert.Equal(0, (await Run("brief", "start", s_patience, groups)).ExitCode);
        Assert.StartsWith(
            $"The systemd scope ha-{_name}.scope was not created: cannot connect to systemd", Assert.Single(warnings));
    }

    [Fact]
    public async Task A_stop_names_the_processes_that_it_leaves_and_operations_leave_no_cgroups()
    {
        var pids = _folder.File("pids");

        // A monitor has no barrier, so it may run for a moment before it is in its cgroup.
        _folder.Ocf("leaky", $"""
            [ $1 = stop ] && exit 0
            until grep -q {_name} /proc/$$/cgroup; do :; done
            sleep 1000 > /dev/null 2>&1 &
            echo $! >> {pids}
            until grep -qx sleep /proc/$!/comm; do :; done
            """);
        foreach (var action in (string[])["start", "monitor", "monitor", "monitor"])
        {
            Assert.Equal(0, (await Run("leaky", action, s_patience)).ExitCode);
        }

        var left = await File.ReadAllLinesAsync(pids);
        var group = Cgroup.DirectoryOf(left[0]);
        var whileRunning = Cgroup.Children(group).Count();
        var stop = await Run("leaky", "stop", s_patience);
        var afterStop = Cgroup.Children(group).Count();
        Array.ForEach(left, pid => Assert.Equal(0, Libc.kill(int.Parse(pid), NativeProcess.Kill)));
        Assert.Equal((1, 0, 0), (whileRunning, stop.ExitCode, afterStop));
        Assert.Contains("left 4 processes running", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.Contains($"{left[2]} (sleep)", _warnings.Single(), StringComparison.Ordinal);
    }

    private static string Guid() => Path.GetRandomFileName()[..8];

    private static int Number(string file) => int.Parse(File.ReadAllText(file));

    private static void Kill(string file) =>
        Assert.Equal(0, Libc.kill(Number(file), NativeProcess.Kill));

    private ResourceCgroups NewGroups() => new("n1", _folder.Path, _happened.Add, TimeProvider.System)
    {
        Warn = _warnings.Enqueue,
    };

    // It starts one that lives on; what is given comes first.
    private string WriteDaemon(string first)
    {
        _folder.Ocf("daemon", $"""
            {first}
            [ $1 != start ] || setsid sh -c "echo \$\$ > $0.pid; exec sleep 1000" > /dev/null 2>&1 < /dev/null &
            [ $1 != start ] || until [ -s $0.pid ]; do :; done
            """);
        return _folder.File("resource.d/test/daemon.pid");
    }

    private Task<AgentResult> Run(string type, string action, TimeSpan timeout, ResourceCgroups? groups = null) =>
        new OcfAgents(_folder.Path, "/nowhere", groups: groups ?? _groups).Run(
            new AgentRequest
            {
                Agent = new AgentName("ocf", "test", type), ResourceId = _name, Action = action, Node = "n1", Timeout = timeout,
            },
            default);
}
