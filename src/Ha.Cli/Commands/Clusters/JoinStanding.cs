using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;

namespace Ha.Cli.Commands.Clusters;

/// <summary>How a host that runs <c>ha cluster join</c> relates to the token's cluster.</summary>
/// <param name="JoinedList">The node list if the host already is the token's node; otherwise null.</param>
/// <param name="NeedsKeys">True if it is that node, but its keys are missing or are no longer accepted.</param>
internal sealed record JoinStanding(NodeList? JoinedList, bool NeedsKeys)
{
    private static readonly JoinStanding s_unrelated = new(null, NeedsKeys: false);

    public static async Task<JoinStanding> Of(NodeSettings settings, JoinToken token, CancellationToken cancel)
    {
        var peers = new PeerClient(settings);
        if (settings.Name != token.Node || peers.ReadNodes() is not { } list
            || list.Nodes.All(node => node.Name != token.Node))
        {
            return s_unrelated;
        }

        var answers = await peers.AskAll(new HostRequest(HostRequestKind.Ping), cancel);
        using var key = EngineFiles.Of(settings).ReadKey(out _);
        return Judge(list, token, key?.PublicKey, [.. answers.Select(answer => answer.State)]);
    }

    /// <summary>Judges a host that has the token's name and is in its own node list.</summary>
    /// <param name="list">The host's node list.</param>
    /// <param name="token">The join token.</param>
    /// <param name="key">The public half of the host's cluster key, or null if its keys cannot be read.</param>
    /// <param name="answers">The <see cref="HostAnswer.State"/> of each listed node, after a ping.</param>
    public static JoinStanding Judge(NodeList list, JoinToken token, byte[]? key, string[] answers)
    {
        // A node that was replaced while it was down still has the name and the keys.
        if (answers.Contains(HostAnswer.NotMember))
        {
            return s_unrelated;
        }

        bool IsIssuer(byte[] shown) => JoinToken.FingerprintOf(shown).AsSpan().SequenceEqual(token.Fingerprint);
        var isOwnCluster = (key is not null && IsIssuer(key))
            || list.Nodes.Any(node => node.Key.Length > 0 && IsIssuer(NodeKey.BytesOf(node.Key)));
        var isIssuerListed = token.Endpoints.Any(at => list.Nodes.Any(node => node.Addresses.Contains(at.Address)));
        if (key is null || answers.Contains(HostAnswer.KeyRefused))
        {
            return new JoinStanding(null, NeedsKeys: isOwnCluster || (!list.HasKeys && isIssuerListed));
        }

        // If no node answers, this host may have a cluster key from before a rotation.
        if (isOwnCluster && !IsIssuer(key) && !answers.Contains(HostAnswer.Ok))
        {
            return new JoinStanding(null, NeedsKeys: true);
        }

        return isOwnCluster ? new JoinStanding(list, NeedsKeys: false) : s_unrelated;
    }
}
