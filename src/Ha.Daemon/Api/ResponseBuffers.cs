using Ha.Api;
using Ha.Databases;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Sends responses so that a client which does not read holds up no other, and limits the memory that such
/// clients occupy. Root has a limit of its own, so other users cannot delay resource agents.</summary>
/// <remarks>At the limit, a long response waits. The clients that have had <see cref="ApiLimits.ReadTimeAtLimit"/> to
/// read theirs are then disconnected, the oldest first.</remarks>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds nothing to release.")]
internal sealed class ResponseBuffers(long maxBytes, TimeProvider time)
{
    // Kestrel buffers this much for each connection anyway, so a shorter response is not counted.
    private const int ChunkBytes = 64 * 1024;

    private static readonly ResponseBuffers s_ofRoot = new(ApiLimits.MaxBufferedBytes, TimeProvider.System);
    private static readonly ResponseBuffers s_ofOthers = new(ApiLimits.MaxBufferedBytes, TimeProvider.System);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turn = new(1);

    // The oldest comes first.
    private readonly List<Transfer> _transfers = [];

    /// <summary>Returns the buffers for the client of a request.</summary>
    public static ResponseBuffers Of(HttpContext context) =>
        ApiServer.PeerOf(context) is { UserId: 0 } ? s_ofRoot : s_ofOthers;

    /// <summary>Middleware that keeps a request open until its response is sent.</summary>
    public static async Task Finish(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        finally
        {
            await (context.Features.Get<Sending>()?.Task ?? Task.CompletedTask);
        }
    }

    /// <summary>Begins to send a body, and leaves the rest to <see cref="Finish"/>. The handler can then release its
    /// slots, such as that of a change, without waiting for the client.</summary>
    /// <param name="context">The request.</param>
    /// <param name="build">Returns the body. It is called again after a wait, so that the wait takes no memory.</param>
    public async Task Begin(HttpContext context, Func<byte[]> build)
    {
        if (TryBegin(context, build(), out var transfer))
        {
            return;
        }

        await _turn.WaitAsync(context.RequestAborted);
        try
        {
            while (TryAdd(transfer) is { } oldest)
            {
                var left = ApiLimits.ReadTimeAtLimit - time.GetElapsedTime(oldest.BeganAt);
                if (left <= TimeSpan.Zero || !await oldest.Ended.Task.EndsWithin(left, time))
                {
                    Disconnect(oldest);
                }
            }
        }
        finally
        {
            _turn.Release();
        }

        context.Features.Set(new Sending(Send(transfer, build)));
    }

    private bool TryBegin(HttpContext context, byte[] body, out Transfer transfer)
    {
        transfer = new Transfer(context, body.Length);
        if (body.Length > ChunkBytes && (_turn.CurrentCount == 0 || TryAdd(transfer) is not null))
        {
            return false;
        }

        context.Features.Set(new Sending(Send(transfer, () => body)));
        return true;
    }

    // Returns null if the transfer was added, or else the oldest one. A body above the limit is sent alone.
    private Transfer? TryAdd(Transfer transfer)
    {
        lock (_gate)
        {
            if (_transfers is [var oldest, ..] && _transfers.Sum(one => one.Bytes) + transfer.Bytes > maxBytes)
            {
                return oldest;
            }

            transfer.BeganAt = time.GetTimestamp();
            _transfers.Add(transfer);
            return null;
        }
    }

    // Kestrel reuses the context of a request that has ended, which the lock rules out here.
    private void Disconnect(Transfer transfer)
    {
        lock (_gate)
        {
            if (_transfers.Remove(transfer))
            {
                transfer.Context.Abort();
            }
        }
    }

    private async Task Send(Transfer transfer, Func<byte[]> build)
    {
        try
        {
            var (context, body) = (transfer.Context, build());
            context.Response.ContentLength = body.Length;
            for (var at = 0; at < body.Length; at += ChunkBytes)
            {
                await context.Response.Body.WriteAsync(
                    body.AsMemory(at, Math.Min(ChunkBytes, body.Length - at)), context.RequestAborted);
            }
        }
        finally
        {
            lock (_gate)
            {
                _transfers.Remove(transfer);
            }

            transfer.Ended.SetResult();
        }
    }

    private sealed record Sending(Task Task);

    private sealed class Transfer(HttpContext context, long bytes)
    {
        public HttpContext Context => context;

        public long Bytes => bytes;

        public long BeganAt { get; set; }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
