using Ha.Actors.Membership;
using Ha.Api.Procedures.ClusterTests;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>Who sent a request.</summary>
/// <param name="User">The authenticated user.</param>
/// <param name="Process">The ID of the client's process, or empty if it is not on this host.</param>
/// <param name="Boot">This host's boot.</param>
internal sealed record Requester(string User, string Process, string Boot);

/// <summary>Decides the requests to start, cancel and continue a procedure. The daemon runs these checks for the
/// command line, the API and the web UI alike.</summary>
internal static class ProcedureRequestRules
{
    public static ProcedureDecision Decide(HealthInput input, ProcedureRequest request, Requester requester)
    {
        var named = Resolve(input, request);
        if (named.Procedure is not { } wanted)
        {
            return named;
        }

        var isOwnPatch = wanted.Kind == NodePatch.Kind.Name && wanted.Node == input.View.Self;
        if (input.View.IsRestricted && !isOwnPatch && !(request.DryRun && wanted.Kind == ClusterLeave.Kind.Name))
        {
            return Refuse($"{WitnessRules.NotPermitted(input.View.Self)}.", ExitCode.NotPermitted);
        }

        if (!input.View.IsActive)
        {
            return Refuse(
                $"{input.View.Self} has no quorum, so it cannot change the cluster. Use a node that has quorum, or run 'ha status' for the cause.",
                ExitCode.NoQuorum);
        }

        var kind = ProcedureRules.KindOf(wanted.Kind)!;
        var current = ProcedureRules.Of(input.Cib).Find(one => one.Key == wanted.Key);
        var decision = request.Action switch
        {
            ProcedureRequest.Start => Start(input, kind, current, Completed(wanted, kind, input, request, requester)),
            ProcedureRequest.Cancel when input.View.IsRestricted && current is not { IsActive: true }
                && PatchLock.Of(input.Cib) is { Phase: PatchPhase.Failed } held && held.Node == wanted.Node =>
                new(wanted with { State = ProcedureStates.Canceled }, "The lock of the failed patch is released."),
            ProcedureRequest.Cancel => Cancel(kind, current, wanted.Key),
            ProcedureRequest.Continue => NodePatch.Continue(current, PlainText.Line(request.Error ?? "")),
            _ => Refuse("The action must be start, cancel or continue.", ExitCode.Usage),
        };
        return decision.NeedsYes && request is { Yes: false, DryRun: false }
            ? Refuse($"Nothing was changed yet, because this needs confirmation. {$"{decision.Text} {decision.Warning}".Trim()} To confirm, add --yes.")
            : decision;
    }

    // A procedure can be canceled even if its resource or node has been removed meanwhile.
    private static ProcedureDecision Resolve(HealthInput input, ProcedureRequest request)
    {
        var words = request.Key.Split('/');
        if (ProcedureRules.KindOf(words[0]) is not { } kind || kind.Arguments.Count != words.Length - 1)
        {
            var forms = ProcedureRules.Kinds.Select(one => string.Join('/', one.Arguments.Prepend(one.Name)));
            return Refuse(
                $"There is no procedure '{NameChecks.ForDisplay(request.Key)}'. The forms are {string.Join(", ", forms)}.",
                ExitCode.NoSuchObject);
        }

        var given = kind.Arguments.Zip(words.Skip(1)).ToDictionary();
        var (resource, node) =
            (given.GetValueOrDefault(ProcedureKind.Resource), given.GetValueOrDefault(ProcedureKind.Node));
        var database = resource is null ? null : DatabaseView.Find(input.Cib, resource);
        var isStart = request.Action == ProcedureRequest.Start;
        if (given.GetValueOrDefault(ProcedureKind.Clone) is { } name)
        {
            var clone = ServiceSet.Of(input.Cib.Configuration, name)?.Tops[0] as Clone;
            return isStart && clone is null
                ? Refuse(NameLookup.UnknownResource(input.Cib, name) ?? $"{name} is not a clone, so it cannot be restarted one node at a time.", ExitCode.NoSuchObject)
                : new(new Procedure(kind.Name, clone?.Id ?? name, "", ""), "");
        }

        if (isStart && resource is not null && database is null)
        {
            return Refuse(NameLookup.NotADatabase(input.Cib, resource), ExitCode.NoSuchObject);
        }

        if (isStart && node is not null && input.Cib.Status.Find(node) is null
            && NameLookup.UnknownNode(input.Cib, node) is { } unknown)
        {
            return Refuse(unknown, ExitCode.NoSuchObject);
        }

        return new(new Procedure(kind.Name, database?.Id ?? resource ?? "", node ?? "", ""), "");
    }

    private static Procedure Completed(
        Procedure wanted, ProcedureKind kind, HealthInput input, ProcedureRequest request, Requester requester) =>
        (kind is NodePatch ? NodePatch.WithOptions(wanted, request, requester)
            : kind is ClusterTest ? ClusterTest.WithOptions(wanted, request)
            : kind is ScheduledProcedure ? ScheduledProcedure.WithOptions(wanted, request, input.Now) : wanted) with
        {
            Id = $"{input.Now}-{input.View.CommitIndex}",
            StartedBy = requester.User,
            Reason = PlainText.Line(request.Reason ?? ""),
            StartedAt = input.Now,
            ChangedAt = input.Now,
            TimeoutSeconds = request.TimeoutSeconds ?? (long)kind.DefaultTimeout.TotalSeconds,
            IsForced = request.Yes,
        };

    private static ProcedureDecision Start(HealthInput input, ProcedureKind kind, Procedure? current, Procedure wanted)
    {
        if (current is { State: ProcedureStates.Canceling })
        {
            return Refuse($"An earlier {current.Key} is being canceled. Try again in a moment.");
        }

        if (kind.IsShared && current is { State: ProcedureStates.Running, Id.Length: > 0 })
        {
            return new(current, $"{current.Key} is already running. {current.StartedBy} started it.");
        }

        if (Procedure.RunningStop(input.Cib) is { } stop)
        {
            return Refuse($"The cluster is stopping. To prevent that, run 'ha procedures cancel {stop.Key}'.");
        }

        return wanted.TimeoutSeconds < 0
            ? Refuse("The time limit must not be negative.", ExitCode.Usage) : kind.Start(input, wanted);
    }

    private static ProcedureDecision Cancel(ProcedureKind kind, Procedure? current, string key)
    {
        if (current is null or { State: ProcedureStates.Done or ProcedureStates.Canceled })
        {
            return Refuse($"{NameChecks.ForDisplay(key)} is not in progress, so there is nothing to cancel. Run 'ha procedures list' to see what is.");
        }

        if (current.State == ProcedureStates.Running && !kind.CanCancel(current))
        {
            return Refuse($"It is too late to cancel {key}. {kind.Describe(current)}");
        }

        return new(current with { State = ProcedureStates.Canceling, Error = "" }, kind.DescribeCancel(current));
    }
}
