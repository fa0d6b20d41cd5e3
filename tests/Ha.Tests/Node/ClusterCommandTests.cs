using System.Text;
using Ha.Api;
using Ha.Daemon.Settings;
using Ha.Engine.Transport;

namespace Ha.Tests.Node;

public sealed class ClusterCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-cluster").FullName;

    public ClusterCommandTests() => File.WriteAllText(
        Config,
        $"""
         # mine
         state-folder = "{_folder}/state"
         nodes-file = "{_folder}/nodes.conf"
         key-file = "{_folder}/cluster.key"
         """);

    private string Config => Path.Combine(_folder, "node.conf");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Make_writes_what_this_host_needs_and_prints_what_to_type_on_the_others()
    {
        var (code, output, error) = await Make("a=127.0.0.1", "b=127.0.0.12,127.1.0.12");
        Assert.True(code == ExitCode.Ok, error);

        var token = JoinToken.Read(output.Trim().Split("ha cluster join ")[1])!;
        Assert.Equal(("b", "127.0.0.1:5490"), (token.Node, token.Endpoints.Single().ToString()));
        var (list, mistakes) = NodesFile.Read("nodes.conf", File.ReadAllBytes(Path.Combine(_folder, "nodes.conf")));
        Assert.Empty(mistakes);
        Assert.Equal(["a", "b"], list!.Nodes.Select(node => node.Name));

        // What was written before stays.
        var (settings, _) = NodeFile.Read("node.conf", File.ReadAllBytes(Config), new NodeSettings());
        Assert.Equal(("a", "embedded", $"{_folder}/state"), (settings!.Name, settings.Engine, settings.StateDirectory));
        Assert.StartsWith("# mine", File.ReadAllText(Config), StringComparison.Ordinal);
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_folder, "cluster.key")));

        (code, _, error) = await Make("a=127.0.0.1");
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("already in a cluster", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a=", "Give the node's IP address as")]
    [InlineData("a=10.0.0.300", "Give the node's IP address as")]
    [InlineData("a$=127.0.0.1", "not a valid node name")]
    [InlineData("a=127.0.0.012", "Give the node's IP address as")]
    [InlineData("a=[::1]:5491", "Give the node's IP address as")]
    [InlineData("a=127.0.0.1 b=10.0.0.12", "loopback address")]
    [InlineData("a=127.0.0.1 b=fd00::12", "their IP versions differ")]
    [InlineData("a=203.0.113.9", "Run the command on one of those nodes")]
    public async Task A_mistake_writes_nothing(string node, string message)
    {
        var (code, _, error) = await Make(node.Split(' '));
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(message, error, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(_folder, "nodes.conf")) || File.Exists(Path.Combine(_folder, "cluster.key")));
    }

    [Fact]
    public async Task A_dry_run_of_make_writes_nothing()
    {
        Assert.Equal(ExitCode.Ok, (await Make("a=127.0.0.1", "--dry-run")).Code);
        Assert.Equal([Config], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_host_that_runs_on_corosync_is_left_as_it_is()
    {
        await File.AppendAllTextAsync(Config, "\nengine = corosync\n", Encoding.UTF8);
        var (code, _, error) = await Make("a=127.0.0.1");
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("engine = embedded", error, StringComparison.Ordinal);
        (code, _, error) = await CommandLine.Run(null, "node", "add", "b=10.0.0.12", "--config", Config);
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("corosync.conf", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_no_token_joins_nothing()
    {
        var (code, _, error) = await CommandLine.Run(null, "cluster", "join", "hello", "--config", Config);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("Copy the whole line", error, StringComparison.Ordinal);
    }

    private Task<(int Code, string Output, string Error)> Make(params string[] nodes) =>
        CommandLine.Run(null, ["cluster", "make", .. nodes, "--config", Config]);
}
