using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.History;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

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
                        item.Number, ReplyTime.Of(item.At), Author.Parse(item.Who).Account, item.From, item.Why)
                    {
                        Login = Author.Parse(item.Who).Login,
                    }),
                ],
                Trouble = found.Error.Length > 0 ? found.Error : null,
            },
            ReplyJson.Default.RevisionsReply);
    }

    /// <summary>Handles GET /v1/revisions/N: returns the configuration of one revision.</summary>
    public async Task Get(HttpContext context)
    {
        if (await Read(context) is { } cib)
        {
            await ApiServer.Write(
                context,
                new ConfigurationReply
                {
                    Revision = cib.Revision,
                    Cib = EncodedCibCache.BytesFor(ApiServer.RoleOf(context, node.View.Cib.Configuration), cib),
                },
                ReplyJson.Default.ConfigurationReply);
        }
    }

    /// <summary>Returns a revision, by default the one in the request's path. Responds with 404 and returns null if
    /// this node's history does not have it.</summary>
    public async Task<Cib?> Read(HttpContext context, long? number = null)
    {
        var name = number?.ToString(Invariant) ?? context.Request.RouteValues["revision"] as string ?? "";
        var found = await node.QueryHistory(
            HistoryStreams.Revisions,
            new HistoryQuery { Max = 1, IsWanted = item => item.Number.ToString(Invariant) == name },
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
            found.Error.Length > 0
                ? $"Cannot look up revision '{UserText.Printable(name)}': {found.Error}"
                : $"{node.View.Self} has no configuration revision '{UserText.Printable(name)}'. Run 'ha history' to list the available revisions.");
        return null;
    }

    private static IFormatProvider Invariant => System.Globalization.CultureInfo.InvariantCulture;
}
