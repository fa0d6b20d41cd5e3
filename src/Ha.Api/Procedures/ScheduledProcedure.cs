using System.Globalization;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The procedures of <c>ha db schedule</c>: wait for a time, and then switch a database over or begin its
/// rolling restart. If that is not possible within the time limit, they fail, because nobody expects the interruption
/// any later.</summary>
internal sealed class ScheduledProcedure(string name, string what) : ProcedureKind(name, Resource)
{
    private const string Moving = "switchover";
    private const string Date = "date", From = "from", To = "to", Result = "result";
    private const long MaxDelaySeconds = 366 * 24 * 3600;
    private const int SwitchoverPatienceSeconds = 30;

    public static ScheduledProcedure Switchover { get; } = new(ProcedureNames.ScheduledSwitchover, "switchover");

    public static ScheduledProcedure Restart { get; } = new(ProcedureNames.ScheduledRestart, "rolling restart");

    /// <summary>A second request would look as if it had changed the time.</summary>
    public override bool IsShared => false;

    /// <summary>Gives a request that names a time the delay until then, and that time in full. The delay starts the
    /// procedure on time even if the cluster clock differs from the host's. Returns null if the text is no
    /// time.</summary>
    public static ProcedureRequest? WithDelay(ProcedureRequest request, DateTimeOffset now, TimeZoneInfo zone) =>
        request.At is null ? request
        : TimeText.Next(request.At, now, zone) is { } at
            ? request with { At = TimeText.Show(at, zone), DelaySeconds = (long)Math.Ceiling((at - now).TotalSeconds) }
            : null;

    public static Procedure WithOptions(Procedure wanted, ProcedureRequest request, long now) => wanted
        .With(Procedure.DueAt, (now + Math.Clamp(request.DelaySeconds ?? -1, -1, MaxDelaySeconds + 1))
            .ToString(CultureInfo.InvariantCulture))
        .With(To, request.To ?? "").With(Date, request.At ?? "");

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var (database, to) = (DatabaseView.Find(input.Cib, wanted.Resource)!, wanted.Value(To));
        var scheduled = wanted with { Phase = Procedure.Scheduled };
        if (scheduled.StartsAt - input.Now is not (>= 0 and <= MaxDelaySeconds))
        {
            return Refuse("The time must be in the future, and at most a year away.", ExitCode.Usage);
        }

        if (Procedure.AllOf(input.Cib.Configuration).FirstOrDefault(one => one.IsActive && one.Key == wanted.Key)
            is { } other)
        {
            return Refuse($"{Describe(other)} To replace it, first run 'ha procedures cancel {other.Key}'.");
        }

        if (to.Length > 0 && this == Restart)
        {
            return Refuse("A rolling restart chooses the new primary itself, so it takes no node.", ExitCode.Usage);
        }

        if (to.Length > 0 && NameLookup.UnknownNode(input.Cib, to) is { } unknown)
        {
            return Refuse(unknown, ExitCode.NoSuchObject);
        }

        if (database.Primary is not { } primary)
        {
            return Refuse($"{database.Id} has no primary. Run 'ha why {database.Id}' for details.");
        }

        scheduled = scheduled.With(From, primary).With(Date, wanted.Value(Date) is [_, ..] date ? date
            : ReplyTime.Of(ClockCorrection.DateOf(input.Cib, scheduled.StartsAt!.Value)));
        return new(scheduled, $"{Describe(scheduled)} To cancel it, run 'ha procedures cancel {scheduled.Key}'.")
        {
            Warning = Obstacle(input, scheduled, database) is { } why ? $"It would not be possible now. {why}" : "",
        };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        if (DatabaseView.Find(input.Cib, procedure.Resource) is not { } database)
        {
            return Abort(procedure);
        }

        if (procedure.StartsAt is not { } at)
        {
            return AwaitMove(input, procedure, database);
        }

        if (input.Now < at)
        {
            return null;
        }

        if (WhyNeedless(input, procedure, database) is { } result)
        {
            return Finish(procedure.With(Result, result));
        }

        var obstacle = Obstacle(input, procedure, database);
        if (input.Now - at > procedure.TimeoutSeconds)
        {
            var cause = obstacle ?? "The cluster was stopped or not ready at that time.";
            return Fail(procedure, ExitCode.NotAchieved, $"{Subject(procedure)} that was scheduled for {procedure.Value(Date)} did not take place. {cause}");
        }

