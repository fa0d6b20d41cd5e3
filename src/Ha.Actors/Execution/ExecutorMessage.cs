using Akka.Actor;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>A message to <see cref="ExecutorActor"/>.</summary>
public closed record ExecutorMessage
{
    /// <summary>Stops all resources on this node regardless of the cluster's plan, because the node is shutting down or
    /// being fenced.</summary>
    public sealed record StopEverything(string Reason) : ExecutorMessage, IUrgent;

    /// <summary>Starts the daemon's shutdown. <see cref="NodeEnding"/> is published when the daemon may exit.</summary>
    /// <param name="KeepsResources">True for a daemon restart, which leaves the resources running.</param>
    /// <param name="Timeout">How long to wait for the cluster while no operation is in progress.</param>
    public sealed record Leave(bool KeepsResources, TimeSpan Timeout) : ExecutorMessage;

    /// <summary>Runs a resource's recurring monitors immediately, after an event such as the exit of its
    /// process.</summary>
    public sealed record MonitorNow(string ResourceId) : ExecutorMessage;

    /// <summary>A node of a pair without fencing may keep its resources for this long, although it has no epoch.
    /// It replaces the previous time.</summary>
    internal sealed record KeepRunning(TimeSpan Time) : ExecutorMessage;

    /// <summary>The watchdog is about to reset the host. Stopping the resources prevents that.</summary>
    internal sealed record WatchdogExpiring : ExecutorMessage, IUrgent;

    /// <summary>The watchdog allows for the restart that this daemon has announced.</summary>
    internal sealed record WatchdogExtended : ExecutorMessage;

    internal sealed record Ended(string OperationId, AgentResult Result) : ExecutorMessage;

    /// <summary>Probes for a second copy, or stops it. The answer is a <see cref="CopyCallEnded"/>.</summary>
    internal sealed record CallForCopy(Primitive Primitive, string Action) : ExecutorMessage;

    internal sealed record CalledForCopy(CopyCallEnded Result, IActorRef Caller) : ExecutorMessage;

    internal sealed record Due(string Key) : ExecutorMessage;

    internal sealed record Tick : ExecutorMessage;

    /// <summary>The results of probes have waited long enough for others.</summary>
    internal sealed record ResultsDue : ExecutorMessage;
}

/// <summary>The result of an agent's call for a second copy. The exit code is null if the call was left out or
/// interrupted.</summary>
internal sealed record CopyCallEnded(string ResourceId, string Action, int? ExitCode);

/// <summary>Published when the node has stopped all resources that it can stop after a stop request.</summary>
/// <param name="Reason">The reason for the request.</param>
/// <param name="Remaining">The resources that may still be running.</param>
public sealed record EverythingStopped(string Reason, ValueList<string> Remaining);

/// <summary>Published when the node begins to stop or demote a resource without the coordinator, and again when it is
/// back under the coordinator's control.</summary>
/// <param name="Resources">All primitives that are affected so far; empty at the end.</param>
public sealed record LocalStopsChanged(ValueList<string> Resources);

/// <summary>The executor has no active epoch, and has finished or dropped every operation that was committed up to
/// this index. The CIB may still show them as pending.</summary>
internal sealed record ExecutorIdle(long CommitIndex)
{
    /// <summary>True if no stop or demotion has failed, so whatever still runs was left running on purpose.</summary>
    public bool HasNoFailedStop { get; init; }

    /// <summary>True if nothing runs but virtual routers that may run on several nodes.</summary>
    public bool HasOnlyRouters { get; init; }
}

/// <summary>Published when the shutdown has finished and the daemon may exit.</summary>
/// <param name="IsClean">True if the shutdown completed as requested.</param>
/// <param name="Text">A message about resources that are left running; empty if there are none.</param>
public sealed record NodeEnding(bool IsClean, string Text)
{
    /// <summary>True if the watchdog may be disarmed although resources keep running; see
    /// <see cref="LeaveStep.End.MayDisarm"/>.</summary>
    public bool MayDisarm { get; init; }
}
