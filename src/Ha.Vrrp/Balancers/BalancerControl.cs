using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Ha.Vrrp.Daemon;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Balancers;

/// <summary>The control socket of the balancers of <c>ha vrrp run</c>. A connection carries one request and one
/// response, each a line of JSON. Only root can connect.</summary>
internal sealed class BalancerControl : IAsyncDisposable
{
    private const int MaxRequestBytes = 4096;
    private const int Backlog = 16;
    private static readonly TimeSpan s_clientTimeout = TimeSpan.FromSeconds(2);

    private readonly string _path;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _loop;

    /// <summary>Starts serving requests, one at a time.</summary>
    /// <exception cref="LinkException">Another process is using the socket, or it cannot be created.</exception>
    public BalancerControl(string path, Func<VrrpRequest, Task<string>> handle)
    {
        (_path, _socket) = (path, VrrpControl.Bind(path));
        _socket.Listen(Backlog);
        _loop = Task.Run(() => Serve(handle));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        File.Delete(_path);
    }

    private static async Task<VrrpRequest?> Read(Stream stream, CancellationToken cancel)
    {
        var (buffer, length) = (new byte[MaxRequestBytes], 0);
        while (Array.IndexOf(buffer, (byte)'\n') < 0 && length < buffer.Length
            && await stream.ReadAsync(buffer.AsMemory(length), cancel) is > 0 and var more)
        {
            length += more;
        }

        return length == 0 ? null : JsonSerializer.Deserialize(buffer.AsSpan(0, length), VrrpJson.Default.VrrpRequest);
    }

    private async Task Serve(Func<VrrpRequest, Task<string>> handle)
    {
        while (true)
        {
            try
            {
                await using var stream = new NetworkStream(await _socket.AcceptAsync(_end.Token), ownsSocket: true);
                using var reading = new CancellationTokenSource(s_clientTimeout);
                if (await Read(stream, reading.Token) is { } request)
                {
                    var response = Encoding.UTF8.GetBytes($"{await handle(request)}\n");
                    using var writing = new CancellationTokenSource(s_clientTimeout);
                    await stream.WriteAsync(response, writing.Token);
                }
            }
            catch (Exception e) when (
                e is IOException or SocketException or JsonException or OperationCanceledException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, _end.Token);
            }
        }
    }
}
