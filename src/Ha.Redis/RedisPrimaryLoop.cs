using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>The periodic work on a primary: maintains the set of replicas that may connect and acknowledge writes (the
/// synchronous standbys), and produces warnings for the administrator.</summary>
internal sealed class RedisPrimaryLoop(RedisServer server)
{
    /// <summary>The name of the drift for the replicas' ACL users.</summary>
    public const string AclDrift = "the replicas' logins (ACL users) on this primary";

    // The additional time for a replica that was just allowed to connect, which is its longest pause between attempts.
    private const int ConnectSeconds = 2;

    // How long a replica must be offline before its ACL user is disabled. A replica that merely lost its connection
    // reconnects within this time.
    private static readonly TimeSpan s_offlineTimeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ulong> _deniedAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _seen = new(StringComparer.Ordinal);

    public WritingAlone Alone { get; } = new(server);

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    public void Reset()
    {
        _deniedAt.Clear();
        _seen.Clear();
        Alone.Reset();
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

        if (record.Needed == 0)
        {
            server.Files.Write(new RedisMarker(record.SystemId, Era: 1, Offset: null, status.RunId));
        }

        await facts.PublishPrimary(record.Reached.Lsn, isReady: true, cancel);
        await facts.Publish(RedisFollower.JoinRequest, null, cancel);

        // An adopted primary keeps accepting writes while its replicas reconnect.
        await (record.Needed > 0 ? Alone.Reconcile(status, record, cancel) : Task.CompletedTask);
        var addresses = facts.Cluster.Nodes.Where(node => node != facts.Cluster.Self)
            .ToDictionary(node => node, facts.Cluster.AddressOf, StringComparer.Ordinal);
        var unknown = status.Replicas.Select(one => one.Address).Where(one => !addresses.ContainsValue(one)).ToList();
        var notes = (string[])
        [
            await UpdateSyncStandbys(status, record, addresses, cancel),
            status is { HasDiskError: true, HasAofError: false } ? "the Redis server's last snapshot has failed. Its log has the cause" : "",
            status.Replicas.Where(one => one.IsOnline).Min(one => (ulong?)one.LagSeconds) > 1
                ? $"no replica has responded in the last second, so writes {(server.Settings.ContinuesWithoutReplicas ? "may exist only on the primary" : "are refused (NOREPLICAS)")}" : "",
            unknown.Count > 0 ? $"{string.Join(", ", unknown)} {(unknown.Count == 1 ? "is a replica" : "are replicas")} outside the cluster. "
                + "The Redis command WAIT counts such a replica's acknowledgments, but the cluster cannot promote it, so a failover can lose confirmed writes" : "",
        ];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    /// <summary>Returns a drift if the ACL users do not match the record, as after ACL LOAD or a change of the
    /// password.</summary>
    /// <param name="users">The reply to ACL LIST.</param>
    public IEnumerable<SettingDrift> AclDrifts(IReadOnlyList<string> users)
    {
        var wrong = Others.Where(node => users.Select(user => user.Split(' '))
                .FirstOrDefault(rules => rules.ElementAtOrDefault(1) == RedisServer.UserOf(node)) is var found
                && IsAllowed(node)
            ? found is null || !((string[])["on", server.PasswordHash, "+psync", "+sync"]).All(found.Contains)
            : found is not null && found.Contains("on")).ToList();
        return wrong.Count == 0 ? [] :
            [new SettingDrift(AclDrift, $"the replication login of {PromotionChecks.Names(wrong)} is missing or was changed in this primary's ACL", CanRestore: true)];
    }

    /// <summary>Rebuilds the replicas' ACL users from the record. Returns an error message, or empty on
    /// success.</summary>
    public Task<string> RestoreAcl(CancellationToken cancel) => server.Execute(
        cancel,
        [.. Others.SelectMany(node => IsAllowed(node) ? [server.AllowReplica(node)] : RedisServer.DenyReplica(node))]);

    private IEnumerable<string> Others => server.Facts.Cluster.Nodes.Where(node => node != server.Facts.Cluster.Self);

    private bool IsAllowed(string node) =>
        server.Facts.Record?.SyncStandbys.Contains(node) == true && !_deniedAt.ContainsKey(node);

    private async Task<string> UpdateSyncStandbys(
        RedisStatus status, SyncRecord record, Dictionary<string, string> addresses, CancellationToken cancel)
    {
        var self = server.Facts.Cluster.Self;
        var others = ReplicaViews(status, record, addresses);
        var joining = addresses.Keys.Where(node => server.Facts.Published(node, RedisFollower.JoinRequest) is not null);
        var adopted = RedisSyncStandbyMachine.NextOfAdoption(record, others, joining.ToValueList(), status.Offset);
        switch (adopted is null
            ? RedisSyncStandbyMachine.Next(self, record, others) : new RedisSyncStandbyStep.Commit(adopted))
        {
            case RedisSyncStandbyStep.Commit commit:
                var error = await server.Facts.CommitRecord(record, commit.Record, cancel);
                if (error.Length > 0)
                {
                    return $"the new list of synchronous replicas could not be recorded in the CIB, so a failover may not be possible for now. The cluster will retry. Cause: {error}";
                }

                var listed = commit.Record.SyncStandbys.Where(node => node != self).ToList();
                server.Log($"synchronous replicas: {PromotionChecks.Names(listed)}");
                var next = listed.Except(record.SyncStandbys, StringComparer.Ordinal).ToList();
                return next.Count == 0 ? "" : await AllowReplicas(next, cancel);
            case RedisSyncStandbyStep.Deny shut:
                server.Log($"{string.Join(", ", shut.Nodes)} disconnected from the primary. "
                    + $"The cluster is removing {string.Join(", ", shut.Nodes)} from the replicas that a failover may promote, until the connection is back");
                var commands = shut.Nodes.SelectMany(RedisServer.DenyReplica).ToList();
                if ((await server.Execute(cancel, commands)).Length == 0
                    && await server.QueryStatus(cancel) is { } now)
                {
                    shut.Nodes.ToList().ForEach(node => _deniedAt[node] = now.Offset);
                }

                return "";
            case RedisSyncStandbyStep.Allow open:
                return await AllowReplicas(open.Nodes, cancel);
            case RedisSyncStandbyStep.Idle { HasCopy: false } when record.Needed > 0:
                return server.Settings.ContinuesWithoutReplicas ? "no replica is connected, so writes exist only on the primary, and no failover is possible"
                    : "no replica is connected, so writes are refused (NOREPLICAS)";
            default:
                return "";
        }
    }

    private async Task<string> AllowReplicas(IReadOnlyList<string> nodes, CancellationToken cancel)
    {
        foreach (var node in nodes)
        {
            _deniedAt.Remove(node);
            _seen[node] = server.Time.GetTimestamp() + (ConnectSeconds * server.Time.TimestampFrequency);
        }

        return await server.Execute(cancel, [.. nodes.Select(server.AllowReplica)]);
    }

    private ValueList<RedisReplicaView> ReplicaViews(
        RedisStatus status, SyncRecord record, Dictionary<string, string> addresses)
    {
        var seen = new List<RedisReplicaView>();

        // The record may list a node that has been removed from the cluster.
        foreach (var node in addresses.Keys.Union(record.SyncStandbys.Where(node => node != record.Primary)))
        {
            var address = addresses.GetValueOrDefault(node);

            // A replica that is receiving its first copy is connected, but not online. That can take hours.
            var follower = status.Replicas.FirstOrDefault(one => one.Address == address && one.IsOnline);
            if (status.Replicas.Any(one => one.Address == address) || !_seen.ContainsKey(node))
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
