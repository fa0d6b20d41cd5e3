using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Ha.Resources.Agents;

namespace Ha.Redis;

/// <summary>A TCP connection to a Redis server. Any transport or protocol error, including a timeout, closes
/// it.</summary>
internal sealed class RedisSession : IDisposable
{
    /// <summary>How the message begins when a server rejects the password.</summary>
    public const string LoginRefused = "the server rejects the password";

    /// <summary>What a server replies when it has no free connection.</summary>
    public const string TooManyClients = "max number of clients";

    private const int FirstBytes = 1 << 14;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly SemaphoreSlim _mutex = new(1, 1);
    private readonly TimeProvider _time;
    private Stream _stream = Stream.Null;
    private byte[] _bytes = new byte[FirstBytes];
    private int _filled;

    private RedisSession(TimeProvider time) => _time = time;

    /// <summary>Connects, and authenticates if a password is given.</summary>
    /// <exception cref="IOException">The server rejects the password.</exception>
    /// <exception cref="SocketException">The connection failed.</exception>
    /// <exception cref="TimeoutException">The server did not respond in time.</exception>
    public static async Task<RedisSession> Open(
        string host, int port, string? password, TimeSpan timeout, TimeProvider time, CancellationToken cancel,
        string user = "default", SslClientAuthenticationOptions? tls = null)
    {
        var session = new RedisSession(time);
        var isOpen = false;
        try
        {
            await session.WithTimeout(timeout, limit => session.Connect(host, port, tls, limit), cancel);

            // A server without a password answers AUTH with an error but allows all clients, so that error is ignored.
            if (password is not null
                && await session.Send(timeout, cancel, user == "default" ? ["auth", password] : ["auth", user, password]) is RespReply.Error refusal
                && !refusal.Reason.Contains("without any password", StringComparison.Ordinal))
            {
                throw new IOException(refusal.Reason.Contains(TooManyClients, StringComparison.Ordinal)
                    ? SafeText.Of(refusal.Reason) : $"{LoginRefused}: {SafeText.Of(refusal.Reason)}");
            }

            isOpen = true;
            return session;
        }
        finally
        {
            if (!isOpen)
            {
                session.Dispose();
            }
        }
    }

    /// <summary>Sends one command and returns its reply.</summary>
    public async Task<RespReply> Send(TimeSpan timeout, CancellationToken cancel, params string[] words) =>
        (await SendAll(timeout, cancel, words))[0];

    /// <summary>Sends several commands in one pipeline and returns their replies.</summary>
    /// <exception cref="IOException">The connection broke, or a reply is malformed.</exception>
    /// <exception cref="TimeoutException">The server did not respond in time.</exception>
    public async Task<RespReply[]> SendAll(
        TimeSpan timeout, CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        await _mutex.WaitAsync(cancel);
        var isComplete = false;
        try
        {
            var replies = new RespReply[commands.Count];
            await WithTimeout(
                timeout,
                async limit =>
                {
                    byte[] bytes = [.. commands.SelectMany(words => RespCodec.Encode(words))];
                    await _stream.WriteAsync(bytes, limit);

                    for (var index = 0; index < replies.Length; index++)
                    {
                        replies[index] = await Next(limit);
                    }
                },
                cancel);
            isComplete = true;
            return replies;
        }
        finally
        {
            // Close the connection after a failure, because a late reply would be mistaken for the reply to the next
            // command.
            if (!isComplete)
            {
                Dispose();
            }

            _mutex.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
    }

    private async Task Connect(string host, int port, SslClientAuthenticationOptions? tls, CancellationToken cancel)
    {
        await _socket.ConnectAsync(host, port, cancel);
        _stream = new NetworkStream(_socket);
        if (tls is null)
        {
            return;
        }

        try
        {
            var encrypted = new SslStream(_stream);
            _stream = encrypted;
            await encrypted.AuthenticateAsClientAsync(tls, cancel);
        }
        catch (AuthenticationException e)
        {
            throw new IOException($"the TLS handshake failed: {e.Message}");
        }
    }

    private async Task<RespReply> Next(CancellationToken cancel)
    {
        while (true)
        {
            if (!RespCodec.TryDecode(_bytes.AsSpan(0, _filled), out var reply, out var used))
            {
                throw new IOException("the reply is not from a Redis server");
            }

            if (reply is not null)
            {
                _bytes.AsSpan(used, _filled - used).CopyTo(_bytes);
                _filled -= used;
                return reply;
            }

            if (_filled == _bytes.Length)
            {
                Array.Resize(ref _bytes, _filled * 2);
            }

            var read = await _stream.ReadAsync(_bytes.AsMemory(_filled), cancel);
            _filled += read > 0 ? read : throw new IOException("the server closed the connection");
        }
    }

    private async Task WithTimeout(TimeSpan timeout, Func<CancellationToken, Task> act, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancel);
        try
        {
            await act(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new TimeoutException($"no reply within {timeout.TotalSeconds:0.#} s");
        }
        catch (ObjectDisposedException)
        {
            throw new IOException("the connection to the Redis server is closed");
        }
    }
}
