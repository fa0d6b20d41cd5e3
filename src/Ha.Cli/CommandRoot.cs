using System.CommandLine;
using Ha.Api;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli;

/// <summary>The root of the command tree: the options that every command accepts, and the built-in agents.</summary>
internal sealed class CommandRoot : RootCommand
{
    private static readonly Option<bool> s_json = new("--json")
    {
        Description = "Print the result as one JSON object",
        Recursive = true,
    };

    private static readonly Option<bool> s_quiet = new("--quiet", "-q")
    {
        Description = "Print only the result, without hints and progress messages",
        Recursive = true,
    };

    private static readonly Option<bool> s_verbose = new("--verbose")
    {
        Description = "Also print internal details, such as the sequence number of a change to the CIB",
        Recursive = true,
    };

    private static readonly Option<bool> s_noColor = new("--no-color")
    {
        Description = "Disable colors, as the environment variable NO_COLOR does",
        Recursive = true,
    };

    private static readonly Option<string> s_timeout = Cli.Arguments.DurationOption(
        "--timeout", "Wait this long for the ha daemon to respond (default: 10s, or 25s for commands that change the cluster)");

    private static readonly Option<string> s_socket = new("--socket")
    {
        Description = "Connect to the ha daemon on this socket",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable("HA_SOCKET") ?? NodeClient.DefaultSocket,
        Recursive = true,
        Hidden = true,
    };

    private readonly Func<AgentCatalog> _agents;

    /// <summary>Creates a root without commands.</summary>
    /// <param name="agents">Returns the built-in agents. It is called only by commands that need them, because loading
    /// the agents' assemblies would slow down the start of every other command.</param>
    public CommandRoot(Func<AgentCatalog> agents)
        : base("Keep services, virtual IPs and databases running when hosts fail")
    {
        _agents = agents;
        foreach (var option in (Option[])[s_json, s_quiet, s_verbose, s_noColor, s_timeout, s_socket])
        {
            Add(option);
        }

        s_timeout.Recursive = true;
    }

    public AgentCatalog Agents => _agents();

    /// <summary>Returns the global options and output streams of a parsed command line.</summary>
    public static Invocation InvocationOf(ParseResult parsed)
    {
        var json = parsed.GetValue(s_json);
        return new Invocation
        {
            Socket = parsed.GetValue(s_socket) ?? NodeClient.DefaultSocket,
            IsSocketGiven = Environment.GetEnvironmentVariable("HA_SOCKET") is { Length: > 0 }
                || parsed.GetResult(s_socket) is { Implicit: false },
            Root = (CommandRoot)parsed.RootCommandResult.Command,
            Json = json,
            Quiet = parsed.GetValue(s_quiet),
            Verbose = parsed.GetValue(s_verbose),
            MayReadLogs = parsed.InvocationConfiguration is not InProcessInvocation { MayReadLogs: false },
            Color = parsed.InvocationConfiguration is InProcessInvocation answered
                ? answered.MayColor && !json && !parsed.GetValue(s_noColor)
                : MayColor(
                    json || parsed.GetValue(s_noColor), Console.IsOutputRedirected,
                    Environment.GetEnvironmentVariable("NO_COLOR"), Environment.GetEnvironmentVariable("TERM")),
            Interactive = parsed.InvocationConfiguration is not InProcessInvocation && !Console.IsInputRedirected
                && !Console.IsErrorRedirected,
            Timeout = Cli.Arguments.Duration(parsed.GetValue(s_timeout)),
            Out = parsed.InvocationConfiguration.Output,
            Error = parsed.InvocationConfiguration.Error,
        };
    }

    /// <summary>True if the output is a color-capable terminal and plain output was not requested (see
    /// no-color.org).</summary>
    internal static bool MayColor(bool isPlain, bool isRedirected, string? noColor, string? terminal) =>
        !isPlain && !isRedirected && string.IsNullOrEmpty(noColor) && terminal is not (null or "" or "dumb");
}
