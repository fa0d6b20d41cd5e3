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

    public static void AddTo(RootCommand root) => root.Add(new Command("token", "Who may sign in to the page of this host")
    {
        Add(), List(), Remove(),
    });

    private static Option<string> State() => new("--state") { Description = "The node's state folder (default: as in node.conf)" };

    private static Argument<string> Name(string description)
    {
        var name = Arguments.Name("name", description);
        name.CompletionSources.Clear();
        return name;
    }

    private static Command Add()
    {
        var (name, state) = (Name("Whose it is; the events name him"), State());
        var role = new Option<string>("--role")
        {
            Description = "What he may: viewer, operator or admin",
            DefaultValueFactory = _ => "viewer",
        };
        role.AcceptOnlyFromAmong("viewer", "operator", "admin");
        var length = Arguments.DurationOption("--for", "How long it is good, at most ten years (default 90d)");
        var same = new Option<bool>("--same") { Description = "Take the token that another node made, from the standard input" };
        var command = new Command("add", "Make a token, and show it once") { name, role, length, same, state };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var (whose, span) =
                (parsed.GetRequiredValue(name), Arguments.Duration(parsed.GetValue(length)) ?? s_defaultLifetime);
            if (span <= TimeSpan.Zero || span > s_maxLifetime)
            {
                return call.Fail(ExitCode.Usage, "--for is a length of time up to ten years, such as 12h or 90d");
            }

            if (file.All().Any(token => token.Name == whose))
            {
                return call.Fail(ExitCode.Refused, $"{whose} has a token; first: ha token remove {whose}");
            }

            if (file.All().Count >= WebTokenStore.MaxTokens)
            {
                return call.Fail(ExitCode.Refused, $"there are {WebTokenStore.MaxTokens} tokens already; ha token list, then remove some");
            }

            var token = parsed.GetValue(same) ? WebTokenStore.Normalize(SecretCommands.ReadSecret(call) ?? "") : WebTokenStore.Generate();
            return token is null
                ? call.Fail(ExitCode.BadData, "no token came on the standard input; write: ha token add NAME --same < FILE")
                : SaveToken(call, file, token, new WebToken(
                    whose, Enum.Parse<AccessRole>(parsed.GetValue(role)!, ignoreCase: true),
                    WebTokenStore.HashOf(token),
                    TimeProvider.System.GetUtcNow() + span));
        }));
        return command;
    }

    private static int SaveToken(Invocation call, WebTokenStore file, string token, WebToken made)
    {
        if (file.Write(file.All().Append(made)) is { Length: > 0 } error)
        {
            return call.Fail(ExitCode.Failed, $"the token cannot be kept: {error}");
        }

        call.Print(ReplyOf(made) with { Token = token }, ReplyJson.Default.TokenReply, reply => reply.Token + "\n");
        if (!call.Json)
        {
            call.Note($"{made.Name} is {AccessRoles.Name(made.Role)} here until {made.Until:yyyy-MM-dd}. It is not shown again; "
                + $"on the other nodes: ha token add {made.Name} --role {AccessRoles.Name(made.Role)} --same");
        }

        return ExitCode.Ok;
    }

    private static Command List()
    {
        var state = State();
        var command = new Command("list", "Who has one, what he may, and until when") { state };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var now = TimeProvider.System.GetUtcNow();
            call.Print(
                new TokensReply { Tokens = [.. file.All().Select(ReplyOf)] }, ReplyJson.Default.TokensReply,
                _ => string.Concat(file.All().Select(token => string.Create(
                    CultureInfo.InvariantCulture,
                    $"{token.Name,-22}  {AccessRoles.Name(token.Role),-9} {(token.Until > now ? "until" : "over since")} {token.Until:yyyy-MM-dd HH:mm}\n"))));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command Remove()
    {
        var (name, state) = (Name("Whose"), State());
        var command = new Command("remove", "End somebody's token; whoever is signed in with it is out") { name, state };
        command.SetAction(parsed => WithTokenFile(parsed, state, (call, file) =>
        {
            var whose = parsed.GetRequiredValue(name);
            if (file.All().FirstOrDefault(token => token.Name == whose) is not { } found)
            {
                return call.Fail(ExitCode.NoSuchObject, $"{whose} has no token here; those who have: ha token list");
            }

            if (file.Write(file.All().Where(token => token != found)) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"the token cannot be removed: {error}");
            }

            call.Print(ReplyOf(found), ReplyJson.Default.TokenReply, _ => "");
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
            Directory.CreateDirectory(directory);
            return work(call, WebTokenStore.Of(directory));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return call.Fail(ExitCode.Failed, $"the tokens of this host cannot be read: {e.Message}");
        }
    }
}
