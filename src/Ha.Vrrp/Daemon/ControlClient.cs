using System.Net.Sockets;
using System.Text.Json;

namespace Ha.Vrrp.Daemon;

/// <summary>Sends requests to a VRRP process, one at a time, over a persistent connection to its control
/// socket.</summary>
internal sealed class ControlClient(string control) : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private Socket? _socket;
    private NetworkStream? _stream;
    private StreamReader? _reader;

    /// <summary>Sends a request and waits for the reply.</summary>
    /// <returns>One line of JSON, or null and an error message.</returns>
    public async Task<(string? Text, string Error)> Send(VrrpRequest request, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            // Retry once, because the cached connection may belong to a process that has exited.
            for (var attempt = 0; attempt < 2; attempt++)
            {
                try
                {
                    return (await SendOnce(request, cancel), "the VRRP process closed the connection");
                }
                catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
                {
                    Close();
                }
            }

            return (null, "the VRRP process is not responding");
        }
        catch (OperationCanceledException)
        {
            // The reply may still arrive, and the next request must not take it for its own.
            Close();
            cancel.ThrowIfCancellationRequested();
            return (null, $"the VRRP process did not respond within {s_timeout.TotalSeconds:0} s");
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Close();

    private async Task<string?> SendOnce(VrrpRequest request, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(s_timeout);
        if (_socket is null)
        {
            _socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await _socket.ConnectAsync(new UnixDomainSocketEndPoint(control), timeout.Token);
            _stream = new NetworkStream(_socket);
            _reader = new StreamReader(_stream);
        }

        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(request, VrrpJson.Default.VrrpRequest), (byte)'\n'];
        await _stream!.WriteAsync(line, timeout.Token);
        return await _reader!.ReadLineAsync(timeout.Token)
            ?? throw new IOException("the connection to the VRRP process was closed");
    }

    private void Close()
    {
        _reader?.Dispose();
        _stream?.Dispose();
        _socket?.Dispose();
        (_reader, _stream, _socket) = (null, null, null);
    }
}
