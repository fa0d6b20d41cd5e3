using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>The cluster's part of <c>ha node patch</c>. The client only updates and reboots the host.</summary>
/// <remarks>The previous release knows only the <see cref="PatchLock"/>, and its command can be the one that upgrades
/// this daemon. The lock therefore keeps the deadline and the failure, and <see cref="PatchRules"/> returns the node to
/// service from the lock alone.</remarks>
internal sealed class NodePatch() : ProcedureKind(ProcedureNames.NodePatch, Node)
{
    public const string Queued = "queued", Drain = "drain", Update = "update", Probe = "probe";
    public const string CheckReboot = "check-reboot", Reboot = "reboot", Return = "return";

    private const string Boot = "boot", Client = "client", Reboots = "reboots", ClientError = "error";
    private const string WaitsFor = "waits-for";

    // How long a problem of the cluster may last before the patch gives up.
    private const int PatienceSeconds = 30;
    private const int ShortestLimitSeconds = 10;

    public static NodePatch Kind { get; } = new();

    public override TimeSpan DefaultTimeout => TimeSpan.FromHours(1);

    public override bool IsShared => false;

    public static Procedure WithOptions(Procedure wanted, ProcedureRequest request, Requester requester) => wanted
        .With(Boot, requester.Boot).With(Client, request.Attended ? requester.Process : "")
        .With(Reboots, request.Reboot ? "true" : "");

    /// <summary>Decides the client's report that the update has ended, or that the reboot has failed.</summary>
    public static ProcedureDecision Continue(Procedure? current, string error) =>
        current is { State: ProcedureStates.Running, Id.Length: > 0 }
        && (current.Phase == Update || (current.Phase == Reboot && error.Length > 0))
            ? new(current.With(ClientError, error) with { Phase = Probe }, "The cluster continues the patch.")
            : Refuse("This procedure is not waiting for a client. Run 'ha procedures list' to see its state.");

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var (node, held) = (wanted.Node, PatchLock.Blocking(input.Cib));
        if (node != input.View.Self)
        {
            return Refuse($"Only the ha daemon on {node} can start a patch of that host. Send the request there.");
        }

        if (wanted.TimeoutSeconds < ShortestLimitSeconds)
        {
            return Refuse($"--within must be at least {ShortestLimitSeconds}s, because it includes the drain and five seconds of a healthy cluster.", ExitCode.Usage);
        }

        if (ProcedureRules.Of(input.Cib).Exists(one => one.Key == wanted.Key && one.IsActive))
        {
            return Refuse($"An earlier 'ha node patch' has not finished on {node}. Wait for it with 'ha procedures wait {wanted.Key}', or cancel it.");
        }

        var obstacle = held is not null && held.Node != node
            ? $"an earlier 'ha node patch' {(held.Phase == PatchPhase.Failed ? "has failed" : "has not finished yet")} on {held.Node}"
            : Obstacle(input, wanted);
        return new(wanted with { Phase = Queued }, $"This drains {node} (standby) for an update, and then returns it to service.")
        {
            Warning = obstacle is null ? "" : $"'ha node patch' cannot begin now, because {obstacle}.",
        };
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        if (procedure.Phase == Queued)
        {
            return TakeLock(input, procedure, PatchLock.Blocking(input.Cib));
        }

        var held = PatchLock.Of(input.Cib);
        var isReturning = procedure.Phase is Reboot or Return;
        if (held?.Node != procedure.Node)
        {
            return isReturning ? Finish(procedure) : Abort(procedure);
        }

        if (held.Phase == PatchPhase.Failed)
        {
            return Fail(procedure, isReturning ? ExitCode.NotAchieved : ExitCode.Failed, $"{held.FailureText} {held.Advice}");
        }

