using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Decides which half of a partition waits before it fences the other half, and for how long. Pure
/// functions.</summary>
/// <remarks>
/// <para>A fence device cannot be canceled. The loser must therefore wait until the winner's device has switched it
/// off, or both are fenced. Time is divided into turns, each long enough for one fencing.</para>
/// <para>The node that <see cref="Standings.Yields"/> has the odd turns and the other the even ones, and each rank
/// costs two. The nodes then never share a turn, whatever they find out about their own networks.</para>
/// <para>A sound node whose peer is <see cref="Presence.Silent"/> swaps the first two turns, so that a standby does not
/// wait for a dead host. The node that serves must swap too, because both may be sound, as in two racks with a router
/// each. A node that is <see cref="Presence.Unsure"/> cannot know whether its peer swaps, and uses neither turn.</para>
/// <para>A restarted daemon does not know when its peer began to count, and so goes after all other turns.</para>
/// </remarks>
public static class FenceRaceRules
{
    /// <summary>The start of the ID of an administrator's request to fence a node that is online.</summary>
    public const string TestPrefix = "person-";

    private const int RankAfterRestart = 3;

    /// <summary>The delay for a device that acts at once.</summary>
    public static readonly TimeSpan ShortestDelay = TimeSpan.FromSeconds(2);

    /// <summary>The delay until a device has been tested. BMCs and hypervisors usually need less.</summary>
    public static readonly TimeSpan UnmeasuredDelay = TimeSpan.FromSeconds(15);

    /// <summary>Returns how long this node waits before it fences the target.</summary>
    /// <param name="view">This node's view.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="fault">The fault of this node's network. The wait for it is added to a configured delay.</param>
    /// <param name="presence">What this node has seen of the target. It does not affect a configured delay.</param>
    /// <param name="priorityDelay">The result of <c>priority-fencing-delay</c>, or null if it decides nothing.</param>
    public static TimeSpan Delay(
        ReplicaView view, string target, NetworkFault fault = NetworkFault.None, Presence presence = Presence.TwoWay,
        TimeSpan? priorityDelay = null)
    {
        var isConnected = IsConnected(view, target);
        var rank = view.InheritsEpoch ? RankAfterRestart
            : Math.Min(Standings.RankOf(fault), isConnected || !Standings.IsShared(view.Cib) ? 1 : 2);
        if (priorityDelay is not null || FencingDevices.DelaysBreakTie(view.Cib.Configuration, view.Self, target))
        {
            return (priorityDelay ?? TimeSpan.Zero) + (2 * rank * Turn(view, target));
        }

        rank = presence == Presence.Unsure ? Math.Max(rank, 1) : rank;
        var isSecond = Standings.Yields(view.Cib, view.Self, target) != (rank == 0 && presence == Presence.Silent);
        var first = isConnected ? ShortestDelay : TimeToSwitchOff(view, view.Self);
        return (isSecond ? first : TimeSpan.Zero) + (2 * rank * Turn(view, target));
    }

    /// <summary>Returns how long a node whose pings are lost looks for served clients, without missing its
    /// turn.</summary>
    public static TimeSpan WatchTime(ReplicaView view) =>
        TimeToSwitchOff(view, view.Self) / 3 is var third && third < ShortestDelay ? third : ShortestDelay;

    /// <summary>Returns how long this node waits after a failed attempt, or null if the target cannot be fencing this
    /// node.</summary>
    /// <remarks>The device may recover at any moment. The two nodes therefore retry in turns of the cluster clock,
    /// each long enough for one fencing, and only after both first attempts.</remarks>
    /// <param name="view">This node's view.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="began">The cluster time at which the race began, in seconds.</param>
    /// <param name="now">The cluster time in seconds.</param>
    public static TimeSpan? RetryDelay(ReplicaView view, string target, long began, long now)
    {
        if (IsConnected(view, target))
        {
            return null;
        }

        var turn = (long)Math.Ceiling(Turn(view, target).TotalSeconds);
        var earliest = Math.Max(now + (long)ShortestDelay.TotalSeconds, began + (2 * turn));
        var own = string.CompareOrdinal(view.Self, target) > 0 ? turn : 0;
        var late = (((earliest - own) % (2 * turn)) + (2 * turn)) % (2 * turn);
        return TimeSpan.FromSeconds(earliest + (late == 0 ? 0 : (2 * turn) - late) - now);
    }

