using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>Converts an agent's result into a CIB change, and decides whether the result is a failure. Pure
/// functions.</summary>
/// <remarks>
/// <para>An operation succeeds only if the agent finished and returned the expected exit code. A timeout or an
/// execution error is a failure, so a failed stop is never mistaken for a stopped resource.</para>
/// <para>A failed stop sets the fail count to infinity, and so does a failed start with start-failure-is-fatal, as in
/// Pacemaker. Otherwise the resource would be retried on a node where it cannot be controlled.</para>
/// <para>A probe succeeds whether it finds the resource running, promoted or stopped. A failed probe raises the fail
/// count only for a configuration error, and a failed notification never does. Otherwise nodes that merely lack the
/// software would collect failures.</para>
/// <para>The degraded exit codes 190 and 191 count as running and promoted, so a degraded service is not
/// restarted.</para>
/// <para>A recurring result is recorded only if it differs from the previous one. Otherwise every monitor would write
/// to the log, and one lasting failure would be counted again and again.</para>
/// </remarks>
public static class ResultRules
{
    /// <summary>The result of a start or a promotion on a witness, which a coordinator never requests.</summary>
    public static readonly AgentResult OnWitness =
        new(OperationStatus.Done, OcfExit.NotInstalled, "the agent was not run, because this node is a witness, which only votes and runs no resources", TimeSpan.Zero);

    /// <summary>Returns the change that records an agent's result.</summary>
    /// <param name="intent">The operation that ran.</param>
    /// <param name="result">The agent's result.</param>
    /// <param name="node">The name of this node.</param>
    /// <param name="isStartFailureFatal">True if one failed start bans the resource from the node.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static CibChange.RecordResult Record(
        OperationIntent intent, AgentResult result, string node, bool isStartFailureFatal, long now)
    {
        var failed = IsFailure(intent.Entry, result);
        var status = failed && result.Status == OperationStatus.Done ? OperationStatus.Error : result.Status;
        var entry = intent.Entry with
        {
            Status = status,
            ExitCode = result.ExitCode,
            ExitReason = result.ExitReason,
            ExecTimeMs = (long)result.Took.TotalMilliseconds,
            LastChange = now,
            LastRun = now,
            OnNode = node,
            IntendedAt = 0,
        };

        entry = failed ? entry : Reloads.Record(entry, intent, result.RestartParameters);

        // A failed probe does not count as a resource failure, unless it reports OCF_ERR_CONFIGURED, which means that
        // no node can run the resource as configured.
        var failure = failed && (!intent.Entry.IsProbe || result.ExitCode == OcfExit.Misconfigured)
            && intent.Entry.Operation != OperationName.Notify
            ? new OperationFailure(intent.Entry.Operation == OperationName.Stop
                || (intent.Entry.Operation == OperationName.Start && isStartFailureFatal))
            : null;
        return new CibChange.RecordResult(node, intent.ResourceId, intent.Agent, entry, failure, now);
    }

    /// <summary>Names an operation for the log, such as "start of vip" or "notify of db (post-promote)".</summary>
    public static string Describe(OperationIntent intent) => $"{intent.Entry.Operation} of {intent.ResourceId}"
        + (intent.Entry.Operation != OperationName.Notify ? ""
            : $" ({intent.Meta.GetValueOrDefault("notify_type")}-{intent.Meta.GetValueOrDefault("notify_operation")})");

    /// <summary>Describes an exit code for the log. The two for a degraded service are little known.</summary>
    public static string ExitText(int code) => $"exit code {code}" + code switch
    {
        OcfExit.Degraded => ", running but degraded",
        OcfExit.DegradedPromoted => ", promoted but degraded",
        _ => "",
    };

    /// <summary>Returns the CIB sequence number at which a pending operation's intent was committed, or 0 if the CIB
    /// has no such pending entry.</summary>
    /// <param name="cib">The committed state; null if there is none yet.</param>
    /// <param name="node">The node that runs the operation.</param>
    /// <param name="resourceId">The resource or clone instance.</param>
    /// <param name="operationId">The operation's <see cref="HistoryEntry.TransitionKey"/>.</param>
    public static long IntendedAt(Cib? cib, string node, string resourceId, string operationId) =>
        cib?.Status.Find(node)?.HistoryOf(resourceId)?.Entries
            .FirstOrDefault(entry => entry.TransitionKey == operationId)?.IntendedAt ?? 0;

    /// <summary>Returns true if the agent did not finish or returned an exit code that is not expected for the
    /// operation.</summary>
    public static bool IsFailure(HistoryEntry entry, AgentResult result)
    {
        var code = result.ExitCode switch { OcfExit.Degraded => 0, OcfExit.DegradedPromoted =>
            OcfExit.RunningPromoted, var other => other };
        if (result.Status != OperationStatus.Done)
        {
            return true;
        }

        return entry.IsProbe
            ? code is not (0 or OcfExit.NotRunning or OcfExit.RunningPromoted) : code != Expected(entry);
    }

    /// <summary>Returns true if a recurring result equals the previous one and need not be recorded. For a degraded
    /// result, the exit reason is compared too.</summary>
    public static bool IsSame(HistoryEntry? before, HistoryEntry now) =>
        before is not null && before.Status == now.Status && before.ExitCode == now.ExitCode
        && (now.ExitCode is not (OcfExit.Degraded or OcfExit.DegradedPromoted) || before.ExitReason == now.ExitReason);

    /// <summary>Returns a changed recurring result with a run time that differs from all earlier ones of that second.
    /// The CIB would otherwise take it for a duplicate, and drop it whatever its exit code.</summary>
    public static HistoryEntry Distinguished(HistoryEntry now, HistoryEntry? before) =>
        before?.LastRun == now.LastRun && before.ExecTimeMs >= now.ExecTimeMs
            ? now with { ExecTimeMs = before.ExecTimeMs + 1 } : now;

    /// <summary>True for the result of a probe that found its resource stopped.</summary>
    public static bool IsNotRunningProbe(CibChange.RecordResult result) =>
        result.Entry is { IsProbe: true, Status: OperationStatus.Done, ExitCode: OcfExit.NotRunning };

    /// <summary>Returns one change for results of one node for which <see cref="IsNotRunningProbe"/> holds.</summary>
    public static CibChange.RecordNotRunning BatchOf(IReadOnlyList<CibChange.RecordResult> results)
    {
        var probes = results.Select(result => new NotRunningProbe(
            result.ResourceId, result.Entry.TransitionKey, result.Entry.ExecTimeMs,
            result.Entry.ExitReason.Length > 0 ? result.Entry.ExitReason : null));
        return new CibChange.RecordNotRunning(results[0].Node, [.. probes], results[^1].At);
    }

    /// <summary>Returns the expected exit code from the operation's transition key, or 0 if the key has none.</summary>
    public static int Expected(HistoryEntry entry)
    {
        var parts = entry.TransitionKey.Split(':');
        return parts.Length >= 3 && int.TryParse(parts[2], out var code) ? code : 0;
    }
}
