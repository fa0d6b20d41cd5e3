using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Resources.Linux.Dbus;

/// <summary>A D-Bus connection over a Unix socket, either to a message bus or directly to a peer. When it breaks, all
/// pending calls and watches are notified, and it cannot be used again. Source: D-Bus specification, "Authentication
/// protocol" (EXTERNAL) and "Message bus messages".</summary>
/// <remarks>The library Tmds.DBus.Protocol (0.95.2) is not used because it sends Hello directly after BEGIN, and the
/// private socket of systemd 252 stalls when it reads both at once. On a loaded host, 69 of 100 reconnects hung with
/// the library, and 0 of 200 with this client. Rewriting the library's handshake in a wrapper stream avoids the stall,
/// but depends on the library's internal write order. The library also adds 1 MB of resident memory and 20 ms of CPU
/// time at first use.</remarks>
internal sealed class DbusConnection : IDisposable
{
    /// <summary>The number of signals that a watch buffers. Older ones can be dropped because callers reread the
    /// current state anyway.</summary>
    private const int WatchCapacity = 64;

    private const int MaxAuthReplyBytes = 512;

    /// <summary>The timeout of one call. systemd normally replies within a millisecond, and reloads within seconds.
    /// After this time the call is assumed lost and the connection is closed, so that the caller retries on a new
    /// one.</summary>
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(15);

    private const string BusName = "org.freedesktop.DBus";

    private readonly Socket _socket;
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly ConcurrentDictionary<uint, TaskCompletionSource<DbusReply>> _calls = new();
    private readonly ConcurrentDictionary<DbusWatch, byte> _watches = new();
    private string _lost = "";
    private int _serial;

    private DbusConnection(Socket socket) => _socket = socket;

    /// <summary>The reason why the connection broke; empty while it works.</summary>
    public string DisconnectReason => Volatile.Read(ref _lost);

    /// <summary>The name of a signal whose body is not decoded because it is not needed; null for none.</summary>
    public string? UnreadSignal { get; set; }

    /// <summary>Connects and authenticates.</summary>
    /// <param name="path">The socket's path.</param>
    /// <param name="isBus">True if the peer is a message bus, which requires a Hello call.</param>
    /// <returns>The connection, or null and an error message.</returns>
    public static async Task<(DbusConnection? Connection, string Error)> Open(
        string path, bool isBus, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
            var refusal = await Authenticate(socket, cancel);
            if (refusal.Length > 0)
            {
                socket.Dispose();
                return (null, $"{path}: {refusal}");
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return (null, $"{path}: {(e is SocketException ? e.Message : "connection timed out")}");
        }

        var connection = new DbusConnection(socket);
        _ = connection.ReadAll();
        if (!isBus)
        {
            return (connection, "");
        }

        var hello = await connection.Call(
            BusName, "/org/freedesktop/DBus", BusName, "Hello", [], cancel);
        if (hello is DbusReply.Answered)
        {
            return (connection, "");
        }

        connection.Dispose();
        return (null, $"{path}: {(hello as DbusReply.Lost)?.Reason ?? (hello is DbusReply.Refused refused ? $"{refused.Text} ({refused.Name})" : "no reply")}");
    }

    /// <summary>Calls a method and waits for its reply.</summary>
    public async Task<DbusReply> Call(
        string destination, string path, string type, string member, ValueList<DbusValue> body,
        CancellationToken cancel)
    {
        var serial = (uint)Interlocked.Increment(ref _serial);
        var answer = new TaskCompletionSource<DbusReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls[serial] = answer;
        if (DisconnectReason.Length > 0)
        {
            _calls.TryRemove(serial, out _);
            return new DbusReply.Lost(DisconnectReason);
        }

        var answered = AwaitReply(s_callTimeout, serial, answer.Task, member);
        try
        {
            await Write(
                DbusCodec.Encode(new DbusMessage
                {
                    Kind = DbusKind.Call,
                    Serial = serial,
                    Destination = destination,
                    Path = path,
                    Interface = type,
                    Member = member,
                    Body = body,
                }),
                cancel);
            return await answered.WaitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            return new DbusReply.Lost($"systemd did not reply in time to the D-Bus call {member}");
        }
    }

    // The timeout keeps running even if the caller has canceled, so that an unresponsive connection is closed rather
    // than reused.
    private async Task<DbusReply> AwaitReply(TimeSpan limit, uint serial, Task<DbusReply> answer, string member)
    {
        try
        {
            return await answer.WaitAsync(limit);
        }
        catch (TimeoutException)
        {
            Break($"the D-Bus call {member} got no reply from systemd");
            return new DbusReply.Lost($"the D-Bus call {member} got no reply from systemd");
        }
        finally
        {
            _calls.TryRemove(serial, out _);
        }
    }

    /// <summary>Starts collecting signals until the returned watch is disposed.</summary>
    /// <param name="wanted">Selects the signals to collect. It is called on the reading thread.</param>
    public DbusWatch Watch(Func<DbusMessage, bool> wanted)
    {
        var watch = new DbusWatch(wanted, WatchCapacity, ended => _watches.TryRemove(ended, out _));
        _watches[watch] = 0;
        if (DisconnectReason.Length > 0)
        {
            watch.End();
        }

        return watch;
    }

    public void Dispose() => Break("the D-Bus connection to systemd was closed");