        return procedure.Phase switch
        {
            Drain => AwaitDrain(input, procedure, held),
            Probe => ProbeAgain(input.Cib, procedure, held),
            CheckReboot => AllowReboot(input, procedure, held),
            Reboot when held.Phase == PatchPhase.Returning => Enter(procedure, Return),
            _ => null,
        };
    }

    public override ProcedureStep? NextHere(HealthInput input, Procedure procedure, OwnHost host)
    {
        if (procedure.Node != input.View.Self || procedure.Value(Client) is not { Length: > 0 } client
            || (procedure.Value(Boot) == host.Boot && host.IsRunning(client)))
        {
            return null;
        }

        return WithoutClient(procedure);
    }

    /// <summary>Returns the step that is due if the command has exited, or null.</summary>
    public static ProcedureStep? WithoutClient(Procedure procedure) => procedure.Phase switch
    {
        Queued or Drain => Abort(procedure),
        Update or CheckReboot => Enter(procedure.With(ClientError, "'ha node patch' was killed before it had finished"), Probe),
        _ => null,
    };

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure)
    {
        // A lock that has failed before this attempt began must keep halting the round.
        if (PatchLock.Of(cib) is not { } held || held.Node != procedure.Node
            || (procedure.Phase == Queued && held.Phase == PatchPhase.Failed))
        {
            return [];
        }

        var release = PatchLock.Replace(cib, null, $"released the 'ha node patch' lock of {held.Node}");
        return procedure.Phase is Queued or Drain && !held.IsOfWitness
            ? [PatchRules.Drain(held.Node, isOn: false), release] : [release];
    }

    public override Procedure? Unrecorded(Cib cib) => PatchLock.Of(cib) switch
    {
        null or { Phase: PatchPhase.Failed } => null,
        var held => new Procedure(Name, "", held.Node, held.Phase == PatchPhase.Running ? Update : Return),
    };

    public override string Describe(Procedure procedure) => procedure switch
    {
        { State: ProcedureStates.Done } => $"{procedure.Node} has been patched, and the cluster is healthy.",
        { Phase: Queued } when procedure.Words(WaitsFor) is [var other] => $"Waiting until {other} has finished.",
        { Phase: Queued } => $"Checking that the cluster can spare {procedure.Node}.",
        { Phase: Drain } => $"Draining {procedure.Node}, and waiting until its services have stayed healthy elsewhere.",
        { Phase: Update or Probe or CheckReboot } => $"Updating {procedure.Node}.",
        { Phase: Reboot } => $"Rebooting {procedure.Node}.",
        _ => $"Waiting until {procedure.Node} is out of standby and the cluster is healthy.",
    };

    public override string DescribeCancel(Procedure procedure) => procedure.Phase is Queued or Drain
        ? $"{procedure.Node} is not patched."
        : $"Other nodes can be patched. An update that is running on {procedure.Node} continues. If the node is still drained afterwards, run 'ha node undrain {procedure.Node}'.";

    // Another node's patch ends by its deadline, so the wait for it needs no limit of its own.
    private static ProcedureStep? TakeLock(HealthInput input, Procedure procedure, PatchLock? held)
    {
        var (cib, node) = (input.Cib, procedure.Node);
        var isWitness = WitnessPatch.IsRestricted(cib, node);
        ProcedureStep Begin(params CibChange[] changes) => isWitness
            ? Enter(procedure, Update, changes)
            : Enter(procedure, Drain, [.. changes, PatchRules.Drain(node, isOn: true)]);
        if (held is { Phase: PatchPhase.Failed } && held.Node != node)
        {
            return Fail(procedure, ExitCode.Refused, $"{held.FailureText} {held.Advice}");
        }

        if (held is { Phase: not PatchPhase.Failed } && held.Node == node)
        {
            return Begin();
        }

        var first = held is { Phase: not PatchPhase.Failed } ? held.Node : isWitness ? FirstOtherInQueue(cib) : null;
        if (first is not null)
        {
            var other = (procedure with { Node = first }).Key;
            return procedure.Value(WaitsFor) == other ? null : new ProcedureStep(procedure.With(WaitsFor, other));
        }

        if (Obstacle(input, procedure) is { } obstacle)
        {
            var advice = StatusView.Of(input).State == "DEGRADED" ? " To accept a warning, run 'ha conditions ack KEY'." : "";
            return Fail(procedure, ExitCode.Refused, $"'ha node patch' did not start on {node}, because {obstacle}. Run 'ha status' for details.{advice}")
                with { AfterSeconds = PatienceSeconds };
        }

        var own = new PatchLock(node, PatchPhase.Running, input.Now + procedure.TimeoutSeconds);
        return Begin(PatchLock.Replace(cib, own with { Boot = procedure.Value(Boot) }, $"began to patch {node}"));
    }

    // Returns a node other than a witness that waits for the lock.
    private static string? FirstOtherInQueue(Cib cib) => Procedure.AllOf(cib.Configuration).FirstOrDefault(one =>
        one is { State: ProcedureStates.Running, Phase: Queued } && one.Kind == Kind.Name
        && !WitnessPatch.IsRestricted(cib, one.Node))?.Node;

    private static HealthInput WithoutWitnessFailure(HealthInput input) =>
        PatchLock.Of(input.Cib) == PatchLock.Blocking(input.Cib) ? input : input with
        {
            View = input.View with { Cib = CibChanges.Apply(input.Cib, PatchLock.Replace(input.Cib, null, "")).Cib },
        };

    private static string? Obstacle(HealthInput input, Procedure procedure)
    {
        if (Procedure.Working(input.Cib.Configuration).FirstOrDefault(one => one.Kind != procedure.Kind) is { } other)
        {
            return $"{other.Key} is running";
        }

        input = WithoutWitnessFailure(input);
        return PatchRules.WhyNotReady(StatusOn(input, procedure.Node), isRetry: PatchLock.Of(input.Cib) is not null)
            ?? PatchRules.WhyNeeded(input.Cib, procedure.Node, procedure.Value(Reboots).Length > 0, input.Now)
            ?? PatchRules.WhyLastGoodNode(input, procedure.Node);
    }

    private static ProcedureStep? AwaitDrain(HealthInput input, Procedure procedure, PatchLock held)
    {
        var (node, status) = (procedure.Node, StatusOn(input, procedure.Node));
        var services = HealthyTime.ServicesOf(input.Cib).ToList();
        var failure =
            HealthyTime.FailureSince(input.Cib, services.Where(one => one.Agent?.Class != "ha"), procedure.ChangedAt)
            ?? ServiceConditions.Unreached(input.Cib).FirstOrDefault()?.Text.TrimEnd('.');
        if (failure is not null)
        {
            var text = $"after the drain, {failure}. Nothing was patched, and {node} was taken out of standby again";
            return new(null, PatchRules.Drain(node, isOn: false), held.Fail(input.Cib, text));
        }

        if (!input.IsSettled || !Present(input.Cib).Contains(node)
            || !HealthyTime.HasPassed(input.Cib, services, input.Now))
        {
            return null;
        }

        const string error = "some of the node's resources cannot run on another node, so nothing was patched and the node was taken out of standby again";
        var step = status.State != "DOWN" && status.Nodes.Any(one => one.Name == node && one.Tasks == 0)
            ? Enter(procedure, Update) : new(null, PatchRules.Drain(node, isOn: false), held.Fail(input.Cib, error));

        // After a switchover, writes are blocked until the other replicas have reconnected.
        var isReconnecting = status.Conditions!.Any(one => one.Code == DatabaseConditions.WritesBlocked.Code);
        return step with { AfterSeconds = isReconnecting ? PatienceSeconds : 2 };
    }

    // A package script may have started a service that the cluster manages. A reboot ends it anyway.
    private static ProcedureStep ProbeAgain(Cib cib, Procedure procedure, PatchLock held)
    {
        var probes = cib.Configuration.Resources
            .Where(one => !held.IsOfWitness && one is not Primitive { IsFencingDevice: true })
            .Select(one => new CibChange.Cleanup(one.Id, held.Node, $"automatic re-probe on {held.Node} by 'ha node patch'"));
        if (procedure.Value(ClientError) is { Length: > 0 } error)
        {
            return new ProcedureStep(null, [.. probes, held.Fail(cib, error)]);
        }

        return procedure.Value(Reboots).Length > 0 ? Enter(procedure, CheckReboot)
            : Enter(procedure, Return, [.. probes, HandOver(cib, held, PatchPhase.Returning)]);
    }

    private static ProcedureStep AllowReboot(HealthInput input, Procedure procedure, PatchLock held) =>
        PatchRules.WhyNotReboot(input.Cib, StatusOn(input, procedure.Node)) is { } obstacle
            ? Enter(procedure.With(ClientError, $"only the reboot remains to be done, but it was not started, because {obstacle}"), Probe)
                with { AfterSeconds = PatienceSeconds }
            : Enter(procedure, Reboot, HandOver(input.Cib, held, PatchPhase.Rebooting));

    private static CibChange HandOver(Cib cib, PatchLock held, PatchPhase phase) =>
        PatchLock.Replace(cib, held with { Phase = phase }, $"recorded that the update of {held.Node} has succeeded");

    private static StatusReply StatusOn(HealthInput input, string node) => StatusView.Of(input) with { Node = node };
}
