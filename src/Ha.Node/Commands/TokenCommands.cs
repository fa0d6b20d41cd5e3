using System.CommandLine;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Node.Api;
using Ha.Node.Web;

namespace Ha.Node.Commands;

/// <summary>The <c>ha token</c> commands, which manage the sign-in tokens for this host's web UI.</summary>
internal static class TokenCommands
{
    private static readonly TimeSpan s_defaultLifetime = TimeSpan.FromDays(90);
    private static readonly TimeSpan s_maxLifetime = TimeSpan.FromDays(3660);

    public static void AddTo(RootCommand root) => root.Add(new Command("token", "Manage the sign-in tokens for this node's web UI")
    {
        AdminRelay.Wrap(Add()), AdminRelay.Wrap(List()), AdminRelay.Wrap(Remove()),
    });

    private static Option<string> State() => new("--state") { Description = "Use the tokens stored in the given directory (default: the ha daemon's state directory, as set in node.conf)" };

    private static Argument<string> Name(string description)
    {
        var name = Arguments.Name("name", description);
        name.CompletionSources.Clear();
        return name;
    }

    private static Command Add()
    {
        var (name, state) = (Name("The name of the token's user. 'ha events' shows this name for the user's changes"), State());
        var role = new Option<string>("--role")
        {
            Description = "Set the user's role: viewer (read only), operator (can also start, stop, move and clean up resources) or admin (can do everything)",
            DefaultValueFactory = _ => "viewer",
        };
        role.AcceptOnlyFromAmong("viewer", "operator", "admin");
        var length = Arguments.DurationOption("--for", "Set how long the token is valid, up to ten years (default 90d)", Arguments.MaxDays);
        var same = new Option<bool>("--same") { Description = "Read an existing sign-in token from standard input instead of creating one, so that the same token works in the web UI of several nodes" };
        var dryRun = Arguments.DryRun();
        var command = new Command("add", "Create a sign-in token for the web UI and print it. It cannot be shown again") { name, role, length, same, state, dryRun };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var (whose, span) =
                (parsed.GetRequiredValue(name), Arguments.Duration(parsed.GetValue(length)) ?? s_defaultLifetime);
            if (span <= TimeSpan.Zero || span > s_maxLifetime)
            {
                return call.Fail(ExitCode.Usage, "--for must be a duration of up to ten years, such as 12h or 90d.");
            }

            var token = parsed.GetValue(same) ? WebTokenStore.Normalize(SecretCommands.ReadSecret(call) ?? "") : WebTokenStore.Generate();
            var wanted = Enum.Parse<AccessRole>(parsed.GetValue(role)!, ignoreCase: true);
            if (file.All().FirstOrDefault(one => one.Name == whose) is { } existing)
            {
                return token is not null && existing.Hash == WebTokenStore.HashOf(token) && existing.Role == wanted
                    ? Unchanged(call, existing, $"The web UI sign-in token that you supplied is already stored for {whose} on this node.")
                    : call.Fail(ExitCode.Refused, $"{whose} already has a sign-in token. To replace it, run 'ha token remove {whose}' first.");
            }

            if (file.All().Count >= WebTokenStore.MaxTokens)
            {
                return call.Fail(ExitCode.Refused, $"There are already {WebTokenStore.MaxTokens} sign-in tokens, which is the limit. Remove some with 'ha token remove'.");
            }

            if (token is null)
            {
                return call.Fail(
                    ExitCode.BadData,
                    "--same makes another node's web UI sign-in token valid on this node too, but standard input contains no token. "
                        + "Supply the token that 'ha token add' printed there, or omit --same to create a new token.");
            }

            var made = new WebToken(whose, wanted, WebTokenStore.HashOf(token), TimeProvider.System.GetUtcNow() + span);
            return parsed.GetValue(dryRun)
                ? Unchanged(call, made, $"Would create a web UI sign-in token for {whose}.")
                : SaveToken(call, file, token, made);
        }));
        return command;
    }

    private static int Unchanged(Invocation call, WebToken token, string text)
    {
        call.Print(ReplyOf(token) with { Changed = false }, ReplyJson.Default.TokenReply, _ => $"{text} Nothing was changed.\n");
        return ExitCode.Ok;
    }

    private static int SaveToken(Invocation call, WebTokenStore file, string token, WebToken made)
    {
        if (file.Write(file.All().Append(made)) is { Length: > 0 } error)
        {
            return call.Fail(ExitCode.Failed, $"Cannot save the sign-in token: {error}");
        }

        call.Print(ReplyOf(made) with { Token = token, Changed = true }, ReplyJson.Default.TokenReply, reply => reply.Token + "\n");
        if (!call.Json)
        {
            call.Note($"Saved a sign-in token for this node's web UI. The token is printed only this once, and expires on {made.Until:yyyy-MM-dd}. "
                + $"With this token, {made.Name} has the role {AccessRoles.Name(made.Role)}. "
                + $"To make the token valid on another node, run 'ha token add {made.Name} --role {AccessRoles.Name(made.Role)} --same' there, with the token on standard input.");
        }

        return ExitCode.Ok;
    }

    private static Command List()
    {
        var state = State();
        var command = new Command("list", "List the web UI's sign-in tokens with their roles and expiry times") { state };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var now = TimeProvider.System.GetUtcNow();
            call.Print(
                new TokensReply { Tokens = [.. file.All().Select(ReplyOf)] }, ReplyJson.Default.TokensReply,
                _ => string.Concat(file.All().Select(token => string.Create(
                    CultureInfo.InvariantCulture,
                    $"{token.Name,-22}  {AccessRoles.Name(token.Role),-9} {(token.Until > now ? "until" : "expired")} {token.Until:yyyy-MM-dd HH:mm}\n"))));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command Remove()
    {
        var (name, state) = (Name("The user's name"), State());
        var dryRun = Arguments.DryRun();
        var command = new Command("remove", "Revoke a web UI sign-in token and end the sessions that use it") { name, state, dryRun };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var whose = parsed.GetRequiredValue(name);
            if (file.All().FirstOrDefault(token => token.Name == whose) is not { } found)
            {
                return call.Fail(ExitCode.NoSuchObject, $"{whose} has no web UI sign-in token on this node. Run 'ha token list' to see the tokens.");
            }

            if (parsed.GetValue(dryRun))
            {
                return Unchanged(call, found, $"Would revoke the web UI sign-in token of {whose}.");
            }

            if (file.Write(file.All().Where(token => token != found)) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"Cannot remove the sign-in token: {error}");
            }

            call.Print(ReplyOf(found) with { Changed = true }, ReplyJson.Default.TokenReply, _ => "");
            return ExitCode.Ok;
        }));
        return command;
    }

    private static TokenReply ReplyOf(WebToken token) => new()
    {
        Name = token.Name,
        Role = AccessRoles.Name(token.Role),
        Until = token.Until.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
    };

    private static int WithTokenFile(
        ParseResult parsed, Option<string> state, Func<Invocation, WebTokenStore, int> work)
    {
        var call = CommandRoot.InvocationOf(parsed);
        var directory = parsed.GetValue(state);
        if (directory is null)
        {
            var (code, settings) = RunCommand.ReadSettings(call, null);
            if (settings is null)
            {
                return code;
            }

            directory = settings.StateDirectory;
        }

        try
        {
            if (!parsed.Tokens.Any(token => token.Value == "--dry-run"))
            {
                Directory.CreateDirectory(directory);
            }

            return work(call, WebTokenStore.Of(directory));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot read this node's sign-in tokens: {e.Message}");
        }
    }
}
