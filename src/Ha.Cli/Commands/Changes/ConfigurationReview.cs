using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Config;
using Ha.Cli.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Changes;

/// <summary>Shows the differences and effects of a new configuration, and asks for confirmation at a terminal. <see
/// cref="ChangeRun"/> runs this step for every command that replaces the configuration.</summary>
/// <param name="Call">The command's options and streams.</param>
/// <param name="IsDryRun">True for --dry-run.</param>
/// <param name="IsConfirmed">True for --yes.</param>
/// <param name="File">The path of the file being applied; null if the configuration does not come from a file.</param>
internal sealed record ConfigurationReview(Invocation Call, bool IsDryRun, bool IsConfirmed, string? File)
{
    /// <summary>The resources that --remove names.</summary>
    public IReadOnlyList<string> Removable { get; init; } = [];

    /// <summary>Reviews a valid change.</summary>
    /// <returns>The change to send; or null and the exit code, after a dry run or if the user declined.</returns>
    public async Task<(CibChange? Change, int Code)> Run(
        NodeClient client, CibReply state, Cib cib, CibChange.SetConfiguration set, long now, CancellationToken cancel)
    {
        var unconfirmed = Call.Interactive || IsConfirmed
            ? [] : RemovalConfirmation.Unconfirmed(cib.Configuration, set.Configuration, Removable);
        if (unconfirmed.Count > 0 && !IsDryRun)
        {
            return (null, Call.Fail(ExitCode.Refused, RemovalConfirmation.Refusal(unconfirmed)));
        }

        var mayAsk = Call.Interactive && !IsConfirmed;
        var isShown = !Call.Json && !Call.Quiet;
        var isEditedByTools = File is not null && cib.SourceText.Length == 0 && !cib.Configuration.Resources.IsEmpty;
        if (!IsDryRun && ((!mayAsk && !isShown && !isEditedByTools) || ConfigurationChange.IsUnchanged(cib, set)))
        {
            return (set, ExitCode.Ok);
        }

        var change = ConfigurationChange.Of(cib, set, now);
        var warnings = Renames.Warnings(cib, set).ToList();
        if (File is not null && change.Plan.Changes.Count > 0
            && await OutdatedFile.Warning(Call, client, cib, set.Configuration, File, cancel) is { } outdated)
        {
            warnings.Add(outdated);
        }

        if (!state.Active || cib.Status.Nodes.Any(node => node is { IsMember: true, Join: "pending" }))
        {
            warnings.Add("A node is still joining, or the cluster is waiting for quorum or fencing. The cluster may therefore start or stop more resources, or fence more nodes, than this preview shows.");
        }

        if (FeasibilityView.WhyNotStartedAgain(cib, set, now) is { } unfenced)
        {
            warnings.Add($"{unfenced}.");
        }

        if (File is not null
            && string.Join(", ", EditedConfiguration.KeptConstraints(set.Configuration)) is [_, ..] kept)
        {
            warnings.Add($"These constraints were made with cibadmin, pcs or crm, and stay although the file lacks them: {kept}. Add them to the file, or delete them with those tools.");
        }

        warnings.AddRange(UnfencingWarnings(cib, set.Configuration));
        warnings.AddRange(RemovalConfirmation.DryRunWarnings(unconfirmed));
        if (IsDryRun)
        {
            Call.Print(change.Plan, ReplyJson.Default.PlanReply, plan => Heading(cib, plan) + PreviewText.Of(plan));
            warnings.ForEach(warning => Call.Note($"Warning: {warning}"));
            if (!Call.Json && change.Plan.Changes.Any(line => line.StartsWith("+ resources.", StringComparison.Ordinal)))
            {
                Call.Note("This preview assumes that the new resources are not running yet. If one is already running on several nodes, the cluster by default stops it everywhere and starts it on one node.");
            }

            return (null, ExitCode.Ok);
        }

        var mustAsk = mayAsk && (change.Risks.Count > 0 || warnings.Count > 0);
        if (isShown || mustAsk)
        {
            var output = mustAsk ? Call.Error : Call.Out;
            output.Write(PlainText.Lines(Text(change.Plan)));
        }

        warnings.ForEach(warning => Call.Error.WriteLine(PlainText.Lines($"Warning: {warning}")));

        var risks = change.Risks.Count > 0 ? $"This change will {string.Join(" and ", change.Risks)}. " : "";
        return !mustAsk ? (set, ExitCode.Ok)
            // The user confirmed the difference from this revision, so a change made meanwhile must not be undone.
            : Call.Confirm(risks) ? (set with { ExpectedRevision = set.ExpectedRevision ?? cib.Revision }, ExitCode.Ok)
            : (null, Call.Fail(ExitCode.Refused, "Canceled. Nothing was changed."));
    }

    private static string Heading(Cib cib, PlanReply plan) => plan.Revision == cib.Revision
        ? $"The configuration is the same as revision {cib.Revision}, which the cluster already uses.\n"
        : $"Revision {cib.Revision} → {plan.Revision}\n";

    private static string Text(PlanReply plan) => string.Concat(plan.Changes.Select(line => line + "\n"))
        + (plan.Actions.Count == 0 ? "" : $"Planned actions:\n{string.Concat(plan.Actions.Select(line => $"  {line}\n"))}");

    // Only the node itself can find out whether its key is on the disks, so the preview cannot show these stops.
    private static IEnumerable<string> UnfencingWarnings(Cib cib, Configuration next)
    {
        var nodes = cib.Status.Nodes
            .Where(node => ActivityChecks.PossiblyRunning(node).Any()
                && UnfencingReport.Of(cib with { Configuration = next }, node.Name) is { Digest.Length: > 0 } after
                && after.Digest != UnfencingReport.Of(cib, node.Name).Digest)
            .Select(node => node.Name).ToList();
        return nodes.Count == 0 ? []
            : [$"This configuration adds or changes a fence device that provides unfencing (such as fence_scsi). All resources on {string.Join(", ", nodes)} may therefore "
                + "be stopped and started again. Expect this restart unless the node's SCSI reservation key is already registered on all of the device's disks, which this preview cannot check."];
    }
}
