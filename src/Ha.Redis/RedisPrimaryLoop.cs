using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>The periodic work on a primary: maintains the set of replicas that may connect and acknowledge writes (the
/// synchronous standbys), and produces warnings for the administrator.</summary>
internal sealed class RedisPrimaryLoop(RedisServer server)
{
    // How long a replica must be offline before its ACL user is disabled. A replica that merely lost its connection
    // reconnects within this time.
    private static readonly TimeSpan s_offlineTimeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ulong> _deniedAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _seen = new(StringComparer.Ordinal);
    private bool _isAclInSync;

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    public void Reset(bool isPromoted)
    {
        _deniedAt.Clear();
        _seen.Clear();
        _isAclInSync = isPromoted;
    }

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Reconcile(RedisStatus status, CancellationToken cancel)
    {
        var facts = server.Facts;
        if (facts.Record is not { } record || record.Primary != facts.Cluster.Self)
        {
            return "";
        }

        await facts.PublishPrimary(record.Reached.Lsn, isReady: true, cancel);
        await facts.Publish(RedisFollower.JoinRequest, null, cancel);
        if (!_isAclInSync)
        {
            await SyncAcl(record, cancel);
        }

        var addresses = facts.Cluster.Nodes.Where(node => node != facts.Cluster.Self)
            .ToDictionary(node => node, facts.Cluster.AddressOf, StringComparer.Ordinal);
        var unknown = status.Replicas.Select(one => one.Address).Where(one => !addresses.ContainsValue(one)).ToList();
        var notes = (string[])
        [
            await UpdateSyncStandbys(status, record, addresses, cancel),
            status.HasDiskError ? "the server cannot write to its disk, and refuses writes: make room" : "",
            unknown.Count > 0 ? $"{string.Join(", ", unknown)} follows too, and is no node: WAIT counts it, and nobody will ask it" : "",
        ];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    // Rebuilds the replicas' ACL users from the sync record. After a daemon restart, it is unknown which replicas were
    // locked out.
    private async Task SyncAcl(SyncRecord record, CancellationToken cancel)
    {
        var (cluster, self) = (server.Facts.Cluster, server.Facts.Cluster.Self);
        var commands = new List<string[]> { server.MinReplicasCommand };
        foreach (var node in cluster.Nodes.Where(node => node != self))
        {
            commands.AddRange(
                record.SyncStandbys.Contains(node) ? [server.AllowReplica(node)] : RedisServer.DenyReplica(node));
        }

        _isAclInSync = (await server.Execute(cancel, commands)).Length == 0;
    }

    private async Task<string> UpdateSyncStandbys(
        RedisStatus status, SyncRecord record, Dictionary<string, string> addresses, CancellationToken cancel)
    {
        var self = server.Facts.Cluster.Self;
        switch (RedisSyncStandbyMachine.Next(self, record, ReplicaViews(status, record, addresses)))
        {
            case RedisSyncStandbyStep.Commit commit:
                var error = await server.Facts.CommitRecord(record, commit.Record, cancel);
                if (error.Length > 0)
                {
                    return $"the voters could not be committed: {error}";
                }

                var others = commit.Record.SyncStandbys.Where(node => node != self).ToList();
                server.Log($"what clients wait for is on one of {string.Join(", ", others)}, too");
                var next = others.Except(record.SyncStandbys, StringComparer.Ordinal).ToList();
                return next.Count == 0 ? "" : await AllowReplicas(next, cancel);
            case RedisSyncStandbyStep.Deny shut:
                server.Log($"{string.Join(", ", shut.Nodes)} is gone: it is not counted any more once another has all that it had");
                var commands = shut.Nodes.SelectMany(RedisServer.DenyReplica).ToList();
                if ((await server.Execute(cancel, commands)).Length == 0
                    && await server.QueryStatus(cancel) is { } now)
                {
                    shut.Nodes.ToList().ForEach(node => _deniedAt[node] = now.Offset);
                }

                return "";
            case RedisSyncStandbyStep.Allow open:
                return await AllowReplicas(open.Nodes, cancel);
            case RedisSyncStandbyStep.Idle { HasCopy: false }:
                return server.Settings.ContinuesWithoutReplicas ? "NO REPLICA: writes have no copy" : "NO REPLICA: writes are refused (NOREPLICAS)";
            default:
                return "";
        }
    }

    private async Task<string> AllowReplicas(IReadOnlyList<string> nodes, CancellationToken cancel)
    {
        foreach (var node in nodes)
        {
            _deniedAt.Remove(node);
            _seen[node] = server.Time.GetTimestamp();
        }

        return await server.Execute(cancel, [.. nodes.Select(server.AllowReplica)]);
    }

    private ValueList<RedisReplicaView> ReplicaViews(
        RedisStatus status, SyncRecord record, Dictionary<string, string> addresses)
    {
        var seen = new List<RedisReplicaView>();
        foreach (var (node, address) in addresses)
        {
            var follower = status.Replicas.FirstOrDefault(one => one.Address == address && one.IsOnline);
            if (follower is not null || !_seen.ContainsKey(node))
            {
                _seen[node] = server.Time.GetTimestamp();
            }

            seen.Add(new RedisReplicaView(
                node,
                IsWaiting: server.Facts.Published(node, RedisFollower.JoinRequest) is not null
                    && !record.SyncStandbys.Contains(node),
                follower is not null, server.Time.GetElapsedTime(_seen[node]) > s_offlineTimeout,
                follower?.Acknowledged ?? 0,
                _deniedAt.TryGetValue(node, out var at) ? at : null));
        }

        return seen.ToValueList();
    }
}
