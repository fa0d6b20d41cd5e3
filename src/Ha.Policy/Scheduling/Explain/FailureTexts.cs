using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>A cause with its words and where it was written.</summary>
internal readonly record struct Why(string Code, string Text, Origin Origin = default);

/// <summary>Failed operations in words.</summary>
internal static class FailureTexts
{
    /// <summary>What failed, and what the agent said.</summary>
    public static string What(HistoryEntry entry) => entry.Operation
        + (entry.Status == OperationStatus.Timeout ? " timed out" : $" failed with exit code {entry.ExitCode}")
        + Said(entry);

    /// <summary>A failure that would come again on this node, or (exit code 6) on any.</summary>
    /// <param name="entry">The operation.</param>
    /// <param name="isBuiltIn">Its agent is part of this program, and so is there.</param>
    public static (string Code, string Text) Ban(HistoryEntry entry, bool isBuiltIn)
    {
        var said = Said(entry);
        return (entry.Status, entry.ExitCode) switch
        {
            // What is missing is said by whoever missed it; a secret is missed before any agent is asked.
            (OperationStatus.NotInstalled, _) when said.Length > 0
                && (isBuiltIn || entry.ExitReason.StartsWith("parameter ", StringComparison.Ordinal)) =>
                (Cause.HostUnfit, $"it cannot run there{said}"),
            (OperationStatus.NotInstalled, _) => (Cause.AgentMissing, said.Length > 0
                ? $"it cannot run there{said}" : "its agent is not installed there"),
            (_, 2) => (Cause.BadConfiguration, $"its agent refuses the parameters there (exit code 2){said}"),
            (_, 3) => (Cause.ActionMissing, $"its agent has no {entry.Operation}{said}"),
            (_, 4) => (Cause.NotPermitted, $"its agent lacks a permission there (exit code 4){said}"),
            (_, 5) => (Cause.BinaryMissing,
                $"something that its agent needs is not installed there (exit code 5){said}"),
            (_, 6) => (Cause.BadConfiguration, $"its agent refuses the parameters everywhere (exit code 6){said}"),
            _ => (Cause.StartFailed, What(entry)),
        };
    }

    /// <summary>That it failed too often on a node to be tried there again.</summary>
    public static Why Threshold(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (run.Reasons is null)
        {
            return new Why(Cause.ThresholdReached, "");
        }

        var (count, last) = FailCounts.Of(run, resource, node, isEffective: true, withLaunched: true);
        var failure = Last(run, resource, node);
        var what = failure is null ? "it failed" : What(failure);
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

    /// <summary>The youngest failure of a resource on a node, whether it still counts or not; null for none.</summary>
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

    /// <summary>What the agent said, as the end of a sentence; empty for nothing.</summary>
    public static string Said(HistoryEntry entry) => entry.ExitReason.Length > 0 ? $": {entry.ExitReason}" : "";
}
