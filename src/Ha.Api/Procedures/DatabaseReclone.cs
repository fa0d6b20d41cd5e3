using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The procedure of <c>ha db reclone</c>. It has no time limit, because a copy can take days.</summary>
internal sealed class DatabaseReclone() : DatabaseProcedure("db-reclone", DatabaseNames.RecloneRequest, Resource, Node)
{
    public const string Prepare = "prepare", Copy = "copy", CatchUp = "catch-up";

    // The agent also removes a request that it has given up. A replica that was working then continues with its old
    // data, so only a new directory with replaced data shows the success. This is "-" and the earlier directories.
    private const string KeptBefore = "kept";
    private const int ReportSeconds = 60;

    public static DatabaseReclone Kind { get; } = new();

    // A repeated request makes an agent that has given up try again.
    public override bool IsShared => false;

    /// <summary>Returns why a node's agent cannot rebuild its server now, or null if it can.</summary>
    public static string? Obstacle(DatabaseView database, string node)
    {
        if (DaemonOf(database.Cib, node).Length == 0)
        {
            return $"{node} is not online.";
        }

        var isReplica = database.Servers().Any(server => server.Node == node && server.Role == "replica");
        return WhyPaused(database, node) ?? database.Primary switch
        {
            null when !database.IsStandbySite || database.Upstream != UpstreamState.Primary =>
                $"{database.Id} has no primary to copy from. Refusing to rebuild the server on {node}, because it may have the most recent data. Run 'ha why {database.Id}' for details.",
            var primary when primary == node => $"{node} is the primary of {database.Id}, and only a replica can be rebuilt. First promote another node with 'ha move {database.CloneId}'.",
            _ when isReplica || database.HasFailedOn(node) => null,
            _ => $"{database.Id} is not running on {node}, and has no recorded failure there. Only a running or failed replica can be rebuilt. Run 'ha why {database.Id}' to see what keeps it stopped.",
        };
    }

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var (database, node) = (DatabaseView.Find(input.Cib, wanted.Resource)!, wanted.Node);
        if ((Obstacle(database, node) ?? WhyBusy(database)) is { } obstacle)
        {
            return Refuse(obstacle);
        }

        string[] kept = Replicates(database, node) ? ["-", .. Kept(database, node)] : [];
        return new(
            wanted.With(KeptBefore, kept) with { Phase = Prepare },
            $"This rebuilds the replica of {database.Id} on {node} from the primary. Its old data is kept in a separate directory.")
        {
            NeedsYes = database.WaitsFor(node),
            Warning = !database.WaitsFor(node) ? ""
                : $"The rebuild blocks all commits on {database.Id} until it has finished, because the primary needs the synchronous replica on {node} to confirm them.",
        };
    }

    public override string Describe(Procedure procedure) => procedure switch
    {
        { State: ProcedureStates.Done } => $"The replica of {procedure.Resource} on {procedure.Node} has been rebuilt.",
        { Phase: Prepare } => $"Preparing to rebuild the replica of {procedure.Resource} on {procedure.Node}.",
        { Phase: Copy } => $"Copying the primary's data of {procedure.Resource} to {procedure.Node}.",
        _ => $"Waiting until {procedure.Resource} on {procedure.Node} replicates. If it does not, 'ha why {procedure.Resource}' shows the cause.",
    };

    public override string DescribeCancel(Procedure procedure) =>
        "A running copy is completed, and no new one is requested.";

    protected override string ServerOf(Procedure procedure) => procedure.Node;

    protected override ProcedureStep? Next(HealthInput input, Procedure procedure, DatabaseView database)
    {
        var (node, before) = (procedure.Node, procedure.Words(KeptBefore));
        if (input.Cib.Configuration.Nodes.All(one => one.Name != node))
        {
            return Abort(procedure);
        }

        if (before.Length > 0 && procedure.Phase != Prepare && Kept(database, node).Except(before).Any())
        {
            return new ProcedureStep(procedure.With(KeptBefore));
        }

        if (procedure.Phase == Copy && IsRequestLost(procedure, input.Cib))
        {
            return Enter(procedure, Prepare);
        }

        return procedure.Phase switch
        {
            Prepare => Request(procedure, database),
            Copy => IsRequested(database, node) && database.Primary != node ? null
                : Enter(procedure, CatchUp, [.. Undo(input.Cib, procedure)]),
            _ when !Replicates(database, node) && database.Primary != node => null,
            _ when before.Length == 0 => Finish(procedure),
            _ => NotRebuilt(procedure, $"the agent could not copy the data. 'journalctl -u ha' on {node} shows the cause")
                with { AfterSeconds = ReportSeconds },
        };
    }

    private ProcedureStep? Request(Procedure procedure, DatabaseView database)
    {
        var node = procedure.Node;
        if (database.Primary == node)
        {
            return NotRebuilt(procedure, "it has become the primary");
        }

        // The administrator has not accepted blocked commits, which a failure since the request can make necessary.
        if (Obstacle(database, node) is not null || (database.WaitsFor(node) && !procedure.IsForced))
        {
            return null;
        }

        // A replica whose server does not start is banned from its node, until a cleanup lifts the ban.
        var step = MakeRequest(procedure, database, Copy);
        return !database.HasFailedOn(node) ? step
            : step with { Changes = [.. step.Changes, new CibChange.Cleanup(database.Id, node, procedure.Key)] };
    }

    private static ProcedureStep NotRebuilt(Procedure procedure, string cause) => Abort(
        procedure, ExitCode.NotAchieved, $"The server of {procedure.Resource} on {procedure.Node} was not rebuilt, because {cause}.");

    private static IEnumerable<string> Kept(DatabaseView database, string node) => database.Servers()
        .Where(server => server.Node == node).SelectMany(server => server.Kept).Select(Uri.EscapeDataString);
}
