using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Records;

/// <summary>The second half of a reboot that has left a host switched off, or may have. It is stored until the host has
/// been switched on, so that another node can do that if the node that fenced the host stops.</summary>
/// <param name="Target">The host.</param>
/// <param name="Devices">The power switches, joined with "+".</param>
/// <param name="Executor">The node that switched them off.</param>
/// <param name="RequestedAt">When the reboot was requested, in Unix seconds.</param>
/// <param name="DueAt">When to switch them on, in Unix seconds.</param>
/// <param name="HasOneSupply">True if a running target shows that its only device is on.</param>
public sealed record PendingPowerOn(
    string Target, string Devices, string Executor, long RequestedAt, long DueAt, bool HasOneSupply)
    : OptionRecord<PendingPowerOn>;
