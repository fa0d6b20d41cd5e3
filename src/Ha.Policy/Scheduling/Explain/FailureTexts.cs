using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>A <see cref="Cause"/> code with its explanation and the place in the configuration that causes
/// it.</summary>
internal readonly record struct Why(string Code, string Text, Origin Origin = default);

/// <summary>Builds the messages that describe failed operations.</summary>
internal static class FailureTexts
{
    /// <summary>Describes the failure, including the agent's exit reason.</summary>
    public static string Describe(HistoryEntry entry) => entry.Operation
        + (entry.Status == OperationStatus.Timeout ? " timed out" : $" failed with exit code {entry.ExitCode}")
        + ExitReasonSuffix(entry);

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
                && (isBuiltIn || entry.ExitReason.StartsWith("parameter ", StringComparison.Ordinal)) =>
                (Cause.HostUnfit, $"it cannot run there{exitReason}"),
            (OperationStatus.NotInstalled, _) => (Cause.AgentMissing, exitReason.Length > 0
                ? $"it cannot run there{exitReason}" : "its agent is not installed there"),
            (_, 2) => (Cause.BadConfiguration, $"its agent refuses the parameters there (exit code 2){exitReason}"),
            (_, 3) => (Cause.ActionMissing, $"its agent has no {entry.Operation}{exitReason}"),
            (_, 4) => (Cause.NotPermitted, $"its agent lacks a permission there (exit code 4){exitReason}"),
            (_, 5) => (Cause.BinaryMissing,
                $"something that its agent needs is not installed there (exit code 5){exitReason}"),
            (_, 6) => (Cause.BadConfiguration, $"its agent refuses the parameters everywhere (exit code 6){exitReason}"),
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
                $"; forgotten at {DateTimeOffset.FromUnixTimeSeconds(last + resource.FailureTimeout):HH:mm:ss} UTC")
            : "; kept until ha cleanup";
        var isFinal = count >= Scores.Infinity;
        var code = isFinal && failure is { Operation: Tasks.Start, Status: OperationStatus.Timeout }
            ? Cause.OperationTimeout
            : isFinal ? Cause.StartFailed : Cause.ThresholdReached;
        var text = isFinal ? $"{what}{expiry}" : $"{what}; failure {count} of {resource.MigrationThreshold}{expiry}";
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

    /// <summary>Returns the agent's exit reason preceded by a colon, for appending to a message; empty if there is
    /// none.</summary>
    public static string ExitReasonSuffix(HistoryEntry entry) => entry.ExitReason.Length > 0 ? $": {entry.ExitReason}" : "";
}
