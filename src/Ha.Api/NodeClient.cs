using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>The result of an API request to the local daemon.</summary>
/// <param name="Value">The reply; null on error.</param>
/// <param name="Error">The error; null on success.</param>
internal sealed record ApiResult<T>(T? Value, ErrorReply? Error)
    where T : class;

/// <summary>HTTP client for the local daemon's Unix socket, which is open to root and members of haclient.</summary>
internal sealed class NodeClient : IDisposable
{
    public const string DefaultSocket = "/run/ha/api.sock";

    private const string OutcomeUnknown = "The change may or may not take effect. Run 'ha status' to check.";

    private readonly HttpClient _http;
    private readonly string _socket;
    private readonly TimeSpan _timeout;

    public NodeClient(string socket, TimeSpan timeout)
    {
        _socket = socket;
        _timeout = timeout;
        _http = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync, UseProxy = false })
        {
            BaseAddress = new Uri("http://ha/"),
            Timeout = timeout,
        };
    }

    /// <summary>Fetches and decodes the node's CIB.</summary>
    /// <returns>The reply and the decoded CIB, or an error with both of these null.</returns>
    public async Task<(CibReply? State, Cib? Cib, ErrorReply? Error)> ReadCib(CancellationToken cancel)
    {
        var answer = await Get("v1/cib", ReplyJson.Default.CibReply, cancel);
        return answer.Value is not { } state ? (null, null, answer.Error)
            : CibCodec.TryDecode(state.Cib, out Cib? cib, out var bad) ? (state, cib, null)
            : (null, null, new ErrorReply { Code = ExitCode.Failed, Text = $"Cannot decode the cluster state that the ha daemon sent: {bad}" });
    }

    public Task<ApiResult<T>> Get<T>(string path, JsonTypeInfo<T> type, CancellationToken cancel)
        where T : class =>
        Send(new HttpRequestMessage(HttpMethod.Get, path), type, cancel);

    /// <summary>Posts a binary body, such as an encoded change.</summary>
    public Task<ApiResult<T>> Post<T>(string path, ReadOnlyMemory<byte> body, JsonTypeInfo<T> type,
        CancellationToken cancel)
        where T : class
    {
        var content = new ReadOnlyMemoryContent(body);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        return Send(new HttpRequestMessage(HttpMethod.Post, path) { Content = content }, type, cancel);
    }

    /// <summary>Submits a change to the daemon's gate.</summary>
    /// <param name="consents">Null for a step of the product itself, whose side effects are intended.</param>
    public Task<ApiResult<ChangeReply>> Submit(CibChange change, CancellationToken cancel, Consents? consents = null) =>
        Post(
            $"v1/change?{(consents ?? Consents.SideEffects).Query(isDryRun: false)}", CibCodec.Encode(change),
            ReplyJson.Default.ChangeReply, cancel);

    /// <summary>Returns the plan of a change and the gate's findings, and changes nothing.</summary>
    public Task<ApiResult<PlanReply>> Preview(CibChange change, Consents consents, CancellationToken cancel) => Post(
        $"v1/change?{consents.Query(isDryRun: true)}", CibCodec.Encode(change), ReplyJson.Default.PlanReply, cancel);

    /// <summary>Forwards a request from the web UI to the daemon.</summary>
    /// <returns>The streamed response, or an error.</returns>
    public async Task<(HttpResponseMessage? Answer, ErrorReply? Error)> Forward(
        HttpRequestMessage request, CancellationToken cancel)
    {
        try
        {
            return (await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel), null);
        }
        catch (HttpRequestException e)
        {
            return (null, ConnectionErrorOf(request, e));
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<ApiResult<T>> Send<T>(HttpRequestMessage request, JsonTypeInfo<T> type, CancellationToken cancel)
        where T : class
    {
        try
        {
            using var response = await _http.SendAsync(request, cancel);
            var body = await response.Content.ReadAsByteArrayAsync(cancel);
            return response.StatusCode == HttpStatusCode.OK
                ? new ApiResult<T>(JsonSerializer.Deserialize(body, type), null)
                : new ApiResult<T>(null, ErrorOf(request, response.StatusCode, body));
        }
        catch (HttpRequestException e)
        {
            return new ApiResult<T>(null, ConnectionErrorOf(request, e));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new ApiResult<T>(null, new ErrorReply
            {
                Code = ExitCode.TimedOut,
                Text = $"The ha daemon did not respond within {_timeout.TotalSeconds:0.#} s. To wait longer, use an option such as --timeout 60s.",
            });
        }
        catch (JsonException e)
        {
            return new ApiResult<T>(null, new ErrorReply { Code = ExitCode.Failed, Text = $"The ha daemon sent an invalid reply. Run 'journalctl -u ha' to look for the cause. JSON error: {e.Message}" });
        }
    }

    // If the connection fails after a POST was sent, the change's outcome is unknown. If it could not be established,
    // the change did not happen.
    private ErrorReply ConnectionErrorOf(HttpRequestMessage request, HttpRequestException e) =>
        e.InnerException is UntrustedServerException untrusted
            ? new ErrorReply { Code = ExitCode.NotPermitted, Text = untrusted.Message } :
        e.InnerException is SocketException { SocketErrorCode: SocketError.AccessDenied }
            ? new ErrorReply
            {
                Code = ExitCode.NotPermitted,
                Text = $"Permission denied for {_socket}. Run the command as root or as a member of the group haclient.",
            }
            : MayChange(request) && e.HttpRequestError != HttpRequestError.ConnectionError
            ? new ErrorReply
            {
                Code = ExitCode.TimedOut,
                Text = $"The connection to the ha daemon was lost before it replied. {OutcomeUnknown}",
            }
            : e.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse
            ? new ErrorReply
            {
                Code = ExitCode.ConnectionLost,
                Text = $"The ha daemon at {_socket} closed the connection. Run 'systemctl status ha' to check that it is running.",
            }
            : new ErrorReply
            {
                Code = ExitCode.Unreachable,
                Text = $"Cannot connect to the ha daemon at {_socket}. {AdviceWithoutDaemon(_socket)}",
            };

    /// <summary>Returns what to do if no daemon listens on a socket.</summary>
    internal static string AdviceWithoutDaemon(string socket, string etc = "/etc")
    {
        if (new FileInfo($"{etc}/systemd/system/ha.service").LinkTarget == "/dev/null")
        {
            return "ha.service is masked, as after an unfinished takeover or a return to Pacemaker. To let ha manage the cluster, run 'ha takeover' on all nodes.";
        }

        const string Check = "Run 'systemctl status ha' to check that it is running.";
        return socket == DefaultSocket && !File.Exists($"{etc}/ha/nodes.conf") && !File.Exists($"{etc}/corosync/authkey")
            ? $"{Check} If this host is not in a cluster yet, create one with 'ha cluster make NAME=ADDRESS ...', or join one with 'ha cluster join TOKEN'."
            : Check;
    }

    private static ErrorReply ErrorOf(HttpRequestMessage request, HttpStatusCode status, byte[] body)
    {
        if (MayChange(request) && status == HttpStatusCode.InternalServerError)
        {
            return new ErrorReply { Code = ExitCode.TimedOut, Text = $"The ha daemon had an internal error. {OutcomeUnknown}" };
        }

        try
        {
            return JsonSerializer.Deserialize(body, ReplyJson.Default.ErrorReply) ?? GenericError(status);
        }
        catch (JsonException)
        {
            return GenericError(status);
        }
    }

    private static bool MayChange(HttpRequestMessage request) => request.Method == HttpMethod.Post
        && !request.RequestUri!.OriginalString.Contains("dryRun=true", StringComparison.Ordinal);

    private static ErrorReply GenericError(HttpStatusCode status) =>
        new() { Code = ExitCode.Failed, Text = $"The ha daemon replied with HTTP status {(int)status}. The request failed; run 'journalctl -u ha' to look for the cause." };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(_socket), cancel);
            if (PeerCredentials.Of(socket) is { UserId: not 0 } peer && peer.UserId != PeerCredentials.OwnUserId)
            {
                // An untrusted user who created this socket could read the request and forge the response.
                throw new UntrustedServerException($"The process that listens on {_socket} runs as user {peer.UserId}, not as root. The request was not sent, because that process may not be the ha daemon.");
            }

            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Thrown if the process listening on the socket belongs to neither root nor the current user.</summary>
    private sealed class UntrustedServerException(string message) : IOException(message);
}
