using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles POST /v1/act: a command line that changes the cluster, sent as a JSON array such as
/// ["move","vip","--to","beta","--dry-run"]. The CLI's own command code translates it into a change. The caller needs
/// the matching role, and the change is refused if it would stop or move other resources without --allow or
/// --yes.</summary>
internal sealed class ActEndpoint(INodeGateway node, ApiChanges changes, Func<long> now)
{
    /// <summary>Responds with the plan for a dry run, and otherwise with the outcome of the change.</summary>
    public Task Run(HttpContext context) => ApiBodies.WithBody(context, ApiLimits.MaxShortBodyBytes, Run);

    private async Task Run(HttpContext context, byte[] body)
    {
        var words = ParseArguments(body);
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

        await CheckAndPropose(context, wanted);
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

        var request = new GuardedChange(change, wanted.Allowed, wanted.IsDryRun, wanted.IsConfirmed);
        await (ChangeGuard.Check(cib, node.View.IsActive, request, time) switch
        {
            GuardVerdict.Invalid invalid => Refuse(context, ExitCode.Refused, invalid.Reason),
            GuardVerdict.DryRun dryRun => ApiServer.Write(
                context,
                dryRun.Plan with
                {
                    Disturbed = dryRun.Disturbed,
                    Doubt = dryRun.WhyUnreachable ?? ResumeView.StillPaused(cib, change)?.TrimEnd('.'),
                },
                ReplyJson.Default.PlanReply),
            GuardVerdict.Disturbs { Resources: var disturbed } => Refuse(
                context, ExitCode.Refused,
                $"This command would also stop or move {string.Join(", ", disturbed)}, so nothing was changed. "
                    + $"To accept that side effect, repeat the ha command with '--allow {string.Join(' ', disturbed)}' or '--yes', on the command line or through the API."),
            GuardVerdict.Unreachable unreachable => Refuse(
                context, ExitCode.CannotBeReached, $"{unreachable.Reason.TrimEnd('.')}. To proceed anyway, repeat the ha command with '--yes', on the command line or through the API."),
            _ when !wanted.IsConfirmed && ResumeView.WithoutDaemon(cib, change, time) is [var name, ..] => Refuse(
                context, ExitCode.Refused,
                $"This command would cause {name} to be fenced, because ha is not running there. Start ha on {name} first. "
                    + "To accept the fencing instead, repeat the ha command with '--yes', on the command line or through the API."),
            _ => changes.Propose(context, change),
        });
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
