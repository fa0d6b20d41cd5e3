using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The cluster's part of <c>ha cluster leave</c>: the node's daemon shuts down as usual, and the node is then
/// removed by the rules of <c>ha node remove</c>.</summary>
/// <remarks>Nodes that leave at the same time must not end the quorum. Each is first marked, and the quorum is then
/// checked without all marked nodes.</remarks>
internal sealed class ClusterLeave() : ProcedureKind("cluster-leave", Node)
{
    public const string Queued = "queued", StopDaemon = "stop-daemon", Remove = "remove";

    private const string Daemon = "daemon";
    private const int QueueTimeoutSeconds = 180;

    public static ClusterLeave Kind { get; } = new();

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var (cib, node) = (input.Cib, wanted.Node);
        if (MemberList.Of(cib.Configuration) is not { } list)
        {
            return Refuse("The members of this cluster are in corosync.conf. Remove the node there.");
        }

        if (node != input.View.Self && !ProcedureRules.CanDrive(cib, node))
        {
            return Refuse($"{node} is offline. Run 'ha cluster leave' on that host, or 'ha node remove {node}' here.");
        }

        if (ShutdownRules.LeaveRefusal(cib, list, Present(cib), node) is { Length: > 0 } refusal)
        {
            return Refuse(refusal);
        }

        var stopped = PreviewView.StoppedByDrain(cib, PatchRules.Drain(node, isOn: true), input.Now);
        string[] outage = stopped.Count > 0 ? [$"No other node can run {string.Join(", ", stopped)}, so this causes an outage."] : [];
        var blocked = DatabaseView.BlockedWithout(cib, node).Select(database =>
            $"All writes to {database} will then be blocked, because too few replicas remain. First add a node, or set the resource parameter when_alone = go-on.");
        return new(wanted with { Phase = Queued }, $"{node} will leave the cluster permanently, after its resources have moved to other nodes.")
        {
            NeedsYes = true,
            Warning = string.Join(' ', outage.Concat(blocked)),
        };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        var (cib, node) = (input.Cib, procedure.Node);
        if (MemberList.Of(cib.Configuration) is not { } list || list.Find(node) is not { } member)
        {
            return Finish(procedure);
        }

        if (IsOverdue(input, procedure))
        {
            return Abort(procedure, ExitCode.TimedOut, $"{node} has not left the cluster in time. Run 'ha why {node}' for its state.");
        }

        if (procedure.Phase == Queued)
        {
            return TakeTurn(input, procedure, list);
        }

        if (DaemonOf(cib, node) is { Length: > 0 } daemon && daemon != procedure.Value(Daemon))
        {
            return Abort(procedure, ExitCode.Failed, $"{node} is still a member, because it rejoined before it was removed. Run 'ha cluster leave' there again.");
        }

        var removal = MemberRequestRules.Remove(
            cib, list, node, ((EpochState.Active)input.View.Epoch).Members, $"{procedure.StartedBy} started {procedure.Key}");
        return !member.IsLeaving && removal.Change is { } change ? Enter(procedure, Remove, change) : null;
    }

    public override ProcedureStep? NextHere(HealthInput input, Procedure procedure, OwnHost host) =>
        procedure.Phase == StopDaemon && procedure.Value(Daemon).StartsWith(host.Incarnation, StringComparison.Ordinal)
            ? new ProcedureStep(Next: null) { Stop = new([procedure.Node], [procedure.Node], IsDissolving: false) }
            : null;

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) =>
        IsMarked(cib, procedure.Node) ? [SetMark(procedure.Node, null)] : [];

    public override bool CanCancel(Procedure procedure) => procedure.Phase == Queued;

    public override string Describe(Procedure procedure) => procedure switch
    {
        { State: ProcedureStates.Done } => $"{procedure.Node} has left the cluster. If its cluster files are still in place, run 'ha cluster leave' there.",
        { Phase: Queued } => "Waiting for any other nodes that are leaving or shutting down, so that the cluster keeps its quorum.",
        { Phase: StopDaemon } => $"Moving the resources off {procedure.Node}, and stopping ha there.",
        _ => $"Removing {procedure.Node} from the member list.",
    };

    public override string DescribeCancel(Procedure procedure) => $"{procedure.Node} stays a member.";

    private static ProcedureStep? TakeTurn(HealthInput input, Procedure procedure, MemberList list)
    {
        var (cib, node) = (input.Cib, procedure.Node);
        var refusal = Present(cib).Contains(node) ? ShutdownRules.LeaveRefusal(cib, list, node) : "It is offline.";
        if (refusal.Length == 0)
        {
            return IsMarked(cib, node) ? Enter(procedure.With(Daemon, DaemonOf(cib, node)), StopDaemon)
                : new ProcedureStep(null, SetMark(node, "true"));
        }

        if (input.Now - procedure.ChangedAt > QueueTimeoutSeconds)
        {
            return Abort(procedure, ExitCode.Refused, $"{node} has not left the cluster. {refusal}");
        }

        return IsMarked(cib, node) ? new ProcedureStep(null, SetMark(node, null)) : null;
    }

    private static bool IsMarked(Cib cib, string node) =>
        cib.Status.Find(node)?.Attributes.FindFirst(ShutdownRules.LeavingAttribute) is not null;

    private static CibChange.SetAttribute SetMark(string node, string? value) =>
        new(node, ShutdownRules.LeavingAttribute, value, IsPermanent: false, "");
}
