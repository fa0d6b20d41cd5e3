using Ha.InformationBase.Model;
using Ha.Tests.Hocon;
using Ha.Tests.Resources;
using Ha.Vrrp.Config;
using Ha.Vrrp.Notify;
using Ha.Vrrp.Protocol;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp.Link;

/// <summary>Programs of a person that virtual routers call: checks and notices get every argument, in its place.
/// </summary>
public sealed class CalledProgramsTests
{
    [Theory]
    [InlineData("/usr/bin/test -e /", true)]
    [InlineData("/usr/bin/test -e /no/such/place", false)]
    [InlineData("/usr/bin/test", false)]
    [InlineData("/no/such/program", false)]
    public async Task A_check_gets_its_arguments(string command, bool isGood)
    {
        var check = new VrrpCheck { Id = "c", Command = command.Split(' ').ToValueList(), Timeout = TimeSpan.FromMinutes(1) };
        await using var watch = new TrackWatch(PlanOf([], [check]), (_, _, _) => { }, _ => { });
        await watch.RunInitialChecks();
        Assert.Equal(isGood, watch.States[0]!.Value.IsGood);
    }

    [Fact]
    public async Task A_notice_has_the_router_and_both_roles_and_the_next_waits_for_its_end()
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        var (program, said) = (Path.Combine(folder, "tell"), Path.Combine(folder, "said"));
        await File.WriteAllTextAsync(program, $"#!/bin/sh\necho begin \"$@\" >> {said}\necho end >> {said}\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var problems = new List<string>();
        await using (var notices = new RoleNotifier(PlanOf([program, "one"], []), "a", problems.Add))
        {
            notices.Enqueue(0, Change(VirtualRouterRole.Backup, VirtualRouterRole.Active));
            notices.Enqueue(0, Change(VirtualRouterRole.Active, VirtualRouterRole.Fault));
        }

        Assert.Equal([], problems);
        Assert.Equal(
            ["begin one web backup active 100", "end", "begin one web active fault 100", "end"], await File.ReadAllLinesAsync(said));
        Directory.Delete(folder, recursive: true);
    }

    // As keepalived calls them: the one of the new role first, with its own words alone.
    [Fact]
    public async Task A_role_has_a_program_of_its_own_and_keepalived_s_words_are_known()
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        var said = Path.Combine(folder, "said");
        var program = Path.Combine(folder, "tell");
        await File.WriteAllTextAsync(program, $"#!/bin/sh\necho \"$@\" >> {said}\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var plan = PlanOf([program, "all"], []);
        var router = plan.Routers[0].Source with
        {
            IsNotifiedAsKeepalived = true,
            NotifyOf = ValueMap<ValueList<string>>.Of([new("active", [program, "up", "a b"])]),
        };
        var problems = new List<string>();
        await using (var notices = new RoleNotifier(
            plan with { Routers = [plan.Routers[0] with { Source = router }] }, "a", problems.Add))
        {
            notices.Enqueue(0, Change(VirtualRouterRole.Backup, VirtualRouterRole.Active));
            notices.Enqueue(0, Change(VirtualRouterRole.Active, VirtualRouterRole.Initialize));
        }

        Assert.Equal([], problems);
        Assert.Equal(
            ["up a b", "all INSTANCE web MASTER 100", "all INSTANCE web STOP 100"], await File.ReadAllLinesAsync(said));
        Directory.Delete(folder, recursive: true);
    }

    // The account that is named, whoever could change the script; as root only what root alone can change.
    [Theory, Requires(Need.Root)]
    [InlineData("nobody", 0, "")]
    [InlineData("nobody:nogroup", 65534, "")]
    [InlineData("", 0, "")]
    [InlineData("root", 0, "")]
    [InlineData("root", 65534, "refusing to run the script as root, because FOLDER can be modified by user 65534")]
    [InlineData("no-such-user", 0, "the user 'no-such-user' does not exist on this host")]
    public async Task A_check_runs_as_its_account(string user, int owner, string refusal)
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        var (program, said) = (Path.Combine(folder, "look"), Path.Combine(folder, "said"));
        await File.WriteAllTextAsync(program, $"#!/bin/sh\nid -un > {said}\n");
        await File.WriteAllTextAsync(said, "");
        const UnixFileMode All = (UnixFileMode)0x1ff;
        File.SetUnixFileMode(program, All & ~UnixFileMode.GroupWrite & ~UnixFileMode.OtherWrite);
        File.SetUnixFileMode(said, All);
        File.SetUnixFileMode(folder, All & ~UnixFileMode.GroupWrite & ~UnixFileMode.OtherWrite);
        using (var own = System.Diagnostics.Process.Start("chown", [$"{owner}", folder]))
        {
            await own.WaitForExitAsync();
        }

