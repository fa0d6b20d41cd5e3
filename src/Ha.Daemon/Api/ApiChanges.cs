using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon.Events;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;
using Ha.Policy.Live;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles requests that change the cluster: an encoded change or a configuration file. Each change is first
/// applied to a copy of the CIB, and the scheduler is run on the result. A change that would crash either step
/// therefore never enters the replicated log.</summary>
internal sealed class ApiChanges(INodeGateway node, Func<long> now, AccessLog log)
{
    private const int MaxLoggedLength = 300;

    /// <summary>The cluster time in Unix seconds.</summary>
    public long Now => now();

    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _slots = new(ApiLimits.MaxChangesAtOnce);

    /// <summary>Handles POST /v1/change, whose body is an encoded change.</summary>
    public Task Change(HttpContext context) => WithChangeSlot(context, Change);

    /// <summary>Handles POST /v1/configuration, whose body is a configuration file without includes or environment
    /// variables. Query parameters: expectRevision, dryRun.</summary>
    public Task Configuration(HttpContext context) => WithChangeSlot(context, Configuration);

    private async Task Change(HttpContext context, byte[] body)
    {
        if (!CibCodec.TryDecode(body, out CibChange? change, out var error))
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.BadData, $"The ha daemon cannot decode the CIB update in this API request, so nothing was changed. Cause: {error}");
            return;
        }

        if (!IsAllowedFromClients(change!))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status403Forbidden, ExitCode.NotPermitted,
                $"This API request was refused, because it tries to change cluster state that only the ha daemon may write (internal update type {change!.GetType().Name}). Nothing was changed.");
            return;
        }

        if (await IsRefused(context, AccessRoles.RequiredFor(change!), change))
        {
            return;
        }

        await Propose(context, change!);
    }

    /// <summary>Responds with 403 and returns true if the caller lacks the required role.</summary>
    public async Task<bool> IsRefused(HttpContext context, AccessRole needed, CibChange? change = null)
    {
        if (Refusal(context, needed, change) is not { } refusal)
        {
            return false;
        }

        await ApiServer.Refuse(context, StatusCodes.Status403Forbidden, ExitCode.NotPermitted, refusal);
        return true;
    }

    /// <summary>Responds with 409 and returns true if the change would remove a protected resource.</summary>
    public async Task<bool> RemovesProtected(HttpContext context, CibChange change)
    {
        if (ProtectedResources.Refusal(node.View.Cib.Configuration, change, []) is not { } refusal)
        {
            return false;
        }

        await ApiServer.Refuse(context, StatusCodes.Status409Conflict, ExitCode.Refused, refusal);
        return true;
    }

    /// <summary>Returns and logs the denial message if the caller lacks the required role; otherwise returns
    /// null.</summary>
    public string? Refusal(HttpContext context, AccessRole needed, CibChange? change = null)
    {
        var principal = ApiServer.PrincipalOf(context);
        var refusal = AccessRoles.Refusal(
            principal, ApiServer.RoleOf(context, node.View.Cib.Configuration), needed);
        if (refusal is not null)
        {
            var request = change is null
                ? $"{context.Request.Method} {context.Request.Path}" : EventLog.Describe(principal, change);
            log.LogDenial(principal, $"refused: {refusal} ({request[..Math.Min(request.Length, MaxLoggedLength)]})");
        }

        return refusal;
    }

    private async Task Configuration(HttpContext context, byte[] body)
    {
        var query = new ApiQuery(context.Request.Query);
        var expected = query.Number("expectRevision");
        var isDryRun = query.Flag("dryRun");
        query.RefuseOthers();
        if (query.Error.Length > 0)
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, query.Error);
            return;
        }

        // Viewers may do a dry run, because it changes nothing and reveals no secrets.
        if (await IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRole.Admin))
        {
            return;
        }

        var agents = BuiltInAgents.Catalog.Validation with { Committed = node.View.Cib.Configuration };
        var file = ClusterFileReader.Read(
            [("cluster.conf", body)], agents: agents, cluster: NodeCompletion.NodesOf(node.View));

        // Only admins may make this node run agents.
        file = ApiServer.RoleOf(context, node.View.Cib.Configuration) == AccessRole.Admin
            ? await node.CheckAgents(file, context.RequestAborted) : file;
        if (file.Configuration is not { } configuration)
        {
            await ApiServer.Write(
                context, CheckView.Of("cluster.conf", file), ReplyJson.Default.CheckReply,
                StatusCodes.Status422UnprocessableEntity);
            return;
        }

        configuration = EditedConfiguration.WithCibadminConstraints(node.View.Cib.Configuration, configuration);
        var change = Renames.WithOverrides(
            node.View.Cib, new CibChange.SetConfiguration(configuration, BomText.Of(body), expected, ""));
        if (await RemovesProtected(context, change))
        {
            return;
        }

        if (isDryRun)
        {
            // Compare with what the caller may see. The real values would confirm a guessed password.
            var cib = EncodedCibCache.For(ApiServer.RoleOf(context, node.View.Cib.Configuration), node.View.Cib);
            var preview = PreviewView.Of(cib, change, now());
            var plan = PreviewView.WithWarnings(preview.Reply, Renames.Warnings(cib, change));
            await (preview.Refusal.Length > 0
                ? ApiServer.Refuse(
                    context, StatusCodes.Status409Conflict,
                    expected is { } seen && seen != cib.Revision ? ExitCode.RevisionMoved : ExitCode.Refused,
                    preview.Refusal)
                : ApiServer.Write(
                    context,
                    plan with { Changes = [.. ConfigurationDiff.Of(cib.Configuration, configuration)] },
                    ReplyJson.Default.PlanReply));
            return;
        }

        await Propose(context, change);
    }

    private async Task WithChangeSlot(HttpContext context, Func<HttpContext, byte[], Task> work)
    {
        if (!await _slots.WaitAsync(TimeSpan.Zero, context.RequestAborted))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status503ServiceUnavailable, ExitCode.Unreachable,
                $"The ha daemon is already processing {ApiLimits.MaxChangesAtOnce} changes. Try again later.");
            return;
        }

        try
        {
            await ApiBodies.WithBody(context, ApiLimits.MaxBodyBytes, work);
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <summary>Proposes a change and responds with its outcome.</summary>
    public async Task Propose(HttpContext context, CibChange change) =>
        await ApiServer.Write(context, await Commit(context, change), ReplyJson.Default.ChangeReply);

    /// <summary>Proposes a client's change, and returns its outcome.</summary>
    public async Task<ChangeReply> Commit(HttpContext context, CibChange change)
    {
        var (before, cancel) = (node.View, context.RequestAborted);
        if (before.Epoch is EpochState.Active active && IsUnchanged(before, change))
        {
            return new ChangeReply
            {
                Outcome = "ok",
                Text = $"No changes. The configuration is still revision {before.Cib.Revision}.",
                Epoch = active.Number,
                Index = before.CommitIndex,
                Revision = before.Cib.Revision,
                Changed = false,
            };
        }

        ChangeOutcome? outcome = null;
        CibChange?[] records = [NewResources.Record(before.Cib, change), .. DatabaseRecords.Releases(before.Cib)];
        foreach (var step in records.OfType<CibChange>().Concat(MemberRoles.Before(before.Cib, change)).Append(change))
        {
            outcome = outcome is null or ChangeOutcome.Ok
                ? await Propose(step, ApiServer.PrincipalOf(context), isAgent: false, cancel) : outcome;
        }

        if (change is CibChange.SetConfiguration or CibChange.SetProperty && outcome is ChangeOutcome.Ok ok)
        {
            // The reply names the new revision or procedure, which this node may publish just after the commit.
            for (var next = node.NextChange(cancel); node.View.CommitIndex < ok.Index; next = node.NextChange(cancel))
            {
                await next;
            }
        }

        return ReplyOf(before, NodeCompletion.Of(before, change).Change, outcome!, node.View.Cib.Revision);
    }

    // Decided here and not when the change is applied, because all releases must compute the same state from the log.
    private bool IsUnchanged(ReplicaView view, CibChange change) =>
        NodeCompletion.Of(view, WithCibadminEdits(change)) is (CibChange.SetConfiguration set, null)
        && ConfigurationChange.IsUnchanged(view.Cib, set);

    /// <summary>Stamps a change with its author and time, validates it on a copy of the CIB, and proposes it to the
    /// log.</summary>
    /// <param name="change">The requested change.</param>
    /// <param name="principal">The requesting user.</param>
    /// <param name="isAgent">True if a resource agent made the request.</param>
    /// <param name="cancel">Cancels the wait for the outcome.</param>
    public async Task<ChangeOutcome> Propose(
        CibChange change, string principal, bool isAgent, CancellationToken cancel)
    {
        var account = Author.Parse(principal).Account;
        for (var tries = 1; ; tries++)
        {
            var stampError = ChangeStamping.Stamp(node.View.Cib, change, account, now(), out var stamped);
            var (whole, nodeError) = NodeCompletion.Of(node.View, WithCibadminEdits(stamped));
            stampError ??= nodeError;
            var nextChange = node.NextChange(cancel);
            var outcome = stampError is not null
                ? new ChangeOutcome.Fail(stampError)
                : await ValidateAndPropose(whole, principal, cancel);
            while (outcome is ChangeOutcome.Fail { Reason: var reason }
                && reason.StartsWith(CibChanges.RevisionMoved, StringComparison.Ordinal)
                && whole is CibChange.SetConfiguration { ExpectedRevision: { } seen } && node.View.Cib.Revision == seen)
            {
                // The cluster has a newer revision than this node. Wait for it to arrive.
                await nextChange;
                nextChange = node.NextChange(cancel);
            }

            // Adding the nodes or the cibadmin constraints made the change conditional on a revision, which is now
            // outdated. The caller set no such condition and must not get a conflict, so retry.
            if (outcome is ChangeOutcome.Fail && tries < AgentTools.MaxAttempts
                && change is CibChange.SetConfiguration { ExpectedRevision: null }
                && AgentTools.IsRevisionConflict(whole, node.View.Cib.Revision))
            {
                continue;
            }

            log.LogChange(principal, stamped, outcome, isAgent);
            return outcome;
        }
    }

    // Adds to a new configuration the constraints that are state, so that applying a file does not
    // delete them. They are read from the current revision, so the change is made conditional on that revision.
    private CibChange WithCibadminEdits(CibChange change) =>
        change is CibChange.SetConfiguration set && node.View.IsActive
        && set.Reason is not (EditedConfiguration.Source or EditedConfiguration.TakeoverReason)
        && (EditedConfiguration.UsesCibadmin(node.View.Cib.Configuration)
            || set.Configuration.Constraints.Any(one => one.Origin.File == EditedConfiguration.Source))
            ? set with
            {
                Configuration = EditedConfiguration.WithStateConstraints(
                    node.View.Cib.Configuration, set.Configuration),
                ExpectedRevision = set.ExpectedRevision ?? node.View.Cib.Revision,
            }
            : change;

    private async Task<ChangeOutcome> ValidateAndPropose(CibChange change, string principal, CancellationToken cancel)
    {
        // Run the scheduler first. A change that makes it throw must fail here; once committed, it would crash each
        // coordinator in turn.
        var view = node.View;
        var applied = CibChanges.Apply(view.Cib, change);
        PolicyEngine.Plan(applied.Cib, now(), withReasons: change is CibChange.SetConfiguration);
        var why = WitnessRules.FencingRefusal(view.Cib, change)
            ?? WitnessRules.Refusal(view.Cib, applied.Cib, now()) ?? await WhyUnsupported(change, applied.Cib, cancel)
            ?? ChangeGuard.WhyCleanupMustWait(view.Cib, change, now()) ?? DatabaseRecords.Refusal(view.Cib, change)
            ?? (change is CibChange.SetConfiguration
                ? BuiltInAgents.Catalog.Validation.Parameters.Refusal(view.Cib.Configuration, change) : null);
        if (why is not null)
        {
            return new ChangeOutcome.Fail(why);
        }

        if (view.IsActive && !applied.IsRefused && change is CibChange.SetConfiguration set
            && FormerOrders.Record(view.Cib, set.Configuration, view.Self) is { } orders
            && await node.Propose(orders, principal, ApiLimits.ChangeDeadline, cancel) is not ChangeOutcome.Ok)
        {
            return new ChangeOutcome.Fail("The cluster did not respond, so the configuration was not changed. Try again.");
        }

        return view.IsActive && applied.IsRefused
            ? new ChangeOutcome.Fail(applied.Refusal)
            : !view.IsActive && change is CibChange.ConfirmOff off && view.LinkMembers.Contains(off.Node)
            ? new ChangeOutcome.Fail($"{off.Node} is not powered off: its ha daemon is still responding. Your power-off confirmation was refused.")
            : view.Epoch is EpochState.Inactive { IsQuorate: false } alone && change is not CibChange.ConfirmOff
            ? new ChangeOutcome.Fail($"{view.Self} cannot accept changes: {alone.Reason.TrimEnd('.')}.")
            : await node.Propose(change, principal, ApiLimits.ChangeDeadline, cancel);
    }

    // A script may apply a file right after the last node has joined, before that node has published its level.
    private async Task<string?> WhyUnsupported(CibChange change, Cib after, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_reportTimeout);
        while (true)
        {
            var (next, view) = (node.NextChange(limit.Token), node.View);
            var refusal = FeatureLevels.Refusal(change, view.Cib, after);
            if (refusal is null || !FeatureLevels.AwaitsReport(view) || limit.IsCancellationRequested)
            {
                return refusal;
            }

            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static ChangeReply ReplyOf(
        ReplicaView before, CibChange change, ChangeOutcome outcome, long revision) => outcome switch
    {
        ChangeOutcome.Ok ok => new ChangeReply
        {
            Outcome = "ok",
            Text = ChangeText.Of(before.Cib.Configuration, change, revision),
            Changed = change is CibChange.SetConfiguration ? true : null,
            Epoch = ok.Epoch,
            Index = ok.Index,
            Revision = revision,
        },
        ChangeOutcome.Fail fail => new ChangeReply { Outcome = "fail", Text = fail.Reason, Revision = revision },
        ChangeOutcome.Unknown unknown => new ChangeReply
        {
            Outcome = "unknown",
            Text = "The cluster did not confirm the change in time, so it may or may not take effect. Run 'ha status' to check.",
            RequestId = unknown.RequestId,
            Revision = revision,
        },
        _ => throw new InvalidOperationException("Unknown change outcome."),
    };

    private static bool IsAllowedFromClients(CibChange change) =>
        change is CibChange.SetConfiguration or CibChange.SetAttribute
        or CibChange.SetMeta or CibChange.SetProperty or CibChange.SetTicket or CibChange.RequestMove
        or CibChange.Cleanup
        or CibChange.RequestFencing or CibChange.ConfirmOff;
}
