using System.Text;
using Ha.Api.Replies;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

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
        role == AccessRole.Admin && IsSelfContained(cib.SourceText)
            ? cib.SourceText
            : cib.Revision == 0 ? "" : ClusterFileWriter.Write(EncodedCibCache.For(role, cib).Configuration);

    // True if the file can be parsed on its own. A file with includes or environment variables cannot be, so its
    // original text could not be posted back.
    private static bool IsSelfContained(string text) => text.Length > 0
        && ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation).Configuration is not null;
}
