using Ha.Actors.Checks;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;

namespace Ha.Tests.Readiness;

/// <summary>Other nodes check every address at which clients are served, also without being asked.</summary>
public sealed class ImpliedCheckTests
{
    private const string DualStack = """
        resources {
          vip { agent = "ha:vip", params.ip = 10.0.0.100 }
          vip6 { agent = "ha:vip", params.ip = "fd00::100" }
          app { agent = "systemd:nginx", check.http = / }
        }
        groups.service.members = [vip, vip6, app]

        """;

    [Theory]
    [InlineData("", "app 10.0.0.100:80 False, app@vip6 [fd00::100]:80 True")]
    [InlineData("resources.app.check.address = \"fd00::100\"", "app [fd00::100]:80 False")]
    [InlineData("resources.app.check.remote = false", "app 10.0.0.100:80 False")]
    public void Each_virtual_IP_of_a_service_is_checked(string more, string expected) =>
        Assert.Equal(expected, EndpointsOf(Read(DualStack + more)));

    [Theory]
    [InlineData("postgresql", "", 5432), InlineData("mariadb", "", 3306), InlineData("redis", "params.port = 7000", 7000)]
    public void A_database_is_checked_at_its_virtual_IP_without_a_connection(string type, string more, int port)
    {
        var configuration = Read($$"""
            resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
            resources.db { agent = "ha:{{type}}", {{more}} }
            clones.db-clone { of = db, meta.promotable = true }
            constraints.colocation.with { rsc = vip, with-rsc = db-clone, with-rsc-role = Promoted, score = INFINITY }
            """);
        Assert.Equal($"db 10.0.0.100:{port} True", EndpointsOf(configuration));
        Assert.True(ServiceEndpoint.AllOf(configuration)["db"].Check.IsHalfOpen);
    }

    [Theory, InlineData(false, RemoteChecks.NotVerified), InlineData(true, RemoteChecks.Unreachable)]
    public void Such_a_check_counts_only_if_it_has_passed_before(bool hasPassed, string expected)
    {
        var cib = Cib.Empty with { Configuration = Read(DualStack) };
        var endpoint = ServiceEndpoint.AllOf(cib.Configuration)["app@vip6"];
        var results = Enumerable.Repeat(ProbeResult.Passed, hasPassed ? 1 : 0)
            .Concat(Enumerable.Repeat(new ProbeResult("timed out", IsUnreachable: true), 3));
        var end = results.Aggregate(
            new RemoteState(CheckStreak.None, null, HasFailedAlone: false),
            (state, result) => RemoteCheckRules.Conclude(state.After(result), cib, "n2", endpoint, "run"));
        Assert.Equal(expected, end.Result!.State);
    }

    private static string EndpointsOf(Configuration configuration) => string.Join(
        ", ", ServiceEndpoint.AllOf(configuration).Values.Select(one => $"{one.Key} {one.Target} {one.IsImplied}"));

    private static Configuration Read(string text)
    {
        var read = ClusterFileReader.ReadText(text);
        return read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
    }
}
