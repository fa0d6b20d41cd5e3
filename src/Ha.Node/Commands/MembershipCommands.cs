using System.CommandLine;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.Node.Hosting;

namespace Ha.Node.Commands;

/// <summary>The <c>ha node add</c>, <c>remove</c>, <c>tokens</c> and <c>revoke</c> commands. They commit changes to the
/// member list of the embedded engine.</summary>
internal static class MembershipCommands
{
    /// <summary>Builds the <c>ha node add</c> command, which adds a learner and prints its join token.</summary>
    public static Command Add()
    {
        var node = new Argument<string>("node") { Description = "NAME=ADDRESS of a new node, or the NAME of a member that needs a new join token" };
        var votes = new Option<int?>("--votes") { Description = "Set the node's votes (default for a new node: 1)" };
        var command = new Command("add", "Add a node to the cluster and print its join command") { node, votes };
        return MemberSession.Run(command, (session, parsed) =>
        {
            var text = parsed.GetRequiredValue(node);
            return parsed.GetValue(votes) is < 0 or > 255
                ? Task.FromResult(session.Call.Fail(ExitCode.Usage, "--votes must be between 0 and 255"))
                : session.Members.Find(text) is null ? AddLearner(session, text, parsed.GetValue(votes) ?? 1)
                : parsed.GetValue(votes) is { } wanted ? SetVotes(session, text, wanted)
                : InviteAgain(session, text);
        });
    }

    /// <summary>Builds the <c>ha node remove</c> command, which removes a node permanently.</summary>
    public static Command Remove()
    {
        var name = Arguments.Name("node", "The node");
        var command = new Command("remove", "Remove a stopped or fenced node from the cluster permanently") { name };
        return MemberSession.Run(command, async (session, parsed) =>
        {
            var node = parsed.GetRequiredValue(name);
            bool IsListed() => session.Members.Find(node) is not null
                || session.Cib.Configuration.Nodes.Any(one => one.Name == node);
            if (!IsListed())
            {
                return session.UnknownNode(node);
            }

            int code;
            do
            {
                code = await session.Commit(() => MemberRequestRules.Remove(
                    session.Cib, session.Members, node, session.Present, session.Reason));
            }
            while (code == ExitCode.Ok && !session.IsDryRun && session.Members.Find(node) is null && IsListed());

            if (code != ExitCode.Ok || session.IsDryRun)
            {
                return code == ExitCode.Ok ? session.Done($"Would remove {node}.") : code;
            }

            if (!await session.WaitUntil(() => session.Members.Find(node) is not { IsLeaving: true }))
            {
                return session.Call.Fail(ExitCode.TimedOut, $"The removal of {node} is committed but has not finished. Check ha status.");
            }

            return IsListed()
                ? session.Call.Fail(ExitCode.Refused, $"{node} was not removed, because it has rejoined. Stop ha on it first.")
                : session.Done($"Removed {node}. Delete any mention of it from cluster.conf before the next ha apply. "
                    + "If its host had joined, it still has the cluster key.");
        });
    }

