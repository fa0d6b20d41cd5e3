using Ha.Actors.Replication;
using Ha.Api.Procedures.ClusterTests;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures;

/// <summary>The rules that all procedures share. Pure functions.</summary>
/// <remarks>
/// <para>One member of each epoch drives all procedures: the coordinator, unless its release has none. Its changes are
/// restricted to that epoch, so a former driver cannot act late.</para>
/// <para>A record changes only by compare-and-set. A cancellation only marks it, and the driver undoes the work after
/// its current step. Otherwise that step could take effect after it was undone.</para>
/// </remarks>
internal static class ProcedureRules
{
    // A result stays for its client, and a failure until an administrator has had time to see it.
    private const int KeptSeconds = 3600;
    private const int FailureKeptSeconds = 24 * 3600;

    public static IReadOnlyList<ProcedureKind> Kinds { get; } =
    [
        ClusterStop.Stop, ClusterStop.Dissolve, ClusterLeave.Kind, NodePatch.Kind, DatabaseRestart.Kind,
        DatabaseReclone.Kind, RollingRestart.Kind, ScheduledProcedure.Switchover, ScheduledProcedure.Restart,
        ClusterTest.Kind, ClusterHandBack.Kind,
    ];

    /// <summary>Returns the rules for a name, or null for those of a later release.</summary>
    public static ProcedureKind? KindOf(string name) => Kinds.FirstOrDefault(kind => kind.Name == name);

    /// <summary>Returns the stored procedures, and those that <see cref="ProcedureKind.Unrecorded"/> finds.</summary>
    public static List<Procedure> Of(Cib cib)
    {
        var stored = Procedure.AllOf(cib.Configuration);
        var unrecorded = Kinds.Select(kind => kind.Unrecorded(cib)).OfType<Procedure>();
        return [.. stored.Where(one => one.IsActive).Concat(unrecorded).Concat(stored).DistinctBy(one => one.Key)];
    }

    public static bool IsDriver(ReplicaView view) => view.Epoch is EpochState.Active active
        && active.Members.Prepend(active.Coordinator).FirstOrDefault(node => CanDrive(view.Cib, node)) == view.Self;

    /// <summary>Returns true if a node's daemon has joined, and has published its level.</summary>
    public static bool CanDrive(Cib cib, string node) =>
        cib.Status.Find(node) is { IsProcessUp: true } state
        && FeatureLevels.PublishedBy(state) >= FeatureLevels.Oldest;

    /// <summary>Returns how many seconds remain until <see cref="Due"/> can return a step, or null for never.</summary>
    public static long? SecondsUntilWork(ReplicaView view, long now)
    {
        var all = Procedure.AllOf(view.Cib.Configuration);
        if (Procedure.Working(view.Cib.Configuration).Any()
            || PatchLock.Of(view.Cib) is { Phase: not PatchPhase.Failed }
            || (view.Cib.Status.Nodes.Any(WitnessRequest.IsPending) && IsDriver(view)))
        {
            return 0;
        }

        return all.IsEmpty || !IsDriver(view) ? null
            : Math.Clamp(all.Min(one => one.StartsAt ?? ExpiresAt(one)) - now, 0, FailureKeptSeconds);
    }

    /// <summary>Returns the steps that this node should take, each with its procedure.</summary>
    public static IEnumerable<(Procedure? Of, ProcedureStep Step)> Due(HealthInput input, OwnHost host)
    {
        if (input.View.IsRestricted)
        {
            return WitnessPatch.NextReport(input, host) is { } report ? [(null, report)] : [];
        }

        // The requests come last, so that a stream of them holds up nothing else.
        var requests = input.Cib.Status.Nodes.Where(node => WitnessRequest.IsPending(node) && IsDriver(input.View))
            .Select(node => ((Procedure?)new Procedure("request", "", node.Name, ""), WitnessPatch.Answer(input, node)));
        return DueOnFullMember(input, host).Concat(requests);
    }

    private static IEnumerable<(Procedure? Of, ProcedureStep Step)> DueOnFullMember(HealthInput input, OwnHost host)
    {
        if (PatchRules.Next(input, host.Boot) is { } ofLock)
        {
            yield return (null, ofLock);
        }

        foreach (var procedure in Procedure.AllOf(input.Cib.Configuration))
        {
            if (KindOf(procedure.Kind) is not { } kind)
            {
                continue;
            }

            if (IsDriver(input.View) && Drive(input, kind, procedure) is { } step)
            {
                yield return (procedure, step);
            }
            else if (OwnStep(input, kind, procedure, host) is { } own)
            {
                yield return (procedure, own);
            }
        }
    }

    /// <summary>Returns the log entries of a step.</summary>
    public static IEnumerable<CibChange> Entries(HealthInput input, ProcedureStep step) => step.Next is { } next
        ? step.Changes.Append((next with { ChangedAt = input.Now }).Store(input.Cib.Configuration)) : step.Changes;

    public static ProcedureReply ReplyOf(Cib cib, Procedure one) => new(
        one.Key, one.Id, one.State, one.Phase, TextOf(one), one.StartedBy,
        one.ChangedAt == 0 ? null : ReplyTime.Of(ClockCorrection.DateOf(cib, one.ChangedAt)),
        one.State switch
        {
            ProcedureStates.Done => ExitCode.Ok,
            ProcedureStates.Failed => one.Code,
            ProcedureStates.Canceled => ExitCode.NotAchieved,
            _ => null,
        });

    public static string TextOf(Procedure one) => (one.State, KindOf(one.Kind)) switch
    {
        (ProcedureStates.Failed, _) => one.Error,
        (ProcedureStates.Canceling, _) => $"{one.Error} Canceling.".TrimStart(),
        (_, null) => $"A newer version of ha reports the step '{one.Phase}'.",
        (ProcedureStates.Canceled, var kind) => $"Canceled. {kind.DescribeCancel(one)}",
        (_, var kind) => kind.Describe(one),
    };

    private static ProcedureStep? OwnStep(HealthInput input, ProcedureKind kind, Procedure one, OwnHost host) =>
        one.State switch
        {
            ProcedureStates.Running => kind.NextHere(input, one, host),
            ProcedureStates.Canceling => kind.NextUndoHere(input, one),
            _ => null,
        };

    private static ProcedureStep? Drive(HealthInput input, ProcedureKind kind, Procedure one) => one.State switch
    {
        ProcedureStates.Running => kind.Next(input, one),
        ProcedureStates.Canceling => kind.NextUndo(input, one),
        _ when input.Now >= ExpiresAt(one) => new ProcedureStep(null, one.Remove(input.Cib.Configuration)),
        _ => null,
    };

    private static long ExpiresAt(Procedure one) =>
        one.ChangedAt + (one.State == ProcedureStates.Failed ? FailureKeptSeconds : KeptSeconds);
}
