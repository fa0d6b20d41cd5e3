using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>Puts the public key of a host that has used a join token into the member list.</summary>
internal sealed class JoinedKeys(NodeSettings settings, INodeGateway node)
{
    // Other hosts may join at the same time, and each change names the list that it replaces.
    private const int MaxAttempts = 40;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();

    /// <summary>Records the key, and returns true on success.</summary>
    public async Task<bool> Record(uint id, string key, CancellationToken cancel)
    {
        // A new cluster has no epoch to wait for until enough hosts have joined.
        for (var attempt = 0; attempt < MaxAttempts && (node.View.CommitIndex > 0 || node.View.IsActive); attempt++)
        {
            if (node.View.IsActive && await TryCommit(id, key, cancel))
            {
                return true;
            }

            await Task.Delay(s_pause, TimeProvider.System, cancel);
        }

        return node.View is { IsActive: false, IsRestricted: false } && TryWriteFile(id, key);
    }

    private static MemberList WithKey(MemberList list, uint id, string key) =>
        list.With(list.Members.Select(member => member.Id == id ? member with { Key = key } : member));

    private async Task<bool> TryCommit(uint id, string key, CancellationToken cancel)
    {
        var seen = node.View.Cib.Configuration;
        if (MemberList.Of(seen) is not { HasKeys: true } list
            || list.Members.FirstOrDefault(member => member.Id == id) is not { Name: var name })
        {
            return false;
        }

        var change = WithKey(list, id, key).Replacing(seen, $"recorded the key of node {name}");
        return await node.Propose(change, settings.Name, s_deadline, cancel) is ChangeOutcome.Ok;
    }

    // The joining node may be the one that is needed for quorum. The next epoch takes over the newer nodes.conf.
    private bool TryWriteFile(uint id, string key)
    {
        lock (_gate)
        {
            var files = EngineFiles.Of(settings);
            return files.ReadNodes(out _) is { } list && list.Find(id) is not null
                && files.WriteNodes(list.With(WithKey(list.ToMembers(), id, key))).Length == 0;
        }
    }
}
