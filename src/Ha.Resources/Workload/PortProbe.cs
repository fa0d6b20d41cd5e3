using System.Globalization;
using System.Net.Sockets;

namespace Ha.Resources.Workload;

/// <summary>Waits until a TCP port accepts connections, using short connection timeouts.</summary>
/// <remarks>A kernel answers a SYN within one round trip, however busy its host is. An unanswered attempt is retried
/// quickly, because the kernel's own SYN retransmission takes a second, which would inflate the measured failover time.
/// Until the first success the round-trip time is unknown, so the timeout doubles on each retry.</remarks>
internal sealed class PortProbe(WorkloadPlan plan, TimeProvider time)
{
    private static readonly TimeSpan s_minTimeout = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan s_maxTimeout = TimeSpan.FromSeconds(1);
    private const int Margin = 5;

    private TimeSpan _timeout = s_minTimeout;
    private volatile bool _isAnswered;

    /// <summary>Parses "host" or "host:port", using the given port as the default.</summary>
    public static (string Host, int Port) ParseEndpoint(string text, int port)
    {
        var colon = text.LastIndexOf(':');
        return colon > 0 && text.IndexOf(':', StringComparison.Ordinal) == colon
            && int.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var own)
                ? (text[..colon], own) : (text, port);
    }

    /// <summary>Waits until the host accepts a TCP connection on the port.</summary>
    public async Task WaitUntilOpen((string Host, int Port) host, CancellationToken cancel)
    {
        while (!await TryConnect(host).WaitAsync(cancel))
        {
            // Retry: no node holds the virtual IP at the moment, or the SYN went to the node that held it before.
        }
    }

    private static TimeSpan Clamp(TimeSpan time) =>
        time < s_minTimeout ? s_minTimeout : time > s_maxTimeout ? s_maxTimeout
        : time;

    private async Task<bool> TryConnect((string Host, int Port) host)
    {
        using var deadline = new CancellationTokenSource(_timeout, time);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var began = time.GetTimestamp();
        try
        {
            await socket.ConnectAsync(host.Host, host.Port, deadline.Token);
            _timeout = Clamp(time.GetElapsedTime(began) * Margin);
            _isAnswered = true;
            return true;
        }
        catch (OperationCanceledException)
        {
            _timeout = _isAnswered ? _timeout : Clamp(_timeout * 2);
            return false;
        }
        catch (SocketException)
        {
            await Task.Delay(plan.ReconnectDelay, time, CancellationToken.None);
            return false;
        }
    }
}
