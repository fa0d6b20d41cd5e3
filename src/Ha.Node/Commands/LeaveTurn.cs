using System.Security.Cryptography;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.InformationBase.Model;

namespace Ha.Node.Commands;

/// <summary>Keeps hosts that run <c>ha cluster leave</c> at the same time from ending the quorum.</summary>
/// <remarks>Each host first announces itself in the CIB, and then checks the quorum without all hosts that have done
/// so. The last one to announce itself therefore counts them all. A host whose check fails withdraws, and retries
/// while the other nodes are removed.</remarks>
internal static class LeaveTurn
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan s_withdrawTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Returns empty once this host may stop its daemon, and otherwise the reason why it may not.</summary>
    public static async Task<string> Take(Invocation call, string self, CancellationToken cancel)
    {
        using var client = call.ConnectForChange();
        if ((await client.ReadCib(cancel)).Item1 is not { Active: true })
        {
            return "";
        }

        var began = TimeProvider.System.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var refusal = await Announce(client, self, "true", cancel) ? await Check(client, self, cancel)
                : "The cluster did not accept this host's request to leave. Check 'ha status'.";
            if (refusal.Length == 0)
            {
                return "";
            }

            await Announce(client, self, null, cancel);
            if (TimeProvider.System.GetElapsedTime(began) >= s_limit)
            {
                return $"{self} has not left the cluster, and ha is still running here. {refusal}";
            }

            if (isFirst)
            {
                call.Note("Waiting for other nodes that are leaving or shutting down, so that the cluster keeps its quorum.");
            }

            // The pause is random, so that hosts that withdrew together do not collide again.
            var pause = TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(1000, 5000));
            await Task.Delay(pause, TimeProvider.System, cancel);
        }
    }

    /// <summary>Withdraws the announcement of a host whose daemon keeps running.</summary>
    public static async Task Withdraw(Invocation call, string self)
    {
        using var client = call.ConnectForChange();
        using var limit = new CancellationTokenSource(s_withdrawTimeout, TimeProvider.System);
        Task withdrawn = Announce(client, self, null, limit.Token);
        await withdrawn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<bool> Announce(NodeClient client, string self, string? value, CancellationToken cancel)
    {
        var change = new CibChange.SetAttribute(self, ShutdownRules.LeavingAttribute, value, IsPermanent: false, "");
        var sent = await client.Post("v1/change", CibCodec.Encode(change), ReplyJson.Default.ChangeReply, cancel);
        return sent.Value?.Outcome == "ok";
    }

    private static async Task<string> Check(NodeClient client, string self, CancellationToken cancel)
    {
        var (state, cib, _) = await client.ReadCib(cancel);
        return state is not { Active: true } ? "This node has no quorum. Check 'ha status'."
            : MemberList.Of(cib!.Configuration) is { } members ? ShutdownRules.LeaveRefusal(cib, members, self) : "";
    }
}
