using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>The base class of the invariant checkers. A checker observes the events of a simulated cluster and reports
/// violations by their number in <c>InvariantTable</c>.</summary>
public abstract class Checker(SimulatedCluster cluster)
{
    /// <summary>The observed cluster.</summary>
    protected SimulatedCluster Cluster => cluster;

    /// <summary>The current virtual time.</summary>
    protected TimeSpan Now => cluster.Scheduler.Now;

    /// <summary>Called when a daemon starts.</summary>
    public virtual void DaemonStarted(SimulatedHost host)
    {
    }

    /// <summary>Called when a daemon has exited or been killed.</summary>
    public virtual void DaemonEnded(SimulatedHost host)
    {
    }

    /// <summary>Called when a host's replica publishes newly committed changes or a new epoch state. This is not the
    /// engine's membership view.</summary>
    public virtual void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
    }

    /// <summary>Called when a host's replica reports something that is not in the log.</summary>
    public virtual void Observed(SimulatedHost host, LocalEvent observed)
    {
    }

    /// <summary>Called after a durable write to a host's disk. <paramref name="after"/> is null if the log was found
    /// corrupted and discarded.</summary>
    public virtual void Stored(SimulatedHost host, LogMeta before, LogMeta? after)
    {
    }

    /// <summary>Called when a client submits a change.</summary>
    public virtual void ChangeSubmitted(SimulatedHost host, string requestId, CibChange change, TimeSpan deadline)
    {
    }

    /// <summary>Called when a client receives the reply to a change.</summary>
    public virtual void ChangeAnswered(SimulatedHost host, string requestId, ChangeOutcome outcome)
    {
    }

    /// <summary>Called when a resource agent call starts.</summary>
    public virtual void AgentBegins(SimulatedHost host, AgentRequest request)
    {
    }

    /// <summary>Called when a resource agent call ends, even if the daemon that made it has died.</summary>
    public virtual void AgentEnds(SimulatedHost host, AgentRequest request, AgentResult result)
    {
    }

    /// <summary>Called when a resource really starts running or is promoted.</summary>
    public virtual void ResourceStarted(SimulatedHost host, string resource)
    {
    }

    /// <summary>Called when a fence agent starts an off or reboot action.</summary>
    public virtual void FencingBegins(SimulatedHost by, FenceRequest request)
    {
    }

    /// <summary>Called when a fence device cuts a host's power.</summary>
    public virtual void PowerCut(string by, SimulatedHost target, FenceRequest request)
    {
    }

    /// <summary>Called when a fence agent finishes. <paramref name="incarnation"/> is the
    /// <see cref="SimulatedHost.Incarnation"/> of the daemon that started the agent; that daemon may have exited
    /// since.</summary>
    public virtual void FencingEnds(SimulatedHost by, int incarnation, FenceRequest request, FenceResult result)
    {
    }

    /// <summary>Called when <c>fence_scsi</c> starts an on action.</summary>
    public virtual void UnfencingBegins(SimulatedHost by, FenceRequest request)
    {
    }

    /// <summary>Called when an on or off action of <c>fence_scsi</c> has acted on the disks.</summary>
    public virtual void StorageChanged(SimulatedHost by, FenceRequest request, FenceResult result)
    {
    }

    /// <summary>Called when a fault is injected.</summary>
    public virtual void FaultInjected(Ha.Simulation.Faults.Fault fault)
    {
    }

    /// <summary>Called at the end of a run that has had no violation, for final checks.</summary>
    public virtual void AtEnd()
    {
    }

    /// <summary>Reports a violation of the invariant with the given number.</summary>
    protected void Violate(string number, string what) => cluster.Violate($"{number}: {what}");
}
