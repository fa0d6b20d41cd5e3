using Ha.Actors.Replication;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Nodes that cannot run resources, or soon may not.</summary>
internal static class NodeConditions
{
    /// <summary>Unclean, offline or pending. A failed node passes through all three, which is one problem.</summary>
    public static readonly ConditionKind Down = new(
        "node-down", Severity.Warning, "A node is offline, unclean or still joining.",
        "Power it on, and start its daemon.");

    public static readonly ConditionKind Drained = new(
        "node-drained", Severity.Warning, "A node is in standby, and runs no resources.",
        "Undrain it when your work is done.");

    public static readonly ConditionKind Maintenance = new(
        "node-maintenance", Severity.Warning, "A node's resources are not managed.",
        "End its maintenance mode when your work is done.");

    public static readonly ConditionKind DiskFull = new(
        "disk-full", Severity.Warning, "The file system of a node's state directory is full.",
        "Free some space there.");

    public static readonly ConditionKind Certificate = new(
        "certificate-expiry", Severity.Warning, "A node's TLS certificate is invalid, or expires soon.",
        "Check the host's clock, and replace the certificate.");

    public static readonly ConditionKind Listener = new(
        "listener-failed", Severity.Warning, "A node cannot serve its metrics, health checks or web UI.",
        "Free the port, or correct `node.conf` and restart the daemon.");

    public static readonly ConditionKind Pacemaker = new(
        "pacemaker-running", Severity.Warning, "Pacemaker runs beside ha, and can start a second copy.",
        "Follow the steps in the text, in their order.");

    public static readonly ConditionKind Takeover = new(
        "takeover-unfinished", Severity.Warning, "A takeover has stopped halfway, so nothing manages the resources.",
        "Run `ha takeover` on all nodes.");

    public static readonly ConditionKind Patching = new(
        "node-patching", Severity.Warning, "A node is being patched.",
        "Wait.");

