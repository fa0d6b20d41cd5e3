using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The periodic work on a primary: maintains the set of replicas that may acknowledge commits (the voters),
/// serves data copies, and produces warnings for the administrator.</summary>
internal sealed class MariadbCare(MariadbScene scene)
{
    // Background work pauses for this long after a promotion, so that reconnecting clients are served first.
    private static readonly TimeSpan s_clientsFirst = TimeSpan.FromMilliseconds(300);

    // The set of synchronous replicas (voters) is left unchanged for this long after a promotion, because the old
    // primary often returns quickly.
    private static readonly TimeSpan s_votersRest = TimeSpan.FromSeconds(1);

    // A commit that has waited this long for a semi-sync acknowledgment will not get one without a dummy write.
    private static readonly TimeSpan s_pushInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pushTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, long> _silent = new(StringComparer.Ordinal);
    private IServerCopy? _copy;
    private long? _promotedAt;
    private long _point;
    private (string Release, long Point, ulong Number)? _stuck;
    private long _pushedAt;
    private Task _pushing = Task.CompletedTask;

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    public void Begin(bool isPromoted)
    {
        _silent.Clear();
        _stuck = null;
        (_promotedAt, _point) = (isPromoted ? scene.Time.GetTimestamp() : null, 0);
    }

    /// <summary>True shortly after a promotion, while clients are reconnecting.</summary>
    public bool IsLettingIn => IsWithin(s_clientsFirst);

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Step(MariadbLook look, CancellationToken cancel)
    {
        var facts = scene.Facts;
        if (facts.Record is not { } record || record.Primary != facts.Cluster.Self)
        {
            return "";
        }

        var untold = await scene.Lineage.Tell(record, look, cancel);
        await facts.SayPrimary(record.Reached.Lsn, isReady: true, cancel);
        await facts.Say(ReplicaWord.Name, null, cancel);
        _copy ??= look.Dialect.CopyFor(scene);
        var wasHolding = _copy.IsHoldingWrites;
        await _copy.Give(CancellationToken.None);
        var notes = (string[])
        [
            IsWithin(s_votersRest) ? "" : await Voters(record, cancel),
            untold.Length > 0 ? $"no replica can begin to follow: {untold}" : "",
            wasHolding ? "the primary refuses writes until a replica has a copy of its data"
                : look.IsReadOnly ? "somebody made the primary read_only: it refuses writes (set global read_only = 0)" : "",
            look.IsWaiting ? "" : $"ACKNOWLEDGES WITHOUT A COPY: somebody set {look.Dialect.Waiting} to 0",
        ];
        if (!look.IsWaiting)
        {
            await scene.Do(sql => $"set global {sql.Waiting} = 1", cancel);
        }

        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    private bool IsWithin(TimeSpan time) => _promotedAt is { } at && scene.Time.GetElapsedTime(at) < time;

    private async Task<string> Voters(SyncRecord record, CancellationToken cancel)
    {
        var view = ViewOf(record);
        if (view.Others.Any(one =>
            one is { IsFollowing: true, SilentSince: null } && record.Voters.Contains(one.Node)))
        {
            await Push(cancel);
        }

        switch (VoterMachine.Next(view))
        {
            case VoterStep.Commit commit:
                var error = await scene.Facts.Write(record, commit.Record, cancel);
                if (error.Length == 0)
                {
                    scene.Log($"each commit is on one of {string.Join(", ", commit.Record.Voters)}, too");
                }

                return error.Length > 0 ? $"the voters could not be committed: {error}" : "";
            case VoterStep.Mark mark:
                await Mark(record, mark.Number, cancel);
                return "";
            case VoterStep.Rest rest:
                await Unstick(view, cancel);
                return rest.Note;
            default:
                return "";
        }
    }

    // Publishes a new sync point: a numbered binlog position that replicas report reaching. The position is read only
    // after the need for the point arose, so it covers everything that any replica had received before then.
    private async Task<ulong?> Mark(SyncRecord record, long point, CancellationToken cancel)
    {
        if (await scene.Look(cancel) is not { } now)
        {
            return null;
        }

        var name = new WalPosition(record.Reached.Timeline, (ulong)point);
        var text = string.Create(CultureInfo.InvariantCulture, $"{name} {now.Number}");
        if ((await scene.Facts.Say(ReplicaWord.PointName, text, cancel)).Length > 0)
        {
            return null;
        }

        _point = point;
        return now.Number;
    }

    // When two commit groups are waiting for an acknowledgment, nothing more reaches the binlog, so a dummy write
    // cannot help. Once a synchronous replica has reported through the cluster that it has the whole binlog, that
    // report replaces the missing acknowledgment and the waiting commit is released.
    private async Task Unstick(VoterView view, CancellationToken cancel)
    {
        var voters = view.Others
            .Where(one => one is { IsFollowing: true, SilentSince: null } && view.Record.Voters.Contains(one.Node))
            .ToList();
        if (_pushing.IsCompleted || voters.Count == 0 || scene.Last?.Dialect.StuckText is not { } text
            || await scene.Texts(text, cancel) is not [var release, ..])
        {
            return;
        }

        if (_stuck is not { } stuck || stuck.Release != release
            || (await scene.Look(cancel))?.Number != stuck.Number)
        {
            _stuck = await Mark(view.Record, _point + 1, cancel) is { } number
                ? (release, _point, number) : null;
        }
        else if (voters.Find(one => one.Covered >= stuck.Point) is { } voter)
        {
            scene.Log($"lets a commit through that {voter.Node} has, and did not answer for");
            await scene.Do(release, cancel);
        }
    }

    // A replica acknowledges each transaction that it receives, which also covers all earlier ones, but it never
    // acknowledges what it received before semi-sync was enabled. On an idle primary such a commit would wait forever,
    // so a dummy write is issued to trigger an acknowledgment.
    private async Task Push(CancellationToken cancel)
    {
        if (!_pushing.IsCompleted || scene.Time.GetElapsedTime(_pushedAt) < s_pushInterval)
        {
            return;
        }

        _pushedAt = scene.Time.GetTimestamp();
        if (await scene.Texts(
            "select id from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time >= 1", cancel) is { Count: > 0 })
        {
            _pushing = Task.Run(WriteNothing, CancellationToken.None);
        }
    }

    // Uses a separate connection, because the dummy write blocks for an acknowledgment like any other commit.
    private async Task WriteNothing()
    {
        try
        {
            using var session = await MariadbSession.Open(scene.Settings, scene.Account);
            await session.Do("drop table if exists mysql.ha_nothing", s_pushTimeout, CancellationToken.None);
        }
        catch (Exception e) when (MariadbScene.IsExpected(e))
        {
            // A later reconcile pass retries the write.
        }
    }

    private VoterView ViewOf(SyncRecord record)
    {
        var (cluster, era) = (scene.Facts.Cluster, record.Reached.Timeline);
        var words = cluster.Nodes.Concat(record.Voters).Distinct(StringComparer.Ordinal).Where(
            node => node != cluster.Self)
            .Select(node => (Node: node, Word: ReplicaWord.Parse(scene.Facts.Said(node, ReplicaWord.Name))))
            .ToList();
        long NumberOf(WalPosition? point) => point is { } one && one.Timeline == era ? (long)one.Lsn : 0;

        // After a daemon restart, continue numbering from the highest sync point that the replicas have reported.
        _point = Math.Max(_point, words.Select(one => NumberOf(one.Word?.Covered)).DefaultIfEmpty().Max());
        foreach (var (node, word) in words)
        {
            if (!cluster.IsOff(node) && word?.SilentUnder != record.Serial)
            {
                _silent.Remove(node);
            }
            else
            {
                _silent.TryAdd(node, _point);
            }
        }

        return new VoterView(
            cluster.Self, record, _point,
            words.Select(one => new FollowerSeen(
                one.Node, one.Word is { IsFollowing: true } && cluster.Members.Contains(one.Node),
                _silent.TryGetValue(one.Node, out var since) ? since : null, NumberOf(one.Word?.Covered),
                    NumberOf(one.Word?.Wanted)))
                .ToValueList());
    }
}
