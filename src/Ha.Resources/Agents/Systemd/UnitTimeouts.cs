using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>How long systemd lets a unit start and stop.</summary>
/// <param name="Start">The unit's TimeoutStartSec; null if it has none.</param>
/// <param name="Stop">The unit's TimeoutStopSec; null if it has none.</param>
public sealed record UnitTimeouts(TimeSpan? Start, TimeSpan? Stop)
{
    /// <summary>The timeouts of a unit that has none, or whose timeouts are unknown.</summary>
    public static readonly UnitTimeouts None = new(null, null);

    // Stands for "infinity", because an operation that never ends would block every failover.
    private static readonly TimeSpan s_unlimited = TimeSpan.FromHours(1);

    // Keeps a value within the range of a timer.
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(7);

    // Lets systemd kill the service and report that, before the operation times out.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(10);

    /// <summary>Returns the unit's timeout for start or stop, and null for any other action.</summary>
    public TimeSpan? For(string action) => action switch
    {
        OperationName.Start => Start,
        OperationName.Stop => Stop,
        _ => null,
    };

    /// <summary>Returns how long an operation needs in order to outlast systemd's own timeout; zero if there is
    /// none.</summary>
    public TimeSpan NeededFor(string action) => For(action) + s_margin ?? TimeSpan.Zero;

    /// <summary>Reads the properties of a service. Mounts and sockets have one timeout for both directions.</summary>
    internal static UnitTimeouts Of(Dictionary<string, DbusValue> properties)
    {
        ulong? Microseconds(string name) =>
            ((properties.GetValueOrDefault(name) ?? properties.GetValueOrDefault("TimeoutUSec")) as DbusValue.Number)
            ?.Bits;

        // A oneshot service has no start timeout by default, which says nothing about how long it needs.
        var start = Microseconds("TimeoutStartUSec");
        var isOneshot = properties.GetValueOrDefault("Type") is DbusValue.Text { Value: "oneshot" };
        return new UnitTimeouts(
            isOneshot && start == ulong.MaxValue ? null : DurationOf(start),
            DurationOf(Microseconds("TimeoutStopUSec")));
    }

    private static TimeSpan? DurationOf(ulong? microseconds) => microseconds switch
    {
        null => null,
        0 or ulong.MaxValue => s_unlimited,
        { } finite => TimeSpan.FromMicroseconds(Math.Min(finite, s_longest.TotalMicroseconds)),
    };
}
