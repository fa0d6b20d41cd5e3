using Ha.Api;
using Ha.Api.Replies;
using Ha.History;
using Ha.InformationBase.Model;
using Ha.Node.Events;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>Serves the cluster's configuration history.</summary>
internal sealed class ApiRevisions(INodeGateway node)
{
    /// <summary>Handles GET /v1/revisions: lists the revisions with their author and time.</summary>
    public async Task List(HttpContext context)
    {
        var found = await node.QueryHistory(
            HistoryStreams.Revisions, new HistoryQuery { Max = HistoryStreams.MaxRevisions }, context.RequestAborted);
        await ApiServer.Write(
            context,
            new RevisionsReply
            {
                Current = node.View.Cib.Revision,
                Revisions =
                [
                    .. found.Items.OfType<PastRevision>().Select(item => new RevisionReply(
                        item.Number, ReplyTime.Of(item.At), item.Who, item.From, item.Why)),
                ],
                Trouble = found.Error.Length > 0 ? found.Error : null,
            },
            ReplyJson.Default.RevisionsReply);
    }

    /// <summary>Handles GET /v1/revisions/N: returns the configuration of one revision.</summary>
    public async Task Get(HttpContext context)
    {
        var name = context.Request.RouteValues["revision"] as string ?? "";
        var found = await node.QueryHistory(
            HistoryStreams.Revisions,
            new HistoryQuery { Max = 1, IsWanted = item => item.Number.ToString(Invariant) == name },
            context.RequestAborted);
        if (found.Items is not [PastRevision revision] || RevisionLog.Unpack(revision) is not { } content)
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                found.Error.Length > 0
                    ? $"Cannot look up revision '{UserText.Printable(name)}': {found.Error}"
                    : $"{node.View.Self} has no revision '{UserText.Printable(name)}'. Run 'ha history' to list the available revisions.");
            return;
        }

        var cib = Cib.Empty with
        {
            Revision = revision.Number,
            Configuration = content.Configuration,
            SourceText = content.SourceText,
        };
        await ApiServer.Write(
            context,
            new ConfigurationReply
            {
                Revision = revision.Number,
                Cib = EncodedCibCache.BytesFor(ApiServer.RoleOf(context, node.View.Cib.Configuration), cib),
            },
            ReplyJson.Default.ConfigurationReply);
    }

    private static IFormatProvider Invariant => System.Globalization.CultureInfo.InvariantCulture;
}
