using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Reports;

/// <summary>The file system that holds a node's log.</summary>
/// <param name="Directory">The state directory.</param>
/// <param name="FreeBytes">Returns the space that the daemon can still use there.</param>
public sealed record StateDisk(string Directory, Func<Task<long>> FreeBytes);

/// <summary>Keeps this node's <see cref="DiskReport"/> and <see cref="LinkReport"/> up to date, so that the status on
/// every node shows these problems.</summary>
/// <param name="replica">Commits the reports.</param>
/// <param name="config">Identifies this node and its daemon.</param>
/// <param name="disk">The disk to check.</param>
public sealed class HostReportActor(IActorRef replica, ReplicaConfig config, StateDisk disk)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ReplicaView? _view;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private NodeState? Joined => _view is { IsActive: true } view
        && view.Cib.Status.Find(config.Self) is { IsProcessUp: true, Join: "member" } state ? state : null;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        replica.Tell(new ReplicaMessage.Subscribe());
        Timers.After("check", new CheckDue(), s_interval);
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                _view = changed.View;
                break;
            case CheckDue:
                Context.Run(disk.FreeBytes, free => new Checked(free), _ => new Checked(null));
                break;
            case Checked result:
                ReportDisk(result.FreeBytes);
                ReportLinks();
                Timers.After("check", new CheckDue(), s_interval);
                break;
            case ChangeAnswer or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReportDisk(long? freeBytes)
    {
        var isReported = DiskReport.FullDirectoryOf(Joined) is not null;
        if (Joined is null || freeBytes is not { } free || DiskReport.IsFull(free, isReported) == isReported)
        {
            return;
        }

        if (isReported)
        {
            _log.Info($"The file system that holds {disk.Directory} has free space again.");
        }
        else
        {
            _log.Warning($"The file system that holds {disk.Directory} is full. Free some space, or this node will leave the cluster when a write fails.");
        }

        Publish(DiskReport.Attribute, isReported ? null : disk.Directory);
    }

    private void ReportLinks()
    {
        if (Joined is not { } joined)
        {
            return;
        }

        var peers = LinkReport.ValueOf(_view!.PeerProblems
            .Where(problem => problem.Kind is PeerProblemKind.LinkDown or PeerProblemKind.PortClosed
                or PeerProblemKind.LeftOut)
            .Select(problem => problem.Node));
        if (peers != LinkReport.ValueOf(LinkReport.PeersOf(joined)))
        {
            Publish(LinkReport.Attribute, peers);
        }
    }

    private void Publish(string attribute, string? value) => replica.Tell(new ReplicaMessage.Propose(
        $"{config.Incarnation}-host{_requests++}", config.Self,
        new CibChange.SetAttribute(config.Self, attribute, value, IsPermanent: false, ""), s_interval));

    private sealed record CheckDue;

    // The free space is null if it could not be read.
    private sealed record Checked(long? FreeBytes);
}
