using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon.Hosts;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Daemon.Api;

/// <summary>A change, with its author and what they have agreed to.</summary>
internal sealed record ChangeRequest(CibChange Change, string Principal, Consents Consents)
{
    /// <summary>True if it comes from one of Pacemaker's tools, which build their own preceding steps.</summary>
    public bool IsFromTool { get; init; }
}

/// <summary>What became of a change.</summary>
/// <param name="Refusal">The gate's refusal, if that is why the outcome is a failure.</param>
internal sealed record Submitted(ChangeOutcome Outcome, ErrorReply? Refusal = null)
{
    /// <summary>True if the change was refused only for lack of consent.</summary>
    public bool LacksConsent => Refusal is { Findings: [{ Consent: not FindingReply.Never }, ..] };
}

/// <summary>The only way from a client to the log. It completes a change, has the <see cref="ChangeGate"/> judge it,
/// and proposes it on the condition that the revision which was judged is still the current one.</summary>
internal sealed class ChangeSubmission(INodeGateway node, Func<long> now, AccessLog log)
{
    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(2);

    private ConfigurationSecrets? Secrets => node.HostService?.OfConfiguration;

    /// <summary>Returns a change with references for the passwords that are stored already. Only an admin's change may
    /// be passed, because the result confirms a guessed password.</summary>
    public CibChange WithStoredSecrets(CibChange change) =>
        Secrets?.WithStored(node.View.Cib.Configuration, change) ?? change;

    /// <summary>Returns the plan of a change with the gate's findings, or why the change is invalid.</summary>
    /// <param name="mayAskHosts">False for a caller who may not make the hosts run agents.</param>
    /// <param name="visible">Hides what the caller may not compare a configuration with; null for nothing.</param>
    public async Task<ApiResult<PlanReply>> Preview(
        ChangeRequest request, bool mayAskHosts, CancellationToken cancel, Func<Cib, Cib>? visible = null)
    {
        var view = node.View;
        var (change, error) = Complete(
            view, mayAskHosts ? request with { Change = WithStoredSecrets(request.Change) } : request);
        view = change is CibChange.SetConfiguration && visible is not null
            ? view with { Cib = visible(view.Cib) } : view;
        var input = InputOf(view, change, request, isDryRun: true);
        var findings = await Judge(input, error, mayAskHosts, cancel);
        return findings is [{ Consent: FindingReply.Never }] ? new(null, ChangeGate.Refusal(findings)) : new(
            input.Plan with
            {
                Findings = findings,
                Doubt = findings.Find(one => one.Code is SideEffectRules.UnreachableCode or AdviceRules.StillPausedCode)
                    ?.Text.TrimEnd('.'),
            },
            null);
    }

    /// <summary>Commits a change if the gate accepts it.</summary>
    public async Task<Submitted> Submit(ChangeRequest request, CancellationToken cancel)
    {
        await AwaitLevels(request.Change, cancel);
        for (var tries = 1; ; tries++)
        {
            var (nextChange, view) = (node.NextChange(cancel), node.View);
            var (change, error) = Complete(view, request with { Change = WithStoredSecrets(request.Change) });
            var refusal = ChangeGate.Refusal(
                await Judge(InputOf(view, change, request, isDryRun: false), error, mayAskHosts: true, cancel));
            var outcome = refusal is null
                ? await Propose(view, change, request, cancel) : new ChangeOutcome.Fail(refusal.Text);
            while (outcome is ChangeOutcome.Fail { Reason: var reason }
                && reason.StartsWith(CibChanges.RevisionMoved, StringComparison.Ordinal)
                && change is CibChange.SetConfiguration { ExpectedRevision: { } seen }
                && node.View.Cib.Revision == seen)
            {
                // The cluster has a newer revision than this node. Wait for it to arrive.
                await nextChange;
                nextChange = node.NextChange(cancel);
            }

            // The caller has set no condition and must not get a conflict, so judge the change again.
            if (outcome is ChangeOutcome.Fail && tries < AgentTools.MaxAttempts
                && request.Change is CibChange.SetConfiguration { ExpectedRevision: null }
                && AgentTools.IsRevisionConflict(change, node.View.Cib.Revision))
            {
                continue;
            }

            log.LogChange(request.Principal, change, outcome, request.IsFromTool);
            return new Submitted(outcome, refusal);
        }
    }

    /// <summary>True if the cluster already has a configuration. That is decided here and not when the change is
    /// applied, because all releases must compute the same state from the log.</summary>
    public bool IsUnchanged(ReplicaView view, CibChange change) =>
        NodeCompletion.Of(view, WithStateConstraints(view, WithStoredSecrets(change)))
            is (CibChange.SetConfiguration set, null)
        && ConfigurationChange.IsUnchanged(view.Cib, set);

