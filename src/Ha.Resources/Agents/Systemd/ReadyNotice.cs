using System.Net.Sockets;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Notifies systemd that the daemon has started, so that <c>systemctl start</c> returns only when commands
/// can connect. Source: sd_notify(3).</summary>
public static class ReadyNotice
{
    private const string Variable = "NOTIFY_SOCKET";

    /// <summary>Returns the socket that systemd named, or null, and hides it from child processes.</summary>
    public static string? TakeSocket()
    {
        var path = Environment.GetEnvironmentVariable(Variable);
        Environment.SetEnvironmentVariable(Variable, null);
        return path is ['/' or '@', _, ..] ? path : null;
    }

    /// <summary>Sends the notification. Does nothing if the path is null.</summary>
    /// <exception cref="SocketException">The socket does not accept the message.</exception>
    public static void Send(string? path)
    {
        if (path is not null)
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo("READY=1"u8, new UnixDomainSocketEndPoint(path[0] == '@' ? $"\0{path[1..]}" : path));
        }
    }
}