        var check = new VrrpCheck { Id = "c", Command = [program], User = user, Timeout = TimeSpan.FromMinutes(1) };
        var problems = new List<string>();
        await using (var watch = new TrackWatch(PlanOf([], [check]), (_, _, _) => { }, problems.Add))
        {
            await watch.RunInitialChecks();
            Assert.Equal(refusal.Length == 0, watch.States[0]!.Value.IsGood);
        }

        var expected = user.Split(':')[0] is { Length: > 0 } named ? named : "root";
        Assert.Equal(refusal.Length == 0 ? $"{expected}\n" : "", await File.ReadAllTextAsync(said));
        Assert.Contains(refusal.Replace("FOLDER", folder, StringComparison.Ordinal), string.Join('\n', problems), StringComparison.Ordinal);
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData("0\n", true)]
    [InlineData("5", false)]
    [InlineData("", false)]
    [InlineData("long", false)]
    [InlineData("pipe", false)]
    public async Task A_tracked_file_is_a_short_number_and_nobody_waits_for_a_pipe(string text, bool isGood)
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        var path = Path.Combine(folder, "tracked");
        if (text == "pipe")
        {
            RegularFileTests.PipeAt(path);
        }
        else
        {
            await File.WriteAllTextAsync(path, text == "long" ? new string('0', 100_000) : text);
        }

        await using var watch = new TrackWatch(PlanOf([], [new VrrpCheck { Id = "c", File = path }]), (_, _, _) => { }, _ => { });
        await watch.RunInitialChecks().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(isGood, watch.States[0]!.Value.IsGood);
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData("#!/bin/sh\nexit 0\n", true, "")]
    [InlineData("exit 0\n", true, "it has no interpreter line; add #!/bin/sh as its first line")]
    [InlineData("", true, "it has no interpreter line; add #!/bin/sh as its first line")]
    [InlineData("#!/bin/sh\nexit 0\n", false, "it is not executable; run chmod +x on it")]
    [InlineData(null, false, "it does not exist on this host")]
    public void A_script_that_cannot_be_started_is_reported_before_it_is_needed(
        string? text, bool isExecutable, string reason)
    {
        using var folder = new AgentFolder();
        var script = text is null ? folder.File("script")
            : folder.Write("script", text, isExecutable ? AgentFolder.Executable : UnixFileMode.UserRead);
        Assert.Equal(
            reason.Length == 0 ? [] : [$"check 'c': {script} cannot run, because {reason}", $"notify of 'web': {script} cannot run, because {reason}"],
            ScriptChecks.Of(PlanOf([script], [new VrrpCheck { Id = "c", Command = [script] }])));
    }

    [Theory]
    [InlineData("pgrep nginx || systemctl stop keepalived", true)]
    [InlineData("if true; then /etc/init.d/keepalived stop; fi", true)]
    [InlineData("# systemctl stop keepalived", false)]
    [InlineData("systemctl is-active nginx >> /var/log/keepalived.log", false)]
    public void A_script_that_stops_keepalived_is_reported(string line, bool isReported)
    {
        using var folder = new AgentFolder();
        var script = folder.Write("script", $"#!/bin/sh\n{line}\n", AgentFolder.Executable);
        Assert.Equal(
            isReported,
            ScriptChecks.Of(PlanOf([script], [])).Any(text => text.Contains($"{script}:2 starts, stops or checks keepalived", StringComparison.Ordinal)));
    }

    private static RoleChange Change(VirtualRouterRole from, VirtualRouterRole to) =>
        new("web", from, to, RoleCause.Silence, 100, DateTimeOffset.UnixEpoch);

    private static ResolvedVrrpConfig PlanOf(IReadOnlyList<string> notify, IReadOnlyList<VrrpCheck> checks) => new(
        [
            new ResolvedRouter(
                RouterScript.Router(), new VrrpRouter { Id = "web", Notify = notify.ToValueList() },
                [.. checks.Index().Select(item => item.Index)], 0, []),
        ],
        checks, [new RouterGroup("", 0, 1)], new VrrpAlerts());
}
