using Ha.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ha.Daemon.Api;

/// <summary>Reads request bodies. Only a few large bodies are held in memory at a time; other senders wait, blocked by
/// socket backpressure.</summary>
internal static class ApiBodies
{
    private static readonly SemaphoreSlim s_largeBodies = new(ApiLimits.MaxLongBodiesAtOnce);

    /// <summary>Reads the request body and passes it to a handler. A large body counts toward
    /// <see cref="ApiLimits.MaxLongBodiesAtOnce"/> until the handler finishes.</summary>
    /// <param name="context">The request.</param>
    /// <param name="maxBytes">The maximum body size in bytes.</param>
    /// <param name="work">The handler.</param>
    public static async Task WithBody(HttpContext context, long maxBytes, Func<HttpContext, byte[], Task> work)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = maxBytes;
        }

        var length = context.Request.ContentLength;
        if (length <= ApiLimits.MaxShortBodyBytes)
        {
            await work(context, await Read(context, (int)length.Value));
            return;
        }

        await s_largeBodies.WaitAsync(context.RequestAborted);
        try
        {
            // Do not preallocate for an oversized body; the server rejects it on the first read.
            await work(context, await Read(context, length <= maxBytes ? (int)length.Value : 0));
        }
        finally
        {
            s_largeBodies.Release();
        }
    }

    private static async Task<byte[]> Read(HttpContext context, int expected)
    {
        using var body = new MemoryStream(expected);
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        return body.Length == body.Capacity ? body.GetBuffer() : body.ToArray();
    }
}
