using System.Net.Sockets;
using Ha.Databases.Server;

namespace Ha.Databases;

/// <summary>Lets a client library reach a server's Unix socket with the peer credentials of the server's
/// account.</summary>
/// <remarks>The library cannot run under <see cref="ServerAccount.Impersonate{T}"/>, because it starts runtime threads,
/// and those would keep the account's privileges for the life of the process. So only the connect call is impersonated,
/// and the library connects to a private socket whose traffic is forwarded.</remarks>
internal static class PeerRelay
{
    private const int BufferBytes = 16 * 1024;

    /// <summary>Connects to the server, and calls <paramref name="open"/> with the path of a socket that accepts one
    /// connection and forwards it.</summary>
    /// <exception cref="IOException">The server does not accept connections.</exception>
    public static async Task<T> Open<T>(ServerAccount account, string serverPath, Func<string, Task<T>> open)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            return await open(serverPath);
        }

        // Only root can write to /run, and it is not affected by a full data disk.
        var directory = Directory.CreateDirectory(
            $"/run/ha-relay-{Path.GetRandomFileName()}",
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            var path = Path.Combine(directory.FullName, "socket");
            using var listener = NewSocket();
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen(1);

            // Accepting first starts the runtime's socket thread while this thread is still root.
            var accepting = listener.AcceptAsync();
            _ = Forward(accepting, Connect(account, serverPath));
            return await open(path);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    // A non-blocking connect to a Unix socket succeeds or fails at once, even if the server hangs.
    private static Socket Connect(ServerAccount account, string path)
    {
        var (socket, address) = (NewSocket(), new UnixDomainSocketEndPoint(path));
        try
        {
            socket.Blocking = false;
            account.Impersonate(() => socket.Connect(address));
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new IOException(e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.ConnectionRefused
                ? $"no process is listening on the database server's socket {path}" : e.Message);
        }
    }

    private static async Task Forward(Task<Socket> accepting, Socket server)
    {
        using (server)
        {
            await ((Task)accepting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (accepting.IsCompletedSuccessfully)
            {
                using var client = await accepting;
                await Task.WhenAny(Copy(client, server), Copy(server, client));
            }
        }
    }

    private static async Task Copy(Socket from, Socket to)
    {
        var buffer = new byte[BufferBytes];
        try
        {
            while (await from.ReceiveAsync(buffer.AsMemory()) is var count and > 0)
            {
                for (var sent = 0; sent < count;)
                {
                    sent += await to.SendAsync(buffer.AsMemory(sent, count - sent));
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side has closed the connection. The caller closes the other.
        }
    }
}
