using System.Globalization;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Initializes a new action's interval, operation definition and requirement (quorum or fencing). Settings
/// that only agents need are computed on demand by <see cref="ActionMeta"/>.</summary>
internal static class ActionSettings
{
    public static void Load(PolicyRun run, PolicyAction action)
    {
        if (action.AreSettingsLoaded || action.Resource is not { } resource)
        {
            return;
        }

        action.AreSettingsLoaded = true;
        action.IntervalMs = IntervalOf(action.Key);
        action.Needs = NeedsOf(resource, action.Task);
        if (resource.IsPrimitive)
        {
            action.Definition = OperationDefinitions.Find(resource, action.Task, action.IntervalMs);
            action.Origin = action.Definition?.Origin ?? default;
        }
    }

    /// <summary>Returns what an action requires. Only start and promote have to wait for quorum or fencing.</summary>
    public static Requirement NeedsOf(PolicyResource resource, string task) =>
        task is Tasks.Start or Tasks.Promote ? resource.Requires : Requirement.Nothing;

    private static int IntervalOf(string key)
    {
        var last = key.LastIndexOf('_');
        return last >= 0 && int.TryParse(
            key.AsSpan(last + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var interval)
            ? interval
            : 0;
    }
}
