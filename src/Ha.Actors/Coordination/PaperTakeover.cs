using Ha.Actors.Replication;
using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>The loss of another node, played on paper to its end: a pure function, of which nothing is carried out.
/// </summary>
public static class PaperTakeover
{
    // Fencing, looks, starts, monitors: what takes more plans than that repeats itself.
    private const int MaxPlans = 5;

    private const int NotRunning = 7;

    /// <summary>Plays it from a state.</summary>
    /// <param name="view">The state; this node takes over.</param>
    /// <param name="now">Seconds since 1970.</param>
    /// <returns>How many operations would have run.</returns>
    public static int Play(ReplicaView view, long now)
    {
        if (view.Epoch is not EpochState.Active epoch
            || epoch.Members.FirstOrDefault(member => member != view.Self) is not { } lost)
        {
            return 0;
        }

        var members = epoch.Members.Where(member => member != lost).ToValueList();
        var cib = Apply(
            view.Cib,
            new CibChange.StartEpoch(
                epoch.Number + 1,
                members.Select(member => new EpochMember(member, view.Cib.Status.Find(member)?.Incarnation ?? "")).ToValueList(),
                members, view.Self, [], now));
        var (memory, count) = (NoticeMemory.Empty, 0);
        for (var number = 1; number <= MaxPlans; number++)
        {
            var plan = PolicyEngine.Plan(cib, now, withReasons: false);
            var changes = TransitionMachine.Next(
                plan, cib, $"T{number}", view.CommitIndex + number, view.Self, now, ref memory);
            if (changes.IsEmpty)
            {
                break;
            }

            cib = changes.Concat(changes.SelectMany(change => EndsOf(change, now))).Aggregate(cib, Apply);
            count += changes.OfType<CibChange.RecordIntent>().Sum(intent => intent.Operations.Count);
        }

        return count;
    }

    // As it gets into the log of another node.
    private static Cib Apply(Cib cib, CibChange change) =>
        CibCodec.TryDecode(CibCodec.Encode(change), out CibChange? read, out _)
            ? CibChanges.Apply(cib, read!).Cib : cib;

    // All goes well.
    private static IEnumerable<CibChange> EndsOf(CibChange change, long now) => change switch
    {
        CibChange.RequestFencing { Record: var record } =>
            [new CibChange.RecordFencing(record.Id, FencingState.Succeeded, "paper", "", now)],
        CibChange.RecordIntent { Operations: var operations } => operations.Select(
            operation => new CibChange.RecordResult(
                operation.Node, operation.ResourceId, operation.Agent,
                operation.Entry with { Status = OperationStatus.Done, ExitCode = AnswerTo(operation.Entry) },
                null, now)),
        _ => [],
    };

    // Nothing is found running at a first look.
    private static int AnswerTo(HistoryEntry entry) =>
        entry is { Operation: "monitor", Interval.Ticks: 0 } ? NotRunning : 0;
}
