using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles POST /v1/act: a command line that changes the cluster, sent as a JSON array such as
/// ["move","vip","--to","beta","--dry-run"]. The CLI's own command code translates it into a change.</summary>
internal sealed class ActEndpoint(INodeGateway node, ApiChanges changes, Func<long> now)
{
    /// <summary>Responds with the plan for a dry run, and otherwise with the outcome of the change.</summary>
    public Task Run(HttpContext context) => ApiBodies.WithBody(context, ApiLimits.MaxShortBodyBytes, Run);

    private async Task Run(HttpContext context, byte[] body)
    {
        var query = new ApiQuery(context.Request.Query);
        var (plan, words) = (query.Text("plan"), ParseArguments(body));
        if (await query.IsRefused(context))
        {
            return;
        }

        if (words is null || !node.Commands.IsChange(words))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData,
                words is null
                    ? "The body of this API request must be a JSON array with the arguments of one ha command, such as [\"move\",\"vip\",\"--to\",\"beta\"]."
                    : "The web UI and the API cannot run this ha command. They run only certain commands that change the cluster, such as 'ha move'. Use the command line instead.");
            return;
        }

        var (wanted, code, error) = await node.Commands.ChangeOf(words, node.View.Cib);
        if (wanted is null)
        {
            await Refuse(context, code, error);
            return;
        }

        await CheckAndPropose(context, wanted with { Consents = wanted.Consents with { Plan = plan } });
    }

    private async Task CheckAndPropose(HttpContext context, RequestedChange wanted)
    {
        var (cib, time) = (node.View.Cib, now());
        if (wanted.Check(cib) is { } nameError)
        {
            await ApiServer.Refuse(context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, nameError);
            return;
        }

        var change = wanted.Make(time);
        if (await changes.IsRefused(context, wanted.IsDryRun ? AccessRole.Viewer : AccessRoles.RequiredFor(change)))
        {
            return;
        }

        if (wanted.IsDryRun)
        {
            await changes.Preview(context, change, wanted.Consents);
            return;
        }

        var (reply, refusal) = await changes.Commit(context, change, wanted.Consents);
        refusal ??= reply.Code is { } code ? new ErrorReply { Code = code, Text = reply.Text } : null;
        await (refusal is null ? ApiServer.Write(context, reply, ReplyJson.Default.ChangeReply)
            : ApiServer.Write(context, refusal, ReplyJson.Default.ErrorReply, StatusCodes.Status409Conflict));
    }

    private static Task Refuse(HttpContext context, int code, string text) => ApiServer.Refuse(
        context, code == ExitCode.Usage ? StatusCodes.Status400BadRequest : StatusCodes.Status409Conflict, code, text);

    private static string[]? ParseArguments(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, ReplyJson.Default.StringArray) is { } words
                && words.All(word => word is not null) ? words : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