    /// <summary>Returns how much longer this node waits because other nodes of its half fence the target first.
    /// Otherwise each of them would reset the target, also after it has rejoined.</summary>
    public static TimeSpan BackupDelay(ReplicaView view, string target) => TimeToFence(view, target)
        * view.Cib.Configuration.Nodes.Count(node => node is { Kind: NodeKind.Member, Votes: > 0 }
            && node.Name != target && string.CompareOrdinal(node.Name, view.Self) < 0
            && view.LinkMembers.Contains(node.Name) && view.Cib.Status.Find(node.Name) is { IsProcessUp: true }
            && !Witnesses.Contains(view.Cib.Configuration, node.Name));

    // Returns the time that either node needs for one fencing. Both must compute the same length, so it depends only on
    // the committed state.
    private static TimeSpan Turn(ReplicaView view, string target)
    {
        var (shared, configuration) = (view with { UnloggedFencing = [] }, view.Cib.Configuration);
        return ((string[])[view.Self, target])
            .Select(node => TimeToSwitchOff(shared, node) + LongestDeviceDelay(configuration, node))
            .Append(OptionKeys.PriorityFencingDelay.Of(configuration)).Max();
    }

    /// <summary>True if the target's host is still connected, and so is not in a partition. With packet loss, a host
    /// can answer while its daemon is cut off, and the two nodes notice that many seconds apart.</summary>
    public static bool IsConnected(ReplicaView view, string target) =>
        (view.Hosts.Contains(target) || view.LinkMembers.Contains(target))
        && !view.PeerProblems.Any(one => one.Node == target && one.Kind == PeerProblemKind.PacketLoss);

    private static TimeSpan LongestDeviceDelay(Configuration configuration, string node) =>
        FencingDevices.Attempts(configuration, node) is [[var device, ..], ..]
            ? FencingDevices.DelayOf(FencingDevices.ParametersOf(device), node, share: 1) : TimeSpan.Zero;

    /// <summary>Returns the time within which a node's fencing ends.</summary>
    public static TimeSpan TimeToFence(ReplicaView view, string node) => TimeToFence(view, node, []);

    /// <summary>True if an administrator has requested the fencing of a running node.</summary>
    public static bool IsTest(FencingRecord record) => record.Id.StartsWith(TestPrefix, StringComparison.Ordinal);

    // A node that is off cannot fence, although its peer's agent is still running. Release 1.1 does not know that time.
    private static TimeSpan TimeToSwitchOff(ReplicaView view, string node) =>
        TimeToFence(view, node, Standings.IsShared(view.Cib) ? PowerOffTime.AllOf(view.Cib.Configuration) : []);

    // sbd resets a host long before its agent exits.
    private static TimeSpan TimeToFence(ReplicaView view, string node, ValueList<PowerOffTime> tested)
    {
        var configuration = view.Cib.Configuration;
        if (FencingDevices.Attempts(configuration, node) is not [[var device, ..], ..]
            || FencingDevices.IsSbd(device) || FencingDevices.IsWatchdog(device))
        {
            return ShortestDelay;
        }

        // The history has whole seconds, and the two nodes do not detect the partition at the same moment.
        var timeout = FencingDevices.TimeoutOf("reboot", FencingDevices.ParametersOf(device), configuration);
        var records = RecentFencing(view);
        var measured = 1.5 * TimeSpan.FromSeconds(
            records.Select(record => record.CompletedAt - record.RequestedAt - SecondsAfterOff(record, records, tested))
                .Append(0).Max());
        var delay = ShortestDelay + (measured < timeout ? measured : timeout);

        // A host that has failed may be off already, and its agent then returns much sooner than for a running host.
        var isTested = records.Exists(IsTest);
        return (view.DetectionTime / 2) + (isTested || delay > UnmeasuredDelay ? delay : UnmeasuredDelay);
    }

    // Returns how long the same device's agent ran on in the test, after the target had fallen silent.
    private static long SecondsAfterOff(
        FencingRecord record, List<FencingRecord> records, ValueList<PowerOffTime> tested) => (
        from time in tested
        from test in records
        where test.Id == time.RequestId && (test.Target, test.Device) == (record.Target, record.Device)
        select Math.Max(0, test.CompletedAt - time.SilentAt)).FirstOrDefault();

    // Returns the successful fencing of each node, from its last test on.
    private static List<FencingRecord> RecentFencing(ReplicaView view)
    {
        var configuration = view.Cib.Configuration;
        var devices = FencingDevices.All(configuration).Where(device => !FencingDevices.IsWatchdog(device))
            .Select(device => device.Id).ToHashSet(StringComparer.Ordinal);
        var records = view.Cib.Status.Fencing.Concat(view.UnloggedFencing)
            .Where(record => record is { State: FencingState.Succeeded, Action: not "on" }
                && record.Device.Split('+').All(devices.Contains)).ToList();
        return records.FindAll(record => !records.Exists(later =>
            later.Target == record.Target && later.CompletedAt > record.CompletedAt && IsTest(later)));
    }
}
