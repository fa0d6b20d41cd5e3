using System.CommandLine;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Access;

/// <summary>The <c>ha secret</c> commands, which manage passwords that the configuration refers to by name. The daemon
/// shares them with the other nodes; see <see cref="SecretSharing"/>. Without a daemon, they apply to this node
/// only.</summary>
internal static class SecretCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("secret", "Manage the passwords that the configuration refers to as secret://NAME")
    {
        Change(new Command("set", "Store a secret on all nodes, reading it from standard input"), isRemoval: false),
        List(),
        Change(new Command("remove", "Remove a secret from all nodes"), isRemoval: true),
    });

    private static Option<string> State() =>
        new("--state") { Description = "Access the secrets directly in this ha state directory (such as /var/lib/ha), without the ha daemon; implies --local" };

    private static Command Change(Command command, bool isRemoval)
    {
        // Do not offer node and resource names as completions for a secret's name.
        var name = Arguments.Name("name", "The secret's name, as in secret://NAME");
        name.CompletionSources.Clear();
        var (state, dryRun) = (State(), Arguments.DryRun());
        var local = new Option<bool>("--local") { Description = "Change the secret only on this node. A node-local value overrides the cluster-wide one" };
        var all = new Option<bool>("--all-nodes") { Description = "Also replace or remove values that were set on individual nodes with --local" };
        command.Add(name);
        Array.ForEach<Option>([local, all, state, dryRun], command.Add);
        var yes = new Option<bool>("--yes", "-y") { Description = "Remove the secret even if the configuration uses it" };
        if (isRemoval)
        {
            command.Add(yes);
        }

        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var request = new HostRequest(HostRequestKind.SetSecret)
            {
                Name = parsed.GetRequiredValue(name),
                IsLocal = parsed.GetValue(local) || parsed.GetValue(state) is not null,
                ReplacesLocal = parsed.GetValue(all),
                IsDryRun = parsed.GetValue(dryRun),
            };
            return request is { IsLocal: true, ReplacesLocal: true }
                ? call.Fail(ExitCode.Usage, "--all-nodes cannot be combined with --local or --state.")
                : isRemoval && !request.IsLocal && !parsed.GetValue(yes)
                    && await UsersOf(call, request.Name, cancel) is [_, ..] users
                ? call.Fail(
                    ExitCode.Refused,
                    $"The secret '{request.Name}' is used by {string.Join(", ", users)}, which would fail without it. Change the configuration first, or add --yes.")
                : !isRemoval && (request.Value = ReadSecret(call, out var inputError)) is null
                ? call.Fail(ExitCode.Failed, inputError)
                : await Send(call, request, parsed.GetValue(state), cancel);
        });
        return command;
    }

    // Returns the resources, templates and alerts that refer to a secret; none if no daemon answers.
    private static async Task<List<string>> UsersOf(
        Invocation call, string name, CancellationToken cancel, bool hasFailed = false)
    {
        using var client = call.Connect();
        return File.Exists(call.Socket) && (await client.ReadCib(cancel)).Cib is { } cib
            ? SecretUses.Of(cib.Configuration, name)
                .FindAll(id => !hasFailed || FailCounts.Of(cib).Any(count => count.Resource == id))
            : [];
    }

    private static async Task<int> Send(Invocation call, HostRequest request, string? state, CancellationToken cancel)
    {
        var (answers, error) = state is null ? await HostRequests.Send(call, request, cancel) : (null, null);
        if (error is not null && (!HostRequests.IsUnavailable(error) || request.ReplacesLocal))
        {
            return call.Fail(error);
        }

        var failed = answers is null || request.Value is null ? []
            : await UsersOf(call, request.Name, cancel, hasFailed: true);
        return await WithList(call, state, answers is not null, cancel, (directory, list) =>
        {
            answers ??= [SecretSharing.SetLocal(new SharedSecretFile(directory), Environment.MachineName, request)];
            var own = answers[0];
            if (own.State == HostAnswer.Failed
                || (request.Value is null && own is { Changed: false, LastChangedOn: null }))
            {
                return own.State == HostAnswer.Failed ? call.Fail(ExitCode.Failed, own.Text) : call.Fail(
                    ExitCode.NoSuchObject,
                    own.State == HostAnswer.Ok ? $"There is no cluster-wide secret named '{request.Name}', so nothing was removed."
                        : $"This node has no node-local value (set with --local) for the secret '{request.Name}', so nothing was removed.");
            }

            call.Print(
                list() with { Changed = !request.IsDryRun && answers.Any(answer => answer.Changed), Nodes = answers },
                ReplyJson.Default.SecretsReply, _ => "");
            call.Note(string.Join('\n', SecretText.Of(request, answers, hasDaemon: error is null).Concat(
                failed.Select(id => $"{id} uses this secret and has a fail count. To clear the fail count and retry the resource, run 'ha cleanup {id}'."))));
            return answers.Any(answer => answer.State == HostAnswer.Failed) ? ExitCode.Failed : ExitCode.Ok;
        });
    }

    private static Command List()
    {
        var state = State();
        var command = new Command("list", "List the names of the secrets on this node") { state };
        command.SetAction((parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            return WithList(call, parsed.GetValue(state), parsed.GetValue(state) is null, cancel, (_, list) =>
            {
                var reply = list();
                call.Print(reply, ReplyJson.Default.SecretsReply, _ => string.Concat(reply.Names.Select(name => name + "\n")));
                if (!call.Json && reply.Names.Except(reply.Shared ?? []).ToList() is { Count: > 0 } local)
                {
                    call.Note($"These secrets have a node-local value, which ha does not copy to the other nodes: {string.Join(", ", local)}.");
                }

                return ExitCode.Ok;
            });
        });
        return command;
    }

    // Runs the work with the state directory and a function that lists the secrets, through the daemon if possible.
    private static async Task<int> WithList(
        Invocation call, string? state, bool mayAskDaemon, CancellationToken cancel,
        Func<string, Func<SecretsReply>, int> work)
    {
        var (answers, error) = mayAskDaemon
            ? await HostRequests.Send(call, new HostRequest(HostRequestKind.ListSecrets), cancel) : (null, null);
        if (answers is [{ Data: { } listed }])
        {
            return work("", () => JsonSerializer.Deserialize(listed, ReplyJson.Default.SecretsReply)!);
        }

        var (code, settings) = error is { Code: ExitCode.NotPermitted } ? (call.Fail(error), null)
            : state is null ? RunCommand.ReadSettings(call, null)
            : (ExitCode.Ok, new NodeSettings { StateDirectory = state });
        try
        {
            return settings is null ? code
                : work(settings.StateDirectory, () => SecretSharing.ListOf(settings.StateDirectory));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot access the secrets in {settings!.StateDirectory}: {(e is JsonException ? "the file with the cluster-wide secrets is damaged." : e.Message)}");
        }
    }

    /// <summary>Reads a secret from stdin, without echo on a terminal. Returns null if none is valid.</summary>
    public static string? ReadSecret(Invocation call) => ReadSecret(call, out _);

    private static string? ReadSecret(Invocation call, out string error)
    {
        error = SecretInput.Missing;
        if (Console.IsInputRedirected)
        {
            using var input = Console.OpenStandardInput();
            (var secret, error) = SecretInput.Read(input);
            return secret;
        }

        // Never prompt in JSON mode, where the caller is a program.
        if (!call.Interactive || call.Json)
        {
            return null;
        }

        call.Error.Write("Secret: ");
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
