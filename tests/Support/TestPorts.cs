using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Ha.Testing;

/// <summary>Allocates TCP ports for servers that cannot be started on port 0.</summary>
/// <remarks>The ports lie below Linux's ephemeral range (32768 and up), so no outgoing connection takes one between
/// allocation and use. An abstract Unix socket named after the port reserves it against other test processes. The
/// kernel releases that name when this process exits.</remarks>
internal static class TestPorts
{
    private const int First = 21_000;
    private const int Last = 29_999;

    private static readonly Lock s_lock = new();
    private static readonly List<Socket> s_reservations = [];
    private static int s_next = First;

    /// <summary>A port that is unused on every local IPv4 address, and that no other test gets.</summary>
    public static int Next()
    {
        lock (s_lock)
        {
            while (s_next <= Last)
            {
                var port = s_next++;
                if (TryReserve(port))
                {
                    return port;
                }
            }
        }

        throw new InvalidOperationException($"No free port from {First} to {Last}.");
    }

    private static bool TryReserve(int port)
    {
        var reservation = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            reservation.Bind(new UnixDomainSocketEndPoint($"\0ha-test-port-{port}"));
            if (IsListenedOn(port))
            {
                reservation.Dispose();
                return false;
            }

            s_reservations.Add(reservation);
            return true;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            reservation.Dispose();
            return false;
        }
    }

    // Reads the kernel's table instead of binding the port: a child process that another test forks at that moment
    // would inherit the probing socket, and keep the port busy until it execs.
    private static bool IsListenedOn(int port) =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port);
}
