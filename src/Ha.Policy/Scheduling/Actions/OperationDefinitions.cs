using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Finds the configured definitions of a resource's operations.</summary>
internal static class OperationDefinitions
{
    /// <summary>Returns the definition for a task and interval; null if there is none. Disabled definitions are skipped
    /// unless <paramref name="withDisabled"/> is set. migrate_to and migrate_from fall back to a definition named
    /// "migrate".</summary>
    public static OperationDefinition? Find(
        PolicyResource resource, string task, int intervalMs, bool withDisabled = false)
    {
        var found = FindExact(resource, task, intervalMs, withDisabled);
        if (found is null && task is Tasks.MigrateTo or Tasks.MigrateFrom)
        {
            return FindExact(resource, "migrate", 0, withDisabled);
        }

        return found;
    }

    private static OperationDefinition? FindExact(
        PolicyResource resource, string task, int intervalMs, bool withDisabled)
    {
        if (resource.Primitive is not { } primitive)
        {
            return null;
        }

        foreach (var operation in primitive.Operations)
        {
            if (string.Equals(operation.Name, task, StringComparison.Ordinal) && IntervalOf(operation) == intervalMs
                && (withDisabled || IsEnabled(operation)))
            {
                return operation;
            }
        }

        return null;
    }

    /// <summary>Returns the enabled recurring monitor with the shortest interval; null if there is none.</summary>
    public static OperationDefinition? MostFrequentMonitor(PolicyResource resource)
    {
        OperationDefinition? best = null;
        foreach (var operation in resource.Primitive?.Operations ?? default)
        {
            if (operation.Name == Tasks.Monitor && operation.Interval > TimeSpan.Zero && IsEnabled(operation)
                && (best is null || operation.Interval < best.Interval))
            {
                best = operation;
            }
        }

        return best;
    }

    public static int IntervalOf(OperationDefinition operation) =>
        (int)Math.Min(operation.Interval.TotalMilliseconds, int.MaxValue);

    public static bool IsEnabled(OperationDefinition operation) =>
        BooleanText.Parse(operation.Attributes.GetValueOrDefault("enabled"), otherwise: true);

    /// <summary>Returns the operation's configured role; Unknown if none is set. A monitor without a role covers every
    /// active role except Promoted.</summary>
    public static Role RoleOf(OperationDefinition operation) =>
        ValueText.RoleOf(operation.Attributes.GetValueOrDefault("role"));

    /// <summary>Returns true if the action is a monitor for the Stopped role, which verifies that the resource is not
    /// running.</summary>
    public static bool IsForStopped(PolicyAction action) =>
        action.Definition is { } definition && RoleOf(definition) == Role.Stopped;
}
