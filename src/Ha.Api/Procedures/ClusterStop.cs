using Ha.Actors.Execution;
using Ha.Actors.Membership;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The procedure of <c>ha cluster stop</c> and <c>ha cluster dissolve</c>.</summary>
/// <remarks>
/// <para>First stop-all-resources stops every resource where it is, in the configured order. Then every node is marked
/// as shutting down, which keeps the resources stopped, and the option is removed again. A daemon's restart clears the
/// mark, so the cluster starts normally. Only then do the daemons exit, through their usual clean shutdown.</para>
/// <para>The record names the daemons that it applies to. If the power fails during the stop, the cluster therefore
/// does not stop itself again when the hosts return.</para>
/// </remarks>
internal class ClusterStop(string name, bool isDissolving) : ProcedureKind(name)
{
    public const string Begin = "begin", StopResources = "stop-resources", MarkNodes = "mark-nodes";
    public const string StopDaemons = "stop-daemons";

    protected const string FilesMove = " Each host then disables ha.service and moves its cluster key, node list and state to a backup directory.";

    private const string Nodes = "nodes", Daemons = "daemons";
    private const int ExitTimeoutSeconds = 120;

    public static ClusterStop Stop { get; } = new(ProcedureNames.ClusterStop, isDissolving: false);

    public static ClusterStop Dissolve { get; } = new(ProcedureNames.ClusterDissolve, isDissolving: true);

    protected virtual string Outcome => "All resources are stopped";

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var cib = input.Cib;
        if (Obstacle(cib) is { Length: > 0 } obstacle)
        {
            return Refuse(obstacle);
        }

        var resources = ShutdownRules.Active(cib) is [_, ..] active ? $"all resources ({string.Join(", ", active)}), and then stop " : "";
        var effect = $"This will stop {resources}the ha daemon on {string.Join(", ", Present(cib))}.{(isDissolving ? FilesMove : "")}";
        return new(WithDaemons(cib, wanted) with { Phase = Begin }, effect) { NeedsYes = true };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        var cib = input.Cib;
        if (Remaining(cib, procedure).Count == 0)
        {
            return procedure.Phase == StopDaemons ? Finish(procedure) : Abort(procedure);
        }

