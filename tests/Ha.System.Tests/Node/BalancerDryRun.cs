using Ha.Api;
using Ha.Daemon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Runs a <c>ha balancer</c> command with --dry-run, with known and unknown names.</summary>
internal static class BalancerDryRun
{
    private const string Configuration = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        balancers.web { listen = "192.0.2.100:80", servers.a.address = 192.0.2.21 }
        """;

    public static async Task Check(TestNode node, string path)
    {
        var read = ClusterFileReader.ReadText(Configuration, agents: BuiltInAgents.Catalog.Validation);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        node.Become(CibChanges.Apply(node.View.Cib, new CibChange.SetConfiguration(read.Configuration, "", null, "")).Cib);
        foreach (var (names, expectedCode, expected) in ((string, int, string)[])[
            ("web a", ExitCode.Ok, "Nothing was changed."),
            ("web b", ExitCode.NoSuchObject, "Balancer web has no server 'b'. Its servers are a."),
            ("power a", ExitCode.NoSuchObject, "no balancer")])
        {
            var (code, output, error) = await CommandLine.Run(node, [.. $"{path} {names} --dry-run".Split(' ')]);
            Assert.Contains(expected, output + error, StringComparison.Ordinal);
            Assert.Equal(expectedCode, code);
        }
    }
}
