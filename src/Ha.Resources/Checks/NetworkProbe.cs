using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Tls;

namespace Ha.Resources.Checks;

/// <summary>The result of one run of a health check.</summary>
/// <param name="Failure">Why the check failed; empty if it passed.</param>
/// <param name="IsUnreachable">True if the host did not answer at all, not even by refusing the connection.</param>
public readonly record struct ProbeResult(string Failure, bool IsUnreachable = false)
{
    /// <summary>The result of a check that has passed.</summary>
    public static ProbeResult Passed => new("");

    /// <summary>True if this host could not run the check, so the result shows nothing about the service.</summary>
    public bool IsNotRun { get; init; }

    /// <summary>True if the service has answered, but rejected the request. The check may be what is wrong.</summary>
    public bool IsDoubtful { get; init; }

    /// <summary>The <see cref="RemoteResult.Stage"/> at which a network check got no answer; null otherwise.</summary>
    public string? Stage { get; init; }

    /// <summary>True if the check has passed.</summary>
    public bool IsGood => Failure.Length == 0;
}

/// <summary>Runs TCP and HTTP health checks. It does not use HttpClient, because a check must open exactly one
/// connection, ignore proxies and redirects, and distinguish a silent host from a slow server.</summary>
internal static class NetworkProbe
{
    /// <summary>The most bytes of a response that are read.</summary>
    public const int MaxResponseBytes = 64 * 1024;

    // The length of "HTTP/1.1 200".
    private const int StatusBytes = 12;

    // .NET's default list lacks suites that healthy servers use. OpenSSL still applies the host's security level.
    private static readonly Lazy<CipherSuitesPolicy?> s_cipherSuites = new(() => !OperatingSystem.IsLinux() ? null
        : new CipherSuitesPolicy(Enum.GetValues<TlsCipherSuite>().OrderDescending()
            .Where(suite => !suite.ToString().Split('_').Any(part => part is "NULL" or "anon"))));

    /// <summary>Connects to the target and, if <paramref name="http"/> is set, sends a GET request.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancel"/> was canceled.</exception>
    public static async Task<ProbeResult> Run(
        IPEndPoint target, HttpProbe? http, TimeSpan timeout, CancellationToken cancel, bool isHalfOpen = false)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        var isConnected = false;
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (isHalfOpen)
            {
                // Linux then holds the handshake's last packet back for 200 ms, and closing sends a reset instead.
                const int tcp = 6, deferAccept = 9;
                socket.SetRawSocketOption(tcp, deferAccept, BitConverter.GetBytes(1));
                socket.LingerState = new LingerOption(enable: true, seconds: 0);
            }

            await socket.ConnectAsync(target, limit.Token);
            isConnected = true;
            return http is null ? ProbeResult.Passed : await Get(socket, target, http, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return isConnected
                ? new($"{target} sent no HTTP response within {HoconUnits.Show(timeout)}") { Stage = RemoteChecks.Response }
                : new($"the connection to {target} timed out after {HoconUnits.Show(timeout)}", IsUnreachable: true)
                {
                    Stage = RemoteChecks.Connect,
                };
        }
        catch (SocketException e) when (!isConnected)
        {
            return new(
                $"cannot connect to {target} ({new SocketException((int)e.SocketErrorCode).Message})",
                e.SocketErrorCode is SocketError.HostUnreachable or SocketError.NetworkUnreachable
                    or SocketError.TimedOut)
            {
                Stage = RemoteChecks.Connect,
            };
        }
        catch (Exception e) when (e is AuthenticationException or ArgumentException)
        {
            return new($"the TLS handshake with {target} failed");
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return new($"{target} closed the connection without an HTTP response");
        }
    }

    /// <summary>Returns whether a host answers one of two ICMP echo requests, each within the timeout.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancel"/> was canceled.</exception>
    public static async Task<bool> AnswersPing(IPAddress address, TimeSpan timeout, CancellationToken cancel) =>
        await AnswersOnePing(address, timeout, cancel) || await AnswersOnePing(address, timeout, cancel);

    /// <summary>Like <see cref="AnswersPing"/>, with a single request.</summary>
    public static async Task<bool> AnswersOnePing(IPAddress address, TimeSpan timeout, CancellationToken cancel)
    {
        using var ping = new Ping();
        try
        {
            return (await ping.SendPingAsync(address, timeout, cancellationToken: cancel)).Status == IPStatus.Success;
        }
        catch (Exception e) when (e is PingException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    private static async Task<ProbeResult> Get(
        Socket socket, IPEndPoint target, HttpProbe http, CancellationToken cancel)
    {
        await using var plain = new NetworkStream(socket);
        await using var stream = http.IsTls ? await StartTls(plain, http.Host, cancel) : plain;
        var host = http.Host.Length > 0 ? http.Host : target.ToString();
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes($"GET {http.Path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: ha-check\r\nConnection: close\r\n\r\n"),
            cancel);
        await using var response = new BufferedStream(stream);
        var (buffer, left, status) = (new byte[2048], MaxResponseBytes, 0);

        // Interim responses, such as 103 Early Hints, precede the final one (RFC 9110, section 15.2).
        do
        {
            await response.ReadExactlyAsync(buffer.AsMemory(0, StatusBytes), cancel);
            if (!buffer.AsSpan().StartsWith("HTTP/1."u8) || buffer[8] != ' '
                || !int.TryParse(buffer.AsSpan(9, 3), NumberStyles.None, CultureInfo.InvariantCulture, out status))
            {
                return new($"the response from {target} is not HTTP");
            }

            left -= StatusBytes;
        }
        while (status is 100 or (> 101 and < 200) && (left = await SkipHeaders(response, left, cancel)) > 0);

        await Discard(response, buffer, left, cancel);

        // 408 (Request Timeout) and 424 (Failed Dependency) find no fault with what was requested.
        return http.Statuses.Any(range => status >= range.First && status <= range.Last)
            ? ProbeResult.Passed
            : new($"GET {EmbeddedSecrets.Hidden(http.Path)} returned status {status}")
            {
                IsDoubtful = http.DoubtsClientErrors && status is >= 400 and < 500 and not (408 or 424),
            };
    }

    // Reads up to the end of the first empty line, and returns how many more bytes may be read.
    private static async Task<int> SkipHeaders(Stream stream, int left, CancellationToken cancel)
    {
        var next = new byte[1];
        for (var lineEnds = 0; lineEnds < 2 && left > 0; left--)
        {
            await stream.ReadExactlyAsync(next, cancel);
            lineEnds = next[0] switch { (byte)'\n' => lineEnds + 1, (byte)'\r' => lineEnds, _ => 0 };
        }

        return left;
    }

    private static async Task<Stream> StartTls(Stream plain, string host, CancellationToken cancel)
    {
        var stream = new SslStream(plain);
        var options = TlsOptions.ForClient(host.StartsWith('[') ? "" : host.Split(':')[0]);
        options.CipherSuitesPolicy = s_cipherSuites.Value;
#pragma warning disable CA5359 // A check sends no secret, and a certificate rarely names the server's own address.
        options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancel);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    // Closing a socket with unread data resets the connection, which many servers log as an error.
    private static async Task Discard(Stream stream, byte[] buffer, int most, CancellationToken cancel)
    {
        try
        {
            while (most > 0 && await stream.ReadAsync(buffer, cancel) is > 0 and var length)
            {
                most -= length;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The status alone decides the result.
        }
    }
}
