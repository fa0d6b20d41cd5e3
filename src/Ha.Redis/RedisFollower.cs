using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Lets a server follow the primary that the cluster has promoted, and no other.</summary>
internal sealed class RedisFollower(RedisScene scene)
{
    /// <summary>The attribute by which a server asks to be let in.</summary>
    public const string Wish = "joins";

    // A server that was turned away, as before it was let in, tries again after a second. That is long for clients: so
    // it is told again, after the double of the time before.
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromSeconds(2);

    private long _pointedAt;
    private TimeSpan _patience = s_firstPatience;

    /// <summary>Why it does not follow; empty where it does.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>It is about to follow: worth another look soon.</summary>
    public bool IsConnecting { get; private set; }

    /// <summary>The server was started, or is to follow from now on.</summary>
    public void Begin() => Trouble = "is on its way to follow";

    /// <summary>One round.</summary>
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
            // Whoever asked is about to be promoted, or takes what this one has more.
            Trouble = "";
            return;
        }

        if (look.IsPrimary)
        {
            scene.Log("the server accepts writes, and nobody promoted it: it follows nobody now");
            await scene.Do(cancel, RedisScene.Closed, RedisScene.Alone).ConfigureAwait(false);
            return;
        }

        if (facts.Record is not { } record)
        {
            Trouble = "";
            return;
        }

        var isVoter = record.Voters.Contains(cluster.Self);
        var isNamed = isVoter || record.Primary == cluster.Self;
        await facts.Say(Wish, isNamed ? null : look.RunId, cancel).ConfigureAwait(false);
        scene.HasForgotten = scene.HasForgotten && isNamed;
        if (!isVoter || record.Primary == cluster.Self || facts.PrimaryAt(record.Primary) is null)
        {
            Trouble = scene.IsWhole(look) ? "" : record.Primary == cluster.Self || isVoter
                ? $"its server ended, and lost what it had in memory: waits for a primary (last {record.Primary})"
                : $"waits for {record.Primary} to let it in";
            return;
        }

        await Follow(look, record, cancel).ConfigureAwait(false);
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
            // To the same address again it would do nothing.
            _patience = _patience * 2 < s_longestPatience ? _patience * 2 : s_longestPatience;
            await scene.Do(cancel, RedisScene.Alone).ConfigureAwait(false);
        }

        if (await scene.Follow(address, cancel).ConfigureAwait(false) is { Length: > 0 } error)
        {
            Trouble = error;
        }
    }
}
