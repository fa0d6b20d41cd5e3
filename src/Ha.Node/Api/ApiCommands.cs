using System.Globalization;
using System.Text;
using Ha.Api;
using Ha.Cli;
using Ha.Node.Commands;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>POST /v1/command: a command line that only looks, answered by the program that runs already. The body is
/// "color" or nothing, and the words, with a zero byte between them; the answer is as of POST /v1/tool. Whatever the
/// node does not answer for others is refused, and its caller starts the whole program.</summary>
internal static class ApiCommands
{
    /// <summary>Answers a request.</summary>
    public static Task Run(HttpContext context) => ApiBodies.With(context, ApiLimits.MaxToolBytes, Run);

    private static async Task Run(HttpContext context, byte[] body)
    {
        if (Encoding.UTF8.GetString(body).Split('\0') is not [var color, .. var words]
            || !AnsweredCall.IsAnswered(words))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData, "the whole program does this").ConfigureAwait(false);
            return;
        }

        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        string[] line = words[0].StartsWith('[') ? words : [.. words, "--socket", ApiServer.SocketOf(context)];
        var code = await CommandTree.Answer(line, new AnsweredCall(color == "color") { Output = output, Error = error })
            .ConfigureAwait(false);
        await Send(context, code, output.ToString(), error.ToString()).ConfigureAwait(false);
    }

    /// <summary>Sends an exit code, an output, and what goes to the standard error.</summary>
    public static Task Send(HttpContext context, int code, string output, string error)
    {
        var first = Encoding.UTF8.GetBytes(output);
        byte[] bytes =
        [
            .. Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{code} {first.Length}\n")), .. first,
            .. Encoding.UTF8.GetBytes(error),
        ];
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = bytes.Length;
        return ApiPlaces.InTurn(
            context, () => context.Response.Body.WriteAsync(bytes, context.RequestAborted).AsTask());
    }
}
