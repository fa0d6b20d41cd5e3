using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Promotes a MariaDB or MySQL replica: polls the other nodes, fetches and applies missing transactions,
/// commits the new sync record, and only then enables writes.</summary>
internal sealed class MariadbPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    private readonly MariadbScene _scene;
    private readonly PromotionTalk _talk;
    private readonly TakeoverParts _parts;

    public MariadbPromotion(MariadbScene scene)
    {
        _scene = scene;
        _talk = new PromotionTalk(this);
        _parts = new TakeoverParts(scene.Facts, scene.Time, scene.Log, Completed);
    }

    /// <inheritdoc cref="PromotionTalk.IsSettled"/>
    public bool IsSettled => _talk.IsSettled;

    InstanceFacts ICandidate.Facts => _scene.Facts;

    TimeProvider ICandidate.Time => _scene.Time;

    Action<string> ICandidate.Log => _scene.Log;

    bool ICandidate.IsPromised => _scene.IsPromised;

    ulong? ICandidate.MaxLoss => null;

    bool ICandidate.IsThere => _scene.Process.Find();

    string ICandidate.Refusal => _scene.Refusal;

    Task<bool> ICandidate.LetGo(CancellationToken cancel) => _scene.LetGo(cancel);

    PromotionAnswer ICandidate.May(PromotionView view) => _scene.Last?.Sets is { } sets
        ? LineageChecks.May(view, sets.All, _scene.Lineage.HeldBy) : PromotionChecks.May(view);

    // If no node has a database yet, the promoted node's fresh installation becomes the cluster's database.
    async Task<DataReport?> ICandidate.Report(CancellationToken cancel) =>
        await _scene.Report(cancel) is { } own
            ? own.SystemId == 0 && _scene.Facts.Record is null && _scene.Folder.Kind == DataKind.Fresh
                && _scene.Facts.Reports(null).All(report => report.SystemId == 0)
                    ? own with { SystemId = _scene.Folder.OwnIdentity } : own
            : null;

    /// <inheritdoc cref="PromotionTalk.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _talk.Prepare(cancel);

    /// <summary>Withdraws this node's promotion poll. This is deferred until after the promotion so that it does not
    /// delay clients.</summary>
    public Task<string> TakeBack(CancellationToken cancel) => _scene.Facts.Ask(null, cancel);

    /// <summary>Promotes the server.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Run(TimeSpan limit, CancellationToken cancel)
    {
        var facts = _scene.Facts;
        _parts.Begin();
        var (allowed, error) = await _talk.Allowed(cancel);
        if (allowed is not { } own)
        {
            return error;
        }

        var seen = facts.Record;

        // Stop only the I/O thread at first. Stopping the SQL thread too would discard transactions that were received
        // and acknowledged.
        error = await _scene.StopReceiving(cancel);
        error = error.Length > 0 ? error : await _scene.Apply(limit, cancel);
        error = error.Length > 0 || seen is not null ? error : await MakeUser(cancel);
        if (error.Length > 0 || await _scene.Look(cancel) is not { } look)
        {
            return error.Length > 0 ? error : _scene.Refusal;
        }

        _parts.Chosen();
        var record = VoterMachine.AtPromotion(facts.Cluster.Self, seen, own.SystemId, look.Number);
        var committing = facts.Write(seen, record, cancel);
        var telling = _scene.Lineage.Tell(record, look, cancel);
        error = await _scene.StopApplying(cancel);
        error = error.Length > 0 ? error : await _scene.Do(
            sql => $"reset {sql.Replica} all; set global server_id = {MariadbPrograms.PrimaryIdOf(facts.Cluster.Self)}; "
            + $"set global {sql.Acknowledging} = 0; set global {sql.Waiting} = 1",
            cancel);

        // Existing sessions would keep writing under the replica's server_id, so they are disconnected. See
        // MariadbPrograms.ReplicaIdOf.
        await _scene.SendClientsAway(cancel);
        var refused = await committing;
        await telling;
        if (error.Length > 0 || refused.Length > 0)
        {
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a replica with a higher score.
        _parts.Committed();
        var scoring = facts.Score(PromotionScoreMachine.Primary, cancel);
        _scene.Folder.Write(new DataMark(own.SystemId, record.Reached.Timeline, DataMark.Rest, ""));
        error = await _scene.Do("set global read_only = 0", cancel);
        await scoring;
        if (error.Length > 0)
        {
            return error;
        }

        _parts.Promoted();
        _talk.Succeeded();
        return "";
    }

    async Task<string> ICandidate.Fetch(PromotionAnswer.After after, CancellationToken cancel)
    {
        var address = _scene.Facts.Cluster.AddressOf(after.Node);
        if (await _scene.Look(cancel) is not { } look)
        {
            return _scene.Refusal;
        }

        if (look.Source?.Host != address || look.Source.Receiving != "Yes")
        {
            var error = await _scene.Apply(s_fetchTimeout, cancel);
            error = error.Length > 0 ? error : await _scene.StopApplying(cancel);
            error = error.Length > 0 ? error : await _scene.Do(
                sql => $"{sql.Follow(_scene.Settings, address, look)}; start {sql.Replica}", cancel);
            if (error.Length > 0)
            {
                return error;
            }
        }

        var began = _scene.Time.GetTimestamp();
        while (await _scene.Look(cancel) is { } now)
        {
            if (now.Number >= after.Position.Lsn)
            {
                if (_scene.Folder.Mark is { } mark && mark.Era < after.Position.Timeline)
                {
                    // This node has now caught up with the other node's history, so it adopts that node's era
                    // (promotion number).
                    _scene.Folder.Write(mark with { Era = after.Position.Timeline });
                }

                return "";
            }

            if (_scene.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                break;
            }

            await Task.Delay(s_pollInterval, _scene.Time, cancel);
        }

        return $"{after.Node} has more of the log ({after.Position}), and does not give it";
    }

    // Creates the replication user. This must happen before commits start to wait for a replica, because no replica can
    // connect without it.
    private Task<string> MakeUser(CancellationToken cancel) => _scene.Do(
        sql => sql.MakeUser(_scene.Settings, MariadbPrograms.PrimaryIdOf(_scene.Facts.Cluster.Self)), cancel);

    // Returns the number of completed commits: those in the binlog, minus those still waiting for a replica.
    private async Task<long?> Completed() => _scene.Last is { } look
        && await _scene.Texts(look.Dialect.CompletedText, CancellationToken.None) is [var text]
        && text.Split(' ', 2) is [var waiting, var position]
            ? (long)GtidText.NumberOf(position) - long.Parse(waiting, CultureInfo.InvariantCulture) : null;
}
