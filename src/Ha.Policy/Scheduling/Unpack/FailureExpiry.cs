using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Expires failures that are older than failure-timeout. Source: Pacemaker Explained, "Handling resource
/// failure".</summary>
internal static class FailureExpiry
{
    /// <summary>Checks a history entry for expiry, and schedules clearing of the fail count if needed.</summary>
    /// <returns>True if the entry has expired.</returns>
    public static bool Check(HistoryReplay walk, HistoryEntry entry)
    {
        var (run, resource, node) = (walk.Run, walk.Resource, walk.Node);
        var isLastFailure = entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal);
        if (entry.Status == OperationStatus.NotInstalled)
        {
            CheckNotInstalled(walk, entry, isLastFailure);
            return false;
        }

        var isExpired = false;
        var unexpired = 0;
        if (resource.FailureTimeout > 0 && entry.LastChange > 0)
        {
            isExpired = run.Now >= entry.LastChange + resource.FailureTimeout && !MustWaitForFencing(
                run, resource, entry);
            (unexpired, var last) = FailCounts.Of(run, resource, node, isEffective: true, withLaunched: false, entry);

            // A fail count expires one second after its timeout. A running cluster has no periodic recheck, so request
            // the new plan for exactly that second.
            var end = last + resource.FailureTimeout + (run.IsLive ? 1 : 0);
            if (unexpired > 0 && end > run.Now)
            {
                run.Recheck(end, "fail count expiration");
            }
            else if (run.IsLive && !isExpired
                && FailCounts.Of(run, resource, node, isEffective: false, withLaunched: false, entry).Count > 0)
            {
                run.Recheck(entry.LastChange + resource.FailureTimeout, "failure expiration");
            }
        }

        string? reason = null;
        if (isExpired)
        {
            if (FailCounts.Of(run, resource, node, isEffective: false, withLaunched: false, entry).Count > 0)
            {
                // All failures of a resource on a node expire together, so none expires while the fail count is in
                // effect.
                isExpired = unexpired == 0;
                reason = isExpired ? PacemakerReasons.Expired : null;
            }
            else if (isLastFailure && resource.RemoteReconnectMs > 0)
            {
                reason = PacemakerReasons.ReconnectInterval;
            }
        }

        // Retry a resource whose parameters have changed since it failed.
        if (!isExpired && isLastFailure && entry.Digest is not null
            && (entry.Operation is Tasks.Start or Tasks.Monitor))
        {
            if (BundleAddresses.DependsOnPlacement(run, resource))
            {
                run.DeferredFailures.Add((resource, node, entry));
            }
            else if (HaveParametersChanged(run, resource, node, entry) || (run.IsLive && HasAgentChanged(walk)))
            {
                reason = PacemakerReasons.ParametersChanged;
            }
        }

        if (reason is not null)
        {
            AddClearing(run, resource, node, reason);
        }

        return isExpired && !ReportsState(entry, run.IsLive);
    }

    /// <summary>Schedules clearing of the failures whose parameters have changed, if those parameters depend on
    /// placement. This runs after assignment, so the bans from those failures remain in effect for this plan.</summary>
    public static void CheckDeferred(PolicyRun run)
    {
        foreach (var (resource, node, entry) in run.DeferredFailures)
        {
            if (HaveParametersChanged(run, resource, node, entry)
                && FailCounts.Of(run, resource, node, isEffective: true, withLaunched: false).Count != 0)
            {
                HistoryCleanup.ClearFailures(run, resource, node, PacemakerReasons.ParametersChanged);
            }
        }
    }

    // Results that report the resource's state never expire. In a running cluster, that includes a degraded monitor,
    // which reports again by itself when its result changes.
    private static bool ReportsState(HistoryEntry entry, bool isLive) => entry.Operation == Tasks.Monitor
        && (entry.Interval == TimeSpan.Zero ? entry.ExitCode is 0 or 7 or 8 or 190 or 191
            : isLive && (entry.ExitCode, entry.ExpectedExitCode)
                is (OcfExit.Degraded, OcfExit.Ok) or (OcfExit.DegradedPromoted, OcfExit.RunningPromoted));

    // The built-in agents also report "not installed" for a parameter that names something missing, such as an
    // interface.
    private static void CheckNotInstalled(HistoryReplay walk, HistoryEntry entry, bool isLastFailure)
    {
        if (walk.Run.IsLive && isLastFailure && entry.Operation == Tasks.Start
            && ((entry.Digest is not null && HaveParametersChanged(walk.Run, walk.Resource, walk.Node, entry))
                || HasAgentChanged(walk)))
        {
            AddClearing(walk.Run, walk.Resource, walk.Node, PacemakerReasons.ParametersChanged);
        }
    }

    private static bool HasAgentChanged(HistoryReplay walk) =>
        walk.Node.State?.HistoryOf(walk.Resource.Id) is { } old && old.Agent != walk.Resource.Agent;

    private static bool HaveParametersChanged(
        PolicyRun run, PolicyResource resource, PolicyNode node, HistoryEntry entry) =>
        OperationDigests.Compare(run, resource, entry, node, trustsMasked: false)
            is DigestResult.Different or DigestResult.NeedsRestart;

    private static void AddClearing(PolicyRun run, PolicyResource resource, PolicyNode node, string reason)
    {
        foreach (var known in run.ExpiredFailCounts)
        {
            if (known.Resource == resource && known.Node == node)
            {
                return;
            }
        }

        run.ExpiredFailCounts.Add(new ExpiredFailCount(
            resource, node, reason, run.Options.IsFencingEnabled && resource.RemoteReconnectMs > 0,
            node is { IsGuest: true, NeedsRemoteReset: false }));
    }

    // With reconnect_interval, a connection's monitor failure does not expire until the remote node has been fenced.
    private static bool MustWaitForFencing(PolicyRun run, PolicyResource resource, HistoryEntry entry) =>
        resource.RemoteReconnectMs > 0 && run.Options.IsFencingEnabled && entry.Operation == Tasks.Monitor
        && entry.Interval > TimeSpan.Zero && resource.RemoteNode is { WasRemoteFenced: false };
}
