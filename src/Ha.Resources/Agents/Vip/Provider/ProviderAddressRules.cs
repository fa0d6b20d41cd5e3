using System.Net;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Agents.Vip.Provider;

/// <summary>The outcome of one call of a provider's command.</summary>
internal enum ProviderVerdict
{
    /// <summary>The call has failed, and may succeed if it is repeated.</summary>
    Failed,

    /// <summary>The call has failed, and will until an administrator acts, as after a token has expired.</summary>
    Refused,

    /// <summary>An assignment has succeeded. Only a status confirms it.</summary>
    Accepted,

    /// <summary>The provider routes the address to this node.</summary>
    Here,

    /// <summary>The provider routes the address to another server, or to none.</summary>
    Elsewhere,
}

/// <summary>The result of one call of a provider's command.</summary>
/// <param name="Text">The reason for a failure, or where else the address is. It does not contain the token.</param>
internal sealed record ProviderAnswer(ProviderVerdict Verdict, string Text)
{
    public bool IsFailure => Verdict is ProviderVerdict.Failed or ProviderVerdict.Refused;
}

/// <summary>What one node knows about one address of a provider. All times are monotonic.</summary>
internal sealed record ProviderState
{
    /// <summary>True while the resource runs on this node.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The status that the node reports; null before the first.</summary>
    public ProviderAnswer? Known { get; init; }

    /// <summary>True if the last query that succeeded has found the address on this node.</summary>
    public bool WasHere { get; init; }

    /// <summary>When the resource last stopped running on this node; null if it has not.</summary>
    public TimeSpan? ReleasedAt { get; init; }

    /// <summary>True if the last query has failed.</summary>
    public bool HasFailed { get; init; }

    /// <summary>When the last query ended.</summary>
    public TimeSpan QueriedAt { get; init; }

    public TimeSpan QueryAt { get; init; }

    /// <summary>The earliest time of the next repair.</summary>
    public TimeSpan RepairAt { get; init; }

    /// <summary>The number of recent repairs that have succeeded.</summary>
    public int Repairs { get; init; }

    public TimeSpan RepairedAt { get; init; }

    /// <summary>The number of consecutive repairs that have failed.</summary>
    public int FailedRepairs { get; init; }

    /// <summary>Why the last repair has failed; empty if it has not.</summary>
    public string RepairError { get; init; } = "";
}

/// <summary>The decisions about virtual IPs that a provider's API moves.</summary>
public static class ProviderAddressRules
{
    /// <summary>The time limit of a query.</summary>
    internal static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The time limit of an assignment. The example in DigitalOcean's API reference takes 11 s.</summary>
    internal static readonly TimeSpan AssignTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The shortest pause between two queries outside a start.</summary>
    internal static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(5);

    private const string MessagePrefix = "the provider ";
    private const int StandbyIntervals = 4;

    // After a longer stop, another node may have had the address, and the provider may still route it there.
    private static readonly TimeSpan s_restartTime = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan s_firstRetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_shortestAttempt = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_longestRepairPause = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_repairMemory = TimeSpan.FromMinutes(30);

    /// <summary>True if a provider moves the resource's address.</summary>
    public static bool AppliesTo(Configuration configuration, string resource) =>
        VipParameters.PrimitivesOf(configuration).Any(one => one.Id == resource && VirtualAddresses.HasProvider(one));

    /// <summary>True if the node runs the resource, but the provider routes its address elsewhere.</summary>
    /// <remarks>A degraded monitor alone could also mean that the API is unreachable, which is no outage.</remarks>
    public static bool IsMisassigned(Cib cib, string resource, string node) =>
        cib.Status.Find(node) is { } state
        && state.HistoryOf(resource)?.Entries.Where(entry => entry.Status == OperationStatus.Done)
            .MaxBy(entry => entry.CallId) is { ExitCode: OcfExit.Degraded }
        && ResourceReadiness.Of(state, resource).IsNotReady && AppliesTo(cib.Configuration, resource);

    /// <summary>True if a degraded monitor's reason is about a provider, and not about BGP.</summary>
    public static bool IsAboutProvider(string reason) => reason.StartsWith(MessagePrefix, StringComparison.Ordinal);

    /// <summary>Returns the time limit of a start's assignment, which leaves time to confirm it.</summary>
    internal static TimeSpan AssignTimeoutOf(TimeSpan left) => Min(AssignTimeout, left * 0.75);

    /// <summary>Returns the pause before a start tries again, or null if it must fail now.</summary>
    /// <param name="attempts">The number of attempts that have failed.</param>
    /// <param name="left">The rest of the start's timeout.</param>
    internal static TimeSpan? RetryPause(ProviderAnswer assigned, ProviderAnswer status, int attempts, TimeSpan left) =>
        assigned.Verdict != ProviderVerdict.Refused && status.Verdict != ProviderVerdict.Refused
        && Doubled(s_firstRetryPause, attempts - 1, ShortPause) is var pause && left - pause >= s_shortestAttempt
            ? pause : null;

    /// <summary>Returns why an assignment and the query after it have not confirmed the address.</summary>
    internal static string WhyUnconfirmed(ProviderAnswer assigned, ProviderAnswer status) =>
        assigned.IsFailure ? assigned.Text
        : status.IsFailure ? status.Text
        : $"it accepted the assignment, but still routes the address to {PlaceOf(status)}; check the parameter servers";