    // A partly written message would corrupt the stream, so an interrupted write closes the connection.
    private async Task Write(byte[] message, CancellationToken cancel)
    {
        await _writing.WaitAsync(cancel);
        try
        {
            for (var sent = 0; sent < message.Length;)
            {
                sent += await _socket.SendAsync(message.AsMemory(sent), cancel);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            Break(e is SocketException ? e.Message : "timed out sending a D-Bus message to systemd");
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task ReadAll()
    {
        var prefix = new byte[DbusCodec.PrefixBytes];
        var reason = "systemd or the D-Bus server closed the connection";
        try
        {
            while (await Fill(_socket, prefix, CancellationToken.None))
            {
                if (!DbusCodec.TryLength(prefix, out var length, out reason))
                {
                    reason = Undecodable(reason);
                    break;
                }

                var bytes = new byte[length];
                prefix.CopyTo(bytes, 0);
                reason = "systemd or the D-Bus server closed the connection in the middle of a message";
                if (!await Fill(_socket, bytes.AsMemory(prefix.Length), CancellationToken.None))
                {
                    break;
                }

                if (!DbusCodec.TryDecode(bytes, out var message, out reason, UnreadSignal))
                {
                    reason = Undecodable(reason);
                    break;
                }

                Dispatch(message!);
                reason = "systemd or the D-Bus server closed the connection";
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            reason = e is SocketException ? e.Message : "the D-Bus connection to systemd was closed";
        }

        Break(reason);
    }

    private static string Undecodable(string fault) =>
        $"ha lost contact with systemd, because it cannot decode a message from systemd ({fault}). Check that systemctl works on this node";

    private void Dispatch(DbusMessage message)
    {
        switch (message.Kind)
        {
            case DbusKind.Answer when _calls.TryRemove(message.ReplySerial, out var call):
                call.TrySetResult(new DbusReply.Answered(message.Body));
                break;
            case DbusKind.Error when _calls.TryRemove(message.ReplySerial, out var call):
                call.TrySetResult(new DbusReply.Refused(
                    SafeText.Of(message.ErrorName), SafeText.Of(message.TextAt(0) ?? message.ErrorName)));
                break;
            case DbusKind.Signal:
                foreach (var watch in _watches.Keys)
                {
                    watch.Offer(message);
                }

                break;
        }
    }

    private void Break(string reason)
    {
        if (Interlocked.CompareExchange(ref _lost, reason, "").Length > 0)
        {
            return;
        }

        _socket.Dispose();
        foreach (var (serial, call) in _calls.ToArray())
        {
            _calls.TryRemove(serial, out _);
            call.TrySetResult(new DbusReply.Lost(reason));
        }

        foreach (var watch in _watches.Keys)
        {
            watch.End();
        }
    }

    // Performs EXTERNAL authentication, in which the user ID must match the socket's peer credentials. BEGIN is sent
    // together with AUTH, but the first message is sent only after the reply. If a message arrives in the same read as
    // BEGIN, systemd does not process it until more bytes arrive.
    private static async Task<string> Authenticate(Socket socket, CancellationToken cancel)
    {
        var user = Libc.geteuid().ToString(CultureInfo.InvariantCulture);
        var hex = Convert.ToHexStringLower(Encoding.ASCII.GetBytes(user));
        await socket.SendAsync(Encoding.ASCII.GetBytes($"\0AUTH EXTERNAL {hex}\r\nBEGIN\r\n"), cancel);
        var line = new StringBuilder();
        var one = new byte[1];
        while (line.Length < MaxAuthReplyBytes && await Fill(socket, one, cancel))
        {
            if (one[0] == (byte)'\n')
            {
                var text = line.ToString().TrimEnd('\r');
                return text.StartsWith("OK ", StringComparison.Ordinal)
                    ? ""
                    : $"D-Bus authentication was rejected for ha's user ID {user} (the reply was '{SafeText.Of(text)}')";
            }

            line.Append((char)one[0]);
        }

        return "no valid reply to the D-Bus authentication request";
    }

    private static async Task<bool> Fill(Socket socket, Memory<byte> room, CancellationToken cancel)
    {
        for (var filled = 0; filled < room.Length;)
        {
            var count = await socket.ReceiveAsync(room[filled..], cancel);
            if (count == 0)
            {
                return false;
            }

            filled += count;
        }

        return true;
    }
}

/// <summary>A bounded queue of matching D-Bus signals. The oldest are dropped when it is full.</summary>
internal sealed class DbusWatch(Func<DbusMessage, bool> wanted, int room, Action<DbusWatch> onEnd) : IDisposable
{
    private readonly Channel<DbusMessage> _signals = Channel.CreateBounded<DbusMessage>(
        new BoundedChannelOptions(room) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>Dequeues the next signal. Returns false if there is none.</summary>
    public bool TryTake(out DbusMessage? signal) => _signals.Reader.TryRead(out signal);

    /// <summary>Waits until a signal is available, the connection breaks, or <paramref name="limit"/> has
    /// elapsed.</summary>
    public async Task Wait(TimeSpan limit, CancellationToken cancel)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        time.CancelAfter(limit);
        try
        {
            await _signals.Reader.WaitToReadAsync(time.Token);
        }
        catch (OperationCanceledException)
        {
            // A timeout is not an error, because the caller rereads the current state in any case.
        }
    }

    /// <summary>Marks the queue as complete, which wakes any waiter.</summary>
    public void End() => _signals.Writer.TryComplete();

    public void Dispose()
    {
        onEnd(this);
        End();
    }

    internal void Offer(DbusMessage signal)
    {
        if (wanted(signal))
        {
            _signals.Writer.TryWrite(signal);
        }
    }
}
