using System.Net.Sockets;

namespace Ha.Cli.Commands.Failover;

/// <summary>One request to a TCP or HTTP service. Each uses a new connection, as a new client would.</summary>
/// <param name="Target">An http or https URL, or tcp://HOST:PORT.</param>
/// <param name="Timeout">The time after which a request counts as failed.</param>
internal sealed record ServiceProbe(Uri Target, TimeSpan Timeout)
{
    /// <summary>The address as it is shown to the user, without credentials or a query.</summary>
    public string Name => Target.Scheme == "tcp"
        ? $"{Target.Host}:{Target.Port}"
        : Target.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>True if the text starts like an HTTP URL.</summary>
    public static bool IsUrl(string text) =>
        text.StartsWith("http://", StringComparison.Ordinal) || text.StartsWith("https://", StringComparison.Ordinal);

    /// <summary>Builds the target from the command line. Returns null if it is invalid or lacks a port.</summary>
    public static Uri? TargetOf(string kind, string host, int? port)
    {
        var name = Uri.CheckHostName(host) == UriHostNameType.IPv6 && !host.StartsWith('[') ? $"[{host}]" : host;
        return port is < 1 or > ushort.MaxValue || (IsUrl(host) && kind != "http")
            || !Uri.TryCreate(IsUrl(host) ? host : $"{kind}://{name}", UriKind.Absolute, out var uri) || uri.Host.Length == 0
            ? null
            : port is { } number ? new UriBuilder(uri) { Port = number }.Uri
            : uri.Port > 0 ? uri : null;
    }

    /// <summary>Sends the request. Returns null on success, and otherwise the error.</summary>
    public async Task<string?> Send()
    {
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            if (Target.Scheme == "tcp")
            {
                using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(Target.IdnHost, Target.Port, limit.Token);
                return null;
            }

            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
            using var response = await client.GetAsync(Target, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            return (int)response.StatusCode < 400 ? null : $"HTTP status {(int)response.StatusCode}";
        }
        catch (OperationCanceledException)
        {
            return $"no response within {Timeout.TotalSeconds:0.###} s";
        }
        catch (Exception e) when (e is SocketException or HttpRequestException or IOException)
        {
            return e.GetBaseException().Message.TrimEnd('.');
        }
    }
}