    /// <summary>Builds the <c>ha node tokens</c> command, which lists the usable join tokens of this host.</summary>
    public static Command Tokens() => MemberSession.Run(
        new Command("tokens", "List the unused join tokens that this node issued"),
        (session, _) =>
        {
            var reply = new JoinTokensReply
            {
                Tokens =
                [
                    .. EngineFiles.InvitationsOf(session.Settings).All().Where(one => one.IsValidIn(session.Members))
                        .Select(one => new JoinTokenReply(
                            session.Members.Members.FirstOrDefault(member => member.Id == one.NodeId)?.Name ?? "unknown",
                            ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(one.ExpiresAt)))),
                ],
            };
            session.Call.Print(reply, ReplyJson.Default.JoinTokensReply, all => all.Tokens.Count == 0
                ? "This node has no unused join tokens.\n"
                : string.Concat(all.Tokens.Select(token => $"{token.Node}  expires {token.Expires}\n")));
            return Task.FromResult(ExitCode.Ok);
        },
        isChange: false);

    /// <summary>Builds the <c>ha node revoke</c> command, which invalidates a node's join tokens.</summary>
    public static Command Revoke()
    {
        var name = Arguments.Name("node", "The node");
        var command = new Command("revoke", "Revoke a node's join tokens, whichever node issued them") { name };
        return MemberSession.Run(command, async (session, parsed) =>
        {
            var node = parsed.GetRequiredValue(name);
            if (session.Members.Find(node) is not { } member)
            {
                return session.UnknownNode(node);
            }

            if (!session.IsDryRun && EngineFiles.InvitationsOf(session.Settings).Revoke(
                member.Id) is { Length: > 0 } error)
            {
                return session.Call.Fail(ExitCode.Failed, error);
            }

            if (!session.IsActive && !session.IsDryRun)
            {
                return session.Call.Fail(
                    ExitCode.NoQuorum, $"The tokens that this node issued for {node} are revoked. Revoking those of other nodes requires quorum.");
            }

            var code = await RevokeTokens(session, node, $"revoked the join tokens of node {node}");
            return code != ExitCode.Ok ? code
                : session.Done($"{(session.IsDryRun ? "Would revoke" : "Revoked")} the join tokens of {node}.");
        });
    }

    private static async Task<int> AddLearner(MemberSession session, string text, int votes)
    {
        var (node, error) = ClusterCommands.ParseNode(text);
        if (node is null)
        {
            return session.Call.Fail(ExitCode.Usage, error);
        }

        var before = session.NodeList;
        var after =
            before with { LastId = before.LastId + 1, Nodes = before.Nodes.Add(node with { Id = before.LastId + 1 }) };
        if (NodeListChecks.FirstErrorOfNew(after) is { Length: > 0 } listError)
        {
            return session.Call.Fail(ExitCode.Usage, listError);
        }

        // The list is checked again for each attempt, because a concurrent request may have taken the address.
        var addresses = node.Addresses.Select(address => address.ToString()).ToValueList();
        var code =
            await session.Commit(() => session.Members.Members.Any(member => member.Addresses.Any(addresses.Contains))
            || session.Members.Members.Count >= NodeList.MaxNodes
                ? new MemberDecision(null, "Another node was added at the same time. Check ha status and try again.")
                : MemberRequestRules.Add(session.Cib, session.Members, node.Name, addresses, votes, session.Reason));
        if (code != ExitCode.Ok || session.IsDryRun)
        {
            return code != ExitCode.Ok ? code
                : session.Done($"Would add {node.Name} as a learner. The quorum does not change until it has joined.");
        }

        session.Call.Note($"Added {node.Name} as a learner. It gets its vote when it has joined.");
        return Invite(session, node.Name);
    }

    private static async Task<int> SetVotes(MemberSession session, string name, int votes)
    {
        var code = await session.Commit(() => session.Members.Find(name) is { IsLeaving: false } member
            ? MemberRequestRules.SetVotes(session.Cib, session.Members, member, votes, session.Present, session.Reason)
            : new MemberDecision(null, $"{name} has been removed."));
        return code != ExitCode.Ok ? code : session.Done(session.IsDryRun
            ? $"Would set the votes of {name} to {votes}."
            : $"The votes of {name} are being set to {votes}. A node gains votes only while it is online.");
    }

    // Works without quorum too, because the invited node may be the one that is needed for it.
    private static async Task<int> InviteAgain(MemberSession session, string name)
    {
        if (name == session.Settings.Name)
        {
            return session.Call.Fail(ExitCode.Refused, $"{name} is this host");
        }

        if (session.IsDryRun)
        {
            return session.Done($"Would issue a new join token for {name} and revoke its earlier ones.");
        }

        var code = session.IsActive ? await RevokeTokens(session, name, $"issued a new join token for node {name}") : ExitCode.Ok;
        return code == ExitCode.Ok ? Invite(session, name) : code;
    }

    private static Task<int> RevokeTokens(MemberSession session, string name, string description) =>
        session.Commit(() => session.Members.Find(name) is { } member
            ? MemberRequestRules.RevokeTokens(session.Cib, session.Members, member, description, session.Reason)
            : new MemberDecision(null, $"{name} has been removed."));

    private static int Invite(MemberSession session, string name)
    {
        var list = session.NodeList;
        return session.Members.Find(name) is { } member
            && list.Nodes.FirstOrDefault(node => node.Name == session.Settings.Name) is { } here
            ? ClusterCommands.Invite(
                session.Call, session.Settings, list, here, list.Nodes.Where(node => node.Name == name),
                member.TokenSerial)
            : session.UnknownNode(name);
    }
}