        if (obstacle is not null)
        {
            return null;
        }

        return this == Switchover
            ? Enter(procedure.With(From, database.Primary!), Moving, MoveOf(input, procedure, database))
            : new ProcedureStep(null, RestartOf(input, procedure).Procedure!.Store(input.Cib.Configuration));
    }

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) => [];

    public override bool CanCancel(Procedure procedure) => procedure.StartsAt is not null;

    public override string Describe(Procedure procedure)
    {
        var to = procedure.Value(To) is [_, ..] node ? $" to {node}" : "";
        return procedure.State == ProcedureStates.Done ? procedure.Value(Result)
            : procedure.Phase == Moving ? $"Switching {procedure.Resource} over from {procedure.Value(From)}{to}."
            : $"{Subject(procedure)}{to} is scheduled for {procedure.Value(Date)}.";
    }

    public override string DescribeCancel(Procedure procedure) => $"{Subject(procedure)} does not take place.";

    private string Subject(Procedure procedure) => $"The {what} of {procedure.Resource}";

    // After a failover, a switchover could return the primary to the node that the administrator wants to be free.
    private string? WhyNeedless(HealthInput input, Procedure procedure, DatabaseView database)
    {
        if (this == Restart)
        {
            return RollingRestartOf(input, procedure) is { } begun && begun.Id == procedure.Id
                ? $"{Subject(procedure)} has started as {begun.Key}." : null;
        }

        var isThere = procedure.Value(To) is [_, ..] to
            ? database.Primary == to : database.Primary is not null && database.Primary != procedure.Value(From);
        return isThere ? $"The primary of {procedure.Resource} was already on {database.Primary}, so it did not move." : null;
    }

    private string? Obstacle(HealthInput input, Procedure procedure, DatabaseView database)
    {
        if (Procedure.Working(input.Cib.Configuration).FirstOrDefault() is { } other)
        {
            return $"{other.Key} is running.";
        }

        if (this == Restart)
        {
            return RestartOf(input, procedure) is { Procedure: null } refusal ? refusal.Text : null;
        }

        if (database.Primary is null || MaintenanceRules.IsUnmanaged(input.Cib, database.Id, database.Primary))
        {
            return $"{database.Id} has no primary, or is in maintenance mode.";
        }

        return database.Primary == procedure.Value(To) ? null
            : FeasibilityView.WhyUnachievable(input.Cib, MoveOf(input, procedure, database), input.Now);
    }

    private static ProcedureStep? AwaitMove(HealthInput input, Procedure procedure, DatabaseView database)
    {
        var isMoving = input.Cib.Status.Moves.Any(one => one.ResourceId == database.CloneId);
        if (!isMoving && database.Primary is { } primary && primary != procedure.Value(From))
        {
            return Finish(procedure.With(Result, $"The primary of {database.Id} has moved to {primary}."));
        }

        var failure = Fail(
            procedure, ExitCode.NotAchieved, $"The scheduled switchover of {database.Id} did not succeed. Run 'ha why {database.Id}' for details.");
        return IsOverdue(input, procedure) ? failure
            : isMoving ? null : failure with { AfterSeconds = SwitchoverPatienceSeconds };
    }

    private static CibChange.RequestMove MoveOf(HealthInput input, Procedure procedure, DatabaseView database) =>
        new(database.CloneId, procedure.Value(To) is [_, ..] to ? to : null, procedure.Key, input.Now);

    private static Procedure? RollingRestartOf(HealthInput input, Procedure procedure) =>
        Procedure.AllOf(input.Cib.Configuration)
            .FirstOrDefault(one => one.Kind == DatabaseRestart.Kind.Name && one.Resource == procedure.Resource);

    // The restart has this procedure's ID, by which a later step or a new driver knows that it has started.
    private static ProcedureDecision RestartOf(HealthInput input, Procedure procedure) => DatabaseRestart.Kind.Start(
        input,
        procedure with
        {
            Kind = DatabaseRestart.Kind.Name, StartedAt = input.Now, ChangedAt = input.Now, Values = null,
        });
}
