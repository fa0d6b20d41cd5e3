using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Ha.Tests.Node.Outside;

/// <summary>An HTTP proxy on loopback. It passes every request and tunnel to one loopback port, whatever the URL
/// says.</summary>
internal sealed class MockProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly int _serverPort;

    public MockProxy(int serverPort)
    {
        _serverPort = serverPort;
        _listener.Start();
        _ = Accept(_end.Token);
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>The first line of each connection.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>The USER:PASSWORD that it asks for, if any.</summary>
    public string? Account { get; init; }

    /// <summary>The status with which it refuses every request, if any; 0 never to answer.</summary>
    public int? Refusal { get; init; }

    public void Dispose()
    {
        _end.Cancel();
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task Accept(CancellationToken cancel)
    {
        while (true)
        {
            _ = Serve(await _listener.AcceptSocketAsync(cancel), cancel);
        }
    }

    private async Task Serve(Socket socket, CancellationToken cancel)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        var (head, next) = ("", new byte[1]);
        while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await client.ReadExactlyAsync(next, cancel);
            head += (char)next[0];
        }

        Requests.Enqueue(head.Split('\r')[0]);
        var isKnown = Account is null
            || head.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(Account)), StringComparison.Ordinal);
        if ((isKnown ? Refusal : 407) is { } status)
        {
            var answer = $"HTTP/1.1 {status} No\r\nProxy-Authenticate: Basic realm=\"p\"\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
            await client.WriteAsync(Encoding.ASCII.GetBytes(status == 0 ? "" : answer), cancel);
            await client.CopyToAsync(Stream.Null, cancel);
            return;
        }

        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, _serverPort, cancel);
        var (server, isTunnel) = (connection.GetStream(), head.StartsWith("CONNECT", StringComparison.Ordinal));
        await (isTunnel ? client : server).WriteAsync(Encoding.ASCII.GetBytes(isTunnel ? "HTTP/1.1 200 OK\r\n\r\n" : head), cancel);
        await Task.WhenAny(client.CopyToAsync(server, cancel), server.CopyToAsync(client, cancel));
    }
}
