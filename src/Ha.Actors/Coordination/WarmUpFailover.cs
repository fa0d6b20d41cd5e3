using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Simulates the failover after the loss of another node, without side effects. The daemon runs it to warm up
/// the failover code before a real failure.</summary>
public static class WarmUpFailover
{
    // The maximum number of plans: enough for fencing, probes, starts and monitors. Further plans would run the same
    // code again.
    private const int MaxPlans = 5;

    // In resources times nodes. A larger cluster would spend seconds on this, and its own probes warm up the code.
    private const int MaxSize = 2000;

    /// <summary>Simulates a failover from the given state.</summary>
    /// <param name="view">The current state. This node acts as the coordinator.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <returns>The number of operations that would have run.</returns>
    public static int Simulate(ReplicaView view, long now)
    {
        if (view.Epoch is not EpochState.Active epoch
            || view.Cib.Configuration.Resources.Count * epoch.Members.Count > MaxSize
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
        _ = FencingMachine.Plan(cib.Configuration, lost, "reboot");
        var (memory, count) = (RunningTransition.None, 0);
        for (var number = 1; number <= MaxPlans; number++)
        {
            var plan = PolicyEngine.Plan(cib, now, withReasons: false);
            var changes = TransitionMachine.Next(
                _ => plan, cib, $"T{number}", view.CommitIndex + number, view.Self, now, ref memory);
            if (changes.IsEmpty)
            {
                break;
            }

            foreach (var change in changes.Concat(changes.SelectMany(change => ResultsOf(change, now))))
            {
                cib = Apply(cib, change);
                memory = memory.Observe(change, cib.Status.Sequence, isRefused: false);
            }

            count += changes.OfType<CibChange.RecordIntent>().Sum(intent => intent.Operations.Count);
        }

        return count;
    }

    // Applies a change after encoding and decoding it, as replication would, so that the codec is warmed up too.
    private static Cib Apply(Cib cib, CibChange change) =>
        CibCodec.TryDecode(CibCodec.Encode(change), out CibChange? read, out _)
            ? CibChanges.Apply(cib, read!).Cib : cib;

    // Returns a successful result for each fencing request and operation in the change.
    private static IEnumerable<CibChange> ResultsOf(CibChange change, long now) => change switch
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

    // Probes report "not running", and all other operations succeed.
    private static int AnswerTo(HistoryEntry entry) =>
        entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 } ? OcfExit.NotRunning : 0;
}
