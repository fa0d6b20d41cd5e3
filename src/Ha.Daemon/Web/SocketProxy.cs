using Ha.Api;
using Ha.Daemon.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Web;

/// <summary>Proxies web UI requests to the daemon's Unix socket. The daemon authorizes them as the user who runs <c>ha
/// web</c>.</summary>
/// <param name="node">The client for the daemon's socket.</param>
internal sealed class SocketProxy(NodeClient node)
{
    /// <summary>Forwards one request and copies the response back.</summary>
    public async Task Forward(HttpContext context)
    {
        using var request = new HttpRequestMessage(
            new HttpMethod(context.Request.Method), $"{context.Request.Path.ToUriComponent()[1..]}{context.Request.QueryString}");
        if (HttpMethods.IsPost(context.Request.Method))
        {
            request.Content = new StreamContent(context.Request.Body);
            request.Content.Headers.ContentLength = context.Request.ContentLength;
        }

        var (answer, error) = await node.Forward(request, context.RequestAborted);
        if (answer is null)
        {
            await ApiServer.Refuse(context, StatusCodes.Status502BadGateway, error!.Code, error.Text);
            return;
        }

        using (answer)
        {
            context.Response.StatusCode = (int)answer.StatusCode;
            context.Response.ContentType = answer.Content.Headers.ContentType?.ToString();
            await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
    }
}
