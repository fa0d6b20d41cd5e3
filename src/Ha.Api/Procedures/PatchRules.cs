using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Api.Procedures;

/// <summary>The checks of <see cref="NodePatch"/>, and the steps that follow from the <see
/// cref="PatchLock"/>.</summary>
/// <remarks>The patched node's daemon returns it to service, or the driver does so for a witness. The coordinator
/// enforces the deadline, because the host may never return.</remarks>
internal static class PatchRules
{
    // Under load, a replica that keeps up can show this much lag.
    private const int MaxLagSeconds = 1;

    // A service that fails right after its start must not let the next node begin.
    private const int HealthySeconds = 5;

    /// <summary>Returns why the cluster cannot spare a node now, or null if it can.</summary>
    /// <param name="status">The status.</param>
    /// <param name="isRetry">True if the last patch of this node has failed. The node is then usually still drained,
    /// which causes warnings of its own.</param>
    public static string? WhyNotReady(StatusReply status, bool isRetry = false)
    {
        static bool IsHarmless(ConditionReply one) => one.Accepted || one.Severity == Verdict.Info;
        var isOwnFailure = isRetry && status.State == "DEGRADED"
            && status.Nodes.All(node => node.State == "online" || node.Name == status.Node);
        var isAccepted = status.Conditions is [_, ..] all && all.All(IsHarmless);
        if (status.State != "HEALTHY" && !isOwnFailure && !isAccepted)
        {
            var keys = (status.Conditions ?? []).Where(one => !IsHarmless(one)).Select(one => one.Cause ?? one.Key);
            return $"the cluster is {status.State}{(keys.FirstOrDefault() is { } key ? $" ({key})" : "")}";
        }

        if (status.Transition != "settled")
        {
            return "resources are being started or stopped";
        }

        var behind = status.Databases?.FirstOrDefault(server =>
            server is { Role: "replica", LagSeconds: null or > MaxLagSeconds }
                && !(isRetry && server.Node == status.Node));
        return behind is null ? null : $"the replica of {behind.Resource} on {behind.Node} is behind its primary";
    }

    /// <summary>Returns why draining or rebooting the node would cause an outage, or null.</summary>
    public static string? WhyNeeded(Cib cib, string node, bool reboots, long now) =>
        PreviewView.StoppedByDrain(cib, Drain(node, isOn: true), now) is [_, ..] stopped
            ? $"no other node can run {string.Join(", ", stopped)}"
        : DatabaseView.BlockedWithout(cib, node) is [var database, ..]
            ? $"writes to {database} would be blocked while {node} is drained, as too few replicas would remain and the resource is set to wait for a replica (when_alone = wait)"
        : reboots && cib.Configuration.Nodes.Count > 1 && PreviewView.LosesQuorumWithout(cib, node)
            ? "the other nodes would lose quorum during the reboot" : null;

    /// <summary>Returns why no other node is ready for a service of the node, or null.</summary>
    public static string? WhyLastGoodNode(HealthInput input, string node) => input.Targets.Values
        .Where(one => one is { Holders: [var only], Nodes: [] } && only == node)
        .SelectMany(one => one.Obstacles).FirstOrDefault()?.Text;

    /// <summary>Returns why the drained node must not reboot now, or null. The administrator's command can take a long
    /// time, so the checks before the drain may be out of date.</summary>
    public static string? WhyNotReboot(Cib cib, StatusReply status) =>
        !status.Quorate ? "this node has no quorum"
        : cib.Configuration.Nodes.Count > 1 && PreviewView.LosesQuorumWithout(cib, status.Node)
            ? "another node has gone offline, so the remaining nodes would lose quorum during the reboot"
        : status.Nodes.Any(node => node.Name == status.Node && node.Tasks > 0)
            ? "resources are running on it again" : null;

    /// <summary>Returns the change that drains or undrains a node.</summary>
    public static CibChange Drain(string node, bool isOn) =>
        new CibChange.SetAttribute(node, AttributeName.Standby, isOn ? "on" : null, IsPermanent: true, "ha node patch");

    /// <summary>Returns this daemon's next step, or null if there is none.</summary>
    /// <param name="input">This node's state.</param>
    /// <param name="boot">The name of this host's current boot.</param>
    public static ProcedureStep? Next(HealthInput input, string boot)
    {
        var (view, cib) = (input.View, input.Cib);
        if (!view.IsActive || PatchLock.Of(cib) is not { Phase: not PatchPhase.Failed } held)
        {
            return null;
        }

        if (view.IsCoordinator && input.Now > held.Deadline)
        {
            return new(null, held.Fail(cib, held.Phase switch
            {
                PatchPhase.Running => $"{held.Node} was not drained (put in standby) and patched within the time limit of 'ha node patch' (--within)",
                PatchPhase.Rebooting => $"{held.Node} did not return from its reboot within the time limit of 'ha node patch' (--within)",
                _ => "the cluster did not become healthy within the time limit of 'ha node patch' (--within)",
            }));
        }

        var isDrained = cib.Configuration.Nodes.Any(node => node.Name == held.Node
            && node.Attributes.Any(set => set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)
                && set.Values.Any(pair => pair.Name == AttributeName.Standby)));
        var isResponsible = held.IsOfWitness ? ProcedureRules.IsDriver(view) : held.Node == view.Self;
        return !isResponsible ? null : held.Phase switch
        {
            not PatchPhase.Returning => held.IsOfWitness ? null : AfterBoot(cib, held, boot),
            PatchPhase.Returning when isDrained && !held.IsOfWitness => new(null, Drain(held.Node, isOn: false)),
            PatchPhase.Returning when WhyNotReady(StatusView.Of(input)) is null
                && HealthyTime.HasPassed(cib, HealthyTime.ServicesOf(cib), input.Now) =>
                new(null, PatchLock.Replace(cib, null, EventOf(held, "has been patched"))) { AfterSeconds = HealthySeconds },
            _ => null,
        };
    }

    /// <summary>Returns the step that is due if the lock's node has booted since it took the lock, or null.</summary>
    public static ProcedureStep? AfterBoot(Cib cib, PatchLock held, string boot) => held.Phase switch
    {
        PatchPhase.Running when held.Boot.Length > 0 && held.Boot != boot =>
            new(null, held.Fail(cib, $"{held.Node} was reset or rebooted before the command had finished")),
        PatchPhase.Rebooting when held.Boot != boot => new(null, PatchLock.Replace(
            cib, held with { Phase = PatchPhase.Returning }, EventOf(held, "has rebooted during 'ha node patch'"))),
        _ => null,
    };

    // The subject of an event is the node that commits the change.
    private static string EventOf(PatchLock held, string predicate) =>
        held.IsOfWitness ? $"recorded that {held.Node} {predicate}" : predicate;
}
