using System.Net;
using Ha.Vrrp.Balancing;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>A change to a check script that cannot run.</summary>
public sealed class DeferredCheckTests
{
    private static readonly ServerCheck s_script = new() { Command = ["/new"] };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_keeps_its_previous_check_until_the_script_can_run(bool hadCheck)
    {
        var previous = With(hadCheck ? new ServerCheck() : null);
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

    private static List<ServerStatus> With(ServerCheck? check) =>
        [new ServerStatus(new Server("a", IPEndPoint.Parse("192.0.2.1:80"), 1, check))];
}
