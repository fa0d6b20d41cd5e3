using Ha.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>How many answers are made and sent at a time: others wait for their turn. Root has places of its own, so
/// that agents go on working whatever others ask for.</summary>
internal static class ApiPlaces
{
    private static readonly SemaphoreSlim s_ofRoot = new(ApiLimits.MaxAnswersAtOnce);
    private static readonly SemaphoreSlim s_ofOthers = new(ApiLimits.MaxAnswersAtOnce);

    /// <summary>Does something in its turn.</summary>
    public static async Task InTurn(HttpContext context, Func<Task> answer)
    {
        var places = ApiServer.PeerOf(context) is { UserId: 0 } ? s_ofRoot : s_ofOthers;
        await places.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            await answer().ConfigureAwait(false);
        }
        finally
        {
            places.Release();
        }
    }
}
