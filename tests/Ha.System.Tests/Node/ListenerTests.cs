using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ha.Daemon.Health;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node;

/// <summary>The daemon's TCP servers when their address is unavailable.</summary>
public sealed class ListenerTests
{
    [Fact]
    public async Task An_address_that_the_host_lacks_is_a_problem()
    {
        await using var node = await TestNode.Start();
        var log = new ConcurrentQueue<string>();
        await using var listener = HealthServer.Start(
            IPEndPoint.Parse("192.0.2.1:7631"), node, new FakeTimeProvider(), (_, text) => log.Enqueue(text));
        Eventually.True(() => !log.IsEmpty);
        Assert.Equal("192.0.2.1:7631 (health.listen): this host does not have that address", listener.Problem);
        Assert.True(listener.LacksAddress);
    }

    [Fact, Trait("Tier", "full/integration")]
    public async Task Ports_that_are_in_use_are_a_condition_until_they_are_free()
    {
        using var cluster = new DaemonCluster();
        string[] settings = ["metrics.listen", "health.listen", "page.listen"];
        var taken = Array.ConvertAll(settings, _ => new TcpListener(IPAddress.Loopback, TestPorts.Next()));
        foreach (var (setting, other) in settings.Zip(taken))
        {
            other.Start();
            await File.AppendAllTextAsync(cluster.Config("n1"), $"\n{setting} = \"{other.LocalEndpoint}\"");
        }

        async Task<string> Problem() => string.Concat(
            from one in (await cluster.Run("n1", "status")).Reply?["conditions"]?.AsArray() ?? []
            where (string?)one["code"] == "listener-failed"
            select (string?)one["text"]);
        await cluster.Ok("n1", $"cluster make n1=127.0.0.1 --port {cluster.Port}");
        cluster.Start("n1");
        var causes = settings.Zip(taken, (setting, other) => $"{other.LocalEndpoint} ({setting}): the port is in use");
        await Eventually.EqualAsync($"The daemon on n1 cannot listen on {string.Join("; ", causes)}. It keeps trying.", Problem);
        Array.ForEach(taken, other => other.Dispose());
        await Eventually.EqualAsync("", Problem);
    }
}