    /// <summary>Returns the state after an attempt to start, which has succeeded if the address is held. The next query
    /// is soon, because an earlier request of the previous holder may still take effect.</summary>
    /// <remarks>A restart on the same node needs no answer. A failed one would end a service that works.</remarks>
    internal static ProviderState AfterStart(ProviderState state, ProviderAnswer status, TimeSpan now) => new()
    {
        IsHeld = IsHere(state, status) && (!status.IsFailure || now - state.ReleasedAt < s_restartTime),
        WasHere = IsHere(state, status),
        Known = status,
        HasFailed = status.IsFailure,
        QueriedAt = now,
        QueryAt = now + ShortPause,
    };

    /// <summary>Returns the state after a query. A single temporary failure is not reported.</summary>
    internal static ProviderState AfterQuery(
        ProviderState state, ProviderAnswer status, TimeSpan interval, TimeSpan now)
    {
        var next = state with { HasFailed = status.IsFailure, WasHere = IsHere(state, status), QueriedAt = now };
        if (status.Verdict == ProviderVerdict.Failed && !state.HasFailed)
        {
            return next with { QueryAt = now + ShortPause };
        }

        next = next with
        {
            Known = status, QueryAt = now + (state.IsHeld || status.IsFailure ? interval : interval * StandbyIntervals),
        };
        return status.Verdict == ProviderVerdict.Here ? next with { FailedRepairs = 0, RepairError = "" } : next;
    }

    /// <summary>Returns the state after an assignment by the holder, and the query that has followed it.</summary>
    /// <remarks>Each success doubles the pause before the next repair. Another cluster, or the other half of a pair
    /// without fencing, may claim the address too, and each move breaks the clients' connections.</remarks>
    internal static ProviderState AfterRepair(
        ProviderState state, ProviderAnswer assigned, ProviderAnswer status, TimeSpan interval, TimeSpan now)
    {
        var next = AfterQuery(state, status, interval, now);
        var recent = now - state.RepairedAt < s_repairMemory ? state.Repairs : 0;
        return status.Verdict == ProviderVerdict.Here
            ? next with
            {
                Repairs = recent + 1, RepairedAt = now,
                RepairAt = now + Doubled(interval, recent, s_longestRepairPause),
            }
            : next with
            {
                FailedRepairs = state.FailedRepairs + 1,
                RepairError = WhyUnconfirmed(assigned, status),
                RepairAt = now + Doubled(ShortPause, state.FailedRepairs, interval * 2),
            };
    }

    /// <summary>Returns the state after something that can outdate it, such as a cleanup, new parameters or the end of
    /// a network partition.</summary>
    internal static ProviderState Refreshed(ProviderState state) => state with
    {
        QueryAt = Min(state.QueryAt, state.QueriedAt + ShortPause),
        RepairAt = Min(state.RepairAt, state.QueriedAt + ShortPause),
        Repairs = 0,
    };

    /// <summary>True if the holder must assign the address to itself again.</summary>
    internal static bool NeedsRepair(ProviderState state, TimeSpan now) =>
        state is { IsHeld: true, Known.Verdict: ProviderVerdict.Elsewhere } && now >= state.RepairAt;

    /// <summary>Returns why the running address is degraded; null if it is not.</summary>
    internal static string? ProblemOf(ProviderState state, IPAddress address) => state.Known switch
    {
        { IsFailure: true } failed =>
            $"{MessagePrefix}cannot be asked where {address} is, so the address stays on this node and may be unable to fail over: {failed.Text}",
        { Verdict: ProviderVerdict.Elsewhere } status => $"{MessagePrefix}routes {address} to {PlaceOf(status)}" + (
            state.RepairError.Length > 0 ? $", and assigning it to this node has failed: {state.RepairError}"
            : state.Repairs > 0 ? " again, so this node assigns it to itself after a pause; find out what else moves the address"
            : ", so this node assigns it to itself again"),
        _ => null,
    };

    /// <summary>Returns the readiness. It never makes the address leave its node: a working address must stay, and
    /// another node would get the same answers from the provider.</summary>
    internal static ResourceReadiness ReadinessOf(ProviderState state, IPAddress address) => state switch
    {
        { Known: null } => ResourceReadiness.Unknown("the provider has not answered yet"),
        { IsHeld: true, Known.IsFailure: true } => ResourceReadiness.Unknown(state.Known.Text),
        { Known.IsFailure: true } => ResourceReadiness.NotReady(state.Known.Text),
        { IsHeld: true, Known.Verdict: ProviderVerdict.Elsewhere } =>
            ResourceReadiness.NotReady($"{MessagePrefix}routes {address} to {PlaceOf(state.Known)}"),
        _ => ResourceReadiness.Ready,
    };

    private static bool IsHere(ProviderState state, ProviderAnswer status) =>
        status.IsFailure ? state.WasHere : status.Verdict == ProviderVerdict.Here;

    private static string PlaceOf(ProviderAnswer status) => status.Text.Length > 0 ? status.Text : "another server";

    private static TimeSpan Doubled(TimeSpan first, int times, TimeSpan limit) =>
        Min(first * (1 << Math.Min(times, 16)), limit);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
