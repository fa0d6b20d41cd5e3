using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Compares and restores configuration revisions for clients that cannot decode a CIB, such as the web
/// UI.</summary>
internal sealed class ApiRollback(INodeGateway node, ApiRevisions revisions, ApiChanges changes)
{
    /// <summary>Handles GET /v1/revisions/N/changes: returns the difference from the preceding revision.</summary>
    public async Task Changes(HttpContext context)
    {
        if (await revisions.Read(context) is not { } after
            || (after.Revision == 1 ? Cib.Empty : await revisions.Read(context, after.Revision - 1)) is not { } before)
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
        query.RefuseOthers();
        if (query.Error.Length > 0)
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, query.Error);
            return;
        }

        if (await changes.IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRole.Admin)
            || await revisions.Read(context) is not { } old)
        {
            return;
        }

        var cib = node.View.Cib;
        var restored = EditedConfiguration.RolledBack(cib.Configuration, old.Configuration);
        var change = Renames.WithOverrides(cib, new CibChange.SetConfiguration(
            restored, old.SourceText, expected ?? cib.Revision, $"rollback to revision {old.Revision}"));
        if (await changes.RemovesProtected(context, change))
        {
            return;
        }

        if (!isDryRun)
        {
            await changes.Propose(context, change);
            return;
        }

        var preview = PreviewView.Of(cib, change, changes.Now);
        var plan = PreviewView.WithWarnings(preview.Reply, Renames.Warnings(cib, change));
        var refusal = BuiltInAgents.Catalog.Validation.Parameters.Refusal(cib.Configuration, change) ?? preview.Refusal;
        await (refusal.Length > 0
            ? ApiServer.Refuse(context, StatusCodes.Status409Conflict, ExitCode.Refused, refusal)
            : ApiServer.Write(
                context,
                plan with { Changes = Difference(context, cib, cib with { Configuration = restored }) },
                ReplyJson.Default.PlanReply));
    }

    private List<string> Difference(HttpContext context, Cib before, Cib after)
    {
        var role = ApiServer.RoleOf(context, node.View.Cib.Configuration);
        return
        [
            .. ConfigurationDiff.WithDefaults(
                EncodedCibCache.For(role, before).Configuration, EncodedCibCache.For(role, after).Configuration),
        ];
    }
}
