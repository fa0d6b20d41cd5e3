using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>A <see cref="Cause"/> code with its explanation and the place in the configuration that causes
/// it.</summary>
internal readonly record struct Why(string Code, string Text, Origin Origin = default)
{
    /// <summary>See <see cref="WaitPlan.IsOwn"/>.</summary>
    public bool IsOwnWait { get; init; }

    /// <summary>See <see cref="ResourcePlan.Subject"/>.</summary>
    public string? Subject { get; init; }

    /// <summary>Returns the cause for an operation that is in progress.</summary>
    public static Why InProgress(string operation, string node) =>
        new(Cause.Running, $"its {operation} operation is in progress on {node}") { Subject = node };
}

/// <summary>Builds the messages that describe failed operations.</summary>
internal static class FailureTexts
{
    // The start of the exit reason when a parameter refers to a secret that the node does not have.
    private const string ParameterPrefix = "parameter ";

    /// <summary>Describes the failure, including the agent's exit reason.</summary>
    public static string Describe(HistoryEntry entry) => $"its {entry.Operation} operation"
        + entry switch
        {
            { Status: OperationStatus.Timeout } => " timed out",

            // Readers take OCF's code 7 for the exit status of their program.
            { ExitCode: OcfExit.NotRunning } => " found it not running",
            _ => $" failed with exit code {entry.ExitCode}",
        }
        + ExitReasonSuffix(entry);

    /// <summary>Describes why a resource counts as failed although none of its operations failed on its node.</summary>
    public static string DescribeIndirect(PolicyResource resource) =>
        resource.Launched.Find(one => one.HasFailed) is { } inner
            ? $"{inner.Id}, which runs inside {resource.Id}, has failed, so the cluster recovers {resource.Id} too"
        : resource.Launched.Find(one => one.RemoteNode is { NeedsRemoteReset: true }) is { RemoteNode: { } guest }
            ? $"guest node {guest.Name} must be fenced, and the cluster does that by stopping {resource.Id}, which hosts the guest node"
        : resource.CurrentNode is { IsGuest: true, IsOnline: false } lost
            ? $"guest node {lost.Name} went offline while {resource.Id} was active there"
        : $"the state of {resource.Id} is uncertain, so the cluster stops it and then starts it again if it can. Typical causes are an incomplete live migration and a lost remote connection";

    /// <summary>Returns the cause code and message for a hard failure, one that would recur on this node or, for exit
    /// code 6, on every node.</summary>
    /// <param name="entry">The failed operation.</param>
    /// <param name="isBuiltIn">True if the agent is built into the daemon and so cannot be missing.</param>
    public static (string Code, string Text) DescribeBan(HistoryEntry entry, bool isBuiltIn)
    {
        var exitReason = ExitReasonSuffix(entry);
        return (entry.Status, entry.ExitCode) switch
        {
            // The agent is present, but the host lacks something that the exit reason names. Either the agent is built
            // in, or a secret is missing, which gives a reason that starts with "parameter".
            (OperationStatus.NotInstalled, _) when exitReason.Length > 0
                && (isBuiltIn || entry.ExitReason.StartsWith(ParameterPrefix, StringComparison.Ordinal)) =>
                (Cause.HostUnfit, $"something that the resource needs is missing or unusable there{exitReason}"),
            (OperationStatus.NotInstalled, _) => (Cause.AgentMissing, exitReason.Length > 0
                ? $"its agent or service is not installed{exitReason}" : "its agent is not installed"),
            (_, 2) => (Cause.BadConfiguration, $"its agent rejected the parameters and returned exit code 2{exitReason}"),
            (_, 3) => (Cause.ActionMissing, $"its agent does not implement the {entry.Operation} action{exitReason}"),
            (_, 4) => (Cause.NotPermitted, $"its agent reported insufficient privileges with exit code 4{exitReason}"),
            (_, 5) => (Cause.BinaryMissing,
                $"its agent reported a missing program or file with exit code 5{exitReason}"),
            (_, 6) => (Cause.BadConfiguration, $"its agent reported an invalid configuration with exit code 6{exitReason}"),
            _ => (Cause.StartFailed, Describe(entry)),
        };
    }

    /// <summary>Describes a ban from a node because the fail count reached migration-threshold.</summary>
    public static Why DescribeThreshold(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (run.Reasons is null)
        {
            return new Why(Cause.ThresholdReached, "");
        }

        var (count, last) = FailCounts.Of(run, resource, node, isEffective: true, withLaunched: true);
        var failure = Last(run, resource, node);
        var what = failure is null ? "it failed" : Describe(failure);
        var expiry = resource.FailureTimeout > 0 && last > 0
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"; the ban ends when the failure expires at {DateTimeOffset.FromUnixTimeSeconds(last + resource.FailureTimeout + run.CorrectionSeconds):HH:mm:ss} UTC")
            : $"; the ban lasts until you run 'ha cleanup {resource.Source.Id}'"
                + (run.IsLive && !resource.Meta.ContainsKey("failure-timeout")
                    && !BooleanText.IsFalse(resource.Meta.GetValueOrDefault("keep-retrying"))
                    ? ", or may expire after ten minutes" : "");
        var isFinal = count >= Scores.Infinity;
        var code = isFinal && failure is { Operation: Tasks.Start, Status: OperationStatus.Timeout }
            ? Cause.OperationTimeout
            : isFinal ? Cause.StartFailed : Cause.ThresholdReached;
        var text = isFinal ? $"{what}{expiry}" : $"{what} and its fail count of {count} reached migration-threshold {resource.MigrationThreshold}{expiry}";
        return new Why(code, text, failure?.Origin ?? Origin.None);
    }

    /// <summary>Returns a resource's latest failure on a node (on any node, if null), even if it has expired; null if
    /// there is none.</summary>
    public static HistoryEntry? Last(PolicyRun run, PolicyResource resource, PolicyNode? node)
    {
        HistoryEntry? last = null;
        foreach (var failure in run.Failures)
        {
            if ((node is null || failure.Node == node) && failure.ResourceId == resource.HistoryId)
            {
                last = failure.Entry;
            }
        }

        return last;
    }

    /// <summary>Returns the agent's exit reason in parentheses, for appending to a message; empty if there is
    /// none.</summary>
    public static string ExitReasonSuffix(HistoryEntry entry) => CauseText.Detail(entry.ExitReason);
}
