using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Api;

/// <summary>Dates the records of the CIB by this host's clock, which also dates the events.</summary>
/// <remarks>The cluster clock is passed on in whole seconds, and is often a second or two behind the hosts. By that
/// clock, a fencing can precede the failure that caused it.</remarks>
internal static class HostTime
{
    /// <summary>Returns the host's clock minus the cluster clock, in seconds. It is rounded up, because stored times
    /// are rounded down, and a record must not be dated before its event.</summary>
    public static long OffsetOf(ReplicaView view, TimeSpan monotonic, DateTimeOffset wallClock) =>
        view.Clock is { } clock
            ? (long)Math.Ceiling((wallClock - DateTimeOffset.UnixEpoch - clock - monotonic).TotalSeconds)
            : ClockCorrection.Of(view.Cib.Configuration);

    /// <summary>Returns a copy of the CIB, for display only, that converts its times with the given offset.</summary>
    public static Cib With(Cib cib, long offsetSeconds) => offsetSeconds == ClockCorrection.Of(cib.Configuration)
        ? cib : CibChanges.Apply(cib, ClockCorrection.Store(offsetSeconds, "")).Cib;
}
