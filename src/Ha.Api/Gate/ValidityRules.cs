using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Gate;

/// <summary>Finds the changes that the cluster cannot carry out.</summary>
internal static class ValidityRules
{
    /// <summary>A file can still be previewed, and a confirmation is how a node regains quorum.</summary>
    public static IEnumerable<FindingReply> Quorum(GateInput input) =>
        input is { View.Epoch: EpochState.Inactive { IsQuorate: false } alone, Change: not CibChange.ConfirmOff }
            and not { IsDryRun: true, Next: not null }
            ? Never(
                "no-quorum", ExitCode.NoQuorum,
                $"{input.View.Self} cannot accept changes: {alone.Reason.TrimEnd('.')}. Run 'ha status' on each node to see which nodes it can reach.")
            : [];

    public static IEnumerable<FindingReply> Parameters(GateInput input) => input.Next is null ? [] : Never(
        "invalid-parameter", ExitCode.BadConfiguration,
        input.Agents.Validation.Parameters.Refusal(input.Cib.Configuration, input.Change));

    /// <summary>The scheduler would move the instances, not the promoted role.</summary>
    public static IEnumerable<FindingReply> MoveOfInstance(GateInput input) =>
        input.Change is CibChange.RequestMove { ResourceId: var moved }
        && input.Cib.Configuration.Resources.FirstOrDefault(top => top is Clone { IsPromotable: true }
            && top.Id != moved && ResourceTree.Of(top).Any(part => part.Id == InstanceId.ResourceOf(moved)))
            is { } clone
            ? Never("invalid", ExitCode.Failed, $"{moved} is part of the promotable clone {clone.Id}. To switch over, run 'ha move {clone.Id}'.")
            : [];

    public static IEnumerable<FindingReply> Records(GateInput input) =>
        Never("invalid", CodeOf(input), DatabaseRecords.Refusal(input.Cib, input.Change));

    public static IEnumerable<FindingReply> Masks(GateInput input) =>
        Never("masked-value", CodeOf(input), MaskedValues.Refusal(input.Cib.Configuration, input.Change));

    public static IEnumerable<FindingReply> Witness(GateInput input) => Never(
        "invalid", ExitCode.Failed, WitnessRules.FencingRefusal(input.Cib, input.Change)
            ?? WitnessRules.Refusal(input.Cib, input.Applied.Cib, input.Now));

    public static IEnumerable<FindingReply> Features(GateInput input) =>
        Never("needs-upgrade", ExitCode.Failed, FeatureLevels.Refusal(input.Change, input.Cib, input.Applied.Cib));

    /// <summary>A cleanup would delete the records of a live migration, and the target could then be probed before the
    /// resource has arrived there.</summary>
    public static IEnumerable<FindingReply> Cleanup(GateInput input)
    {
        if (input is not { Change: CibChange.Cleanup, Cib: var cib })
        {
            return [];
        }

        static int CountOf(Cib state, string id) => state.Status.Nodes.Count(node => node.HistoryOf(id) is not null);
        var running = cib.Status.Nodes.SelectMany(node => node.History).SelectMany(history => history.Entries
            .Where(entry => entry.Status == OperationStatus.Pending)
            .Select(entry => (Task: entry.Operation, history.ResourceId)));
        return PolicyEngine.Plan(cib, input.Now, withReasons: false).Graph.Actions
            .Select(action => (action.Task, action.ResourceId)).Concat(running)
            .FirstOrDefault(step => step.Task is OperationName.MigrateTo or OperationName.MigrateFrom
                && CountOf(input.Applied.Cib, step.ResourceId) < CountOf(cib, step.ResourceId))
            is { ResourceId: { } id }
            ? Never("migrating", ExitCode.Failed, $"{id} is being migrated, and a cleanup now could leave it running on two nodes. Try again when the migration has finished.")
            : [];
    }

    /// <summary>What the log itself would reject. Between two epochs the CIB may be outdated, and may still show a
    /// failed node as online, so the log then decides.</summary>
    public static IEnumerable<FindingReply> Log(GateInput input) =>
        input is { Applied.IsRefused: true }
            and ({ View.IsActive: true } or { IsDryRun: true, Change: not CibChange.ConfirmOff })
            ? Never("invalid", CodeOf(input), input.Applied.Refusal) : [];

    public static IEnumerable<FindingReply> RunningNode(GateInput input) =>
        input is { View.IsActive: false, Change: CibChange.ConfirmOff off } && input.View.LinkMembers.Contains(off.Node)
            ? Never("invalid", ExitCode.Refused, $"{off.Node} is not powered off: its ha daemon is still responding. Your power-off confirmation was refused.")
            : [];

    public static IEnumerable<FindingReply> ShownPlan(GateInput input) =>
        input.Consents.Plan is { } shown && shown != input.Plan.Plan
            ? Never("plan-changed", ExitCode.RevisionMoved, "The cluster has changed since the preview, and the same request would now have other effects. Nothing was changed. Preview it again.")
            : [];

    private static int CodeOf(GateInput input) => input.Change switch
    {
        CibChange.SetConfiguration { ExpectedRevision: { } seen } when seen != input.Cib.Revision =>
            ExitCode.RevisionMoved,
        CibChange.ConfirmOff or CibChange.SetConfiguration => ExitCode.Refused,
        _ => ExitCode.Failed,
    };

    private static IEnumerable<FindingReply> Never(string code, int exitCode, string? text) =>
        text is null ? [] : [new(code, FindingReply.Never, text) { ExitCode = exitCode }];
}
