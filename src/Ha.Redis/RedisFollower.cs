using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Makes the local server replicate from the primary that the cluster has promoted, and from no other
/// server.</summary>
internal sealed class RedisFollower(RedisScene scene)
{
    /// <summary>The node attribute with which a replica asks the primary for permission to connect.</summary>
    public const string Wish = "joins";

    // Redis waits a second before it retries a rejected replication connection, which is too long for waiting clients.
    // The agent therefore repeats REPLICAOF itself, with exponential backoff.
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromSeconds(2);

    private long _pointedAt;
    private TimeSpan _patience = s_firstPatience;

    /// <summary>The reason why the server is not replicating; empty if there is no problem.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>True while the server is connecting to the primary, so that the caller should poll again
    /// soon.</summary>
    public bool IsConnecting { get; private set; }

    /// <summary>Resets the state, after a start or a demotion.</summary>
    public void Begin() => Trouble = "is on its way to follow";

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    public async Task Step(RedisLook look, CancellationToken cancel)
    {
        var (facts, cluster) = (scene.Facts, scene.Facts.Cluster);
        IsConnecting = false;
        if (look.IsLoading && !look.IsSyncing)
        {
            Trouble = "loads its data";
            return;
        }

        if (scene.IsPromised)
        {
            // Stay detached during a promotion poll. The candidate is about to be promoted, or is fetching newer data
            // from this server.
            Trouble = "";
            return;
        }

        if (look.IsPrimary)
        {
            scene.Log("the server accepts writes, and nobody promoted it: it follows nobody now");
            await scene.Do(cancel, RedisScene.Closed, RedisScene.Alone);
            return;
        }

        if (facts.Record is not { } record)
        {
            Trouble = "";
            return;
        }

        var isVoter = record.Voters.Contains(cluster.Self);
        var isNamed = isVoter || record.Primary == cluster.Self;
        await facts.Say(Wish, isNamed ? null : look.RunId, cancel);
        scene.HasForgotten = scene.HasForgotten && isNamed;
        if (!isVoter || record.Primary == cluster.Self || facts.PrimaryAt(record.Primary) is null)
        {
            Trouble = scene.IsWhole(look) ? "" : record.Primary == cluster.Self || isVoter
                ? $"its server ended, and lost what it had in memory: waits for a primary (last {record.Primary})"
                : $"waits for {record.Primary} to let it in";
            return;
        }

        await Follow(look, record, cancel);
    }

    private async Task Follow(RedisLook look, SyncRecord record, CancellationToken cancel)
    {
        var address = scene.Facts.Cluster.AddressOf(record.Primary);
        var isPointed = look.Source == address && look.SourcePort == scene.Settings.Port;
        if (isPointed && look.IsLinked)
        {
            scene.Mark = new RedisMark(record.SystemId, record.Reached.Timeline, null, look.RunId);
            (Trouble, scene.HasForgotten, _patience) = ("", true, s_firstPatience);
            return;
        }

        Trouble = look.IsSyncing ? $"takes a copy from {record.Primary}" : $"connects to {record.Primary}";
        IsConnecting = !look.IsSyncing;
        if (look.IsSyncing || (isPointed && scene.Time.GetElapsedTime(_pointedAt) < _patience))
        {
            return;
        }

        _pointedAt = scene.Time.GetTimestamp();
        if (isPointed)
        {
            // REPLICAOF with an unchanged address does nothing, so detach first to force a reconnect.
            _patience = _patience * 2 < s_longestPatience ? _patience * 2 : s_longestPatience;
            await scene.Do(cancel, RedisScene.Alone);
        }

        if (await scene.Follow(address, cancel) is { Length: > 0 } error)
        {
            Trouble = error;
        }
    }
}
