using System.CommandLine;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Api;
using Ha.Daemon.Web;

namespace Ha.Cli.Commands.Access;

/// <summary>The <c>ha token</c> commands, which manage the sign-in tokens for the web UI.</summary>
internal static class TokenCommands
{
    private static readonly TimeSpan s_defaultLifetime = TimeSpan.FromDays(90);
    private static readonly TimeSpan s_maxLifetime = TimeSpan.FromDays(3660);

    public static void AddTo(RootCommand root) => root.Add(new Command("token", "Manage the sign-in tokens for the web UI")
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
        role.AcceptKeywords("viewer", "operator", "admin");
        var length = Arguments.DurationOption("--for", "Set how long the token is valid, up to ten years (default 90d)", Arguments.MaxDays);
        var same = new Option<bool>("--same") { Description = "Read an existing sign-in token from standard input instead of creating one" };
        var dryRun = Arguments.DryRun();
        var command = new Command("add", "Create a sign-in token for the web UI and print it. It cannot be shown again") { name, role, length, same, state, dryRun };
        command.SetAction((parsed, cancel) => WithTokens(parsed, state, cancel, async (call, session) =>
        {
            var (whose, span) =
                (parsed.GetRequiredValue(name), Arguments.Duration(parsed.GetValue(length)) ?? s_defaultLifetime);
            if (span <= TimeSpan.Zero || span > s_maxLifetime)
            {
                return call.Fail(ExitCode.Usage, "--for must be a duration of up to ten years, such as 12h or 90d.");
            }

            var token = parsed.GetValue(same) ? WebTokenStore.Normalize(SecretCommands.ReadSecret(call) ?? "") : WebTokenStore.Generate();
            var wanted = Enum.Parse<AccessRole>(parsed.GetValue(role)!, ignoreCase: true);
            var hash = token is null ? null : WebTokenStore.HashOf(token);

            // A token from another node is no obstacle, because scripts for older releases add one on each node.
            var own = session.Known.Tokens.Where(one => one.Name == whose && !one.IsCopy).ToList();
            if (own.Count > 0)
            {
                return own.Find(one => one.Hash == hash && one.Role == wanted) is { } existing
                    ? Unchanged(call, ReplyOf(existing), $"The web UI sign-in token that you supplied is already stored for {whose} on this node.")
                    : call.Fail(ExitCode.Refused, $"{whose} already has a sign-in token. To replace it, run 'ha token remove {whose}' first.");
            }

            if (session.Known.Tokens.Count >= WebTokenStore.MaxTokens)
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
                ? Unchanged(call, ReplyOf(made), $"Would create a web UI sign-in token for {whose}.")
                : await SaveToken(call, session, token, made);
        }));
        return command;
    }

    private static int Unchanged(Invocation call, TokenReply reply, string text)
    {
        call.Print(reply with { Changed = false }, ReplyJson.Default.TokenReply, _ => $"{text} Nothing was changed.\n");
        return ExitCode.Ok;
    }

    private static async Task<int> SaveToken(Invocation call, TokenSession session, string token, WebToken made)
    {
        var hasOthers = session.Known.Tokens.Any(
            one => one.Name == made.Name && (one.Hash != made.Hash || one.Role != made.Role));
        var warning = await session.Save(session.Known.Add(made, TimeProvider.System.GetUtcNow()), made.Name);
        call.Print(
            ReplyOf(made) with { Token = token, Changed = true, Warning = warning }, ReplyJson.Default.TokenReply,
            reply => reply.Token + "\n");
        Note(call, $"Saved a sign-in token for the web UI. The token is printed only this once, and expires on {made.Until:yyyy-MM-dd}. "
            + $"With this token, {made.Name} has the role {AccessRoles.Name(made.Role)}. {warning ?? "It is valid on every node except witnesses."}");
        Note(call, hasOthers ? $"The tokens and roles that {made.Name} was given on other nodes are unchanged. Run 'ha token list' to see them." : null);
        return ExitCode.Ok;
    }

