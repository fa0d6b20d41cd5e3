using Ha.Api.Views;
using Ha.Databases;
using Ha.Databases.Settings;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The procedure of <c>ha db restart</c>: restarts the replicas one at a time, switches over, and restarts the
/// old primary. Each step waits until the database is healthy again, so a failure leaves it running.</summary>
internal sealed class DatabaseRestart() : DatabaseProcedure("db-restart", DatabaseNames.RestartRequest, Resource)
{
    public const string Prepare = "prepare", Restart = "restart", Switchover = "switchover";

    // All servers, and those that are still to be restarted. The first primary is the last of both.
    private const string Servers = "servers", Queue = "queue";
    private const string Primary = "primary", Pending = "pending", Waiting = "waiting", Retried = "retried";

    // Longer than a replica's monitor interval, because its last result may be out of date.
    private const int StableSeconds = 2;
    private const int SwitchoverPatienceSeconds = 30, ReplicaPatienceSeconds = 30;

    // Each restart causes warnings that end by themselves.
    private const int WarningSeconds = 15;

    public static DatabaseRestart Kind { get; } = new();

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var database = DatabaseView.Find(input.Cib, wanted.Resource)!;
        var replicas = database.Servers().Where(server => server.Role == "replica").Select(server => server.Node)
            .ToList();
        if ((WhyBusy(database) ?? Obstacle(database, replicas)) is { } obstacle)
        {
            return Refuse(obstacle);
        }

