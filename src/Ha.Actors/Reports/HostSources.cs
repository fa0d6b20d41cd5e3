using System.Runtime.CompilerServices;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Resources.Fencing;

namespace Ha.Actors.Reports;

/// <summary>The sources of the reports that replication and fencing depend on.</summary>
public static class HostSources
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_sbdInterval = TimeSpan.FromSeconds(2);

    /// <summary>Follows the failure detection time, which the scheduler does not know. The executor replaces the report
    /// when it announces a restart.</summary>
    public static ReportSource Grace { get; } = new ReportSource.Known(AttributeKeys.DaemonGrace.Name, view =>
        DaemonGraceReport.IsRestarting(view.Cib.Status.Find(view.Self))
            ? ReportRules.Published(view, AttributeKeys.DaemonGrace.Name)
            : DaemonGraceReport.TextOf(EngineTiming.DaemonGrace(view.DetectionTime), isRestart: false));

    /// <summary>The peers to which a link is down. The interval dampens a link that flaps.</summary>
    public static ReportSource Links { get; } =
        new ReportSource.Observed(AttributeKeys.LinkDown.Name, view => Task.FromResult(LinkReport.ValueOf(
            from problem in view.PeerProblems
            where problem.Kind is PeerProblemKind.LinkDown or PeerProblemKind.PortClosed or PeerProblemKind.LeftOut
            select problem.Node)))
        {
            Interval = s_interval,
        };

    /// <summary>The peers to which the network loses packets.</summary>
    public static ReportSource PacketLoss { get; } = new ReportSource.Known(AttributeKeys.PacketLoss.Name, view =>
        LinkReport.ValueOf(
            view.PeerProblems.Where(one => one.Kind == PeerProblemKind.PacketLoss).Select(one => one.Node)));

    /// <summary>Returns the source that reports a full state directory.</summary>
    public static ReportSource Disk(string directory, Func<Task<long>> freeBytes)
    {
        async Task<string?> Observe(ReplicaView view)
        {
            var isReported = ReportRules.Has(view, AttributeKeys.DiskFull);
            return DiskReport.IsFull(await freeBytes(), isReported) ? directory : null;
        }

        return new ReportSource.Observed(AttributeKeys.DiskFull.Name, Observe)
        {
            Interval = s_interval,
            Describe = full => full is null ? $"The file system that holds {directory} has free space again."
                : $"The file system that holds {directory} is full. Free some space, or this node will leave the cluster when a write fails.",
        };
    }

    /// <summary>Returns the source that reports why <c>fence_sbd</c> could not reset this host.</summary>
    public static ReportSource Sbd(Func<ValueList<Primitive>, Task<string>> problemOf)
    {
        var cache = new ConditionalWeakTable<Configuration, Primitive[]>();
        Primitive[] DevicesOf(ReplicaView view) =>
            cache.GetValue(view.Cib.Configuration, one => [.. FencingDevices.SbdDevicesFor(one, view.Self)]);

        async Task<string?> Observe(ReplicaView view)
        {
            try
            {
                return await problemOf([.. DevicesOf(view)]) is [_, ..] problem ? problem : null;
            }
            catch (Exception fault) when (fault is not OutOfMemoryException)
            {
                // Unknown must not count as "can be fenced".
                return $"ha cannot check whether the sbd daemon watches the fencing disks ({fault.Message})";
            }
        }

        return new ReportSource.Observed(AttributeKeys.SbdProblem.Name, Observe)
        {
            Interval = s_sbdInterval,
            IsNeeded = view => DevicesOf(view).Length > 0 || ReportRules.Has(view, AttributeKeys.SbdProblem),
            Describe = problem => problem is null
                ? "The sbd daemon no longer prevents fence_sbd from fencing this node. This node can start resources again."
                : $"This node starts no resources, because fence_sbd would be unable to fence it: {problem}. Run 'ha check' on this node.",
        };
    }
}
