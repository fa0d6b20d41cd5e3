using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;

namespace Ha.Cli;

/// <summary>Parses a command line, reports usage errors, and invokes the command.</summary>
internal static class CommandRunner
{
    /// <summary>Runs a command line in the process that the user started, and returns its exit code.</summary>
    public static async Task<int> Run(CommandRoot root, string[] args, TextWriter output, TextWriter error)
    {
        var configuration = new InvocationConfiguration { Output = output, Error = error };
        var parsed = Parse(root, args);
        if (args.Length == 0)
        {
            await Parse(root, ["--help"]).InvokeAsync(configuration);
            return ExitCode.Usage;
        }

        if (parsed.Errors.Count > 0)
        {
            return ReportUsageErrors(parsed, args, output, error);
        }

        if (await ShortNodeNames.Expand(parsed, args, null) is { } expanded)
        {
            parsed = Parse(root, expanded);
        }

        // Disable System.CommandLine's signal handler, which ends a daemon after two seconds and fails on a second
        // signal.
        configuration.ProcessTerminationTimeout = null;
        if (parsed.CommandResult.Command is ServiceCommand || parsed.Action is not AsynchronousCommandLineAction)
        {
            return await parsed.InvokeAsync(configuration);
        }

        using var interruption = new Interruption();
        return await parsed.InvokeAsync(configuration, interruption.Token);
    }

    /// <summary>Runs a client's command line inside the daemon.</summary>
    public static async Task<int> RunInProcess(CommandRoot root, string[] args, InProcessInvocation call)
    {
        ParseResult ParseShared(string[] words)
        {
            lock (root)
            {
                return Parse(root, words);
            }
        }

        var parsed = ParseShared(args);
        if (parsed.Errors.Count > 0)
        {
            return ReportUsageErrors(parsed, args, call.Output, call.Error);
        }

        if (call.Cib is { } cib && await ShortNodeNames.Expand(parsed, args, cib) is { } expanded)
        {
            parsed = ParseShared(expanded);
        }

        call.ProcessTerminationTimeout = null;
        return await parsed.InvokeAsync(call);
    }

    /// <summary>Parses a command line. Response files are disabled, so an argument starting with @ is taken
    /// literally.</summary>
    public static ParseResult Parse(RootCommand root, IReadOnlyList<string> args) =>
        root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });

    private static int ReportUsageErrors(ParseResult parsed, string[] args, TextWriter output, TextWriter error)
    {
        var lines = UsageErrors.Of(parsed);
        if (args.Contains("--json"))
        {
            var reply = new ErrorReply { Code = ExitCode.Usage, Text = string.Join('\n', lines) };
            output.WriteLine(JsonSerializer.Serialize(reply, ReplyJson.Default.ErrorReply));
            return ExitCode.Usage;
        }

        foreach (var line in lines)
        {
            error.WriteLine(line.StartsWith("usage: ", StringComparison.Ordinal) ? line : $"ha: {line}");
        }

        return ExitCode.Usage;
    }
}
