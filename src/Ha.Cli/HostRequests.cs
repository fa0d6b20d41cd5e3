using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;

namespace Ha.Cli;

/// <summary>Sends a <see cref="HostRequest"/> through the local daemon.</summary>
internal static class HostRequests
{
    // The daemon has its own, shorter limit for each node.
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);

    /// <summary>Returns the answers of the nodes, or the local daemon's error.</summary>
    public static async Task<(IReadOnlyList<HostAnswer>? Answers, ErrorReply? Error)> Send(
        Invocation call, HostRequest request, CancellationToken cancel)
    {
        using var client = new NodeClient(call.Socket, call.Timeout ?? s_timeout);
        var sent = await client.Post(
            "v1/hosts", JsonSerializer.SerializeToUtf8Bytes(request, ReplyJson.Default.HostRequest),
            ReplyJson.Default.HostsReply, cancel);
        return (sent.Value?.Answers, sent.Error);
    }

    /// <summary>True if no daemon is running, or it is too old for the request. Nothing was carried out then.</summary>
    public static bool IsUnavailable(ErrorReply error) => error.Code is ExitCode.Unreachable or ExitCode.NoSuchObject;
}
