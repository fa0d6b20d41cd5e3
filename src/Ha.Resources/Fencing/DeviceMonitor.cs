using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Resources.Fencing;

/// <summary>How the administrator wants a fence device to be checked. The settings apply to its monitor operation and
/// to the queries of the power status of running nodes alike.</summary>
/// <param name="Interval">The time between two checks.</param>
/// <param name="Timeout">The time for one check, with all its tries.</param>
/// <param name="Tries">How often the agent is called before the check counts as failed.</param>
public sealed record DeviceMonitor(TimeSpan Interval, TimeSpan Timeout, int Tries)
{
    /// <summary>Returns the settings, or null if the check is turned off.</summary>
    public static DeviceMonitor? Of(Configuration configuration, Primitive device)
    {
        var monitors = configuration.WithTemplate(device).Operations
            .Where(one => one.Name == OperationName.Monitor).ToList();
        var enabled = monitors.FindAll(one => !BooleanText.IsFalse(one.Attributes.GetValueOrDefault("enabled")));
        var recurring = enabled.Where(one => one.Interval > TimeSpan.Zero).MinBy(one => one.Interval);
        if (recurring is null && enabled.Count < monitors.Count)
        {
            return null;
        }

        var timeout = recurring?.Attributes.GetValueOrDefault("timeout") ?? recurring?.Meta.EffectiveValue("timeout")
            ?? configuration.OperationDefaults.EffectiveValue("timeout") ?? "";
        return new(
            recurring?.Interval ?? TimeSpan.Zero,
            IntervalText.TryParse(timeout, out var time) && time > TimeSpan.Zero ? time : DefaultTimeouts.General,
            FencingDevices.RetriesOf(OperationName.Monitor, FencingDevices.ParametersOf(device)));
    }
}
