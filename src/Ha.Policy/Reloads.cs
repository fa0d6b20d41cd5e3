using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;

namespace Ha.Policy;

/// <summary>Records in the operation history what the scheduler needs to choose between a reload and a restart. Source:
/// Pacemaker Explained, "Reloading an Agent After a Definition Change".</summary>
public static class Reloads
{
    /// <summary>The meta attribute of a reload-agent action that is set if the instance is promoted.</summary>
    internal const string PromotedMeta = "promoted";

    /// <summary>Returns the history entry for an operation that has succeeded.</summary>
    /// <remarks>A reload replaces the start or promotion in the history, so it is recorded as that operation, as in
    /// Pacemaker. Its operation key still identifies it.</remarks>
    /// <param name="entry">The result.</param>
    /// <param name="intent">The operation that ran.</param>
    /// <param name="restartParameters">The parameters that the agent cannot reload; null if it reloads none.</param>
    public static HistoryEntry Record(HistoryEntry entry, OperationIntent intent, ValueList<string>? restartParameters)
    {
        if (entry.Operation == OperationName.ReloadAgent)
        {
            entry = entry with
            {
                Operation = intent.Meta.ContainsKey(PromotedMeta) ? OperationName.Promote : OperationName.Start,
            };
        }

        // A monitor may run with earlier parameters. With their digest, every plan would schedule it again.
        return restartParameters is not { } names || entry.Interval > TimeSpan.Zero ? entry : entry with
        {
            ForceRestart = $" {string.Join(' ', names)} ",
            RestartDigest = ParameterDigests.Of(intent.Parameters.Where(pair => names.Contains(pair.Key))),
        };
    }

    /// <summary>Returns the action that the agent ran for a history entry.</summary>
    public static string ActionOf(HistoryEntry entry) =>
        entry.OperationKey.EndsWith($"_{OperationName.ReloadAgent}_0", StringComparison.Ordinal)
            ? OperationName.ReloadAgent : entry.Operation;
}
