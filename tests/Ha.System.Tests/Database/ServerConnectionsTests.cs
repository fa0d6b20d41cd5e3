using System.Net;
using System.Net.Sockets;
using Ha.Databases.Server;

namespace Ha.Tests.Database;

/// <summary>Connections of this process on the loopback interface.</summary>
public sealed class ServerConnectionsTests
{
    [Fact, Requires(Need.Root)]
    public async Task Only_those_of_one_process_to_one_peer_are_cut()
    {
        using TcpListener primary = new(IPAddress.Loopback, 0), other = new(IPAddress.Loopback, 0);
        using TcpClient cut = new(AddressFamily.InterNetwork), kept = new(AddressFamily.InterNetwork);
        primary.Start();
        other.Start();
        var peer = (IPEndPoint)primary.LocalEndpoint;
        await cut.ConnectAsync(peer);
        await kept.ConnectAsync((IPEndPoint)other.LocalEndpoint);

        Assert.Equal(0, ServerConnections.Abort(0, peer));
        Assert.Equal(0, ServerConnections.Abort(Environment.ProcessId, new(IPAddress.Parse("127.0.0.2"), peer.Port)));
        Assert.Equal(1, ServerConnections.Abort(Environment.ProcessId, peer));
        Assert.Throws<SocketException>(() => cut.Client.Send([1]));
        Assert.Equal(1, kept.Client.Send([1]));
    }
}
