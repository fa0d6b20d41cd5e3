using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Records;

/// <summary>A fence device that keeps failing to report the power status of a running node. Its monitor can succeed
/// nevertheless, as after a guest was renamed, or if only the node that monitors the device can reach it.</summary>
/// <param name="Device">The device's ID.</param>
/// <param name="Target">The node.</param>
/// <param name="Asker">The node that has asked.</param>
/// <param name="Error">The agent's message.</param>
public sealed record UnreadableStatus(string Device, string Target, string Asker, string Error)
    : OptionRecord<UnreadableStatus>;
