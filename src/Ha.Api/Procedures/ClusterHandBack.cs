using Ha.Health;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The procedure of <c>ha cluster dissolve --keep-running</c>. It enters maintenance mode, in which daemons
/// exit without stopping anything, and waits for the operations in progress.</summary>
internal sealed class ClusterHandBack() : ClusterStop(ProcedureNames.ClusterHandBack, isDissolving: true)
{
    private const string Pause = "pause", WasPaused = "was-paused";

    public static ClusterHandBack Kind { get; } = new();

    protected override string Outcome => "The resources keep running";

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var cib = input.Cib;

        // Remove this in 1.3.
        if (cib.Status.Nodes.FirstOrDefault(node =>
            node.IsProcessUp == true && FeatureLevels.PublishedBy(node) is not > FeatureLevels.Oldest)
            is { Name: var old })
        {
            return Refuse($"{old} runs a version of ha that cannot hand its services back. Upgrade it first.");
        }

        return DissolveObstacle(cib) is [_, ..] obstacle ? Refuse(obstacle) : new(
            WithDaemons(cib, wanted).With(WasPaused, cib.Configuration.IsInMaintenance ? ["true"] : []) with { Phase = Begin },
            $"This will stop the ha daemon on {string.Join(", ", Present(cib))}. The resources keep running where they are, and nothing fails over afterward.{FilesMove}")
        {
            NeedsYes = true,
        };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        var cib = input.Cib;
        if (procedure.Phase == StopDaemons || Remaining(cib, procedure).Count == 0)
        {
            return base.Next(input, procedure);
        }

        if (procedure.Phase == Begin)
        {
            return Enter(procedure, Pause, new CibChange.SetProperty(MaintenanceRules.Option, "true", procedure.Key));
        }

        var isBusy = cib.Status.Nodes.SelectMany(node => node.History).SelectMany(history => history.Entries)
            .Any(entry => entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 });
        return !cib.Configuration.IsInMaintenance ? Abort(procedure)
            : !isBusy && DissolveObstacle(cib).Length == 0 ? Enter(WithDaemons(cib, procedure), StopDaemons)
            : IsOverdue(input, procedure)
            ? Abort(procedure, ExitCode.TimedOut, $"The cluster was not dissolved, because it did not come to rest in time. {DissolveObstacle(cib)}".Trim())
            : null;
    }

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) => procedure.Value(WasPaused).Length > 0
        ? [] : [new CibChange.SetProperty(MaintenanceRules.Option, null, procedure.Key)];

    public override string Describe(Procedure procedure) =>
        procedure.Phase == StopDaemons ? base.Describe(procedure) : "Waiting for the operations in progress.";

    public override string DescribeCancel(Procedure procedure) => "The cluster keeps its resources.";
}
