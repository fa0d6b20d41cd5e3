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

    /// <summary>Handles POST /v1/revisions/N/rollback.</summary>
    public async Task Rollback(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var (isDryRun, expected, consents) = (query.Flag("dryRun"), query.Number("expectRevision"), query.Consents());
        if (await query.IsRefused(context)
            || await changes.IsRefused(context, isDryRun ? AccessRole.Viewer : AccessRole.Admin)
            || await revisions.Read(context) is not { } old)
        {
            return;
        }

        var cib = node.View.Cib;
        var restored = EditedConfiguration.RolledBack(cib.Configuration, old.Configuration);
        var change = Renames.WithOverrides(cib, new CibChange.SetConfiguration(
            restored, old.SourceText, expected ?? cib.Revision, $"rollback to revision {old.Revision}"));
        await (!isDryRun ? changes.Propose(context, change, consents) : changes.Preview(
            context, change, consents,
            plan => plan with { Changes = Difference(context, cib, cib with { Configuration = restored }) },
            isFromCaller: false));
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
