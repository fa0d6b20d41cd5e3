using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Decides the phases of a handover between Pacemaker and HaCluster, in either direction.</summary>
/// <remarks>
/// <para>A manager starts only after the other has stopped on all nodes, and it starts frozen. Otherwise both could
/// start the same resource.</para>
/// <para>A manager that has left the freeze owns the current state, whatever the records say. Otherwise a repeated
/// command could restore an old snapshot, in which a former primary is still the primary.</para>
/// </remarks>
internal static class HandoverRules
{
    public const string MaintenanceOption = MaintenanceRules.Option;

    /// <summary>The spelling of true by which a handover recognizes its own maintenance mode.</summary>
    public const string Frozen = "y";

    public static Manager Other(Manager manager) =>
        manager == Manager.Pacemaker ? Manager.HaCluster : Manager.Pacemaker;

    public static ManagerState StateOf(string? maintenance) => maintenance == Frozen ? ManagerState.Frozen
        : BooleanText.IsTrue(maintenance) ? ManagerState.Paused : ManagerState.Managing;

    /// <summary>Returns the record with which a command begins or continues, or else why it must not.</summary>
    public static (HandoverRecord? Record, string Refusal) Begin(Manager wanted, IReadOnlyList<HandoverMessage> nodes)
    {
        var (source, states) = (Other(wanted), nodes.Select(node => node.State!).ToList());
        bool IsInCharge(Manager manager) => states.Exists(state => state.Of(manager) >= ManagerState.Paused);
        if (states.Exists(state => state.Wanted != wanted))
        {
            return (null, "Some nodes run this command with --undo, and others without. Run the same command on all nodes.");
        }

        if (IsInCharge(wanted) && IsInCharge(source))
        {
            return (null, "Both Pacemaker and HaCluster manage this cluster. Put the wrong one in maintenance mode, and stop it on all nodes.");
        }

        var last = states.Select(state => state.Record).MaxBy(record => record?.Serial);
        var fresh = new HandoverRecord(
            (last?.Serial ?? 0) + 1, wanted, HandoverPhase.Check,
            WasPaused: !states.Exists(state => state.Of(source) == ManagerState.Managing),
            [.. nodes.Where(node => node.State!.IsSourceEnabled).Select(node => node.Node)]);
        if (IsInCharge(source))
        {
            return (fresh, "");
        }

        if (last is null or { Phase: HandoverPhase.Done })
        {
            return IsInCharge(wanted) ? (fresh with { Phase = HandoverPhase.Done }, "")
                : last?.Target == wanted ? (null, $"The cluster was already handed over to {wanted}, which is not running or has no quorum. Start it on all nodes.")
                : (fresh, "");
        }

        var next = last with { Serial = fresh.Serial, Target = wanted };
        if (!IsInCharge(wanted) && last.Target != wanted && last is { Snapshot: null, Phase: > HandoverPhase.Freeze })
        {
            // The interrupted command was giving the cluster back before it had taken a snapshot.
            return (next with { Phase = HandoverPhase.Check }, "");
        }

        return IsInCharge(wanted) ? (next with { Phase = HandoverPhase.Stop, Snapshot = null }, "")
            : last.Target != wanted ? (next with { Phase = HandoverPhase.Stop }, "")
            : (next with { Phase = PhaseToRepeat(last, states) }, "");
    }

    /// <summary>Returns the record after a phase has succeeded on all nodes.</summary>
    public static HandoverRecord Next(HandoverRecord record, IEnumerable<HandoverMessage> results) => record with
    {
        Serial = record.Serial + 1,
        Phase = record.Phase + 1,
        Snapshot = results.Select(one => one.Snapshot).FirstOrDefault(one => one is not null) ?? record.Snapshot,
    };

    /// <summary>Returns the record that gives the cluster back after a failure, or null to end the command. A
    /// difference in the comparison is for the administrator to judge.</summary>
    public static HandoverRecord? AfterFailure(HandoverRecord record) =>
        record.Phase == HandoverPhase.Freeze || (record.Phase < HandoverPhase.Compare && IsForward(record))
            ? record with { Serial = record.Serial + 1, Target = Other(record.Target), Phase = HandoverPhase.Stop }
            : null;

    /// <summary>False if the cluster returns to the manager that it came from, which still has its own state.</summary>
    public static bool IsForward(HandoverRecord record) => record.Snapshot?.Of == Other(record.Target);

    private static HandoverPhase PhaseToRepeat(HandoverRecord last, List<HostState> states) =>
        last.Phase == HandoverPhase.Freeze ? HandoverPhase.Freeze
        : last.Phase < HandoverPhase.Start
            || states.Exists(state => state.Of(Other(last.Target)) != ManagerState.Stopped)
            ? HandoverPhase.Stop
        : HandoverPhase.Start;
}
