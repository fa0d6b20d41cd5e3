using Ha.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ha.Node.Api;

/// <summary>Reads what comes with a request. However many send long ones, few are in memory at a time; the others wait
/// at their end of the socket.</summary>
internal static class ApiBodies
{
    private static readonly SemaphoreSlim s_long = new(ApiLimits.MaxLongBodiesAtOnce);

    /// <summary>Reads a body and works with it, as long as it is needed.</summary>
    /// <param name="context">The request.</param>
    /// <param name="most">Longest body here.</param>
    /// <param name="work">What is done with it.</param>
    public static async Task With(HttpContext context, long most, Func<HttpContext, byte[], Task> work)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = most;
        }

        var length = context.Request.ContentLength;
        if (length <= ApiLimits.MaxShortBodyBytes)
        {
            await work(context, await Read(context, (int)length.Value).ConfigureAwait(false)).ConfigureAwait(false);
            return;
        }

        await s_long.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            // One that is too long is refused at the first read.
            await work(context, await Read(context, length <= most ? (int)length.Value : 0).ConfigureAwait(false))
                .ConfigureAwait(false);
        }
        finally
        {
            s_long.Release();
        }
    }

    private static async Task<byte[]> Read(HttpContext context, int expected)
    {
        using var body = new MemoryStream(expected);
        await context.Request.Body.CopyToAsync(body, context.RequestAborted).ConfigureAwait(false);
        return body.Length == body.Capacity ? body.GetBuffer() : body.ToArray();
    }
}
