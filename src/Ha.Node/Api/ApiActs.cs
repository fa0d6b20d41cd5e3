using System.Globalization;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Node.Commands;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>Handles POST /v1/act: a command line that changes the cluster, sent as a JSON array such as
/// ["move","vip","--to","beta","--dry-run"]. The CLI's own command code translates it into a change. The caller needs
/// the matching role, and the change is refused if it would stop or move other resources without --allow or
/// --yes.</summary>
internal sealed class ApiActs(INodeGateway node, ApiChanges changes, Func<long> now)
{
    /// <summary>Responds with the plan for a dry run, and otherwise with the outcome of the change.</summary>
    public Task Run(HttpContext context) => ApiBodies.With(context, ApiLimits.MaxShortBodyBytes, Run);

    private async Task Run(HttpContext context, byte[] body)
    {
        if (WordsOf(body) is not { } words || !CaughtChange.IsCaught(words))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData,
                "send the words of one change in JSON, such as [\"move\",\"vip\",\"--to\",\"beta\"]; everything else: ha help");
            return;
        }

        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var caught = new CaughtChange { Output = output, Error = error };
        var code = await CommandTree.Answer(words, caught);
        if (caught.Wanted is not { } wanted)
        {
            var said = error.ToString() + output;
            await Refuse(context, code, said.Replace("ha: ", "", StringComparison.Ordinal).Trim());
            return;
        }

        await Weigh(context, wanted);
    }

    private async Task Weigh(HttpContext context, WantedChange wanted)
    {
        var (cib, time) = (node.View.Cib, now());
        if (wanted.Check(cib) is { } mistake)
        {
            await ApiServer.Refuse(context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, mistake);
            return;
        }

        var change = wanted.Make(time);
        if (await changes.IsRefused(context, wanted.IsDryRun ? AccessRole.Viewer : AccessRoles.Needed(change)))
        {
            return;
        }

        // Skip the preview if it would go unused: this is not a dry run, and the change is allowed to disturb any
        // resource.
        var preview = wanted.IsDryRun || wanted is { IsSure: false, Allowed: not null }
            ? PreviewView.Of(cib, change, time) : null;
        var refusal = preview?.Refusal ?? CibChanges.Apply(cib, change).Refusal;
        var disturbed = wanted.Allowed is { } allowed ? preview?.Disturbed(allowed) ?? [] : [];
        var doubt = ReachView.CannotBe(cib, change, time);
        if (refusal.Length > 0 && (node.View.IsActive || change is not CibChange.ConfirmOff))
        {
            await Refuse(context, ExitCode.Refused, refusal);
        }
        else if (wanted.IsDryRun)
        {
            await ApiServer.Write(
                context, preview!.Reply with { Disturbed = disturbed, Doubt = doubt }, ReplyJson.Default.PlanReply);
        }
        else if (!wanted.IsSure && disturbed.Count > 0)
        {
            await Refuse(
                context, ExitCode.Refused,
                $"this would also stop or move {string.Join(", ", disturbed)}; add --allow {string.Join(' ', disturbed)}, or --yes");
        }
        else if (!wanted.IsSure && doubt is not null)
        {
            await Refuse(context, ExitCode.CannotBeReached, $"{doubt}; to ask for it all the same: --yes");
        }
        else
        {
            await changes.Propose(context, change);
        }
    }

    private static Task Refuse(HttpContext context, int code, string text) => ApiServer.Refuse(
        context, code == ExitCode.Usage ? StatusCodes.Status400BadRequest : StatusCodes.Status409Conflict, code, text);

    private static string[]? WordsOf(byte[] body)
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
