using System.Globalization;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Waits until the cluster has carried out a change.</summary>
internal static class IdleWait
{
    // Returns the CIB once the cluster is idle, or an error such as a timeout.
    public static async Task<(Cib? Idle, ErrorReply? Error)> Run(
        NodeClient client, long index, TimeSpan wait, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(wait);
        var path = $"v1/settled?index={index.ToString(CultureInfo.InvariantCulture)}";
        while (!limit.IsCancellationRequested)
        {
            try
            {
                var answer = await client.Get(path, ReplyJson.Default.CibReply, limit.Token);
                if (answer.Value is not null)
                {
                    return (CibCodec.TryDecode(answer.Value.Cib, out Cib? idle, out _) ? idle : null, null);
                }

                if (answer.Error!.Code != ExitCode.TimedOut)
                {
                    return (null, answer.Error);
                }
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        var after = cancel.IsCancellationRequested ? "" : $" after {wait.TotalSeconds:0.###} s";
        return (null, new ErrorReply
        {
            Code = ExitCode.TimedOut,
            Text = $"The change is still in progress{after}, and the cluster continues with it. Run 'ha status' or 'ha events -f' to follow it.",
        });
    }
}
