using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Decides which half of a partition waits before it fences the other half, and for how long, if no delay is
/// configured. Pure functions.</summary>
/// <remarks>A fence device cannot be canceled. The loser must therefore wait until the winner's device has switched it
/// off, or both are fenced.</remarks>
public static class FenceRaceRules
{
    /// <summary>The delay for a device that acts at once.</summary>
    public static readonly TimeSpan ShortestDelay = TimeSpan.FromSeconds(2);

    /// <summary>The delay until a device has been used. BMCs and hypervisors usually need less.</summary>
    public static readonly TimeSpan UnmeasuredDelay = TimeSpan.FromSeconds(15);

    /// <summary>Returns how long this node waits before it fences the target.</summary>
    /// <param name="view">This node's view.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="hasCarrier">False if this node's cables are unplugged. It then loses against a node that has more
    /// resources, because it could serve no client.</param>
    public static TimeSpan Delay(ReplicaView view, string target, bool hasCarrier) =>
        FencingDevices.DelaysBreakTie(view.Cib.Configuration, view.Self, target) ? TimeSpan.Zero
            : TimeToBeFenced(view, target) * ((Loses(view.Cib, view.Self, target) ? 1 : 0) + (hasCarrier ? 0 : 2));

    /// <summary>Returns true if a node runs fewer resources than the target, or equally many and its name sorts
    /// later.</summary>
    public static bool Loses(Cib cib, string self, string target)
    {
        int Active(string node) => cib.Status.Find(node)?.History.Count(history => history.Entries
            .Where(entry => entry.Interval == TimeSpan.Zero && entry.Status != OperationStatus.Pending)
            .OrderBy(entry => entry.CallId)
            .LastOrDefault() is { ExitCode: 0, Operation: not OperationName.Stop }) ?? 0;
        var (own, other) = (Active(self), Active(target));
        return own != other ? own < other : string.CompareOrdinal(self, target) > 0;
    }

    // Returns the time within which the target would have fenced this node. A target whose host is still connected
    // is not in a partition, and sbd resets a host long before its agent exits.
    private static TimeSpan TimeToBeFenced(ReplicaView view, string target)
    {
        var configuration = view.Cib.Configuration;
        if (view.Hosts.Contains(target) || view.LinkMembers.Contains(target)
            || FencingDevices.Attempts(configuration, view.Self) is not [[var device, ..], ..]
            || FencingDevices.IsSbd(device) || FencingDevices.IsWatchdog(device))
        {
            return ShortestDelay;
        }

        // The history has whole seconds, and the two nodes do not detect the partition at the same moment.
        var timeout = FencingDevices.TimeoutOf("reboot", FencingDevices.ParametersOf(device), configuration);
        return (view.DetectionTime / 2) + (MeasuredTime(view) is not { } measured ? UnmeasuredDelay
            : ShortestDelay + (measured * 1.5 < timeout ? measured * 1.5 : timeout));
    }

    // Returns the longest time that the latest fencing of any node took.
    private static TimeSpan? MeasuredTime(ReplicaView view)
    {
        var devices = FencingDevices.All(view.Cib.Configuration).Where(device => !FencingDevices.IsWatchdog(device))
            .Select(device => device.Id).ToHashSet(StringComparer.Ordinal);
        return view.Cib.Status.Fencing.Concat(view.UnloggedFencing)
            .Where(record => record is { State: FencingState.Succeeded, Action: not "on" }
                && record.Device.Split('+').All(devices.Contains))
            .GroupBy(record => record.Target, StringComparer.Ordinal)
            .Select(records => records.MaxBy(record => record.CompletedAt)!)
            .Max(record => (TimeSpan?)TimeSpan.FromSeconds(Math.Max(0, record.CompletedAt - record.RequestedAt)));
    }
}