    private GateInput InputOf(ReplicaView view, CibChange change, ChangeRequest request, bool isDryRun) =>
        new(view, change, now(), BuiltInAgents.Catalog) { Consents = request.Consents, IsDryRun = isDryRun };

    private async Task<List<FindingReply>> Judge(
        GateInput input, string? error, bool mayAskHosts, CancellationToken cancel)
    {
        var invalid = error is null ? ChangeGate.Invalid(input)
            : new FindingReply("invalid", FindingReply.Never, error) { Refuses = true, ExitCode = ExitCode.Failed };
        if (invalid is not null)
        {
            return [invalid];
        }

        if (mayAskHosts && input is { Next: { } next, IsTakeover: false })
        {
            input.Hosts = await node.InspectHosts(
                Secrets?.Inspectable(node.View.Cib.Configuration, next) ?? next, cancel);
        }

        return ChangeGate.Judge(input);
    }

    private (CibChange Change, string? Error) Complete(ReplicaView view, ChangeRequest request)
    {
        var account = Author.Parse(request.Principal).Account;
        var nameError = ChangeStamping.Stamp(view.Cib, request.Change, account, now(), out var stamped);
        var (whole, nodeError) = NodeCompletion.Of(view, WithStateConstraints(view, stamped));
        return (
            whole is CibChange.SetConfiguration { ExpectedRevision: null } set
                ? set with { ExpectedRevision = view.Cib.Revision } : whole,
            nameError ?? nodeError);
    }

    // Adds to a new configuration the constraints that are state, so that applying a file does not delete them.
    private static CibChange WithStateConstraints(ReplicaView view, CibChange change) =>
        change is CibChange.SetConfiguration set && view.IsActive
        && set.Reason is not (EditedConfiguration.Source or EditedConfiguration.TakeoverReason)
        && (EditedConfiguration.UsesCibadmin(view.Cib.Configuration)
            || set.Configuration.Constraints.Any(one => one.Origin.File == EditedConfiguration.Source))
            ? set with
            {
                Configuration = EditedConfiguration.WithStateConstraints(view.Cib.Configuration, set.Configuration),
            }
            : change;

    private async Task<ChangeOutcome> Propose(
        ReplicaView view, CibChange change, ChangeRequest request, CancellationToken cancel)
    {
        var cib = view.Cib;

        // pcs and the tools built on it compare what they have written with what they read back.
        if (change is CibChange.SetConfiguration plain && !request.IsFromTool && Secrets is { } secrets)
        {
            (change, var error) = await secrets.Create(cib.Configuration, plain, cancel);
            if (error.Length > 0)
            {
                return new ChangeOutcome.Fail($"The configuration was not changed, because its passwords could not be stored as secrets. {error}");
            }
        }

        // A change that makes the scheduler throw must fail here. Once committed, it would crash each coordinator.
        PolicyEngine.Plan(CibChanges.Apply(cib, change).Cib, now(), withReasons: change is CibChange.SetConfiguration);
        CibChange?[] steps = request.IsFromTool || change is CibChange.ConfirmOff ? []
            : [NewResources.Record(cib, change), .. DatabaseRecords.Releases(cib), .. MemberRoles.Before(cib, change)];
        foreach (var step in steps.OfType<CibChange>())
        {
            var result = await node.Propose(step, request.Principal, ApiLimits.ChangeDeadline, cancel);
            log.LogChange(request.Principal, step, result, isAgent: false);
            if (result is not ChangeOutcome.Ok)
            {
                return result;
            }
        }

        return view.IsActive && change is CibChange.SetConfiguration set
            && FormerOrders.Record(cib, set.Configuration, view.Self) is { } orders
            && await node.Propose(orders, request.Principal, ApiLimits.ChangeDeadline, cancel) is not ChangeOutcome.Ok
            ? new ChangeOutcome.Fail("The cluster did not respond, so the configuration was not changed. Try again.")
            : await node.Propose(change, request.Principal, ApiLimits.ChangeDeadline, cancel);
    }

    // A script may apply a file right after the last node has joined, before that node has published its level.
    private async Task AwaitLevels(CibChange change, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_reportTimeout);
        while (change is CibChange.SetConfiguration && !limit.IsCancellationRequested)
        {
            var (next, view) = (node.NextChange(limit.Token), node.View);
            if (!FeatureLevels.AwaitsReport(view)
                || FeatureLevels.Refusal(change, view.Cib, CibChanges.Apply(view.Cib, change).Cib) is null)
            {
                return;
            }

            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
