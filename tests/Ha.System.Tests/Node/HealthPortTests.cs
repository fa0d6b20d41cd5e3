using System.Net;
using System.Net.Sockets;
using Ha.Daemon.Health;

namespace Ha.Tests.Node;

/// <summary>The listener for load balancers' health checks.</summary>
public sealed class HealthPortTests
{
    [Fact]
    public async Task Idle_connections_do_not_lock_out_a_check()
    {
        await using var node = await TestNode.Start();
        var address = new IPEndPoint(IPAddress.Loopback, TestPorts.Next());
        var listening = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server =
            HealthServer.Start(address, node, TimeProvider.System, (_, _) => listening.TrySetResult());
        await listening.Task;
        var idle = Enumerable.Range(0, 300).Select(_ => new TcpClient(AddressFamily.InterNetwork)).ToList();
        try
        {
            foreach (var one in idle)
            {
                await one.ConnectAsync(address);
            }

            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            using var answer = await client.GetAsync(new Uri($"http://{address}/active/none"));
            Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        }
        finally
        {
            idle.ForEach(one => one.Dispose());
        }
    }
}
