using System.CommandLine;
using System.CommandLine.Completions;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Help;

/// <summary>The <c>ha help</c> and <c>ha completion</c> commands.</summary>
internal static class HelpCommands
{
    private static readonly Dictionary<string, string> s_scripts = new(StringComparer.Ordinal)
    {
        ["bash"] = """
            # ha completion bash > /etc/bash_completion.d/ha
            _ha() {
              local IFS=$'\n'
              local word="${COMP_WORDS[COMP_CWORD]}"
              COMPREPLY=( $(compgen -W "$(ha "[suggest:${COMP_POINT}]" "${COMP_LINE}" 2>/dev/null)" -- "$word") )
            }
            complete -F _ha ha

            """,
        ["zsh"] = """
            #compdef ha
            # ha completion zsh > /usr/share/zsh/site-functions/_ha
            _ha() {
              local -a found
              found=("${(@f)$(ha "[suggest:${CURSOR}]" "${BUFFER}" 2>/dev/null)}")
              compadd -- $found
            }
            compdef _ha ha

            """,
        ["fish"] = """
            # ha completion fish > /etc/fish/completions/ha.fish
            complete -f -c ha -a '(ha "[suggest:"(commandline -C)"]" (commandline -p) 2>/dev/null)'

            """,
    };

    public static void AddTo(CommandRoot root)
    {
        HelpText.Install(root);
        root.Add(Help(root));
        root.Add(Completion());
    }

    private static Command Help(CommandRoot root)
    {
        var words = new Argument<string[]>("command")
        {
            Description = "What to explain: a command (such as 'node drain'), an agent (ha:vip, fence_ipmilan), an error or warning code (HA2105), or a file (cluster.conf, node.conf)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        words.CompletionSources.Add(_ =>
            root.Agents.Metadata.Select(agent => new CompletionItem(agent.Agent.ToString())));
        var manual = new Option<bool>("--man") { Description = "Print the source of the man page, for 'man -l -'" };
        var command = new Command("help", "Explain a command, an agent, a diagnostic code or a configuration file") { words, manual };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, path) = (CommandRoot.InvocationOf(parsed), parsed.GetValue(words) ?? []);
            return path switch
            {
                [var code] when HelpTopics.IsCode(code) => HelpTopics.Explanation(code) is { } text
                    ? Print(call, code.ToUpperInvariant(), $"{code.ToUpperInvariant()}: {text}\n")
                    : call.Fail(ExitCode.NoSuchObject, $"This version of ha has no diagnostic code {code}."),
                [var file] when HelpTopics.Settings(file) is { } settings =>
                    Print(call, file, parsed.GetValue(manual) ? ManualPage.OfSettings(file, settings) : settings),
                [var name] when name.Contains(':') || name.StartsWith("fence_", StringComparison.Ordinal) =>
                    await OfAgent(call, parsed, name, cancel),
                _ => OfCommand(call, path, parsed.GetValue(manual)),
            };
        });
        return command;
    }

    private static int Print(Invocation call, string topic, string text)
    {
        var reply = new HelpReply { Command = topic, Description = text, Usage = "", Options = [], Commands = [] };
        call.Print(reply, ReplyJson.Default.HelpReply, _ => text);
        return ExitCode.Ok;
    }

    private static async Task<int> OfAgent(Invocation call, ParseResult parsed, string name, CancellationToken cancel)
    {
        if (call.Json && AgentName.TryParse(name, out var agent) && call.Root.Agents.Find(agent) is { } known)
        {
            call.Print(Describe(known.Metadata), ReplyJson.Default.HelpReply, _ => "");
            return ExitCode.Ok;
        }

        return await CommandRunner.Parse(call.Root, ["agent", "describe", .. call.Json ? ["--json"] : (string[])[], "--", name])
            .InvokeAsync(parsed.InvocationConfiguration, cancel);
    }

    private static int OfCommand(Invocation call, string[] path, bool isManual)
    {
        var found = (Command)call.Root;
        foreach (var word in path)
        {
            if (found.Subcommands.FirstOrDefault(sub => sub.Name == word) is not { } next)
            {
                return call.Fail(
                    ExitCode.Usage, string.Join('\n', UsageErrors.Of(CommandRunner.Parse(call.Root, path))));
            }

            found = next;
        }

        if (isManual)
        {
            call.Out.Write(ManualPage.Of(found));
        }
        else
        {
            call.Print(Describe(found), ReplyJson.Default.HelpReply, _ => HelpText.Of(found));
        }

        return ExitCode.Ok;
    }

    private static HelpReply Describe(AgentMetadata agent) => new()
    {
        Command = agent.Agent.ToString(),
        Description = agent.ShortDescription,
        Usage = $"resources {{ ID {{ agent = \"{agent.Agent}\", params {{ ... }} }} }}",
        Options = [.. agent.Parameters.Select(parameter => parameter.Name)],
        Commands = [],
    };

    private static HelpReply Describe(Command command) => new()
    {
        Command = command is RootCommand ? "ha" : command.Name,
        Description = command.Description ?? "",
        Usage = UsageErrors.Usage(command),
        Options = [.. command.Options.Where(option => !option.Hidden).Select(option => option.Name)],
        Commands = [.. command.Subcommands.Where(sub => !sub.Hidden).Select(Describe)],
    };

    private static Command Completion()
    {
        var shell = new Argument<string>("shell") { Description = "The shell: bash, zsh or fish" };
        shell.AcceptKeywords([.. s_scripts.Keys.Order(StringComparer.Ordinal)]);
        var command = new Command("completion", "Print a shell completion script") { shell };
        command.SetAction(parsed =>
        {
            var name = parsed.GetRequiredValue(shell);
            CommandRoot.InvocationOf(parsed).Print(
                new CompletionReply { Shell = name, Script = s_scripts[name] }, ReplyJson.Default.CompletionReply,
                reply => reply.Script);
            return ExitCode.Ok;
        });
        return command;
    }
}
