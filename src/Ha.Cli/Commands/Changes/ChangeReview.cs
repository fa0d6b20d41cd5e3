using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Cli.Commands.Config;
using Ha.Cli.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;

namespace Ha.Cli.Commands.Changes;

/// <summary>Shows what the daemon's gate says about a change, and asks for confirmation at a terminal. It decides
/// nothing itself.</summary>
/// <param name="Cib">The state that the command has read.</param>
/// <param name="Self">The name of this node.</param>
/// <param name="File">The path of the file being applied; null if the change does not come from a file.</param>
internal sealed record ChangeReview(
    Invocation Call, NodeClient Client, Cib Cib, string Self, CibChange Change, Consents Consents, string? File)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    private bool MayAsk => Call.Interactive && !Consents.Yes;

    /// <summary>Prints the plan. Returns the error of a configuration that would be refused for more than an unnamed
    /// deletion, so that a script can rely on the exit code; otherwise null.</summary>
    public async Task<ErrorReply?> DryRun(CancellationToken cancel)
    {
        var (plan, error) = await Client.Preview(Change, Consents, cancel);
        if (plan is null)
        {
            return error;
        }

        var isFile = Change is CibChange.SetConfiguration;
        if (isFile && ChangeGate.Refusal([.. plan.Findings!.Where(one => !one.Asks)]) is { } refusal)
        {
            return refusal;
        }

        Call.Print(plan, ReplyJson.Default.PlanReply, _ => (isFile ? Heading(plan) : "") + PreviewText.Of(plan));
        (await Warnings(plan, cancel)).ForEach(one => Call.Note($"Warning: {one.Text}"));
        foreach (var open in plan.Findings!.Where(one => one.Refuses && !(Call.Json && !isFile)))
        {
            Call.Note($"Without --dry-run, the command would be refused. {open.Text} {open.Fix}");
        }

        if (!Call.Json && Change is CibChange.SetConfiguration { Configuration: var next }
            && next.Resources.SelectMany(ResourceTree.Of)
                .Any(one => ResourceIndex.PathTo(Cib.Configuration, one.Id) is []))
        {
            Call.Note("This preview assumes that the new resources are not running yet. If one is already running on several nodes, the cluster by default stops it everywhere and starts it on one node.");
        }

        return null;
    }

    /// <summary>Returns the consents to submit the change with, or why the command ends here.</summary>
    public async Task<ApiResult<Consents>> Approve(CancellationToken cancel)
    {
        var (plan, error) = await PreviewWhenJoined(cancel);
        var findings = plan?.Findings!.Select(one => one with { Refuses = one.Refuses && !(MayAsk && one.Asks) });
        if ((error ?? ChangeGate.Refusal([.. findings!])) is { } refusal)
        {
            return new(null, refusal);
        }

        var isFile = Change is CibChange.SetConfiguration;
        if (isFile && plan!.Revision == Cib.Revision)
        {
            return new(Consents, null);
        }

        var (warnings, open) = (await Warnings(plan!, cancel), plan!.Findings!.Where(one => one.Refuses).ToList());
        var mustAsk = MayAsk && (plan.Risks is [_, ..] || open.Count > 0 || warnings.Exists(one => one.Asks));
        if (isFile && (mustAsk || Call is { Json: false, Quiet: false }))
        {
            (mustAsk ? Call.Error : Call.Out).Write(PlainText.Lines(Text(plan)));
        }

        // Scripts need --yes or --json for other reasons, so those options must not hide a warning.
        warnings.ForEach(one => Call.Error.WriteLine(PlainText.Lines($"Warning: {one.Text}")));
        var risks = plan.Risks is [_, ..] ? $"This change will {string.Join(" and ", plan.Risks)}. " : "";
        return !mustAsk ? new(Consents, null)
            : !Call.Confirm(risks) ? new(null, new ErrorReply { Code = ExitCode.Refused, Text = "Canceled. Nothing was changed." })
            : new(
                Consents with
                {
                    NamesRemovals = true,
                    Plan = plan.Plan,
                    Accepted = [.. Consents.Accepted, .. open.Select(one => one.Code)],
                },
                null);
    }

    // A script may resume right after it has started a daemon, so that daemon gets its usual time to join.
    private async Task<ApiResult<PlanReply>> PreviewWhenJoined(CancellationToken cancel)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var result = await Client.Preview(Change, Consents, cancel);
            var isLate = TimeProvider.System.GetElapsedTime(began).TotalSeconds >= PolicyEngine.DaemonGraceSeconds;
            var refusal = result.Value?.Findings!.FirstOrDefault(one => one.Refuses);
            if (Call.Interactive || isLate || refusal?.Code != SideEffectRules.FencesCode)
            {
                return result;
            }

            await Task.Delay(s_pollInterval, TimeProvider.System, cancel);
        }
    }

    // The check of the file has already printed the advice of this host.
    private async Task<List<FindingReply>> Warnings(PlanReply plan, CancellationToken cancel)
    {
        List<FindingReply> warnings =
            [.. plan.Findings!.Where(one => one.Consent == FindingReply.None && (File is null || one.Node != Self))];
        if (File is null || Change is not CibChange.SetConfiguration { Configuration: var next })
        {
            return warnings;
        }

        void Add(string text) => warnings.Add(new("file", FindingReply.None, text) { Asks = true });
        if (plan.Changes.Count > 0 && await OutdatedFile.Warning(Call, Client, Cib, next, File, cancel) is { } outdated)
        {
            Add(outdated);
        }

        if (string.Join(", ", EditedConfiguration.KeptConstraints(next)) is [_, ..] kept)
        {
            Add($"These constraints were made with cibadmin, pcs or crm, and stay although the file lacks them: {kept}. Add them to the file, or delete them with those tools.");
        }

        return warnings;
    }

    private string Heading(PlanReply plan) => plan.Revision == Cib.Revision
        ? $"The configuration is the same as revision {Cib.Revision}, which the cluster already uses.\n"
        : $"Revision {Cib.Revision} → {plan.Revision}\n";

    private static string Text(PlanReply plan) => string.Concat(plan.Changes.Select(line => line + "\n"))
        + (plan.Actions.Count == 0 ? "" : $"Planned actions:\n{string.Concat(plan.Actions.Select(line => $"  {line}\n"))}");
}