        return procedure.Phase switch
        {
            Begin when IsAllStopped(cib) => Enter(procedure, StopResources),
            Begin => Enter(procedure, StopResources, SetOption(ShutdownRules.ClusterStopValue, procedure)),
            StopResources => AwaitResources(input, procedure),
            MarkNodes => Mark(input, procedure),
            _ => AwaitDaemons(input, procedure),
        };
    }

    public override ProcedureStep? NextHere(HealthInput input, Procedure procedure, OwnHost host) =>
        procedure.Phase == StopDaemons
        && procedure.Words(Daemons).Any(daemon => daemon.StartsWith(host.Incarnation, StringComparison.Ordinal))
            ? new(Next: null) { Stop = new DaemonStop([input.View.Self], procedure.Words(Nodes), isDissolving) } : null;

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure)
    {
        var marked = procedure.Phase is MarkNodes or StopDaemons ? Remaining(cib, procedure) : [];
        return [.. marked.Select(node => SetMark(node, null)), .. RemoveOption(cib, procedure)];
    }

    public override bool CanCancel(Procedure procedure) => procedure.Phase != StopDaemons;

    public override Procedure? Unrecorded(Cib cib) =>
        !isDissolving && ShutdownRules.IsClusterStopping(cib) && Procedure.RunningStop(cib) is null
            ? WithDaemons(cib, new Procedure(Name, "", "", MarkNodes)) : null;

    public override string Describe(Procedure procedure) => procedure switch
    {
        { State: ProcedureStates.Done } => "The cluster was stopped.",
        { Phase: StopDaemons } => $"{Outcome}. Stopping ha on {string.Join(", ", procedure.Words(Nodes))}.",
        _ => "Stopping all resources.",
    };

    public override string DescribeCancel(Procedure procedure) => "The cluster starts the resources again.";

    private string Obstacle(Cib cib)
    {
        var refusal = ShutdownRules.StopRefusal(cib, Present(cib));
        return !isDissolving || refusal.Length > 0 ? refusal : DissolveObstacle(cib);
    }

    protected static string DissolveObstacle(Cib cib)
    {
        if (MemberList.Of(cib.Configuration) is not { } list)
        {
            return "A cluster that uses corosync cannot be dissolved by ha. Stop it with 'ha cluster stop' instead.";
        }

        // A host that missed the dissolution would keep the cluster's key and log.
        return list.Members.Select(member => member.Name).Except(Present(cib)).FirstOrDefault() is { } absent
            ? $"{absent} is offline, and every node must be online to dissolve the cluster. Start ha there, or run 'ha node remove {absent}' first."
            : "";
    }

    // A node that fails meanwhile is fenced as usual, and the stop continues without it.
    private ProcedureStep? AwaitResources(HealthInput input, Procedure procedure)
    {
        var cib = input.Cib;
        if (!IsAllStopped(cib))
        {
            return Abort(procedure);
        }

        var active = ShutdownRules.Active(cib);
        if (IsOverdue(input, procedure))
        {
            var cause = active.Count > 0 ? $"These resources did not stop in time: {string.Join(", ", active)}." : Obstacle(cib);
            return Abort(procedure, ExitCode.TimedOut, $"The cluster stop timed out and was undone, so the resources start again. {cause}".Trim());
        }

        // A daemon that has restarted must probe first.
        var isProbing = input.Plan.Graph.Actions.Any(
            action => action is { Kind: ActionKind.Operation, Agent.IsFencing: false });
        return active.Count == 0 && !isProbing && Obstacle(cib).Length == 0
            ? Enter(WithDaemons(cib, procedure), MarkNodes) : null;
    }

    private ProcedureStep Mark(HealthInput input, Procedure procedure)
    {
        var (cib, marked) = (input.Cib, Remaining(input.Cib, procedure));
        if (marked.Count < Present(cib).Count || Obstacle(cib).Length > 0)
        {
            CibChange[] option = IsAllStopped(cib) ? [] : [SetOption(ShutdownRules.ClusterStopValue, procedure)];
            return Enter(procedure, StopResources, [.. option, .. marked.Select(node => SetMark(node, null))]);
        }

        return Enter(
            WithDaemons(cib, procedure), StopDaemons,
            [.. marked.Select(node => SetMark(node, $"{input.Now}")), .. RemoveOption(cib, procedure)]);
    }

    private ProcedureStep? AwaitDaemons(HealthInput input, Procedure procedure) =>
        input.Now - procedure.ChangedAt > ExitTimeoutSeconds + (2 * input.View.DetectionTime.TotalSeconds)
            ? Fail(procedure, ExitCode.TimedOut, $"{Outcome}, but ha has not stopped on {string.Join(", ", Remaining(input.Cib, procedure))}. Check 'journalctl -u ha' there.")
            : null;

    protected static Procedure WithDaemons(Cib cib, Procedure procedure) =>
        procedure.With(Nodes, Present(cib)).With(Daemons, Present(cib).Select(node => DaemonOf(cib, node)));

    // The nodes that still run a daemon that the record names.
    protected static List<string> Remaining(Cib cib, Procedure procedure) =>
        [.. Present(cib).Where(node => procedure.Words(Daemons).Contains(DaemonOf(cib, node)))];

    private static bool IsAllStopped(Cib cib) => cib.Configuration.StopsAllResources;

    // An option that the administrator has set stays.
    private static CibChange[] RemoveOption(Cib cib, Procedure procedure) =>
        ShutdownRules.IsClusterStopping(cib) ? [SetOption(null, procedure)] : [];

    private static CibChange.SetProperty SetOption(string? value, Procedure procedure) =>
        new(OptionKeys.StopAllResources.Name, value, procedure.Key);

    private static CibChange.SetAttribute SetMark(string node, string? value) =>
        new(node, LeaveMachine.Attribute, value, IsPermanent: false, "");
}
