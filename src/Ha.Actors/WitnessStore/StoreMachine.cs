using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.WitnessStore;

/// <summary>What a check of the store does with the record.</summary>
internal enum RecordTask
{
    Read,
    Create,
    Widen,
    Override,
}

/// <summary>What a check tests besides the record.</summary>
internal enum StoreTest
{
    None,
    Write,
    Conditions,
}

/// <summary>The situation in which the store is checked. Each change of it needs a new check.</summary>
internal sealed record StoreTarget(string Url, StoreInUse? InUse, EpochState.Active Epoch, RecordTask Task);

/// <summary>The result of a check.</summary>
/// <param name="Problem">Why this node could not claim the record, as a clause; empty if it could.</param>
internal sealed record StoreResult(StoreTarget Target, StoreTest Test, string Problem = "")
{
    /// <summary>True if only a new record helps.</summary>
    public bool IsRecordLost { get; init; }

    public StoreInUse? Created { get; init; }
}

/// <summary>What a node remembers about its checks. All times are monotonic.</summary>
internal sealed record StoreState
{
    public StoreResult? Last { get; init; }

    public TimeSpan CheckedAt { get; init; }

    public TimeSpan? FailingSince { get; init; }

    /// <summary>When each test last passed at the URL of <see cref="Last"/>.</summary>
    public (TimeSpan? Write, TimeSpan? Conditions) PassedAt { get; init; }
}

/// <summary>Decides when a node checks the witness store, when the cluster begins and ends its use, and how long a node
/// waits before a claim. Pure functions.</summary>
/// <remarks>A store that a node cannot use would keep it from continuing alone. Two nodes that still have each other
/// therefore end its use, and behave like a pair without one until both have tested it again.</remarks>
internal static class StoreMachine
{
    // Providers charge for each request, and ten times as much for a write.
    private static readonly TimeSpan s_readInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_writeInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_conditionsInterval = TimeSpan.FromDays(1);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_unsuitablePause = TimeSpan.FromHours(1);

    // Stores fail single requests as a matter of course.
    private static readonly TimeSpan s_reportAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_giveUpAfter = TimeSpan.FromSeconds(20);

    // The nodes notice a partition at slightly different times.
    private static readonly TimeSpan s_turn = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_urgentPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_urgentFor = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_claimPause = TimeSpan.FromSeconds(5);

    /// <summary>Returns what to check, or null if there is nothing.</summary>
    public static StoreTarget? TargetOf(ReplicaView view)
    {
        if (view.Epoch is not EpochState.Active epoch || StoreWitness.UrlOf(view.Cib.Configuration) is not { } url)
        {
            return null;
        }

        if (StoreInUse.Of(view.Cib.Configuration) is { } store)
        {
            var task = epoch.Members.Count > 1 ? RecordTask.Widen
                : view.PeerSilentSince is null ? RecordTask.Override : RecordTask.Read;
            return new(store.Url, store, epoch, task);
        }

        var haveBothPassed = epoch.Members.Count == 2
            && epoch.Members.All(node => StoreReport.HasPassed(view.Cib.Status.Find(node), epoch.Number));
        return new(url, null, epoch, view.IsCoordinator && haveBothPassed ? RecordTask.Create : RecordTask.Read);
    }

    /// <summary>Returns when the next check is due.</summary>
    public static TimeSpan DueAt(StoreState state, StoreTarget target)
    {
        if (state.Last is not { } last || last.Target.Url != target.Url)
        {
            return TimeSpan.Zero;
        }

        if (last.Problem.StartsWith(StoreProbe.Unsuitable, StringComparison.Ordinal))
        {
            return state.CheckedAt + s_unsuitablePause;
        }

        var isUrgent = state.CheckedAt - state.FailingSince < s_giveUpAfter * 2;
        return last.Target != target ? TimeSpan.Zero : state.CheckedAt + (isUrgent ? s_retryPause : s_readInterval);
    }

