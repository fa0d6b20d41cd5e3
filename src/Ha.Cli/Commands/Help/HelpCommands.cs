using System.CommandLine;
using System.CommandLine.Completions;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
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
        root.Add(Help(root));
        root.Add(Completion());
    }

    private static Command Help(CommandRoot root)
    {
        var words = new Argument<string[]>("command")
        {
            Description = "The command, such as node drain, or a built-in agent, such as ha:vip",
            Arity = ArgumentArity.ZeroOrMore,
        };
        words.CompletionSources.Add(_ =>
            root.Agents.Metadata.Select(agent => new CompletionItem(agent.Agent.ToString())));
        var manual = new Option<bool>("--man") { Description = "As a manual page, for man -l -" };
        var command = new Command("help", "What there is, and how a command is called") { words, manual };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(words) ?? [];
            if (path is [var name] && AgentName.TryParse(name, out var agent) && root.Agents.Find(agent) is { } known)
            {
                call.Print(
                    Describe(known.Metadata), ReplyJson.Default.HelpReply, _ => ReferenceText.Agent(known.Metadata));
                return ExitCode.Ok;
            }

            var found = (Command)root;
            foreach (var word in path)
            {
                if (found.Subcommands.FirstOrDefault(sub => sub.Name == word) is not { } next)
                {
                    return call.Fail(
                        ExitCode.Usage, string.Join('\n', UsageErrors.Of(CommandRunner.Parse(root, [.. path]))));
                }

                found = next;
            }

            if (parsed.GetValue(manual))
            {
                call.Out.Write(ManualPage.Of(found));
                return ExitCode.Ok;
            }

            if (call.Json)
            {
                call.Print(Describe(found), ReplyJson.Default.HelpReply, _ => "");
                return ExitCode.Ok;
            }

            return CommandRunner.Parse(root, [.. path, "--help"]).Invoke(parsed.InvocationConfiguration);
        });
        return command;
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
        var shell = new Argument<string>("shell") { Description = "bash, zsh or fish" };
        shell.AcceptOnlyFromAmong([.. s_scripts.Keys.Order(StringComparer.Ordinal)]);
        var command = new Command("completion", "A script that completes commands, for a shell") { shell };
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
