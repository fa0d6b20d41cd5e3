using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Runs a <c>ha db</c> command with --dry-run against a database that has never had a primary.</summary>
internal static class DatabaseDryRun
{
    private const string Configuration = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources.a { agent = "ha:redis", params.accept_loss = true }
        clones.a-clone { of = a, meta.promotable = true }
        """;

    public static async Task Check(TestNode node, string path, string[] arguments)
    {
        var read = ClusterFileReader.ReadText(Configuration);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        node.Become(CibChanges.Apply(node.View.Cib, new CibChange.SetConfiguration(read.Configuration, "", null, "")).Cib);

        var (code, output, error) = await CommandLine.Run(node, [.. path.Split(' '), .. arguments, "--dry-run"]);
        if (path is "db reclone" or "db restart" or "db accept-loss" or "db promote-site" or "db demote-site"
            or "db schedule")
        {
            Assert.Equal(ExitCode.Refused, code);
            Assert.Contains("primary", error, StringComparison.Ordinal);
        }
        else
        {
            Assert.True(code == 0, error);
            Assert.Contains("Nothing was changed.", output, StringComparison.Ordinal);
        }

        if (path is "db reclone")
        {
            node.Become(CibChanges.Apply(node.View.Cib, new CibChange.SetProperty("maintenance-mode", "true", "")).Cib);
            (code, _, error) = await CommandLine.Run(node, [.. path.Split(' '), .. arguments, "--dry-run"]);
            Assert.Equal(ExitCode.Refused, code);
            Assert.Contains("End maintenance mode first.", error, StringComparison.Ordinal);
        }
    }
}
