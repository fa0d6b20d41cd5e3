using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Ha.Front;

/// <summary>A minimal HTTP client for one request to the local daemon's Unix socket.</summary>
internal static class NodeCall
{
    private const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>Sends a POST request and returns the response body.</summary>
    /// <param name="path">The path of the daemon's socket.</param>
    /// <param name="route">The URL path.</param>
    /// <param name="text">The request body.</param>
    /// <param name="timeout">The timeout for each send and receive.</param>
    /// <param name="timedOut">Set to true if the timeout expired.</param>
    /// <returns>Empty if the daemon is unreachable or the status is not 200.</returns>
    public static ReadOnlySpan<byte> Post(string path, string route, string text, TimeSpan timeout, out bool timedOut)
    {
        timedOut = false;
        var body = Encoding.UTF8.GetBytes(text);
        var head = string.Create(
            CultureInfo.InvariantCulture, $"POST {route} HTTP/1.0\r\nContent-Length: {body.Length}\r\n\r\n");
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.SendTimeout = socket.ReceiveTimeout = (int)timeout.TotalMilliseconds;
            socket.Connect(new UnixDomainSocketEndPoint(path));
            socket.Send([.. Encoding.ASCII.GetBytes(head), .. body]);
            return Body(ReadAll(socket));
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
        {
            timedOut = true;
            return [];
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    private static ReadOnlySpan<byte> ReadAll(Socket socket)
    {
        var answer = new byte[16 * 1024];
        var length = 0;
        while (socket.Receive(answer.AsSpan(length)) is > 0 and var read)
        {
            length += read;
            if (length == answer.Length)
            {
                if (length >= MaxBytes)
                {
                    return [];
                }

                Array.Resize(ref answer, length * 2);
            }
        }

        return answer.AsSpan(0, length);
    }

    private static ReadOnlySpan<byte> Body(ReadOnlySpan<byte> answer)
    {
        var end = answer.IndexOf("\r\n\r\n"u8);
        return end > 0 && (answer.StartsWith("HTTP/1.1 200 "u8) || answer.StartsWith("HTTP/1.0 200 "u8))
            ? answer[(end + 4)..] : [];
    }
}