    /// <summary>Returns what the next check tests.</summary>
    public static StoreTest TestOf(StoreState state, StoreTarget target, TimeSpan now)
    {
        var (write, conditions) = state.Last?.Target.Url == target.Url ? state.PassedAt : default;
        return conditions is null || now - conditions >= s_conditionsInterval ? StoreTest.Conditions
            : write is null || now - write >= s_writeInterval ? StoreTest.Write : StoreTest.None;
    }

    public static StoreState After(StoreState state, StoreResult result, TimeSpan now)
    {
        var known = state.Last?.Target.Url == result.Target.Url ? state : new StoreState();
        var (write, conditions) = known.PassedAt;
        var hasFailed = result.Problem.Length > 0;
        return new StoreState
        {
            Last = result,
            CheckedAt = now,
            FailingSince = hasFailed ? known.FailingSince ?? now : null,
            PassedAt = hasFailed ? (null, conditions) : result.Test switch
            {
                StoreTest.Conditions => (now, now),
                StoreTest.Write => (now, conditions),
                _ => (write, conditions),
            },
        };
    }

    /// <summary>Returns the change that this node must propose, or null.</summary>
    public static CibChange? ChangeOf(StoreState state, ReplicaView view)
    {
        var configuration = view.Cib.Configuration;
        if (TargetOf(view) is not { } target)
        {
            return view.IsActive && StoreInUse.Of(configuration) is not null ? StoreInUse.Remove(configuration)
                : ReportRules.Pending(view, AttributeKeys.WitnessStore.Name, null);
        }

        if (target.Task == RecordTask.Widen && MustEndUse(state, target, configuration))
        {
            return StoreInUse.Remove(configuration);
        }

        if (state.Last is not { } last || last.Target.Url != target.Url)
        {
            return null;
        }

        if (last.Problem.Length > 0)
        {
            return HasFailedFor(state, s_reportAfter)
                ? ReportRules.Pending(view, AttributeKeys.WitnessStore.Name, last.Problem) : null;
        }

        return last.Target != target ? null : last.Created?.Store()
            ?? ReportRules.Pending(view, AttributeKeys.WitnessStore.Name, StoreReport.Pass(target.Epoch.Number));
    }

    /// <summary>How long a node whose pings are lost looks for served clients, without missing its turn.</summary>
    public static TimeSpan WatchTime => s_turn / 3;

    /// <summary>Returns true if the peer may be claiming the record at the same moment.</summary>
    public static bool MayRace(ReplicaView view, DueClaim claim) =>
        !view.Hosts.Contains(claim.Peer) && view.Cib.Status.Find(claim.Peer) is { Expected: "member" };

    /// <summary>Returns when a node claims the record. The one that serves goes first, unless its network has a
    /// fault. The watchdog leaves no time for a third rank.</summary>
    public static TimeSpan ClaimAt(ReplicaView view, DueClaim claim, TimeSpan lostAt, NetworkFault fault)
    {
        var turns = (Standings.Yields(view.Cib, view.Self, claim.Peer) ? 1 : 0) + (fault == NetworkFault.None ? 0 : 2);
        var at = MayRace(view, claim) ? lostAt + (s_turn * turns) : lostAt;
        return at > claim.NotBefore ? at : claim.NotBefore;
    }

    /// <summary>Returns the pause after a failed claim. The watchdog leaves little time at first.</summary>
    public static TimeSpan PauseAfterClaim(bool isRefused, TimeSpan waited) =>
        !isRefused && waited < s_urgentFor ? s_urgentPause : s_claimPause;

    private static bool MustEndUse(StoreState state, StoreTarget target, Configuration configuration) =>
        target.Url != StoreWitness.UrlOf(configuration) || (state.Last?.Target == target && state.Last.IsRecordLost)
        || (state.Last?.Target.Url == target.Url && HasFailedFor(state, s_giveUpAfter));

    private static bool HasFailedFor(StoreState state, TimeSpan time) => state.CheckedAt - state.FailingSince >= time
        || state.Last!.Problem.StartsWith(StoreProbe.Unsuitable, StringComparison.Ordinal);
}
