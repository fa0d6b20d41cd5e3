using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.History;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Node.Events;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>Compares and restores configuration revisions for clients that cannot decode a CIB, such as the web
/// UI.</summary>
internal sealed class ApiRollback(INodeGateway node, ApiChanges changes)
{
    /// <summary>Handles GET /v1/revisions/N/changes: returns the difference from the preceding revision.</summary>
    public async Task Changes(HttpContext context)
    {
        if (await Read(context, NumberIn(context)) is not { } after
            || (after.Revision == 1 ? Cib.Empty : await Read(context, after.Revision - 1)) is not { } before)
        {
            return;
        }

        var lines = Difference(context, before, after);
        await ApiServer.Write(
            context,
            new PlanReply
            {
                Changes = lines,
                Actions = [],
                Summary = ChangeText.Summary(lines),
                Revision = after.Revision,
            },
            ReplyJson.Default.PlanReply);
    }

    /// <summary>Handles POST /v1/revisions/N/rollback. Query parameters: dryRun, and expectRevision, with which a
    /// client makes sure that the configuration has not changed since its dry run.</summary>
    public async Task Rollback(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var (expected, isDryRun) = (query.Number("expectRevision"), query.Flag("dryRun"));
        if (query.Error.Length > 0)
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, query.Error);
            return;
        }

        if (await changes.IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRole.Admin)
            || await Read(context, NumberIn(context)) is not { } old)
        {
            return;
        }

        var cib = node.View.Cib;
        var restored = EditedConfiguration.WithCibadminConstraints(
            cib.Configuration, ClusterNodes.Of(cib.Configuration)?.Complete(old.Configuration) ?? old.Configuration);
        var change = new CibChange.SetConfiguration(
            restored, old.SourceText, expected ?? cib.Revision, $"rollback to revision {old.Revision}");
        if (!isDryRun)
        {
            await changes.Propose(context, change);
            return;
        }

        var preview = PreviewView.Of(cib, change, changes.Now);
        await (preview.Refusal.Length > 0
            ? ApiServer.Refuse(context, StatusCodes.Status409Conflict, ExitCode.Refused, preview.Refusal)
            : ApiServer.Write(
                context,
                preview.Reply with { Changes = Difference(context, cib, cib with { Configuration = restored }) },
                ReplyJson.Default.PlanReply));
    }

    private static long? NumberIn(HttpContext context) => long.TryParse(
        context.Request.RouteValues["revision"] as string, NumberStyles.None, CultureInfo.InvariantCulture,
        out var number) ? number : null;

    private List<string> Difference(HttpContext context, Cib before, Cib after)
    {
        var role = ApiServer.RoleOf(context, node.View.Cib.Configuration);
        return
        [
            .. ConfigurationDiff.Of(
                EncodedCibCache.For(role, before).Configuration, EncodedCibCache.For(role, after).Configuration),
        ];
    }

    // Responds with 404 and returns null if this node's history does not have the revision.
    private async Task<Cib?> Read(HttpContext context, long? number)
    {
        var found = await node.QueryHistory(
            HistoryStreams.Revisions, new HistoryQuery { Max = 1, IsWanted = item => item.Number == number },
            context.RequestAborted);
        if (found.Items is [PastRevision revision] && RevisionLog.Unpack(revision) is { } content)
        {
            return Cib.Empty with
            {
                Revision = revision.Number,
                Configuration = content.Configuration,
                SourceText = content.SourceText,
            };
        }

        await ApiServer.Refuse(
            context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
            number is null ? "A revision is a number. Run 'ha history' to list the revisions."
            : found.Error.Length > 0 ? $"Cannot read revision {number} from the history: {found.Error}"
            : $"The history of {node.View.Self} does not have revision {number}. Try another node.");
        return null;
    }
}
