using Ha.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>Limits how many responses are built and sent at once; further requests wait. Root has its own slots, so
/// other users cannot starve resource agents.</summary>
internal static class ConcurrencyLimiter
{
    private static readonly SemaphoreSlim s_ofRoot = new(ApiLimits.MaxResponsesAtOnce);
    private static readonly SemaphoreSlim s_ofOthers = new(ApiLimits.MaxResponsesAtOnce);

    /// <summary>Runs the callback once fewer than <see cref="ApiLimits.MaxResponsesAtOnce"/> responses are in
    /// progress.</summary>
    public static async Task WithSlot(HttpContext context, Func<Task> answer)
    {
        var slots = ApiServer.PeerOf(context) is { UserId: 0 } ? s_ofRoot : s_ofOthers;
        await slots.WaitAsync(context.RequestAborted);
        try
        {
            await answer();
        }
        finally
        {
            slots.Release();
        }
    }
}
