using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon.Events;
using Ha.Daemon.Metrics;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Ha.Daemon.Api;

/// <summary>The routes of the HTTP API. Responses are computed from the committed state, and every modification goes
/// through the replicated log.</summary>
internal sealed class ApiRoutes
{
    private readonly INodeGateway _node;
    private readonly PlanCache _plans;
    private readonly AccessLog _log;
    private readonly ApiChanges _changes;
    private readonly ApiRehearsal _rehearsals;
    private readonly MetricsCollector? _metrics;

    /// <summary>Creates the handlers.</summary>
    /// <param name="node">The running node.</param>
    /// <param name="log">The audit log.</param>
    /// <param name="plans">A plan cache shared with other components.</param>
    /// <param name="metrics">The metrics collector; null if metrics are disabled.</param>
    public ApiRoutes(
        INodeGateway node, AccessLog? log = null, PlanCache? plans = null, MetricsCollector? metrics = null)
    {
        (_node, _plans, _metrics) = (node, plans ?? new PlanCache(), metrics);
        _log = log ?? AccessLog.None;
        _changes = new ApiChanges(node, Now, _log);
        _rehearsals = new ApiRehearsal(node, _changes);
        Pending = new PendingAttributes(node, _changes);
    }

    /// <summary>The attributes that agents have set without quorum.</summary>
    public PendingAttributes Pending { get; }

    /// <summary>The latest committed state.</summary>
    public ReplicaView View => _node.View;

    /// <summary>The valid paths, listed in the response to an unknown path.</summary>
    public static IReadOnlyList<string> Paths { get; } =
    [
        "/v1/status", "/v1/why/NAME", "/v1/events", "/v1/cib", "/v1/settled", "/v1/change", "/v1/configuration",
        "/v1/tool", "/v1/command", "/v1/revisions", "/v1/revisions/N", "/v1/access", "/v1/act", "/v1/rehearsal", "/v1/hosts", "/metrics",
        "/v1/resources/NAME", "/v1/nodes/NAME", "/v1/logs/NAME", "/v1/fencing", "/v1/loss", "/v1/procedures", "/v1/revisions/N/changes", "/v1/revisions/N/rollback",
    ];

