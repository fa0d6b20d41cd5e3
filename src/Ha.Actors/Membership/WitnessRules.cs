using Ha.Actors.Execution;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Membership;

/// <summary>Decides whether a node may become a witness, and what a witness may change.</summary>
public static class WitnessRules
{
    /// <summary>Returns true if a restricted witness may propose the change.</summary>
    public static bool MayPropose(string witness, CibChange change) => change switch
    {
        CibChange.ReportNode report => report.Node == witness,
        CibChange.LeaveNode leave => leave.Node == witness,
        CibChange.SetAttribute { IsPermanent: false } set =>
            set.Node == witness && (set.Value is null || MayWrite(set.Name)),
        _ => false,
    };

    // Two of these attributes are public, and no records.
    private static bool MayWrite(string name) => name is LeaveMachine.Attribute or AttributeName.Maintenance
        || AttributeKeys.Kinds.Any(kind => kind.IsWritableByWitness && kind.Pattern == name);

    /// <summary>Returns the error for any other change or request from a witness, without a final period.</summary>
    public static string NotPermitted(string witness) =>
        $"{witness} is a witness, which may only vote. Run this command on another node";

    /// <summary>Returns why the change from one state to the other must be refused, or null. The scheduler stops
    /// probing a witness, so a resource that still ran there would be started a second time.</summary>
    public static string? Refusal(Cib before, Cib after, long now)
    {
        var added = Witnesses.Of(after.Configuration).Except(Witnesses.Of(before.Configuration)).ToList();
        if (added.Count > 0 && after.Configuration.Nodes.Count > 0 && Witnesses.OtherNodes(after.Configuration).IsEmpty)
        {
            return "Every node would be a witness (a node that only votes and runs no resources). At least one node must be able to run resources.";
        }

        return added.Find(node => !RunsNothing(before, node, now)) is { } busy
            ? $"{busy} cannot become a witness (a node that only votes) while resources may be running on it. Run 'ha node drain {busy} --wait' first, or stop ha there."
            : null;
    }

    /// <summary>Returns why a request to fence a witness must be refused; null for any other change.</summary>
    public static string? FencingRefusal(Cib cib, CibChange change) =>
        change is CibChange.RequestFencing { Record.Target: var target }
        && Witnesses.Contains(cib.Configuration, target)
            ? $"{target} is a witness. It only votes and runs no resources, so it is never fenced." : null;

    private static bool RunsNothing(Cib cib, string node, long now) => MembershipRules.IsDown(cib, node)
        || cib.Configuration.Resources.IsEmpty
        || (cib.Status.Find(node) is { IsProcessUp: true, Join: "member" } state
            && !ActivityChecks.PossiblyRunning(state).Any() && PolicyEngine.Plan(cib, now) is var plan
            && plan.Nodes.Any(one => one.Name == node && one.IsStandby)
            && plan.Graph.Actions.All(action => action.Node != node));
}
