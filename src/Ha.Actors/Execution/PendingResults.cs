using Akka.Actor;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>Gets the executor's operation results into the replicated log.</summary>
/// <remarks>
/// <para>A result is kept and proposed again until it is committed or rejected. Otherwise a lost message would leave
/// the operation pending forever and block everything that depends on it.</para>
/// <para>The CIB treats the result that was committed last as the resource's state, so an old result must never follow
/// a newer one. A delayed "not running" from a probe would hide the start after it, and the resource would start on a
/// second node. Each proposal is therefore valid in one epoch only, results are proposed again in their original order,
/// and a result that a newer one has superseded is dropped.</para>
/// <para>Consecutive results of probes that found nothing share one entry, if all members can read it.</para>
/// </remarks>
internal sealed class PendingResults(
    IActorRef replica, TimeSpan deadline, Func<ReplicaView?> view, Func<string> incarnation, Func<long> nextSerial,
    Func<Cib, bool> mayBatch)
{
    /// <summary>The results that are not committed yet, by operation ID.</summary>
    private readonly Dictionary<string, PendingResult> _results = new(StringComparer.Ordinal);

    public IReadOnlyCollection<string> OperationIds => _results.Keys;

    public IEnumerable<CibChange.RecordResult> Changes => _results.Values.Select(result => result.Change);

    public bool Contains(string operationId) => _results.ContainsKey(operationId);

    public void Remove(string operationId) => _results.Remove(operationId);

    public void Clear() => _results.Clear();

    /// <summary>True if the result can share an entry with others.</summary>
    public bool CanBatch(CibChange.RecordResult change) =>
        ResultRules.IsNotRunningProbe(change) && view() is { } current && mayBatch(current.Cib);

    /// <summary>Proposes a result. One that can share an entry waits for <see cref="ProposeHeld"/>, or for a later
    /// result of its resource.</summary>
    public void Submit(OperationIntent intent, CibChange.RecordResult change)
    {
        foreach (var (operationId, _) in _results.Where(older => Supersedes(change, older.Value.Change)).ToList())
        {
            _results.Remove(operationId);
        }

        _results[intent.Id] = new PendingResult(intent.Id, change, nextSerial(), RequestId: "");
        if (!CanBatch(change))
        {
            Send(_results.Values.Where(one => one.RequestId.Length == 0 && one.Change.ResourceId == change.ResourceId));
        }
    }

    // The CIB accepts a non-recurring operation only if no other one of the resource is pending. The older result was
    // therefore committed already, or its history was cleaned up. A notification does not affect the state.
    private static bool Supersedes(CibChange.RecordResult newer, CibChange.RecordResult older) =>
        newer.Entry is { Interval.Ticks: 0, Operation: not OperationName.Notify }
        && older.Entry.Interval == TimeSpan.Zero && older.ResourceId == newer.ResourceId;

    public void ProposeHeld() => Send(_results.Values.Where(result => result.RequestId.Length == 0));

    public void ProposeAgain() => Send(_results.Values);

    /// <summary>Forgets a result once it is committed or definitely rejected, and otherwise proposes it
    /// again.</summary>
    public void OnAnswer(ChangeAnswer answer)
    {
        // All runs of a recurring monitor share an operation ID, so the pending result may be that of a later run.
        var answered = OperationResults.Of(answer.Request.Change)
            .Select(result => _results.GetValueOrDefault(result.Entry.TransitionKey)).OfType<PendingResult>()
            .Where(result => result.Change.Entry.IsProbe || result.Change == answer.Request.Change).ToList();
        if (answer.Outcome is ChangeOutcome.Ok
            || (answer.Outcome is ChangeOutcome.Fail { IsLate: false } && view() is { IsActive: true }))
        {
            answered.ForEach(result => _results.Remove(result.OperationId));
            return;
        }

        Send(answered.Where(result => result.RequestId == answer.Request.RequestId));
    }

    private void Send(IEnumerable<PendingResult> results)
    {
        if (view() is not { Epoch: EpochState.Active active } current)
        {
            return;
        }

        var unsent = results.OrderBy(result => result.Serial).ToList();
        while (unsent.Count > 0)
        {
            var batch = unsent.Select(result => result.Change).TakeWhile(CanBatch).ToList();
            var sent = unsent.GetRange(0, Math.Max(1, batch.Count));
            unsent.RemoveRange(0, sent.Count);

            var requestId = $"{incarnation()}-r-{sent[0].OperationId}-{nextSerial()}";
            CibChange change = batch.Count > 0 ? ResultRules.BatchOf(batch) : sent[0].Change;
            sent.ForEach(result => _results[result.OperationId] = result with { RequestId = requestId });
            replica.Tell(new ReplicaMessage.Propose(requestId, current.Self, change, current.Scaled(deadline))
            {
                OnlyInEpoch = active.Number,
            });
        }
    }

    /// <summary>An operation result that is not committed yet.</summary>
    /// <param name="OperationId">The ID of the operation's intent.</param>
    /// <param name="Change">The result.</param>
    /// <param name="Serial">A number that orders the results by the time at which their operations ended.</param>
    /// <param name="RequestId">The ID of the latest proposal; empty if there has been none.</param>
    private sealed record PendingResult(
        string OperationId, CibChange.RecordResult Change, long Serial, string RequestId);
}
