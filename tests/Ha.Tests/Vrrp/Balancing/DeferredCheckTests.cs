using System.Net;
using Ha.Balancing;
using Ha.InformationBase.Checks;
using Ha.Resources.Checks;
using Ha.Vrrp.Config;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Check scripts that cannot run, and their accounts.</summary>
public sealed class DeferredCheckTests
{
    private static readonly ServiceCheck s_script = new() { Command = ["/new"] };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_keeps_its_previous_check_until_the_script_can_run(bool hadCheck)
    {
        var previous = With(hadCheck ? new ServiceCheck() : null);
        var missing = DeferredChecks.Apply(With(s_script), previous, _ => "/new does not exist");
        Assert.Equal(previous, missing.Servers);
        Assert.Contains("/new does not exist", missing.Problem, StringComparison.Ordinal);
        var installed = DeferredChecks.Apply(With(s_script), missing.Servers, _ => null);
        Assert.Equal(With(s_script), installed.Servers);
        Assert.Empty(installed.Problem);
    }

    [Fact]
    public void A_new_server_is_not_used_without_a_check() =>
        Assert.Equal(With(s_script), DeferredChecks.Apply(With(s_script), [], _ => "missing").Servers);

    [Fact]
    public void A_script_that_can_no_longer_run_changes_no_server_and_is_reported()
    {
        var refused = new ProbeResult("unsafe owner") { IsNotRun = true };
        ServerHealth? After(params ProbeResult[] results) =>
            results.Aggregate((ServerHealth?)null, (health, result) => ServerRules.Update(s_script, health, result));
        var kept = After(ProbeResult.Passed, refused, refused, refused)!;
        Assert.True(kept.IsGood);
        Assert.EndsWith("unsafe owner", ServerRules.CheckProblem([null, kept]), StringComparison.Ordinal);
        Assert.Empty(ServerRules.CheckProblem([After(ProbeResult.Passed, refused, ProbeResult.Passed)]));
        Assert.False(After(refused, refused)!.IsGood);
    }

    [Fact]
    public void A_script_without_its_own_user_runs_as_the_script_user()
    {
        var (section, _) = VrrpReader.ReadFile("vrrp.conf", [.. """
            vrrp.script-user = nobody
            balancers.www {
              listen = "192.0.2.100:80", check.command = [/check]
              servers { a.address = 192.0.2.1, b { address = 192.0.2.2, check.user = mail } }
            }
            """u8]);
        Assert.Equal(["nobody", "mail"], section!.Balancers[0].Servers.Select(server => server.Check!.User));
    }

    private static List<ServerStatus> With(ServiceCheck? check) =>
        [new ServerStatus(new Server("a", IPEndPoint.Parse("192.0.2.1:80"), 1, check))];
}