    /// <summary>Registers the routes.</summary>
    public void Map(IEndpointRouteBuilder app)
    {
        app.MapGet("/v1/status", RequireViewer(Status));
        app.MapGet("/v1/why/{name}", RequireViewer(new ApiWhy(_node, _plans, Now).Handle));
        app.MapGet("/v1/events", RequireViewer(Events));
        app.MapGet("/v1/cib", RequireViewer(CibBytes));
        app.MapGet("/v1/settled", RequireViewer(Settled));
        var revisions = new ApiRevisions(_node);
        app.MapGet("/v1/revisions", RequireViewer(revisions.List));
        app.MapGet("/v1/revisions/{revision}", RequireViewer(revisions.Get));
        app.MapGet("/metrics", RequireViewer(context => _metrics is { } metrics
            ? MetricsServer.Handle(context, metrics)
            : ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                "Metrics are disabled on this node. Set metrics.listen in node.conf to enable them.")));
        app.MapPost("/v1/change", _changes.Change);
        app.MapPost("/v1/configuration", _changes.Configuration);
        app.MapPost("/v1/tool", RequireViewer(WithoutQuery(new ApiTools(_node, _changes, Pending).Run)));
        app.MapPost("/v1/command", RequireViewer(context =>
            ApiCommands.Run(context, ApiServer.RoleOf(context, _node.View.Cib.Configuration), _node)));
        app.MapGet("/v1/access", RequireViewer(context => ApiServer.Write(
            context,
            new AccessReply
            {
                Name = ApiServer.AccountOf(context),
                Role = AccessRoles.Name(ApiServer.RoleOf(context, _node.View.Cib.Configuration)),
            },
            ReplyJson.Default.AccessReply)));
        app.MapPost("/v1/act", RequireViewer(new ActEndpoint(_node, _changes, Now).Run));
        app.MapGet("/v1/configuration", RequireViewer(new ApiClusterFile(_node).Handle));
        app.MapGet("/v1/loss", RequireViewer(new ApiLoss(_node).Handle));
        app.MapGet("/v1/rehearsal", RequireViewer(_rehearsals.GetState));
        app.MapPost("/v1/rehearsal", RequireViewer(_rehearsals.Start));
        app.MapPost("/v1/hosts", WithoutQuery(new ApiHosts(_node, _changes, _log).Handle));
        var procedures = new ApiProcedures(_node, _changes, _plans);
        app.MapGet("/v1/procedures", RequireViewer(procedures.List));
        app.MapPost("/v1/procedures", RequireViewer(WithoutQuery(procedures.Request)));
        var details = new ApiDetails(_node);
        app.MapGet("/v1/resources/{name}", RequireViewer(details.Resource));
        app.MapGet("/v1/nodes/{name}", RequireViewer(details.Node));
        app.MapGet("/v1/logs/{name}", new ApiLogs(_node, _changes).Handle);
        app.MapGet("/v1/fencing", RequireViewer(details.Fencing));
        var rollback = new ApiRollback(_node, new ApiRevisions(_node), _changes);
        app.MapGet("/v1/revisions/{revision}/changes", RequireViewer(rollback.Changes));
        app.MapPost("/v1/revisions/{revision}/rollback", RequireViewer(rollback.Rollback));
    }

    // Wraps a handler that makes changes and reads no query. A caller who adds dryRun=true expects no change.
    private static RequestDelegate WithoutQuery(RequestDelegate answer) => context =>
        context.Request.Query.Keys.FirstOrDefault() is { } name
            ? ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.Usage,
                $"The query parameter '{UserText.Printable(name)}' is unknown, so nothing was changed. This request accepts no query parameters. Put a command's options, such as --dry-run, in the body.")
            : answer(context);

    // Wraps a handler so that it requires at least the viewer role.
    private RequestDelegate RequireViewer(RequestDelegate answer) => context =>
        _changes.Refusal(context, AccessRole.Viewer) is { } refusal
            ? ApiServer.Refuse(context, StatusCodes.Status403Forbidden, ExitCode.NotPermitted, refusal)
            : answer(context);

    private long Now() => _node.ClusterSeconds;

    private static Task RefuseQuery(HttpContext context, string error) =>
        ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, error);

    private async Task Status(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var (after, withUsage, at) = (query.Text("after"), query.Flag("usage"), query.Moment());
        if (query.Error.Length > 0)
        {
            await RefuseQuery(context, query.Error);
            return;
        }

        if (at is { } moment)
        {
            await PastStatus(context, moment);
            return;
        }

        await WaitUntil(() => after is null || StatusView.TokenOf(_node.View, _node.Local) != after,
            context.RequestAborted);
        var view = _node.View;
        var status = StatusView.Of(view, _plans.Of(view, Now()), Now(), _node.Local);
        await ApiServer.Write(
            context, withUsage ? StatusView.WithUsage(status, view.Self, _node.UsageOf) : status,
            ReplyJson.Default.StatusReply);
    }

    private async Task PastStatus(HttpContext context, DateTimeOffset moment)
    {
        var then = await PastState.At(_node, moment, context.RequestAborted);
        if (then.Cib is not { } cib)
        {
            await ApiServer.Refuse(context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, then.Error);
            return;
        }

        var seconds = ClockCorrection.ToCluster(cib, moment.ToUnixTimeSeconds());
        await ApiServer.Write(
            context, StatusView.Of(FileWhyView.ViewOf(cib), PolicyEngine.Plan(cib, seconds), seconds),
            ReplyJson.Default.StatusReply);
    }

    private async Task Events(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var (after, span, isWaiting) = (query.Number("after") ?? 0, query.Number("sinceMs"), query.Flag("wait"));
        var (resource, wantsIncidents) = (query.Text("resource"), query.Flag("incidents"));
        var wanted = new EventFilter(
            query.Text("node"), wantsIncidents ? null : resource, query.Text("kind"), query.Text("transition"),
            query.Since("since")
                ?? (span is { } length ? TimeProvider.System.GetUtcNow().AddMilliseconds(-length) : null));
        if (query.Error.Length > 0)
        {
            await RefuseQuery(context, query.Error);
            return;
        }

        await WaitUntil(() => !isWaiting || _node.EventsAfter(after).Count > 0, context.RequestAborted);
        var reply = await wanted.Find(_node, after, context.RequestAborted);
        if (wantsIncidents)
        {
            var incidents = IncidentView.Of(reply.Events, _node.View.Cib.Configuration, resource);
            reply = reply with { Events = [], Incidents = incidents };
        }

        await ApiServer.Write(context, reply, ReplyJson.Default.EventsReply);
    }

    private Task CibBytes(HttpContext context) => ApiServer.Write(context, ReplyOf(context, _node.View),
        ReplyJson.Default.CibReply);

    // Long poll: waits until the given log index is committed and the cluster is idle.
    private async Task Settled(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var index = query.Number("index") ?? 0;
        if (query.Error.Length > 0)
        {
            await RefuseQuery(context, query.Error);
            return;
        }

        await WaitUntil(() => IsSettled(_node.View, index), context.RequestAborted);
        if (IsSettled(_node.View, index))
        {
            await ApiServer.Write(context, ReplyOf(context, _node.View), ReplyJson.Default.CibReply);
        }
        else
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status408RequestTimeout, ExitCode.TimedOut,
                "Timed out waiting for the change to take effect. The cluster is still carrying out the change. Run 'ha status' to follow its progress.");
        }
    }

    private bool IsSettled(ReplicaView view, long index) =>
        view.CommitIndex >= index && !SettledRules.HasWorkInProgress(view.Cib)
        && SettledRules.HasNothingToStart(view, _plans.Of(view, Now()), _node.Local.IsLogQuiet);

    private CibReply ReplyOf(HttpContext context, ReplicaView view) => new()
    {
        Node = view.Self,
        Active = view.IsActive,
        Quorate = view.Epoch is EpochState.Active or EpochState.Inactive { IsQuorate: true },
        Epoch = view.Epoch is EpochState.Active active ? active.Number : 0,
        Coordinator = view.Epoch is EpochState.Active one ? one.Coordinator : "",
        Reason = view.Epoch is EpochState.Inactive inactive ? inactive.Reason : "",
        Cib = EncodedCibCache.BytesFor(ApiServer.RoleOf(context, view.Cib.Configuration), view.Cib),
        Now = Now(),
        DetectionMs = view.DetectionTime > TimeSpan.Zero ? (long)view.DetectionTime.TotalMilliseconds : null,
        Fencing = view.UnloggedFencing.IsEmpty && view.Cib.Status.Fencing.IsEmpty ? null
            : ApiDetails.FencingOf(view, _node.HostOffsetSeconds).Records,
    };

    // Subscribes to the next change before testing the condition, so that a change between the two steps is not missed.
    private async Task WaitUntil(Func<bool> condition, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ApiLimits.MaxLongPoll);
        try
        {
            var nextChange = _node.NextChange(limit.Token);
            while (!condition())
            {
                await nextChange;
                nextChange = _node.NextChange(limit.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The long poll timed out; the caller responds with the current state.
        }
    }
}
