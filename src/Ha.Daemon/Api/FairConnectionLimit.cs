using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Ha.Daemon.Api;

/// <summary>Limits the connections of a TCP listener. At the limit, a new connection replaces the oldest one of the
/// address that has the most.</summary>
/// <remarks>Kestrel's own limit refuses new connections instead, so one client with idle connections would lock out all
/// others.</remarks>
internal sealed class FairConnectionLimit(int limit)
{
    private readonly Lock _gate = new();

    // The oldest connection comes first.
    private readonly List<(IPAddress? Client, ConnectionContext Connection)> _open = [];

    /// <summary>Applies the limit to the listeners that are added to the options afterward.</summary>
    public static void Apply(KestrelServerOptions options, int limit)
    {
        var connections = new FairConnectionLimit(limit);
        options.Limits.MaxConcurrentConnections = null;
        options.ConfigureEndpointDefaults(
            listen => listen.Use(next => connection => connections.Serve(connection, next)));
    }

    private async Task Serve(ConnectionContext connection, ConnectionDelegate next)
    {
        Admit(connection);
        try
        {
            await next(connection);
        }
        finally
        {
            lock (_gate)
            {
                _open.RemoveAll(one => one.Connection == connection);
            }
        }
    }

    private void Admit(ConnectionContext connection)
    {
        ConnectionContext replaced;
        lock (_gate)
        {
            _open.Add(((connection.RemoteEndPoint as IPEndPoint)?.Address, connection));
            if (_open.Count <= limit)
            {
                return;
            }

            var oldest = _open.GroupBy(one => one.Client).MaxBy(ofClient => ofClient.Count())!.First();
            _open.Remove(oldest);
            replaced = oldest.Connection;
        }

        replaced.Abort();
    }
}
