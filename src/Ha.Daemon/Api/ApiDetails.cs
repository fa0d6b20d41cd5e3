using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Serves the details of resources and nodes, and the fencing history. Secrets are masked for every role,
/// because the web UI is often on a shared screen during an incident.</summary>
internal sealed class ApiDetails(INodeGateway node)
{
    private Cib Masked => HostTime.With(EncodedCibCache.For(AccessRole.Viewer, node.View.Cib), node.HostOffsetSeconds);

    /// <summary>Handles GET /v1/resources/NAME.</summary>
    public Task Resource(HttpContext context) => DetailsView.OfResource(Masked, NameIn(context)) is { } reply
        ? ApiServer.Write(context, reply, DetailsJson.Default.ResourceDetailsReply)
        : RefuseName(context, "resource");

    /// <summary>Handles GET /v1/nodes/NAME.</summary>
    public Task Node(HttpContext context) => DetailsView.OfNode(Masked, NameIn(context)) is { } reply
        ? ApiServer.Write(context, reply, DetailsJson.Default.NodeDetailsReply)
        : RefuseName(context, "node");

    /// <summary>Handles GET /v1/fencing, which includes this node's attempts that are not yet in the log.</summary>
    public Task Fencing(HttpContext context) =>
        ApiServer.Write(context, FencingOf(node.View, node.HostOffsetSeconds), ReplyJson.Default.FenceHistoryReply);

    /// <summary>Returns the fencing history, dated by this host's clock.</summary>
    public static FenceHistoryReply FencingOf(ReplicaView view, long hostOffsetSeconds) =>
        FenceView.History(HostTime.With(view.Cib, hostOffsetSeconds), HealthRules.FencingOf(view), null);

    private static string NameIn(HttpContext context) => context.Request.RouteValues["name"] as string ?? "";

    private static Task RefuseName(HttpContext context, string kind) => ApiServer.Refuse(
        context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
        $"There is no {kind} '{UserText.Printable(NameIn(context))}' in the configuration.");
}
