using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Carries out a promotion: talks with everybody, gets and applies what it lacks, commits the record, and only
/// then lets the server accept writes.</summary>
internal sealed class MariadbPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    private readonly MariadbScene _scene;
    private readonly PromotionTalk _talk;
    private readonly TakeoverParts _parts;

    /// <param name="scene">The server and what belongs to it.</param>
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

    // Where nobody has a database yet, whoever is promoted begins one.
    async Task<DataReport?> ICandidate.Report(CancellationToken cancel) =>
        await _scene.Report(cancel).ConfigureAwait(false) is { } own
            ? own.SystemId == 0 && _scene.Facts.Record is null && _scene.Folder.Kind == DataKind.Fresh
                && _scene.Facts.Reports(null).All(report => report.SystemId == 0)
                    ? own with { SystemId = _scene.Folder.OwnIdentity } : own
            : null;

    /// <inheritdoc cref="PromotionTalk.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _talk.Prepare(cancel);

    /// <summary>What can wait until clients are let in: takes the question back.</summary>
    public Task<string> TakeBack(CancellationToken cancel) => _scene.Facts.Ask(null, cancel);

    /// <summary>Promotes.</summary>
    /// <param name="limit">How long it may take.</param>
    /// <param name="cancel">Ends it.</param>
    /// <returns>Empty, or why it was not promoted.</returns>
    public async Task<string> Run(TimeSpan limit, CancellationToken cancel)
    {
        var facts = _scene.Facts;
        _parts.Begin();
        var (allowed, error) = await _talk.Allowed(cancel).ConfigureAwait(false);
        if (allowed is not { } own)
        {
            return error;
        }

        var seen = facts.Record;

        // To stop applying would throw away what was received and acknowledged.
        error = await _scene.StopReceiving(cancel).ConfigureAwait(false);
        error = error.Length > 0 ? error : await _scene.Apply(limit, cancel).ConfigureAwait(false);
        error = error.Length > 0 || seen is not null ? error : await MakeUser(cancel).ConfigureAwait(false);
        if (error.Length > 0 || await _scene.Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return error.Length > 0 ? error : _scene.Refusal;
        }

        _parts.Chosen();
        var record = VoterMachine.AtPromotion(facts.Cluster.Self, seen, own.SystemId, look.Number);
        var committing = facts.Write(seen, record, cancel);
        var telling = _scene.Lineage.Tell(record, look, cancel);
        error = await _scene.StopApplying(cancel).ConfigureAwait(false);
        error = error.Length > 0 ? error : await _scene.Do(
            sql => $"reset {sql.Replica} all; set global server_id = {MariadbPrograms.PrimaryIdOf(facts.Cluster.Self)}; "
            + $"set global {sql.Acknowledging} = 0; set global {sql.Waiting} = 1",
            cancel).ConfigureAwait(false);

        // Who was connected before would go on to write under the replica's number: see MariadbPrograms.ReplicaIdOf.
        await _scene.SendClientsAway(cancel).ConfigureAwait(false);
        var refused = await committing.ConfigureAwait(false);
        await telling.ConfigureAwait(false);
        if (error.Length > 0 || refused.Length > 0)
        {
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Known before the promotion is: the engine would take the place away again for a replica with a higher score.
        _parts.Committed();
        var scoring = facts.Score(PromotionScoreMachine.Primary, cancel);
        _scene.Folder.Write(new DataMark(own.SystemId, record.Reached.Timeline, DataMark.Rest, ""));
        error = await _scene.Do("set global read_only = 0", cancel).ConfigureAwait(false);
        await scoring.ConfigureAwait(false);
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
        if (await _scene.Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return _scene.Refusal;
        }

        if (look.Source?.Host != address || look.Source.Receiving != "Yes")
        {
            var error = await _scene.Apply(s_fetchTimeout, cancel).ConfigureAwait(false);
            error = error.Length > 0 ? error : await _scene.StopApplying(cancel).ConfigureAwait(false);
            error = error.Length > 0 ? error : await _scene.Do(
                sql => $"{sql.Follow(_scene.Settings, address, look)}; start {sql.Replica}", cancel).ConfigureAwait(false);
            if (error.Length > 0)
            {
                return error;
            }
        }

        var began = _scene.Time.GetTimestamp();
        while (await _scene.Look(cancel).ConfigureAwait(false) is { } now)
        {
            if (now.Number >= after.Position.Lsn)
            {
                if (_scene.Folder.Mark is { } mark && mark.Era < after.Position.Timeline)
                {
                    // It has all of the other's history now.
                    _scene.Folder.Write(mark with { Era = after.Position.Timeline });
                }

                return "";
            }

            if (_scene.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                break;
            }

            await Task.Delay(s_pollInterval, _scene.Time, cancel).ConfigureAwait(false);
        }

        return $"{after.Node} has more of the log ({after.Position}), and does not give it";
    }

    // Before the first commit has to wait for a replica: none could come without it.
    private Task<string> MakeUser(CancellationToken cancel) => _scene.Do(
        sql => sql.MakeUser(_scene.Settings, MariadbPrograms.PrimaryIdOf(_scene.Facts.Cluster.Self)), cancel);

    // What is in the log, without what still waits for a replica.
    private async Task<long?> Completed() => _scene.Last is { } look
        && await _scene.Texts(look.Dialect.CompletedText, CancellationToken.None).ConfigureAwait(false) is [var text]
        && text.Split(' ', 2) is [var waiting, var position]
            ? (long)GtidText.NumberOf(position) - long.Parse(waiting, CultureInfo.InvariantCulture) : null;
}
