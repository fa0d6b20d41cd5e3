using System.Text;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles GET /v1/configuration: returns the current configuration file in a form that POST accepts. Admins
/// get the original text; other roles get it without secrets.</summary>
internal sealed class ApiClusterFile(INodeGateway node)
{
    public Task Handle(HttpContext context)
    {
        var cib = node.View.Cib;
        var role = ApiServer.RoleOf(context, cib.Configuration);
        return ApiServer.Write(
            context, new ClusterFileReply { Revision = cib.Revision, Text = TextFor(role, cib) },
            ReplyJson.Default.ClusterFileReply);
    }

    /// <summary>Returns the configuration text that a role may see.</summary>
    public static string TextFor(AccessRole role, Cib cib) =>
        role == AccessRole.Admin && ConfigurationChange.IsSourceComplete(cib, BuiltInAgents.Catalog)
            ? cib.SourceText
            : cib.Revision == 0 ? "" : ClusterFileWriter.Write(EncodedCibCache.For(role, cib).Configuration);
}