    private static void Note(Invocation call, string? text)
    {
        if (text is not null && !call.Json)
        {
            call.Note(text);
        }
    }

    private static Command List()
    {
        var state = State();
        var command = new Command("list", "List the web UI's sign-in tokens with their roles and expiry times") { state };
        command.SetAction((parsed, cancel) => WithTokens(parsed, state, cancel, (call, session) =>
        {
            var (now, tokens) = (TimeProvider.System.GetUtcNow(), session.Known.Tokens);
            call.Print(
                new TokensReply { Tokens = [.. tokens.Select(ReplyOf)] }, ReplyJson.Default.TokensReply,
                _ => string.Concat(tokens.Select(token => string.Create(
                    CultureInfo.InvariantCulture,
                    $"{token.Name,-22}  {AccessRoles.Name(token.Role),-9} {(token.Until > now ? "until" : "expired")} {token.Until:yyyy-MM-dd HH:mm}\n"))));
            Note(call, session.WhyLocal);
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }

    private static Command Remove()
    {
        var (name, state) = (Name("The user's name"), State());
        var dryRun = Arguments.DryRun();
        var command = new Command("remove", "Revoke a user's web UI sign-in tokens on all nodes, and end their sessions") { name, state, dryRun };
        command.SetAction((parsed, cancel) => WithTokens(parsed, state, cancel, (call, session) =>
            Revoke(call, session, parsed.GetRequiredValue(name), parsed.GetValue(dryRun))));
        return command;
    }

    private static async Task<int> Revoke(Invocation call, TokenSession session, string whose, bool isDryRun)
    {
        var revoked = session.Known.Revoke(whose, TimeProvider.System.GetUtcNow());
        var found = session.Known.Tokens.FirstOrDefault(token => token.Name == whose);
        var earlier = session.Known.Revocations.FirstOrDefault(one => one.Name == whose);
        if (found is null && earlier is null)
        {
            var more = session.WhyLocal is null && session.Exceptions is not null && !isDryRun
                ? $"Another node may have one that it has not shared, so the revocation was recorded anyway. {await session.Save(revoked, whose)}"
                : session.WhyLocal;
            return call.Fail(ExitCode.NoSuchObject, $"{whose} has no known web UI sign-in token. Run 'ha token list' to see the tokens. {more}".TrimEnd());
        }

        // Repeating a revocation succeeds, because scripts for older releases run this command on each node.
        var reply = ReplyOf(
            found ?? new WebToken(whose, AccessRole.None, "", DateTimeOffset.FromUnixTimeMilliseconds(earlier!.AtMs)));
        var already = found is null ? $"The web UI sign-in tokens of {whose} are already revoked." : null;
        if (isDryRun)
        {
            return Unchanged(call, reply, already ?? $"Would revoke the web UI sign-in token of {whose}.");
        }

        var warning = await session.Save(revoked, whose);
        call.Print(reply with { Changed = found is not null, Warning = warning }, ReplyJson.Default.TokenReply, _ => "");
        Note(call, $"{already ?? $"Revoked all web UI sign-in tokens of {whose}."} {warning ?? "This applies to every node."}");
        return ExitCode.Ok;
    }

    private static TokenReply ReplyOf(WebToken token) => new()
    {
        Name = token.Name,
        Role = AccessRoles.Name(token.Role),
        Until = token.Until.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
    };

    private static async Task<int> WithTokens(
        ParseResult parsed, Option<string> state, CancellationToken cancel,
        Func<Invocation, TokenSession, Task<int>> work)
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
            var session = new TokenSession(
                call, WebTokenStore.Of(directory), parsed.GetValue(state) is null || call.IsSocketGiven,
                (parsed.InvocationConfiguration as RelayedInvocation)?.Principal, cancel);
            await session.Refresh();
            return await work(call, session);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot read or save this node's sign-in tokens: {e.Message}");
        }
    }
}
