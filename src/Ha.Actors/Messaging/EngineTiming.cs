using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>Derives timeouts from the engine's failure detection time. While an engine waits for a failed member, it
/// may deliver nothing, so a fixed timeout would expire on healthy nodes if the detection time is long.</summary>
public static class EngineTiming
{
    /// <summary>The number of nodes up to which no timeout or pause depends on the cluster's size.</summary>
    public const int SmallCluster = 8;

    /// <summary>How long after the loss of a host its link may turn out to be flapping. corosync cannot exclude such a
    /// host, and delivers nothing while it comes and goes.</summary>
    public static readonly TimeSpan FlapMemory = TimeSpan.FromMinutes(5);

    /// <summary>The longest detection time for which timeouts keep their base value. The base values cover things that
    /// do not get faster with the engine, such as a daemon restart.</summary>
    private static readonly TimeSpan s_baseDetectionTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_shortestSuspicion = TimeSpan.FromMilliseconds(800);
    private static readonly TimeSpan s_heartbeatPerNode = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan s_shortestStallLimit = TimeSpan.FromSeconds(2);

    /// <summary>Returns how long a peer may be silent before its fence device is asked whether it is powered
    /// off.</summary>
    public static TimeSpan SuspectAfter(TimeSpan heartbeat, int nodes) =>
        Longer(s_shortestSuspicion * SizeFactor(nodes), heartbeat * 3);

    /// <summary>Returns the interval at which heartbeats are sent. In a large cluster it grows, so that a node sends
    /// about 40 a second, but only while eight of them fit into lost-after.</summary>
    public static TimeSpan HeartbeatInterval(TimeSpan configured, TimeSpan lostAfter, int nodes) =>
        nodes <= SmallCluster ? configured : Longer(configured, Shorter(s_heartbeatPerNode * nodes, lostAfter / 8));

    /// <summary>Returns how long a daemon may hang on a host whose kernel answers before that host counts as failed
    /// too, because its resources may be hung as well.</summary>
    public static TimeSpan HungDaemonLimit(TimeSpan lostAfter) =>
        Shorter(lostAfter * 5, (lostAfter * 2) + TimeSpan.FromSeconds(3));

    /// <summary>Returns how long sent data may stay unacknowledged before the connection is replaced.</summary>
    /// <remarks>TCP doubles its retransmission interval, so a connection can stay silent for twice as long as an
    /// interruption lasted. A new connection works as soon as the network does.</remarks>
    public static TimeSpan StallLimit(TimeSpan lostAfter) =>
        Shorter(lostAfter, Longer(lostAfter / 3, s_shortestStallLimit));

    /// <summary>Returns how long the other nodes wait for a daemon that is missing on a reachable host. That is longer
    /// than a node without an epoch waits before it stops its resources, so such a node is not fenced.</summary>
    public static TimeSpan DaemonGrace(TimeSpan detectionTime) =>
        Scale(TimeSpan.FromSeconds(DaemonGraceReport.DefaultSeconds), detectionTime);

    /// <summary>Returns how long the other nodes wait for a daemon that has announced its restart.</summary>
    public static TimeSpan RestartGrace(TimeSpan detectionTime) =>
        TimeSpan.FromMinutes(3) + DaemonGrace(detectionTime);

    /// <summary>Returns the shortest time to reset that a node may promise for its watchdog. While the engine waits for
    /// a failed member, no heartbeat is acknowledged, and the healthy nodes must keep feeding theirs.</summary>
    /// <param name="untilReset">The longest time from the last feed of the node's watchdog to the reset.</param>
    /// <param name="detectionTime">The engine's failure detection time.</param>
    /// <param name="mayRingFlap">True if corosync may have to form several rings in a row; see
    /// <see cref="FlapMemory"/>.</param>
    public static TimeSpan ShortestWatchdogPromise(
        TimeSpan untilReset, TimeSpan detectionTime, bool mayRingFlap) =>
        untilReset + WatchdogPromise.MinHeadroom
        + TimeSpan.FromSeconds(Math.Ceiling(detectionTime.TotalSeconds * (mayRingFlap ? 4.5 : 1.5)));

    /// <summary>Returns how much longer the promise of a pair with a witness store is. Its survivor has no quorum
    /// contact until it has waited for its turn and has claimed the record.</summary>
    public static TimeSpan ExtraForClaim(TimeSpan detectionTime) =>
        TimeSpan.FromSeconds(Math.Max(0, Math.Ceiling(4 - (detectionTime.TotalSeconds / 2))));

    /// <summary>Returns the time within which the other nodes notice that a host was reset or switched off.</summary>
    public static TimeSpan ResetNoticedWithin(TimeSpan detectionTime) => detectionTime + TimeSpan.FromSeconds(1);

    /// <summary>Returns the time after which corosync reports a silent node as failed: its token and consensus
    /// timeouts together. A null argument stands for corosync's default. Source: corosync.conf(5).</summary>
    public static TimeSpan CorosyncDetection(TimeSpan? token, TimeSpan? coefficient, TimeSpan? consensus, int nodes)
    {
        var effective = (token ?? TimeSpan.FromSeconds(3))
            + ((coefficient ?? TimeSpan.FromMilliseconds(650)) * Math.Max(0, nodes - 2));
        return effective + (consensus ?? (effective * 1.2));
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Returns the factor for a timeout that covers an exchange between all nodes, which takes longer in a
    /// large cluster.</summary>
    public static double SizeFactor(int nodes) => Math.Max(1, (double)nodes / SmallCluster);

    /// <summary>Returns a timeout that grows in proportion to the detection time, and is never below its base
    /// value.</summary>
    public static TimeSpan Scale(TimeSpan timeout, TimeSpan detectionTime) =>
        detectionTime > s_baseDetectionTime ? timeout * (detectionTime / s_baseDetectionTime) : timeout;
}
