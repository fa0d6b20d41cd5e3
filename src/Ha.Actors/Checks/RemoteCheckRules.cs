using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;

namespace Ha.Actors.Checks;

/// <summary>What one node remembers about its check of a service on another.</summary>
/// <param name="Streak">The results for the current run.</param>
/// <param name="Result">What it publishes; null until it has a conclusion.</param>
/// <param name="HasFailedAlone">True if it has failed while another node reached the service.</param>
internal sealed record RemoteState(CheckStreak Streak, RemoteResult? Result, bool HasFailedAlone);

/// <summary>Decides whether a node's failed check of another node's service says anything about that service. Pure
/// functions.</summary>
/// <remarks>A site may keep some nodes off the clients' network, a witness in particular. A balancer is checked without
/// being asked, and may admit only certain clients.</remarks>
internal static class RemoteCheckRules
{
    /// <summary>Returns the state with the conclusion from its streak.</summary>
    public static RemoteState Conclude(RemoteState state, Cib cib, string self, ServiceEndpoint endpoint, string run)
    {
        if (state.Streak.Last.IsGood)
        {
            return state with { Result = new(run, RemoteChecks.Verified, Reached: endpoint.Target) };
        }

        var hasFailed = state.Streak.HasFailed(endpoint.Check);
        var isAlone = state.HasFailedAlone
            || (hasFailed && RemoteChecks.Of(cib, endpoint).State == RemoteChecks.Verified);
        var counts = !state.Streak.Last.IsNotRun
            && (state.Result?.Reached == endpoint.Target || (!isAlone && ShouldReach(cib, self, endpoint)));
        var conclusion = counts ? RemoteChecks.Unreachable : RemoteChecks.NotVerified;
        var isKept = (counts && !hasFailed) || (state.Result?.Run, state.Result?.State) == (run, conclusion);
        return state with
        {
            HasFailedAlone = isAlone,
            Result = isKept
                ? state.Result : new(run, conclusion, state.Streak.Last.Failure, state.Result?.Reached ?? ""),
        };
    }

    private static bool ShouldReach(Cib cib, string self, ServiceEndpoint endpoint) =>
        !Witnesses.Contains(cib.Configuration, self) && (!endpoint.IsBalancer || cib.Status.Nodes.Any(
            node => RemoteChecks.Report.Of(node)?.GetValueOrDefault(endpoint.Resource)?.Reached == endpoint.Target));
}
