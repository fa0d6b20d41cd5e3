using Ha.Actors.Replication;
using Ha.Api;
using Ha.Daemon.Api;

namespace Ha.Daemon.Web;

/// <summary>Merges a node's token files and the cluster's records in both directions.</summary>
/// <remarks>The files bring in the tokens of older releases, and changes that were made without quorum. They get a copy
/// of the records for backups, and for commands that run without the daemon.</remarks>
internal sealed class WebTokenSharing(WebTokenStore store, INodeGateway node, Action<string> warn)
{
    /// <summary>The pause between two merges. Sign-in does not wait for them, because it reads both places.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private string _lastError = "";

    /// <summary>Merges once. The next call repeats whatever fails.</summary>
    public async Task Run()
    {
        if (node.View is not { IsActive: true } view)
        {
            return;
        }

        try
        {
            var local = store.Read();
            foreach (var change in WebTokenRecords.Changes(local, view.Cib.Configuration, view.Self))
            {
                var outcome = await node.Propose(change, view.Self, ApiLimits.ChangeDeadline, CancellationToken.None);
                if (outcome is not ChangeOutcome.Ok)
                {
                    break;
                }
            }

            var all = WebTokenRecords.ForNode(local, view.Cib.Configuration, view.Self);
            if (!WebTokenSet.Merge([local, all]).IsSameAs(local))
            {
                await store.Merge(all);
            }

            _lastError = "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            if (e.Message != _lastError)
            {
                warn($"Cannot synchronize this node's web UI tokens with the cluster: {e.Message}");
            }

            _lastError = e.Message;
        }
    }
}
