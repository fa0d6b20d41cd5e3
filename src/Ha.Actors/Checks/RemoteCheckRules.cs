using System.Numerics;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;

namespace Ha.Actors.Checks;

/// <summary>What one node remembers about its check of a service on another.</summary>
/// <param name="Streak">The results for the current run.</param>
/// <param name="Result">What it publishes; null until it has a conclusion.</param>
/// <param name="HasFailedAlone">True if it has failed while another node reached the service.</param>
internal sealed record RemoteState(CheckStreak Streak, RemoteResult? Result, bool HasFailedAlone)
{
    /// <summary>One bit for each of the last 16 checks, set for a failure. The lowest is the latest.</summary>
    public ushort Failures { get; init; }

    /// <summary>The <see cref="CheckRecord.DigestOf"/> the check that last passed from this node.</summary>
    public string Passed { get; init; } = "";

    public RemoteState After(ProbeResult result) => this with
    {
        Streak = Streak.After(result),
        Failures = unchecked((ushort)((Failures << 1) | (result.IsGood || result.IsNotRun ? 0 : 1))),
    };
}

/// <summary>Decides whether a node's failed check of another node's service says anything about that service. Pure
/// functions.</summary>
/// <remarks>A site may keep some nodes off the clients' network, a witness in particular. A balancer is checked without
/// being asked, and may admit only certain clients.</remarks>
internal static class RemoteCheckRules
{
    private const string Intermittent = "about half of the connections or more fail";

    /// <summary>Returns the state with the conclusion from its streak.</summary>
    public static RemoteState Conclude(RemoteState state, Cib cib, string self, ServiceEndpoint endpoint, string run)
    {
        if (endpoint.IsBalancer && IsIntermittent(state, run))
        {
            return state with { Result = new(run, RemoteChecks.Unreachable, Intermittent, endpoint.Target) };
        }

        var check = CheckRecord.DigestOf(endpoint.Check);
        if (state.Streak.Last.IsGood)
        {
            return state with { Result = new(run, RemoteChecks.Verified, Reached: endpoint.Target), Passed = check };
        }

        var hasFailed = state.Streak.HasFailed(endpoint.Check);
        var isAlone = state.HasFailedAlone
            || (hasFailed && RemoteChecks.Of(cib, endpoint).State == RemoteChecks.Verified);
        var counts = state.Streak.Last is { IsNotRun: false, IsDoubtful: false }
            && (state.Result?.Reached == endpoint.Target || (!isAlone && ShouldReach(cib, self, endpoint)));
        var conclusion = !counts ? RemoteChecks.NotVerified
            : hasFailed ? RemoteChecks.Unreachable : RemoteChecks.Pending;
        var (last, reached) = (state.Streak.Last, state.Result?.Reached ?? "");
        var isRejected = last.IsDoubtful && state.Streak.Failures >= endpoint.Check.Fall && state.Passed == check;
        var isKept = state.Result?.Run == run && (conclusion == RemoteChecks.Pending
            || (conclusion == state.Result.State && isRejected == (state.Result.Stage == RemoteChecks.Rejected)));
        var result = isKept ? state.Result!
            : new(run, conclusion, last.Failure, reached, isRejected ? RemoteChecks.Rejected : last.Stage);
        var failsAlone = counts && FailsAlone(cib, self, endpoint, hasFailed, state.Result is { FailsAlone: true });
        return state with { HasFailedAlone = isAlone, Result = result with { FailsAlone = failsAlone } };
    }

    // When a service breaks, one checker always notices first. The mark therefore ends when a second one fails too.
    private static bool FailsAlone(Cib cib, string self, ServiceEndpoint endpoint, bool hasFailed, bool wasMarked)
    {
        var results = RemoteChecks.RunOf(cib, endpoint) is { } run ? RemoteChecks.ResultsOf(cib, endpoint, run) : [];
        var others = results.Where(one => one.Node != self).Select(one => one.Result?.State).ToList();
        return others.Contains(RemoteChecks.Verified) ? hasFailed || wasMarked
            : wasMarked && !others.Contains(RemoteChecks.Unreachable);
    }

    /// <summary>Returns what a director publishes about its own balancer, or any node about an implied check of its
    /// service: that it was reached before. The checking nodes forget that when they restart.</summary>
    public static RemoteResult? OfDirector(Cib cib, string self, ServiceEndpoint endpoint) =>
        IsUnasked(endpoint) && WasReached(cib, endpoint) && RemoteChecks.RunOf(cib, endpoint)?.Node == self
            ? new("", RemoteChecks.NotVerified, Reached: endpoint.Target) : null;

    // A director that cannot forward still answers the connections that it gives to its own server.
    private static bool IsIntermittent(RemoteState state, string run)
    {
        const int lastSix = 0b111111;
        uint failures = state.Failures;
        var interruptions = BitOperations.PopCount(failures & ~(failures << 1));
        return (failures & lastSix) != 0 && ((state.Result?.Run, state.Result?.Reason) == (run, Intermittent)
            || (BitOperations.PopCount(failures) >= 7 && interruptions >= 3));
    }

    private static bool ShouldReach(Cib cib, string self, ServiceEndpoint endpoint) =>
        !Witnesses.Contains(cib.Configuration, self) && (!IsUnasked(endpoint) || WasReached(cib, endpoint));

    private static bool IsUnasked(ServiceEndpoint endpoint) => endpoint.IsBalancer || endpoint.IsImplied;

    private static bool WasReached(Cib cib, ServiceEndpoint endpoint) => cib.Status.Nodes.Any(
        node => RemoteChecks.Report.Of(node)?.GetValueOrDefault(endpoint.Key)?.Reached == endpoint.Target);
}
