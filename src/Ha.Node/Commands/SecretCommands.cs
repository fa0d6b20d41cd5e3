using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Node.Settings;
using Ha.Resources.Secrets;

namespace Ha.Node.Commands;

/// <summary>The <c>ha secret</c> commands, which manage passwords that the configuration refers to by name. Secrets are
/// not replicated: each must be set on every node that may use it.</summary>
internal static class SecretCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("secret", "Passwords that the cluster file only names")
    {
        Set(), List(), Remove(),
    });

    // Do not offer node and resource names as completions for a secret's name.
    private static Argument<string> Name(string description)
    {
        var name = Arguments.Name("name", description);
        name.CompletionSources.Clear();
        return name;
    }

    private static Option<string> State() => new("--state") { Description = "The node's state folder (default: as in node.conf)" };

    private static Command Set()
    {
        var name = Name("Its name: the file says secret://NAME");
        var state = State();
        var command = new Command("set", "Keep a secret on this host; it is read from the standard input") { name, state };
        command.SetAction(parsed => WithStore(parsed, state, (call, store) =>
        {
            var secret = ReadSecret(call);
            var error = secret is null
                ? "no secret came on the standard input; write: ha secret set NAME < FILE"
                : store.Save(parsed.GetRequiredValue(name), secret);
            if (error.Length > 0)
            {
                return call.Fail(ExitCode.Failed, error);
            }

            Show(call, store, _ => "");
            call.Note("kept on this host; every node that may use it needs it, too");
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command List()
    {
        var state = State();
        var command = new Command("list", "Names of the secrets on this host") { state };
        command.SetAction(parsed => WithStore(parsed, state, (call, store) =>
            Show(call, store, reply => string.Concat(reply.Names.Select(name => name + "\n")))));
        return command;
    }

    private static Command Remove()
    {
        var name = Name("Its name");
        var state = State();
        var command = new Command("remove", "Forget a secret on this host") { name, state };
        command.SetAction(parsed => WithStore(parsed, state, (call, store) =>
            store.Delete(parsed.GetRequiredValue(name)) is { Length: > 0 } error
                ? call.Fail(ExitCode.NoSuchObject, error)
                : Show(call, store, _ => "")));
        return command;
    }

    private static int WithStore(ParseResult parsed, Option<string> state, Func<Invocation, SecretStore, int> work)
    {
        var call = CommandRoot.InvocationOf(parsed);
        if (parsed.GetValue(state) is { } directory)
        {
            return work(call, new NodeSettings { StateDirectory = directory }.OpenSecrets());
        }

        var (code, settings) = RunCommand.ReadSettings(call, null);
        return settings is null ? code : work(call, settings.OpenSecrets());
    }

    private static int Show(Invocation call, SecretStore store, Func<SecretsReply, string> text)
    {
        call.Print(new SecretsReply { Names = [.. store.Names()] }, ReplyJson.Default.SecretsReply, text);
        return ExitCode.Ok;
    }

    /// <summary>Reads a secret from stdin, without echo on a terminal. Returns null if none is given.</summary>
    public static string? ReadSecret(Invocation call)
    {
        if (Console.IsInputRedirected)
        {
            return Console.In.ReadToEnd().TrimEnd('\n', '\r') is { Length: > 0 } text ? text : null;
        }

        // Never prompt in JSON mode, where the caller is a program.
        if (!call.Interactive || call.Json)
        {
            return null;
        }

        call.Error.Write("secret: ");
        var typed = new System.Text.StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key != ConsoleKey.Backspace)
            {
                typed.Append(key.KeyChar);
            }
            else if (typed.Length > 0)
            {
                typed.Length--;
            }
        }

        call.Error.WriteLine();
        return typed.Length > 0 ? typed.ToString() : null;
    }
}
