using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Readiness;

namespace Ha.Actors.Readiness;

/// <summary>What this node remembers about one primitive. All times are monotonic.</summary>
internal sealed record ReadinessState
{
    /// <summary>What the node publishes; null before the first observation.</summary>
    public ResourceReadiness? Entry { get; init; }

    public TimeSpan DueAt { get; init; }

    public Damping Damping { get; init; }

    /// <summary>Since when only the other nodes' check of this address has failed.</summary>
    public TimeSpan? UnreachableSince { get; init; }

    /// <summary>The conclusion from that. It lasts until the address is reached here, or until a cleanup.</summary>
    public ResourceReadiness? Unreachable { get; init; }

    /// <summary>True once this node has asked for the address to return to the node that it first left.</summary>
    public bool HasRequestedReturn { get; init; }

    /// <summary>When the copy that was started outside the cluster is stopped; null if there is none.</summary>
    public TimeSpan? StopCopyAt { get; init; }

    public TimeSpan? CopyStoppedAt { get; init; }

    /// <summary>True if the node has had a problem, or its files have changed, since it was last ready.</summary>
    public bool MayBeRepaired { get; init; }

    /// <summary>The <see cref="Observation.Installation"/> for which a failed probe was last repeated.</summary>
    public string ProbedInstallation { get; init; } = "";
}

/// <summary>One observation of a primitive.</summary>
/// <param name="Cib">The committed state.</param>
/// <param name="Self">This node.</param>
/// <param name="Primitive">The primitive.</param>
/// <param name="Found">What the host shows.</param>
/// <param name="Unreachable">The failure of the other nodes' check, if this node's own has just passed.</param>
internal sealed record ReadinessInput(Cib Cib, string Self, Primitive Primitive, Observation Found, string? Unreachable)
{
    /// <summary>See <see cref="CopyProbeRules.HasDoubtfulCopy"/>.</summary>
    public bool HasDoubtfulCopy { get; init; }

    public NodeState? Node => Cib.Status.Find(Self);

    public bool IsStopped => ActivityChecks.On(Node, Primitive.Id) == Activity.Stopped;
}

/// <summary>What the node does after an observation, besides publishing it.</summary>
internal closed record ReadinessEffect
{
    public sealed record StopCopy : ReadinessEffect;

    public sealed record CleanUp : ReadinessEffect;

    /// <summary>Takes back a move that has not helped.</summary>
    public sealed record Return(string Node) : ReadinessEffect;
}

/// <summary>Turns observations into the readiness that this node publishes. Pure functions.</summary>
internal static class ReadinessMachine
{
    private static readonly TimeSpan s_stopPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_copyReportTime = TimeSpan.FromMinutes(1);

    public static (ReadinessState Next, ReadinessEffect? Effect) Step(
        ReadinessState state, ReadinessInput input, TimeSpan now)
    {
        var found = input.Found.Readiness;
        var next = WithCopy(ReachRules.After(state, input, now), input, now);
        next = next with
        {
            Damping = state.Damping.After(found.IsNotReady, now),
            MayBeRepaired = state.MayBeRepaired || found.IsNotReady || HaveChanged(state.Entry?.Digests, found.Digests),
        };
        var isChanging = next.Damping.IsChanging(input.Found, now);
        var ofNetwork = next.Unreachable ?? ReachRules.OfFailingChecker(input) ?? ReachRules.OfOwnNetwork(input);
        var entry = (found.IsNotReady ? null : ofNetwork) ?? found with { IsChanging = isChanging };
        var hasStoppedCopy = now - next.CopyStoppedAt < s_copyReportTime;
        var isWatched = isChanging || next.StopCopyAt is not null || IsFailingElsewhere(input) || entry.MustLeave;
        next = next with
        {
            DueAt = now + (isWatched ? Observation.ShortInterval : input.Found.Interval),
            Entry = entry with
            {
                // A reason that keeps changing would fill the log.
                Reason = entry.MustLeave && state.Entry is { MustLeave: true } last ? last.Reason : entry.Reason,
                Digests = found.Digests,
                LocalState = found.LocalState,
                IsStillUnreachable = next.Unreachable is { IsStillUnreachable: true },
                SecondCopy = input.HasDoubtfulCopy ? ReadinessStates.CopyRunning : !hasStoppedCopy ? ""
                    : next.StopCopyAt is null ? ReadinessStates.CopyStopped : ReadinessStates.CopyRunning,
            },
        };
        if (now >= next.StopCopyAt)
        {
            return (next with { StopCopyAt = now + s_stopPause, CopyStoppedAt = now }, new ReadinessEffect.StopCopy());
        }

        if (ReachRules.ReturnTarget(next, input, now) is { } first)
        {
            return (next with { HasRequestedReturn = true }, new ReadinessEffect.Return(first));
        }

        return entry is { IsNotReady: false, IsChanging: false } && next.StopCopyAt is null
            ? AfterRepair(next, input) : (next, null);
    }

    private static bool IsFailingElsewhere(ReadinessInput input) => !input.IsStopped
        && ReachRules.ResultsFor(input.Cib, input.Primitive.Id).Any(one => one.State == RemoteChecks.Unreachable);

    private static bool HaveChanged(string? before, string after) =>
        before is { Length: > 0 } && after.Length > 0 && before != after;

    // A copy that was started in maintenance mode is left to the probes that follow it.
    private static ReadinessState WithCopy(ReadinessState state, ReadinessInput input, TimeSpan now)
    {
        if (!input.Found.IsRunning || !SecondCopyRules.WouldBeSecond(input.Cib, input.Self, input.Primitive))
        {
            return state with { StopCopyAt = null };
        }

        return state with
        {
            StopCopyAt = SecondCopyRules.IsPaused(input.Cib, input.Self, input.Primitive.Id)
                ? now + s_stopPause : state.StopCopyAt ?? now + (Observation.ShortInterval / 2),
        };
    }

    // A cleanup lets a repaired node count again. It waits for a quiet moment, because it causes a probe.
    private static (ReadinessState, ReadinessEffect?) AfterRepair(ReadinessState state, ReadinessInput input)
    {
        var (id, history) = (input.Primitive.Id, input.Node?.HistoryOf(input.Primitive.Id));
        var needsProbe = state.ProbedInstallation != input.Found.Installation
            && history?.Entries.Any(entry => entry.ExitCode == OcfExit.NotInstalled) == true;
        var isBanned = needsProbe || (state.MayBeRepaired && history?.Entries.Any(
            entry => entry.Status is not (OperationStatus.Done or OperationStatus.Pending)) == true);
        if (!isBanned || !input.IsStopped)
        {
            return (state with { MayBeRepaired = false }, null);
        }

        var isBusy = input.Cib.Status.Nodes.SelectMany(node => node.HistoryOf(id)?.Entries ?? [])
            .Any(entry => entry.Status == OperationStatus.Pending);
        return isBusy || SecondCopyRules.IsPaused(input.Cib, input.Self, id)
            ? (state, null)
            : (state with { MayBeRepaired = false, ProbedInstallation = input.Found.Installation },
                new ReadinessEffect.CleanUp());
    }
}
