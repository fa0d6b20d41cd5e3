using System.Globalization;
using Ha.Hocon;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Notify;

/// <summary>A role change, as passed to notify scripts and alert recipients.</summary>
/// <param name="Router">The router's ID, with a suffix for the IPv6 half of a dual-stack router.</param>
/// <param name="From">The previous role.</param>
/// <param name="To">The new role.</param>
/// <param name="Cause">The reason for the change.</param>
/// <param name="Priority">The router's current priority.</param>
/// <param name="At">The wall-clock time of the change.</param>
public sealed record RoleChange(
    string Router, VirtualRouterRole From, VirtualRouterRole To, RoleCause Cause, int Priority, DateTimeOffset At)
{
    /// <summary>True if the router is being stopped, by a shutdown or by a reload that removes it.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Returns a role's name as shown in output.</summary>
    public static string RoleName(VirtualRouterRole role) => role switch
    {
        VirtualRouterRole.Active => "active",
        VirtualRouterRole.Backup => "backup",
        VirtualRouterRole.Fault => "fault",
        _ => "stopped",
    };

    /// <summary>Returns the description of a cause as shown in output.</summary>
    public static string CauseText(RoleCause cause) => cause switch
    {
        RoleCause.Started => "started",
        RoleCause.Stopped => "stopped",
        RoleCause.Silence => "the active VRRP router stopped advertising",
        RoleCause.Resign => "the active VRRP router gave up its role",
        RoleCause.Preempt => "this router preempted a router with a lower priority",
        RoleCause.Outranked => "a router with a higher priority is active",
        RoleCause.Granted => "promoted by the cluster",
        RoleCause.GrantEnded => "the promotion by the cluster was revoked or expired",
        RoleCause.BoundStarted => "the bound_to resource started",
        RoleCause.BoundStopped => "the bound_to resource stopped",
        RoleCause.QuorumGained => "quorum was gained",
        RoleCause.QuorumLost => "quorum was lost",
        RoleCause.YieldOrdered => "a handover to another router was requested",
        RoleCause.TakeoverOrdered => "a takeover was requested",
        RoleCause.TrackerFailed => "a check failed",
        RoleCause.LinkDown => "the link is down",
        RoleCause.NoAddress => "the interface has no source address for advertisements",
        RoleCause.Recovered => "the fault was cleared",
        RoleCause.LateWakeUp => "the VRRP process was stalled for too long",
        RoleCause.Resumed => "the VRRP process restarted",
        _ => "another router in its sync group changed role",
    };

    /// <summary>Describes the change for the journal and for alert mails.</summary>
    public string Describe() => PlainText.Line(string.Create(
        CultureInfo.InvariantCulture,
        $"router '{Router}' changed from {RoleName(From)} to {RoleName(To)} on this host (cause: {JournalText(Cause)}; this host's VRRP priority: {Priority})"));

    /// <summary>Formats the change as the line that is written to the named pipe.</summary>
    public override string ToString() => PlainText.Line(string.Create(
        CultureInfo.InvariantCulture,
        $"router \"{Router}\" {RoleName(From)} {RoleName(To)} {Priority} \"{CauseText(Cause)}\""));

    // Scripts read CauseText from JSON and from the named pipe, so only the journal, alert mails and the agent's exit
    // reasons get the longer wording.
    internal static string JournalText(RoleCause cause) => cause switch
    {
        RoleCause.GrantEnded => "either a normal demotion by the cluster, or this node's ha daemon stopped confirming that the node may keep the virtual IPs",
        RoleCause.Started => "the router was started",
        RoleCause.Stopped => "the router was stopped",
        RoleCause.Recovered => "the problem that had kept the router in state fault is gone",
        RoleCause.NoAddress => "the router's network interface has no IP address to send advertisements from",
        RoleCause.BoundStarted => "the resource named in the router's bound_to parameter started here",
        RoleCause.BoundStopped => "the resource named in the router's bound_to parameter is no longer active here",
        RoleCause.YieldOrdered => "a handover to a backup was requested by 'ha vrrp yield', a stop of the service or a demote action of the cluster",
        RoleCause.TakeoverOrdered => "'ha vrrp take' or a promote action of the cluster told this host to take over",
        RoleCause.TrackerFailed => "a health check or interface that the router tracks failed",
        RoleCause.LinkDown => "the link of the router's network interface is down",
        RoleCause.LateWakeUp => "the VRRP process was stalled for so long that another host may have taken over",
        _ => CauseText(cause),
    };
}