        var primary = database.Primary!;
        string[] servers = [.. replicas, primary];
        return new(
            wanted.With(Servers, servers).With(Queue, servers).With(Primary, primary) with { Phase = Prepare },
            $"This restarts {database.Id} on one replica at a time ({string.Join(", ", replicas)}), then switches over to a replica and restarts the old primary {primary}.")
        {
            Warning = replicas is not [var only] || !database.WaitsFor(only) ? ""
                : $"{only} is the only replica, so writes block while the database restarts on {only}, and again while it restarts on {primary}. "
                + "To let them continue, set the resource parameter when_alone = go-on.",
        };
    }

    public override string Describe(Procedure procedure)
    {
        var (node, all) = (ServerOf(procedure), procedure.Words(Servers));
        if (procedure.State != ProcedureStates.Done)
        {
            var step = node == procedure.Value(Primary) ? $"Switching {procedure.Resource} over from {node} to a replica."
                : $"Restarting {procedure.Resource} on {node} ({Array.IndexOf(all, node) + 1} of {all.Length}).";
            return procedure.Value(Waiting) is [_, ..] warning ? $"{step} This waits, because {warning}." : step;
        }

        return procedure.Words(Pending) is not [_, ..] pending ? "The rolling restart is complete."
            : $"All servers were restarted, but 'ha status' still shows a pending restart on {string.Join(", ", pending)}. A new directory, account or port needs 'ha stop' and 'ha start'. "
                + "To lower max_connections or a similar limit of PostgreSQL, follow the steps in /usr/share/doc/ha/docs/postgresql.md.";
    }

    public override string DescribeCancel(Procedure procedure) =>
        "A running restart or switchover is completed, and no further server is restarted.";

    protected override string ServerOf(Procedure procedure) => procedure.Words(Queue).FirstOrDefault("");

    protected override ProcedureStep? Next(HealthInput input, Procedure procedure, DatabaseView database)
    {
        var isShown = procedure.Value(Waiting).Length > 0;
        if (Advance(input, procedure, database) is { } step)
        {
            return isShown ? step with { Next = step.Next?.With(Waiting) } : step;
        }

        // A text that changes is not stored again, because that would restart the timeout.
        return isShown
            || WarningOf(database, procedure.Words(Servers), Unrestarted(procedure)) is not { } warning ? null
            : new ProcedureStep(procedure.With(Waiting, warning)) { AfterSeconds = WarningSeconds };
    }

    private ProcedureStep? Advance(HealthInput input, Procedure procedure, DatabaseView database)
    {
        var (node, expected) = (ServerOf(procedure), procedure.Value(Primary));
        if (IsOverdue(input, procedure))
        {
            var what = node == expected ? "the switchover" : $"the restart on {node}";
            return Stop(procedure, ExitCode.TimedOut, $"{what} did not complete within {procedure.TimeoutSeconds} s");
        }

        if (database.PendingParameters.Find(one => one.Rejection.Length > 0) is { } rejected)
        {
            return procedure is { Phase: Prepare } && procedure.Value(Retried).Length == 0
                && procedure.Value(Queue) == procedure.Value(Servers) ? Retry(procedure, database)
                : Stop(procedure, ExitCode.NotAchieved, $"the server on {rejected.Node} did not start with the new value of the parameter {rejected.Name}, and has returned to the old one");
        }

        if (procedure.Words(Servers).Select(one => WhyNoReplica(database, one))
            .FirstOrDefault(one => one is not null) is { } why)
        {
            return Stop(procedure, ExitCode.NotAchieved, why) with { AfterSeconds = ReplicaPatienceSeconds };
        }

        if (node == expected)
        {
            return SwitchOver(input, procedure, database);
        }

        // The remaining steps were planned for the earlier roles, and the cause of the failover is unknown.
        if (database.Primary is { } successor && successor != expected)
        {
            return Stop(procedure, ExitCode.NotAchieved, $"its primary moved from {expected} to {successor} during the restart on {node}");
        }

        if (!IsReady(database, procedure.Words(Servers), Unrestarted(procedure)))
        {
            return null;
        }

        return procedure.Phase == Prepare || IsRequestLost(procedure, input.Cib)
            ? MakeRequest(procedure, database, Restart)
            : NextServer(procedure, database) with { AfterSeconds = StableSeconds };
    }

    private static string? WhyNoReplica(DatabaseView database, string node)
    {
        if (database.HasFailedOn(node, OperationName.Start)
            && !database.Servers().Any(server => server.Node == node && server.Role is "replica" or "primary"))
        {
            return $"the server on {node} does not start";
        }

        return database.FindingOn(node) is { Code: Finding.NotReplicating } finding
            ? $"the server on {node} has not returned as a replica ({finding.Text})" : null;
    }

    // An administrator who repeats the restart may have corrected the host.
    private static ProcedureStep Retry(Procedure procedure, DatabaseView database)
    {
        var (name, pending) = (database.NameOf(DatabaseNames.Parameters), database.PendingParameters);
        var untried = PendingParameter.TextOf(pending.Select(one => one with { Rejection = "" }));
        return new(
            procedure.With(Retried, "true"),
            new CibChange.SetProperty(name, untried, "", database.Cib.Configuration.Property(name)));
    }

    private static ProcedureStep NextServer(Procedure procedure, DatabaseView database)
    {
        var pending = database.Servers().Where(server => server.RestartPending.Length > 0).Select(one => one.Node);
        return procedure.Words(Queue) is [_, .. { Length: > 0 } rest]
            ? Enter(procedure.With(Queue, rest), Prepare) : Finish(procedure.With(Pending, pending));
    }

    // Resources that follow the primary, such as its virtual IP, move with it.
    private static ProcedureStep? SwitchOver(HealthInput input, Procedure procedure, DatabaseView database)
    {
        if (!IsReady(database, procedure.Words(Servers), Unrestarted(procedure))
            || input.Cib.Status.Moves.Any(one => one.ResourceId == database.CloneId))
        {
            return null;
        }

        if (database.Primary != procedure.Value(Primary))
        {
            return Enter(procedure.With(Primary, database.Primary!), Prepare) with { AfterSeconds = StableSeconds };
        }

        if (procedure.Phase == Switchover)
        {
            return Stop(procedure, ExitCode.NotAchieved, "the switchover left the primary where it was")
                with { AfterSeconds = SwitchoverPatienceSeconds };
        }

        var move = new CibChange.RequestMove(database.CloneId, null, procedure.Key, input.Now);
        return !procedure.IsForced && FeasibilityView.WhyUnachievable(input.Cib, move, input.Now) is { } why
            ? Stop(procedure, ExitCode.CannotBeReached, $"a switchover is not possible ({why.TrimEnd('.')})")
                with { AfterSeconds = SwitchoverPatienceSeconds }
            : Enter(procedure, Switchover, move);
    }

    private static ProcedureStep Stop(Procedure procedure, int code, string cause) => Abort(
        procedure, code,
        $"The rolling restart of {procedure.Resource} was stopped, because {cause}. Run 'ha why {procedure.Resource}' for details, then repeat 'ha db restart'.");

    private static string? Obstacle(DatabaseView database, List<string> replicas)
    {
        if (database.IsStandbySite)
        {
            return "A standby site has no primary to switch over. Run 'ha node drain NODE' and 'ha node undrain NODE' for one node at a time.";
        }

        var details = $"Run 'ha why {database.Id}' for details.";
        var running = database.Servers().Where(server => server.Role != "stopped").Select(server => server.Node)
            .ToList();
        if (running.Select(node => WhyPaused(database, node)).OfType<string>().FirstOrDefault() is { } paused)
        {
            return paused;
        }

        if (replicas.TrueForAll(node => Replicates(database, node))
            && WarningOf(database, replicas, replicas) is { } warning)
        {
            return $"A rolling restart requires replicas without warnings, but {warning}. {details}";
        }

        if (replicas.Count == 0 || !IsReady(database, running, running))
        {
            return $"A rolling restart requires a primary and at least one replica, and all replicas must be replicating. {details}";
        }

        if (database.Cib.Status.Nodes.Select(node => node.Name).Except(running)
            .FirstOrDefault(node => database.HasFailedOn(node)) is { } failed)
        {
            return $"{database.Id} has failed on {failed}, and restarting another replica could block commits. Repair the failed server first. {details}";
        }

        return replicas.Exists(node => MayBecomePrimary(database, node)) ? null
            : $"A rolling restart needs a switchover, but {string.Join(", and ", replicas.Select(database.WhyNotPromotable))}. Nothing was restarted. {details}";
    }

    // A replica that is not ready before its restart may be ready after it. The switchover checks that again.
    private static bool MayBecomePrimary(DatabaseView database, string node) =>
        database.WhyNotPromotable(node) is null
        || (database.ScoreOn(node) > 0 && database.Published(database.Primary!, DatabaseNames.Unready) is null
            && (database.Published(node, DatabaseNames.RestartHelps) is not null
                || (database.RejectsPrimary(node) && database.Published(node, DatabaseNames.Unready) is null
                    && database.Published(node, DatabaseNames.RestartPending) is not null)));

    private static string[] Unrestarted(Procedure procedure) =>
        procedure.Words(Queue)[(procedure.Phase == Restart ? 1 : 0)..];

    // Every server counts, because restarting one replica while another is away could block commits.
    private static bool IsReady(DatabaseView database, IReadOnlyList<string> servers, IReadOnlyList<string> queued) =>
        database.Primary is { } primary && WarningOf(database, servers, queued) is null
        && servers.Except([primary]).All(node => Replicates(database, node)
            && database.Published(node, DatabaseNames.Request) is null && WhyPaused(database, node) is null);

    // A restart that is still to come may be what ends a replica's warning. The agent notices a corrected file only
    // after a while, or after a reload, so a warning that needs a restart is ignored even if none is pending.
    private static string? WarningOf(
        DatabaseView database, IReadOnlyList<string> servers, IReadOnlyList<string> queued) => (
        from note in AgentNotes.Of(database.Cib)
        where note.ResourceId == database.Id && note.Node != database.Primary && servers.Contains(note.Node)
        where database.Published(note.Node, DatabaseNames.RestartPending) is null
        where database.Published(note.Node, DatabaseNames.RestartHelps) is null || !queued.Contains(note.Node)
        select $"{note.Node} reports \"{note.Text}\"").FirstOrDefault();
}
