using System.Globalization;
using System.Text;
using Ha.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles POST /v1/command: runs a read-only command line inside the daemon, so that the native front end
/// (ha-front) need not start the full <c>ha</c> executable. The body is "color" or an empty string, followed by the
/// arguments, all separated by NUL bytes. See <see cref="Send"/> for the response format. Other commands are refused,
/// and ha-front then runs <c>ha</c> itself.</summary>
internal static class ApiCommands
{
    public static Task Run(HttpContext context, AccessRole role, INodeGateway node) =>
        ApiBodies.WithBody(context, ApiLimits.MaxToolBytes, (_, body) => Run(context, body, role, node));

    private static async Task Run(HttpContext context, byte[] body, AccessRole role, INodeGateway node)
    {
        if (Encoding.UTF8.GetString(body).Split('\0') is not [var color, .. var words]
            || !node.Commands.IsQuery(words))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData, "This command cannot run inside the ha daemon. Run it with 'ha' on the command line instead of through the API.");
            return;
        }

        string[] line = words[0].StartsWith('[') ? words : [.. words, "--socket", ApiServer.SocketOf(context)];
        var (code, output, error) =
            await node.Commands.RunQuery(line, node.View.Cib, color == "color", role >= ApiLogs.NeededRole);
        await Send(context, code, output, error);
    }

    /// <summary>Writes the response: a line with the exit code and the length of stdout in bytes, then stdout, then
    /// stderr.</summary>
    public static Task Send(HttpContext context, int code, string output, string error)
    {
        context.Response.ContentType = "application/octet-stream";
        return ResponseBuffers.Of(context).Begin(context, () => Encoding.UTF8.GetBytes(string.Create(
            CultureInfo.InvariantCulture, $"{code} {Encoding.UTF8.GetByteCount(output)}\n{output}{error}")));
    }
}
