using System.Diagnostics;
using System.Text;
using Ha.Cli;

namespace Ha.Tests.Node;

/// <summary>The small program that people and agents call: it has the running node answer what only looks.</summary>
public sealed class AnsweredCommandTests
{
    private static readonly string s_front = Path.Combine(AppContext.BaseDirectory, "ha-front");

    [Theory]
    [InlineData("status", true)]
    [InlineData("status web --json", true)]
    [InlineData("why web --on n1", true)]
    [InlineData("why web --on=n1 -q", true)]
    [InlineData("events --since 5m", true)]
    [InlineData("status -w", false)]
    [InlineData("events --follow", false)]
    [InlineData("why web --cib /etc/shadow", false)]
    [InlineData("why web -x/etc/shadow", false)]
    [InlineData("status --socket=/tmp/other", false)]
    [InlineData("move web", false)]
    [InlineData("check /etc/shadow", false)]
    [InlineData("[env:A=B] status", false)]
    public void The_node_answers_only_what_asks_it(string line, bool isAnswered) =>
        Assert.Equal(isAnswered, InProcessInvocation.CanRunInProcess(line.Split(' ')));

    [Theory]
    [InlineData("status")]
    [InlineData("status a --json")]
    [InlineData("why b")]
    [InlineData("why nothing")]
    [InlineData("events")]
    [InlineData("status --check")]
    public async Task It_gives_the_same_as_the_whole_program(string line)
    {
        await using var node = await TestNode.Start();
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await CommandTree.Run([.. line.Split(' '), "--socket", node.Socket], output, error);

        using var client = ApiPeer.Client(node.Socket);
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes("\0" + line.Replace(' ', '\0')));
        using var answer = await client.PostAsync("v1/command", body);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.Equal($"{code} {Encoding.UTF8.GetByteCount(output.ToString())}\n{output}{error}", text);
    }

    [Fact]
    public async Task A_shell_is_offered_the_cluster_s_names()
    {
        await using var node = await TestNode.Start();
        Assert.Equal(["a", "b", "power"], await Offered(node, "ha move "));
        Assert.Equal(["n1", "n2"], await Offered(node, "ha node drain "));
        Assert.Equal(["n1", "n2"], await Offered(node, "ha move a --to "));
    }

    [Fact]
    public async Task Under_a_helper_command_s_name_it_asks_the_node()
    {
        await using var node = await TestNode.Start();
        var link = Path.Combine(node.Folder, "crm_node");
        File.CreateSymbolicLink(link, s_front);
        Assert.Equal("0 n1\n", await Front(node, link, "-n"));
    }

    // A shell waits for the node for a second at most, and offers less then: a busy machine is asked again.
    private static async Task<IReadOnlyList<string>> Offered(TestNode node, string line)
    {
        const int tries = 30;
        IReadOnlyList<string> names = [];
        for (var count = 0; count < tries && names.Count == 0; count++)
        {
            names = await OfferedNow(node, line);
        }

        return names;
    }

    // Words that begin with '-' are options, which every command has.
    private static async Task<IReadOnlyList<string>> OfferedNow(TestNode node, string line) =>
        [.. (await Front(node, Path.Combine(AppContext.BaseDirectory, "ha"), $"[suggest:{line.Length}]", line))[2..]
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(word => !word.StartsWith('-') && !word.StartsWith('/'))];

    private static async Task<string> Front(TestNode node, string program, params string[] words)
    {
        var start = new ProcessStartInfo(program, words) { RedirectStandardOutput = true };
        start.Environment["HA_SOCKET"] = node.Socket;
        using var process = Process.Start(start)!;
        var text = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return $"{process.ExitCode} {text}";
    }
}
