using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>The periodic work on a primary: maintains the set of replicas that may connect and acknowledge writes (the
/// voters), and produces warnings for the administrator.</summary>
internal sealed class RedisCare(RedisScene scene)
{
    // A replica that merely lost its connection reconnects within this time, so it is not locked out any sooner.
    private static readonly TimeSpan s_absence = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ulong> _shut = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _seen = new(StringComparer.Ordinal);
    private bool _isArranged;

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    public void Begin(bool isPromoted)
    {
        _shut.Clear();
        _seen.Clear();
        _isArranged = isPromoted;
    }

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Step(RedisLook look, CancellationToken cancel)
    {
        var facts = scene.Facts;
        if (facts.Record is not { } record || record.Primary != facts.Cluster.Self)
        {
            return "";
        }

        await facts.SayPrimary(record.Reached.Lsn, isReady: true, cancel);
        await facts.Say(RedisFollower.Wish, null, cancel);
        if (!_isArranged)
        {
            await Arrange(record, cancel);
        }

        var addresses = facts.Cluster.Nodes.Where(node => node != facts.Cluster.Self)
            .ToDictionary(node => node, facts.Cluster.AddressOf, StringComparer.Ordinal);
        var strangers = look.Replicas.Select(one => one.Address).Where(one => !addresses.ContainsValue(one)).ToList();
        var notes = (string[])
        [
            await Voters(look, record, addresses, cancel),
            look.IsStuck ? "the server cannot write to its disk, and refuses writes: make room" : "",
            strangers.Count > 0 ? $"{string.Join(", ", strangers)} follows too, and is no node: WAIT counts it, and nobody will ask it" : "",
        ];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    // Rebuilds the replicas' ACL users from the sync record. After a daemon restart, it is unknown which replicas were
    // locked out.
    private async Task Arrange(SyncRecord record, CancellationToken cancel)
    {
        var (cluster, self) = (scene.Facts.Cluster, scene.Facts.Cluster.Self);
        var commands = new List<string[]> { scene.Guard };
        foreach (var node in cluster.Nodes.Where(node => node != self))
        {
            commands.AddRange(record.Voters.Contains(node) ? [scene.LetIn(node)] : RedisScene.ShutOut(node));
        }

        _isArranged = (await scene.Do(cancel, commands)).Length == 0;
    }

    private async Task<string> Voters(
        RedisLook look, SyncRecord record, Dictionary<string, string> addresses, CancellationToken cancel)
    {
        var self = scene.Facts.Cluster.Self;
        switch (RedisVoterMachine.Next(self, record, Seen(look, record, addresses)))
        {
            case VoterStep.Commit commit:
                var error = await scene.Facts.Write(record, commit.Record, cancel);
                if (error.Length > 0)
                {
                    return $"the voters could not be committed: {error}";
                }

                var others = commit.Record.Voters.Where(node => node != self).ToList();
                scene.Log($"what clients wait for is on one of {string.Join(", ", others)}, too");
                var next = others.Except(record.Voters, StringComparer.Ordinal).ToList();
                return next.Count == 0 ? "" : await LetIn(next, cancel);
            case VoterStep.Shut shut:
                scene.Log($"{string.Join(", ", shut.Nodes)} is gone: it is not counted any more once another has all that it had");
                var commands = shut.Nodes.SelectMany(RedisScene.ShutOut).ToList();
                if ((await scene.Do(cancel, commands)).Length == 0
                    && await scene.Look(cancel) is { } now)
                {
                    shut.Nodes.ToList().ForEach(node => _shut[node] = now.Offset);
                }

                return "";
            case VoterStep.Open open:
                return await LetIn(open.Nodes, cancel);
            case VoterStep.Rest { HasCopy: false }:
                return scene.Settings.GoesOnAlone ? "NO REPLICA: writes have no copy" : "NO REPLICA: writes are refused (NOREPLICAS)";
            default:
                return "";
        }
    }

    private async Task<string> LetIn(IReadOnlyList<string> nodes, CancellationToken cancel)
    {
        foreach (var node in nodes)
        {
            _shut.Remove(node);
            _seen[node] = scene.Time.GetTimestamp();
        }

        return await scene.Do(cancel, [.. nodes.Select(scene.LetIn)]);
    }

    private ValueList<FollowerSeen> Seen(RedisLook look, SyncRecord record, Dictionary<string, string> addresses)
    {
        var seen = new List<FollowerSeen>();
        foreach (var (node, address) in addresses)
        {
            var follower = look.Replicas.FirstOrDefault(one => one.Address == address && one.IsOnline);
            if (follower is not null || !_seen.ContainsKey(node))
            {
                _seen[node] = scene.Time.GetTimestamp();
            }

            seen.Add(new FollowerSeen(
                node,
                IsWaiting: scene.Facts.Said(node, RedisFollower.Wish) is not null && !record.Voters.Contains(node),
                follower is not null, scene.Time.GetElapsedTime(_seen[node]) > s_absence, follower?.Acknowledged ?? 0,
                _shut.TryGetValue(node, out var at) ? at : null));
        }

        return seen.ToValueList();
    }
}
