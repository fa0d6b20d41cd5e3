using Ha.Api;

namespace Ha.Tests.Node;

public sealed class MissingDaemonTests
{
    [Theory]
    [InlineData("ha", "cluster.conf", true)]
    [InlineData("corosync", "corosync.conf", true)] // Debian's package installs an example.
    [InlineData("ha", "nodes.conf", false)]
    [InlineData("corosync", "authkey", false)]
    public void The_error_on_a_new_host_says_how_to_create_a_cluster(string directory, string file, bool isNew)
    {
        var etc = Directory.CreateTempSubdirectory();
        File.WriteAllText($"{etc.CreateSubdirectory(directory)}/{file}", "");
        var advice = NodeClient.AdviceWithoutDaemon(NodeClient.DefaultSocket, etc.FullName);
        etc.Delete(recursive: true);
        Assert.Equal(isNew, advice.Contains("'ha cluster make ", StringComparison.Ordinal));
    }
}
