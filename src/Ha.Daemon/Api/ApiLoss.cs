using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles GET /v1/loss, which predicts the loss of the hosts that the request names.</summary>
internal sealed class ApiLoss(INodeGateway node)
{
    public Task Handle(HttpContext context)
    {
        var (query, view) = (new ApiQuery(context.Request.Query), node.View);
        var lost = query.Text("nodes")?.Split(',', StringSplitOptions.RemoveEmptyEntries).Distinct().ToList() ?? [];
        return query.Error.Length > 0
            ? ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, query.Error)
            : lost.Except(view.Cib.Configuration.Nodes.Select(one => one.Name)).FirstOrDefault() is { } unknown
            ? ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, $"There is no node '{UserText.Printable(unknown)}'.")
            : !view.IsActive
            ? ApiServer.Refuse(
                context, StatusCodes.Status409Conflict, ExitCode.NoQuorum,
                $"{view.Self} has no quorum or is waiting for fencing, so it does not know the present state. Run 'ha status' for the next step.")
            : ApiServer.Write(context, LossView.Of(view.Cib, lost, node.ClusterSeconds), ReplyJson.Default.LossReply);
    }
}