    public static readonly ConditionKind PatchFailed = new(
        "patch-failed", Severity.Warning, "The patch of a node has failed.",
        "Correct the cause, and repeat the patch there.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
        SecondManagers(input.Cib).Concat(Takeovers(input.Cib)).Concat(Unavailable(input))
            .Concat(FullDisks(input.Cib)).Concat(Certificates(input.Cib)).Concat(Listeners(input.Cib))
            .Concat(Patch(input.Cib));

    /// <summary>Returns the keys of the conditions that keep resources off a node.</summary>
    public static IEnumerable<string> KeysOf(string node) => new[]
    {
        Down, Drained, Maintenance, FencingConditions.Sbd, FencingConditions.NotUnfenced,
        FencingConditions.AboutToReset,
    }.Select(kind => kind.KeyOf(node));

    // Without an epoch, the committed state of a node that must be fenced may be older than its last join.
    private static IEnumerable<Condition> Unavailable(HealthInput input) =>
        from node in input.Plan.Nodes.ExceptBy(
            HealthRules.UnloggedFailures(input.View).Select(one => one.Target), one => one.Name)
        let kind = KindOf(input.Cib, node)
        where kind is not null
        select Describe(kind, input.View, node).CausedBy(CausesOf(kind, input, node));

    private static ConditionKind? KindOf(Cib cib, NodePlan node) => node switch
    {
        { IsOnline: false } or { IsUnclean: true } => Down,
        { IsStandby: true } => Drained,
        { IsMaintenance: true } when !HealthRules.IsInMaintenance(cib) => Maintenance,
        _ => null,
    };

    private static List<string> CausesOf(ConditionKind kind, HealthInput input, NodePlan node)
    {
        List<string> patch = node.IsUnclean ? [] : [Patching.KeyOf(node.Name), PatchFailed.KeyOf(node.Name)];
        return kind != Down ? patch :
        [
            FencingConditions.Failed.KeyOf(node.Name), .. QuorumConditions.ObstaclesOf(input.View, node.Name), .. patch,
            QuorumConditions.NoQuorum.KeyOf(),
        ];
    }

    private static Condition Describe(ConditionKind kind, ReplicaView view, NodePlan node)
    {
        var (cib, name) = (view.Cib, node.Name);
        if (view.AssumedOff?.Node == name)
        {
            return UnfencedPairConditions.Assumed(kind, view, name);
        }

        if (node.Code == Cause.OnFailStandby)
        {
            return kind.Of(name, $"{name} is in standby: {node.Reason}", NodeExplanations.CleanupCommand(cib, name));
        }

        if (node.IsMaintenance && cib.Status.Find(name) is { IsProcessUp: not true } state)
        {
            var outlook = MaintenanceRules.IsInMaintenanceUntilRestart(state)
                ? " The node's resources are unmanaged until ha is started on it again."
                : state.Expected == "member" ? " The node will be fenced when maintenance mode ends." : "";
            return state.IsMember == true
                ? kind.Of(name, $"ha is not running on {name}.{outlook}", $"Run 'systemctl start ha' on {name}.")
                : kind.Of(name, $"{name} is offline.{outlook}", $"Power on {name} or repair its network, and check that ha is running there.");
        }

        var word = NodeExplanations.StateOf(node);
        var hasReason = node is { Reason.Length: > 0, IsMaintenance: false, IsStandby: false }
            && node.Reason != $"it is {word}";
        var text = node.IsMaintenance && !HealthRules.IsInMaintenance(cib) ? "in maintenance mode"
            : word == "drained" ? "drained (in standby)" : word;
        return kind.Of(name, $"{name} is {text}{(hasReason ? $": {node.Reason}" : "")}", Advice(view, node));
    }

    private static string Advice(ReplicaView view, NodePlan node) => node switch
    {
        _ when NodeExplanations.NeedsStart(view, node) => $"Power on {node.Name} if it is off, and run 'systemctl start ha' there.",
        { IsStandby: true } when PatchLock.Of(view.Cib) is { Phase: not PatchPhase.Failed } patch
            && patch.Node == node.Name => "",
        { IsStandby: true } => $"ha node undrain {node.Name}",
        { IsMaintenance: true } when !HealthRules.IsInMaintenance(view.Cib) => $"ha node maintenance {node.Name} --off",
        { IsUnclean: true } => $"ha why {node.Name}",
        _ => "",
    };

    private static IEnumerable<Condition> SecondManagers(Cib cib) =>
        from state in cib.Status.Nodes
        let tool = AttributeKeys.Pacemaker.TextOf(state)
        where state.IsProcessUp == true && tool is not null
        select Pacemaker.Of(
            state.Name, $"Pacemaker is running on {state.Name} beside ha, and can start a second copy of a resource.",
            $"On {state.Name}, run '{tool} -n maintenance-mode -v true', so that Pacemaker stops no resources. Do not use pcs or crm for that. "
            + "Then run 'systemctl stop pacemaker' and 'systemctl mask pacemaker', in that order.");

    private static IEnumerable<Condition> Takeovers(Cib cib) =>
        cib.Status.Nodes.Where(state => state.Attributes.FindFirst(AttributeKeys.Takeover.Name) != null)
            .Take(1).Select(_ =>
            Takeover.Of("", "The takeover from Pacemaker is unfinished, so nothing manages the resources.", "Run 'ha takeover' on all nodes."));

    private static IEnumerable<Condition> FullDisks(Cib cib) =>
        from state in cib.Status.Nodes
        let path = DiskReport.FullDirectoryOf(state)
        where path is not null && state is { IsMember: true, IsProcessUp: true }
        select DiskFull.Of(
            state.Name,
            $"The file system that contains {path} on {state.Name} is full. If a write fails there, {state.Name} stops its resources and leaves the cluster.",
            $"Free some space on {state.Name}.");

    private static IEnumerable<Condition> Certificates(Cib cib) =>
        from state in cib.Status.Nodes
        let problem = AttributeKeys.Certificate.TextOf(state)
        where problem is not null && state is { IsMember: true, IsProcessUp: true }
        select Certificate.Of(
            state.Name, $"On {state.Name}, the TLS certificate {problem}. The web UI or the metrics endpoint uses it.",
            $"Check the clock on {state.Name}, and replace the certificate. The daemon loads it without a restart.");

    private static IEnumerable<Condition> Listeners(Cib cib) =>
        from state in cib.Status.Nodes
        let problem = AttributeKeys.Listeners.TextOf(state)
        where problem is not null && state is { IsMember: true, IsProcessUp: true }
        select Listener.Of(
            state.Name, $"The daemon on {state.Name} cannot listen on {problem}. It keeps trying.",
            $"Run 'ss -ltnp' on {state.Name} to see who has the port, or correct node.conf there and restart the daemon.");

    private static IEnumerable<Condition> Patch(Cib cib) => PatchLock.Of(cib) switch
    {
        { Phase: PatchPhase.Failed } failed => [PatchFailed.Of(failed.Node, failed.FailureText, failed.Advice)],
        { Phase: PatchPhase.Running or PatchPhase.Rebooting } held =>
            [Patching.Of(held.Node, $"{held.Node} is being patched by 'ha node patch'.")],
        _ => [],
    };
}
