using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon.Events;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles the requests that change the cluster with an encoded change or a configuration file, and answers
/// for the other routes that change it.</summary>
internal sealed class ApiChanges(INodeGateway node, Func<long> now, AccessLog log)
{
    private const int MaxLoggedLength = 300;

    /// <summary>The cluster time in Unix seconds.</summary>
    public long Now => now();

    /// <summary>The way to the log.</summary>
    public ChangeSubmission Submission { get; } = new(node, now, log);

    private readonly SemaphoreSlim _slots = new(ApiLimits.MaxChangesAtOnce);

    /// <summary>Handles POST /v1/change, whose body is an encoded change.</summary>
    public Task Change(HttpContext context) => WithChangeSlot(context, Change);

    /// <summary>Handles POST /v1/configuration, whose body is a configuration file without includes or environment
    /// variables.</summary>
    public Task Configuration(HttpContext context) => WithChangeSlot(context, Configuration);

    private async Task Change(HttpContext context, byte[] body)
    {
        var query = new ApiQuery(context.Request.Query);
        var (isDryRun, consents) = (query.Flag("dryRun"), query.Consents() with
        {
            Allowed = query.Text("allow")?.Split(',', StringSplitOptions.RemoveEmptyEntries),
            NamesRemovals = query.Flag("namesRemovals"),
        });
        if (await query.IsRefused(context))
        {
            return;
        }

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

        if (!await IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRoles.RequiredFor(change!), change))
        {
            await (isDryRun ? Preview(context, change!, consents) : Propose(context, change!, consents));
        }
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
        var (isDryRun, expected, consents) = (query.Flag("dryRun"), query.Number("expectRevision"), query.Consents());

        // Viewers may do a dry run, because it changes nothing and reveals no secrets.
        if (await query.IsRefused(context) || await IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRole.Admin))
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

        configuration = FileCompletion.Of(node.View.Cib.Configuration, configuration);
        var change = Renames.WithOverrides(
            node.View.Cib, new CibChange.SetConfiguration(configuration, BomText.Of(body), expected, ""));
        var role = ApiServer.RoleOf(context, node.View.Cib.Configuration);
        var visible = EncodedCibCache.For(role, node.View.Cib);
        var compared = new CibChange.SetConfiguration(configuration, "", null, "");
        compared = role == AccessRole.Admin
            ? (CibChange.SetConfiguration)Submission.WithStoredSecrets(compared) : compared;
        await (!isDryRun ? Propose(context, change, consents) : Preview(context, change, consents, plan => plan with
        {
            Changes = [.. ConfigurationDiff.Of(visible.Configuration, compared.Configuration)],
            Diagnostics = CheckView.Of("cluster.conf", file).Diagnostics,
        }));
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

    /// <summary>Responds with the plan of a change and the gate's findings.</summary>
    /// <param name="complete">Adds to the plan.</param>
    /// <param name="isFromCaller">False for a configuration that has secrets which the caller may not see. Any other is
    /// compared only with what they may see, because the real values would confirm a guessed password.</param>
    public async Task Preview(
        HttpContext context, CibChange change, Consents consents, Func<PlanReply, PlanReply>? complete = null,
        bool isFromCaller = true)
    {
        var role = ApiServer.RoleOf(context, node.View.Cib.Configuration);
        var (plan, error) = await Submission.Preview(
            new ChangeRequest(change, ApiServer.PrincipalOf(context), consents), mayAskHosts: role == AccessRole.Admin,
            context.RequestAborted, isFromCaller ? cib => EncodedCibCache.For(role, cib) : null);
        await (plan is null ? Refuse(context, error!)
            : ApiServer.Write(context, complete?.Invoke(plan) ?? plan, ReplyJson.Default.PlanReply));
    }

    /// <summary>Submits a change, and responds with its outcome or with the consent that it lacks.</summary>
    public async Task Propose(HttpContext context, CibChange change, Consents consents)
    {
        var (reply, refusal) = await Commit(context, change, consents);
        await (refusal is null
            ? ApiServer.Write(context, reply, ReplyJson.Default.ChangeReply) : Refuse(context, refusal));
    }

    /// <summary>Submits a client's change. Returns its outcome, and the refusal if it only lacks consent.</summary>
    public async Task<(ChangeReply Reply, ErrorReply? Refusal)> Commit(
        HttpContext context, CibChange change, Consents consents)
    {
        var (before, cancel) = (node.View, context.RequestAborted);
        if (before.Epoch is EpochState.Active active && Submission.IsUnchanged(before, change))
        {
            return (new ChangeReply
            {
                Outcome = "ok",
                Text = $"No changes. The configuration is still revision {before.Cib.Revision}.",
                Epoch = active.Number,
                Index = before.CommitIndex,
                Revision = before.Cib.Revision,
                Changed = false,
            }, null);
        }

        var result = await Submission.Submit(new(change, ApiServer.PrincipalOf(context), consents), cancel);
        if (change is CibChange.SetConfiguration or CibChange.SetProperty && result.Outcome is ChangeOutcome.Ok ok)
        {
            // The reply names the new revision or procedure, which this node may publish just after the commit.
            for (var next = node.NextChange(cancel); node.View.CommitIndex < ok.Index; next = node.NextChange(cancel))
            {
                await next;
            }
        }

        var stored = NodeCompletion.Of(before, Submission.WithStoredSecrets(change)).Change;
        var reply = ReplyOf(before, stored, result.Outcome, node.View.Cib.Revision);
        return (reply with { Code = result.Refusal?.Code }, result.LacksConsent ? result.Refusal : null);
    }

    private static Task Refuse(HttpContext context, ErrorReply refusal) =>
        ApiServer.Write(context, refusal, ReplyJson.Default.ErrorReply, StatusCodes.Status409Conflict);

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
    };

    private static bool IsAllowedFromClients(CibChange change) =>
        change is CibChange.SetConfiguration or CibChange.SetAttribute
        or CibChange.SetMeta or CibChange.SetProperty or CibChange.SetTicket or CibChange.RequestMove
        or CibChange.Cleanup
        or CibChange.RequestFencing or CibChange.ConfirmOff;
}
