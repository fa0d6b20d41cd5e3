using System.Text.Json.Nodes;
using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node.Alerts;

/// <summary>`ha alerts test`.</summary>
public sealed class AlertCommandTests
{
    [Fact]
    public async Task A_test_says_of_each_receiver_whether_it_was_told()
    {
        await using var node = await TestNode.Start();
        var (code, _, error) = await CommandLine.Run(node, "alerts", "test");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains("No alert is configured", error, StringComparison.Ordinal);

        Configure(
            node, new Alert { Id = "log", Path = Alert.Journal },
            new Alert { Id = "old", Path = "/nonexistent/tell", Recipients = ["ana", "b\e[31m"] });
        (code, var text, _) = await CommandLine.Run(node, "alerts", "test");
        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("✔ log\n", text, StringComparison.Ordinal);
        Assert.Contains("✘ old              ana  cannot execute /nonexistent/tell", text, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', text);

        (code, text, _) = await CommandLine.Run(node, "alerts", "test", "log", "--json");
        Assert.Equal(ExitCode.Ok, code);
        var reply = JsonNode.Parse(text)!;
        Assert.Equal("ha/alerts-test/1", (string?)reply["schema"]);
        Assert.Equal("", (string?)Assert.Single(reply["results"]!.AsArray())!["trouble"]);

        (code, _, error) = await CommandLine.Run(node, "alerts", "test", "lok");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains("Did you mean log?", error, StringComparison.Ordinal);
    }

    private static void Configure(TestNode node, params Alert[] alerts) => node.Become(node.View.Cib with
    {
        Configuration = node.View.Cib.Configuration with { Alerts = [.. alerts] },
    });
}
