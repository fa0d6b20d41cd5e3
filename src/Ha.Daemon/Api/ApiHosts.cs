using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles POST /v1/hosts, whose body is a <see cref="HostRequest"/>. Only admins may use it.</summary>
internal sealed class ApiHosts(INodeGateway node, ApiChanges changes, AccessLog log)
{
    // Room for the largest secret with every character escaped.
    private const long MaxBytes = 512 * 1024;

    public async Task Handle(HttpContext context)
    {
        if (!await changes.IsRefused(context, AccessRole.Admin))
        {
            await ApiBodies.WithBody(context, MaxBytes, Handle);
        }
    }

    private static HostRequest? Read(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, ReplyJson.Default.HostRequest) is
            { Kind: not null, Name: not null, Words: not null, Nodes: not null } request ? request : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task Handle(HttpContext context, byte[] body)
    {
        if (Read(body) is not { } request)
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData, "The request body is not valid JSON for this API path.");
            return;
        }

        var principal = ApiServer.PrincipalOf(context);
        if (request is { IsDryRun: false, Kind: not (HostRequestKind.Ping or HostRequestKind.ListSecrets) })
        {
            log.LogAction(
                principal,
                string.Join(' ', request.Nodes.Prepend(request.Name).Prepend(request.Kind)
                    .Where(word => word is { Length: > 0 })));
        }

        var answers = request.Kind == HostRequestKind.Backup ? Task.FromResult<HostAnswer[]>([])
            : node.HostService?.FromClient(request, principal, context.RequestAborted);
        await (answers is not null
            ? ApiServer.Write(context, new HostsReply { Answers = await answers }, ReplyJson.Default.HostsReply)
            : ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                "The running ha daemon does not support this request. If ha was upgraded on this node, run 'systemctl restart ha' to start the new version."));
    }
}
