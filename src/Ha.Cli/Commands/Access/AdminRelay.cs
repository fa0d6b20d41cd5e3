using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;

namespace Ha.Cli.Commands.Access;

/// <summary>Lets an admin who is not root run the commands that need this host's secrets, key or tokens. The daemon
/// checks the caller's role and runs the command line for them.</summary>
internal static class AdminRelay
{
    private static readonly string[] s_commands =
    [
        "node add", "node replace", "node tokens", "node revoke", "token add", "token list", "token remove",
        "fence test", "alerts test", "web",
    ];

    // These options make a command read the caller's files or input, so it runs with the caller's own rights.
    private static readonly string[] s_localOptions = ["--config", "--state", "--file", "-f", "--same"];

    /// <summary>Makes a command run in the daemon if the caller is not root.</summary>
    /// <param name="command">A command that already has its action.</param>
    /// <param name="isRelayed">Limits this to some command lines.</param>
    public static Command Wrap(Command command, Func<ParseResult, bool>? isRelayed = null)
    {
        var action = command.Action!;
        command.SetAction(async (parsed, cancel) =>
            (isRelayed?.Invoke(parsed) != false ? await Relay(parsed, cancel) : null)
            ?? (action is AsynchronousCommandLineAction slow
                ? await slow.InvokeAsync(parsed, cancel) : ((SynchronousCommandLineAction)action).Invoke(parsed)));
        return command;
    }

    /// <summary>Runs a relayed command line in the daemon.</summary>
    public static async Task<HostAnswer[]> Run(HostRequest request, string node, string principal)
    {
        if (!s_commands.Contains(request.Name) || !CanRelay(request.Words)
            || (request.Name == "web" && request.Words is not ["--fingerprint", ..]))
        {
            return [new HostAnswer(node, HostAnswer.Unsupported)];
        }

        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var code = await CommandTree.RunInProcess(
            [.. request.Name.Split(' '), .. request.Words],
            new RelayedInvocation(principal) { Output = output, Error = error });
        return
        [
            new HostAnswer(node, HostAnswer.Ok)
            {
                Words = [code.ToString(CultureInfo.InvariantCulture), output.ToString(), error.ToString()],
            },
        ];
    }

    private static bool CanRelay(IEnumerable<string> words) =>
        !words.Any(word => s_localOptions.Contains(word.Split('=', ':')[0]));

    // Returns null if the command must run in this process.
    private static async Task<int?> Relay(ParseResult parsed, CancellationToken cancel)
    {
        var words = parsed.Tokens.Where(token => token.Type != TokenType.Command).Select(token => token.Value)
            .OrderBy(word => word != "--fingerprint").ToList();
        if (Environment.IsPrivilegedProcess || parsed.InvocationConfiguration is InProcessInvocation
            || !CanRelay(words))
        {
            return null;
        }

        var call = CommandRoot.InvocationOf(parsed);
        var (answers, error) = await HostRequests.Send(
            call,
            new HostRequest(HostRequestKind.Command)
            {
                Name = string.Join(
                    ' ', parsed.Tokens.Where(token => token.Type == TokenType.Command).Select(token => token.Value)),
                Words = words.Contains("--socket") ? words : [.. words, "--socket", call.Socket],
            },
            cancel);
        if (answers is not [{ Words: [var code, var output, var errors] }])
        {
            return error is null || HostRequests.IsUnavailable(error) ? null : call.Fail(error);
        }

        call.Out.Write(output);
        call.Error.Write(errors);
        return int.TryParse(code, CultureInfo.InvariantCulture, out var number) ? number : ExitCode.Failed;
    }
}

/// <summary>The context of a command line that the daemon runs for an admin.</summary>
internal sealed class RelayedInvocation(string principal) : InProcessInvocation(mayColor: false)
{
    /// <summary>The admin.</summary>
    public string Principal => principal;
}
