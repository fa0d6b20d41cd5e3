using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Page.Tests;

/// <summary>The mask that output shows in place of a secret never becomes a value.</summary>
public sealed class MaskedValueTests
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources.a { agent = "ocf:lab:a", op.monitor.interval = 10s }
        """;

    private const string Masked = "resources.a.params.password = \"*****\"";

    [Theory]
    [InlineData("resources.a.params.password = MARK")]
    [InlineData("fencing.power.params.passwd = MARK")]
    [InlineData("resources.a.params.dsn = \"postgresql://app:MARK@db/app\"")]
    [InlineData("resources.a.params.options = \"user=app,password=MARK,ro\"")]
    [InlineData("resources.a.check.command = [\"/bin/check\", \"-pMARK\"]")]
    [InlineData("resources.a.check.command = [\"/bin/check\", MARK]")]
    [InlineData("templates.base { agent = \"ocf:lab:a\", params.secret = MARK }")]
    [InlineData("nodes.n1.attributes.api_key = MARK")]
    [InlineData("alerts.chat { path = \"ha:webhook\", recipients = [\"https://chat.example.com/MARK\"] }")]
    [InlineData("alerts.own { path = /bin/alert, params.url = \"https://ha:MARK@chat.example.com/\" }")]
    public void The_file_that_a_viewer_gets_is_refused_with_its_position(string line)
    {
        var cib = CibChanges.Apply(Cib.Empty, Change($"{Base}\n{line}")).Cib;
        var text = ApiClusterFile.TextFor(AccessRole.Viewer, cib);
        Assert.DoesNotContain("MARK", text, StringComparison.Ordinal);
        Assert.Matches(
            @"^cluster\.conf:\d+:\d+: '\w+' of .* contains \*{5}, .*'ha config show'",
            MaskedValues.Refusal(cib.Configuration, Change(text)));
        Assert.Null(MaskedValues.Refusal(EncodedCibCache.For(AccessRole.Viewer, cib).Configuration, Change(text)));
    }

    [Theory]
    [InlineData("subject = \"***** ALERT *****\"")]
    [InlineData("schedule = \"* * * * *\"")]
    [InlineData("password = \"a******b\"")]
    public void Other_asterisks_are_valid(string parameter) => Assert.Null(
        MaskedValues.Refusal(Configuration.Empty, Change($"{Base}\nresources.a.params.{parameter}")));

    [Fact]
    public async Task A_file_is_refused_by_the_command_and_by_the_API()
    {
        await using var node = await PaperCluster.Start(Base);
        var (path, text) = (Path.Combine(node.Folder, "masked.conf"), $"{Base}\n{Masked}");
        await File.WriteAllTextAsync(path, text);
        foreach (var flag in (string[])["--yes", "--dry-run"])
        {
            var (code, _, error) = await node.Run("apply", path, "--no-agents", flag);
            Assert.NotEqual(ExitCode.Ok, code);
            Assert.Matches(@"masked\.conf:5:\d+: 'password' of resource a contains", error);
        }

        using var client = new NodeClient(node.Socket, Eventually.Limit);
        (string Path, byte[] Body)[] requests =
        [
            ("v1/configuration", Encoding.UTF8.GetBytes(text)),
            ("v1/configuration?dryRun=true", Encoding.UTF8.GetBytes(text)),
            ("v1/change", CibCodec.Encode((CibChange)Change(text))),
            ("v1/change", CibCodec.Encode((CibChange)new CibChange.SetMeta("a", "password", "*****", ""))),
        ];
        foreach (var request in requests)
        {
            var reply = await client.Post(request.Path, request.Body, ReplyJson.Default.ChangeReply, default);
            Assert.Contains("which is the mask", reply.Value?.Text ?? reply.Error!.Text, StringComparison.Ordinal);
        }

        Assert.DoesNotContain("*****", Encoding.UTF8.GetString(CibCodec.Encode(node.View.Cib)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("crm_resource|-r|a|--set-parameter|password|--parameter-value|*****")]
    [InlineData("crm_resource|-r|a|--meta|--set-parameter|password|--parameter-value|*****")]
    [InlineData("crm_attribute|-N|n1|-n|token|-v|*****")]
    [InlineData("crm_attribute|-N|n1|-n|token|-v|*****|-l|reboot")]
    [InlineData("crm_attribute|-t|crm_config|-n|token|-v|*****")]
    [InlineData("cibadmin|--modify|--xml-text|<primitive id='a'><instance_attributes id='s'><nvpair id='p' name='password' value='*****'/></instance_attributes></primitive>")]
    public async Task Pacemaker_s_tools_cannot_store_it(string command)
    {
        await using var node = await PaperCluster.Start(Base);
        Assert.Contains("which is the mask", await Tool(node, command), StringComparison.Ordinal);
        Assert.DoesNotContain("*****", Encoding.UTF8.GetString(CibCodec.Encode(node.View.Cib)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mask_that_is_stored_already_blocks_no_other_change()
    {
        await using var node = await PaperCluster.Start(Base);
        node.Apply($"{Base}\n{Masked}");
        Assert.StartsWith("0 ", await Tool(node, "crm_resource|-r|a|--set-parameter|port|--parameter-value|80"), StringComparison.Ordinal);
        Assert.Equal(3, node.View.Cib.Revision);
    }

    private static async Task<string> Tool(PaperCluster node, string command)
    {
        using var client = new NodeClient(node.Socket, Eventually.Limit);
        var words = command.Split('|');
        using var request = new HttpRequestMessage(HttpMethod.Post, "v1/tool")
        {
            Content = new StringContent(string.Join('\0', [words[0], "", .. words[1..]])),
        };
        using var answer = (await client.Forward(request, default)).Answer!;
        return await answer.Content.ReadAsStringAsync();
    }

    private static CibChange.SetConfiguration Change(string text)
    {
        var file = ClusterFileReader.ReadText(text);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        return new CibChange.SetConfiguration(file.Configuration, text, null, "");
    }
}
