using System.Text;
using Ha.Api.Replies;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>GET /v1/configuration: the cluster file that is current, as POST takes it back. Admins see it as it was
/// written, others without its secrets.</summary>
internal sealed class ApiClusterFile(INodeGateway node)
{
    /// <summary>Answers.</summary>
    public Task Answer(HttpContext context)
    {
        var cib = node.View.Cib;
        var role = ApiServer.RoleOf(context, cib.Configuration);
        return ApiServer.Write(
            context, new ClusterFileReply { Revision = cib.Revision, Text = TextFor(role, cib) },
            ReplyJson.Default.ClusterFileReply);
    }

    /// <summary>The text for a role.</summary>
    public static string TextFor(AccessRole role, Cib cib) =>
        role == AccessRole.Admin && IsWhole(cib.SourceText)
            ? cib.SourceText
            : cib.Revision == 0 ? "" : ClusterFileWriter.Write(CibImage.For(role, cib).Configuration);

    // One that includes others, or takes names from somebody's environment, says something else here.
    private static bool IsWhole(string text) => text.Length > 0
        && ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.FileRules).Configuration is not null;
}
