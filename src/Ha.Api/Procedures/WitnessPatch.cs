using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures;

/// <summary>Lets a restricted witness, which can write neither a procedure nor the <see cref="PatchLock"/>, take part
/// in <see cref="NodePatch"/>. It publishes a <see cref="WitnessRequest"/>, and the driver acts on that. Pure
/// functions.</summary>
/// <remarks>
/// <para>The driver takes the node's name from the attribute's owner, and changes only that node's procedure and lock.
/// The patch drains and probes nothing, and changes no plan.</para>
/// <para>A witness holds the lock for at most <see cref="MaxSeconds"/>, gets it only while no other node waits for it,
/// and halts no other node by failing. Otherwise it could block the patches of the other nodes permanently.</para>
/// </remarks>
internal static class WitnessPatch
{
    /// <summary>The longest time limit of a witness's patch, which is twice the default.</summary>
    public const long MaxSeconds = 2 * 3600;

    public static bool IsRestricted(Cib cib, string node) =>
        MemberList.Of(cib.Configuration)?.Find(node) is { IsRestricted: true };

    /// <summary>Returns the witness's change that passes on a client's accepted request.</summary>
    public static CibChange Forward(ProcedureRequest request, Procedure decided, Requester requester) =>
        new WitnessRequest(request.Action, decided.Id, requester.Boot)
        {
            TimeoutSeconds = decided.TimeoutSeconds,
            Reboots = request.Reboot,
            Client = request.Attended ? requester.Process : "",
            Text = (request.Action == ProcedureRequest.Start ? request.Reason : request.Error) ?? "",
        }.Store(decided.Node);

    /// <summary>Returns true once the driver has acted on a forwarded request.</summary>
    public static bool IsAnswered(Cib before, Cib after, ProcedureRequest request, Procedure decided)
    {
        var (old, current) = (Stored(before, decided.Node), Stored(after, decided.Node));
        return request.Action == ProcedureRequest.Start ? current?.Id == decided.Id
            : (old?.Phase, old?.State) != (current?.Phase, current?.State)
                || PatchLock.Of(before) != PatchLock.Of(after);
    }

    /// <summary>Returns the witness's step that reports what only its host can observe, or null.</summary>
    public static ProcedureStep? NextReport(HealthInput input, OwnHost host)
    {
        var (cib, self) = (input.Cib, input.View.Self);
        if (WitnessRequest.IsPending(cib.Status.Find(self)))
        {
            return null;
        }

        if (PatchLock.Of(cib) is { } held && held.Node == self
            && PatchRules.AfterBoot(cib, held, host.Boot) is not null)
        {
            return new(null, new WitnessRequest(WitnessRequest.Booted, "", host.Boot).Store(self));
        }

        return Stored(cib, self) is { State: ProcedureStates.Running } own
            && NodePatch.Kind.NextHere(input, own, host) is not null
                ? new(null, new WitnessRequest(WitnessRequest.Abandoned, own.Id, host.Boot).Store(self)) : null;
    }

    /// <summary>Returns the driver's step for a node's request. It removes the request, even an invalid one.</summary>
    public static ProcedureStep Answer(HealthInput input, NodeState state)
    {
        var step = WitnessRequest.Of(state) is { } request && IsRestricted(input.Cib, state.Name)
            ? Decide(input, state.Name, request) : null;
        return new(step?.Next, [WitnessRequest.Remove(state.Name), .. step?.Changes ?? []]);
    }

    private static ProcedureStep? Decide(HealthInput input, string node, WitnessRequest request)
    {
        var (cib, current) = (input.Cib, Stored(input.Cib, node));
        var held = PatchLock.Of(cib) is { } any && any.Node == node ? any : null;
        var running = current is { State: ProcedureStates.Running } && current.Id == request.Id ? current : null;
        return request.Action switch
        {
            ProcedureRequest.Start => Start(input, node, request, current),
            ProcedureRequest.Continue =>
                NodePatch.Continue(running, request.Text).Procedure is { } next ? new(next) : null,
            ProcedureRequest.Cancel when held is { Phase: PatchPhase.Failed } && current is not { IsActive: true } =>
                new(null, PatchLock.Replace(cib, null, $"released the 'ha node patch' lock of {node}")),
            ProcedureRequest.Cancel when current is { State: ProcedureStates.Running or ProcedureStates.Failed } =>
                new(current with { State = ProcedureStates.Canceling, Error = "" }),
            WitnessRequest.Abandoned when running is not null => NodePatch.WithoutClient(running),
            WitnessRequest.Booted when held is not null => PatchRules.AfterBoot(cib, held, request.Boot),
            _ => null,
        };
    }

    // The witness's name stands for the user, which the other nodes cannot verify.
    private static ProcedureStep? Start(HealthInput input, string node, WitnessRequest request, Procedure? current)
    {
        if (request.Id.Length == 0 || current?.Id == request.Id || current is { IsActive: true }
            || Procedure.RunningStop(input.Cib) is not null)
        {
            return null;
        }

        var wanted = new Procedure(
            NodePatch.Kind.Name, "", node, NodePatch.Queued, request.Id, StartedBy: node, Reason: request.Text,
            StartedAt: input.Now, TimeoutSeconds: Math.Min(request.TimeoutSeconds, MaxSeconds));
        var options = new ProcedureRequest(request.Action, wanted.Key, Reboot: request.Reboots, Attended: true);
        return new(NodePatch.WithOptions(wanted, options, new Requester(node, request.Client, request.Boot)));
    }

    private static Procedure? Stored(Cib cib, string node) => Procedure.AllOf(cib.Configuration)
        .FirstOrDefault(one => one.Kind == NodePatch.Kind.Name && one.Node == node);
}
