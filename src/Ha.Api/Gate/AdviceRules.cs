using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Api.Gate;

/// <summary>Finds what the author of a change should know, and what its planned actions do not show.</summary>
internal static class AdviceRules
{
    public const string DisruptionCode = "disruption", StillPausedCode = "still-paused";

    public static IEnumerable<FindingReply> StillPaused(GateInput input) =>
        ResumeView.StillPaused(input.Cib, input.Change) is { } note
            ? [new(StillPausedCode, FindingReply.None, note)] : [];

    public static IEnumerable<FindingReply> Disruption(GateInput input) =>
        DisruptionOf(input.Cib, input.Change, input.Now).TrimEnd() is [_, ..] text
            ? [Advice(DisruptionCode, text)] : [];

    public static IEnumerable<FindingReply> Overrides(GateInput input) =>
        from text in input.Change is CibChange.SetConfiguration set ? Renames.Warnings(input.Cib, set) : []
        select Advice("overrides", text);

    public static IEnumerable<FindingReply> Unsettled(GateInput input)
    {
        if (input.Next is null)
        {
            yield break;
        }

        if (!input.View.IsActive || input.Cib.Status.Nodes.Any(node => node is { IsMember: true, Join: "pending" }))
        {
            yield return Advice(
                "unsettled", "A node is still joining, or the cluster is waiting for quorum or fencing. "
                    + "The cluster may therefore start or stop more resources, or fence more nodes, than this preview shows.");
        }

        if (FeasibilityView.WhyNotStartedAgain(input.Cib, input.Change, input.Now) is { } unfenced)
        {
            yield return Advice("unsettled", $"{unfenced}.");
        }
    }

    /// <summary>Only the node itself can find out whether its key is on the disks, so the preview cannot show these
    /// stops.</summary>
    public static IEnumerable<FindingReply> Unfencing(GateInput input)
    {
        var cib = input.Cib;
        var nodes = cib.Status.Nodes
            .Where(node => input.Next is { } next && ActivityChecks.PossiblyRunning(node).Any()
                && UnfencingReport.Of(cib with { Configuration = next }, node.Name) is { Digest.Length: > 0 } after
                && after.Digest != UnfencingReport.Of(cib, node.Name).Digest)
            .Select(node => node.Name).ToList();
        return nodes.Count == 0 ? [] :
        [
            Advice("unfencing", $"This configuration adds or changes a fence device that provides unfencing (such as fence_scsi). All resources on {string.Join(", ", nodes)} may therefore "
                + "be stopped and started again. Expect this restart unless the node's SCSI reservation key is already registered on all of the device's disks, which this preview cannot check."),
        ];
    }

    /// <summary>Returns the fencing and the outages that the change causes, each as a sentence and a space.</summary>
    public static string DisruptionOf(Cib cib, CibChange change, long now)
    {
        var warning = string.Concat(PreviewView.FencedOnResume(cib, change, now)
            .Select(node => $"{node} will be fenced, because {PreviewView.WhyFenced(cib, node)}. "));
        warning += PreviewView.StoppedByDrain(cib, change, now) is [_, ..] stopped
            ? $"No other node can run {string.Join(", ", stopped)}, so draining the node (putting it in standby) causes an outage. " : "";
        warning += PreviewView.QuorumLoss(cib, change) is { } loss ? $"{loss} " : "";
        warning += TrafficWarnings.Of(cib, change);
        return warning + (change is not CibChange.SetAttribute { Name: AttributeName.Standby, Value: not null } drain ? ""
            : string.Concat(DatabaseView.BlockedWithout(cib, drain.Node).Select(database =>
                $"Writes to {database} will be blocked while {drain.Node} is drained (in standby), because too few replicas remain. ")));
    }

    private static FindingReply Advice(string code, string text) => new(code, FindingReply.None, text) { Asks = true };
}
