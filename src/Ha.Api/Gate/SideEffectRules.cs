using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Fencing;

namespace Ha.Api.Gate;

/// <summary>Finds the effects of a change that its author may not expect.</summary>
internal static class SideEffectRules
{
    public const string UnreachableCode = "unreachable", FencesCode = "fences-node";

    public static IEnumerable<FindingReply> Disturbs(GateInput input)
    {
        string WithOrigin(string id) =>
            NameLookup.AllResources(input.Cib.Configuration).FirstOrDefault(one => one.Id == id)?.Origin
                is { File.Length: > 0 } origin ? $"{id} (defined at {origin})" : id;
        return input.Disturbed is not [_, ..] others ? [] :
        [
            new("disturbs", FindingReply.Yes, $"This command would also stop or move {string.Join(", ", others.Select(WithOrigin))}.")
            {
                Names = others,
                Fix = $"Use --dry-run to see the effects. To proceed, add --allow {string.Join(' ', others)}, or --yes.",
            },
        ];
    }

    public static IEnumerable<FindingReply> Unreachable(GateInput input) =>
        FeasibilityView.WhyUnachievable(input.Cib, input.Change, input.Now) is not { } reason ? [] :
        [
            new(UnreachableCode, FindingReply.Yes, $"{reason.TrimEnd('.')}.")
            {
                ExitCode = ExitCode.CannotBeReached,
                Fix = "Remove the cause first. With --yes, the command is submitted anyway, but the cause remains."
                    + (input.Change is CibChange.RequestMove ? " The cluster drops a move that it cannot carry out, and does not retry it later." : ""),
            },
        ];

    public static IEnumerable<FindingReply> Drains(GateInput input) =>
        PreviewView.StoppedByDrain(input.Cib, input.Change, input.Now) is not [_, ..] stopped ? [] :
        [
            new("outage", FindingReply.Yes, $"This command would stop {string.Join(", ", stopped)}.")
            {
                Names = stopped, Asks = true, Fix = "Make another node available first, or add --yes.",
            },
        ];

    public static IEnumerable<FindingReply> Uncovers(GateInput input)
    {
        if (input is not { Next: { IsFencingEnabled: true } next, Cib.Configuration: var present }
            || !present.IsFencingEnabled || ServiceSet.AllOf(next).Count == 0)
        {
            return [];
        }

        return
            from node in Witnesses.OtherNodes(next).Select(one => one.Name)
                .Intersect(present.Nodes.Select(one => one.Name))
            where FencingDevices.Attempts(next, node).IsEmpty && !FencingDevices.Attempts(present, node).IsEmpty
            select new FindingReply("unfenceable", FindingReply.Yes, $"No device could fence {node} any more, so its resources would not fail over.")
            {
                Names = [node], Asks = true, Fix = "Keep a fence device for each node, or add --yes.",
            };
    }

    public static IEnumerable<FindingReply> Fences(GateInput input) =>
        from node in ResumeView.WithoutDaemon(input.Cib, input.Change, input.Now)
        select new FindingReply(
            FencesCode, FindingReply.Yes,
            $"This command would get {node} fenced, because ha is not running there, so the cluster could not monitor or stop that node's resources when it manages them again.")
        {
            Names = [node], Asks = true,
            Fix = "Run 'systemctl start ha' on that host first, or repeat your original command with --yes to proceed anyway.",
        };
}
