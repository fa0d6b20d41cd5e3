using System.CommandLine;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Access;
using Ha.Daemon.Hosting;
using Ha.Engine;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha node add</c>, <c>remove</c>, <c>replace</c>, <c>tokens</c> and <c>revoke</c> commands. They
/// commit changes to the member list of the embedded engine.</summary>
internal static class MembershipCommands
{
    /// <summary>Builds the <c>ha node add</c> command, which adds a learner and prints its join token.</summary>
    public static Command Add()
    {
        var node = new Argument<string>("node") { Description = "The host name or NAME=ADDRESS of a new node, or the NAME of a member that needs a new join token (the secret in its join command)" };
        var votes = new Option<int?>("--votes") { Description = "Set the node's quorum votes (default for a new node: 1)" };
        var witness = new Option<bool>("--witness") { Description = "Make the node a witness, which only votes. It runs no resources and is never fenced" };
        var command = new Command("add", "Add a node to the cluster and print its join command") { node, votes, witness };
        return AdminRelay.Wrap(MemberSession.Run(command, (session, parsed) =>
        {
            var text = parsed.GetRequiredValue(node);
            return parsed.GetValue(votes) is < 0 or > 255
                ? Task.FromResult(session.Call.Fail(ExitCode.Usage, "--votes must be between 0 and 255."))
                : parsed.GetValue(witness) && session.Members.Find(text.Split('=')[0]) is { IsWitness: false } member
                    ? MakeWitness(session, member.Name)
                : session.Members.Find(text) is null
                    ? AddNew(session, text, parsed.GetValue(votes), parsed.GetValue(witness))
                : parsed.GetValue(votes) is { } wanted ? SetVotes(session, text, wanted)
                : InviteAgain(session, text);
        }));
    }

    /// <summary>Builds the <c>ha node remove</c> command, which removes a node permanently.</summary>
    public static Command Remove()
    {
        var name = Arguments.Name("node", "The node to remove");
        var command = new Command("remove", "Remove a stopped or fenced node from the cluster permanently") { name };
        return MemberSession.Run(command, async (session, parsed) =>
        {
            var node = parsed.GetRequiredValue(name);
            var code = await Remove(session, node);
            return code != ExitCode.Ok ? code : session.Done(session.IsDryRun
                ? $"Would remove {node}."
                : $"Removed {node}. Delete any mention of it from cluster.conf before the next 'ha apply'. "
                    + (session.Members.HasKeys ? $"The key of {node} is revoked. If you no longer trust that host, change the secrets that it had."
                        : $"If {node} ever joined, it may still have the cluster key, with which nodes authenticate to each other. To invalidate that copy, run 'ha cluster rotate-key'."));
        });
    }

    /// <summary>Builds the <c>ha node replace</c> command, which gives a node's name and votes to a new host. The node
    /// gets a new ID, so the old host cannot rejoin.</summary>
    public static Command Replace()
    {
        var text = new Argument<string>("node") { Description = "The NAME of the node, or NAME=ADDRESS if the new host has a different address" };
        var command = new Command("replace", "Replace a stopped or fenced node with a new host, and print the command that joins the new host to the cluster") { text };
        return AdminRelay.Wrap(MemberSession.Run(command, async (session, parsed) =>
        {
            var given = parsed.GetRequiredValue(text);
            var name = given.Split('=')[0];
            if (session.Members.Find(name) is not { } old)
            {
                return session.UnknownNode(name);
            }

            var (node, error) = NodeArgument.Parse(given == name ? $"{name}={string.Join(',', old.Addresses)}" : given);
            error = node is null ? error
                : AddressChecks.WhyNotNodeAddress(session.Cib.Configuration, node.Addresses)
                    ?? NodeListChecks.FirstErrorOfNew(AddressCommand.With(session.NodeList, [node]));
            if (node is null || error.Length > 0)
            {
                return session.Call.Fail(ExitCode.Usage, error);
            }

            if (IsNew(session, old) && !session.Present.Contains(name) && old.Addresses == TextsOf(node))
            {
                return AddAgain(session, old);
            }

            var wasWitness = Witnesses.Contains(session.Cib.Configuration, name);
            if (session.Cib.Configuration.Nodes.Any(
                one => one.Name == name && one.IsDrained))
            {
                session.Call.Note($"Warning: {name} is drained (in standby), but its replacement host will not be. To keep resources off the new host, "
                    + $"set 'nodes.{name}.attributes.standby = true' in cluster.conf and run 'ha apply' before the new host joins.");
            }

            var code = await Remove(session, name);
            if (code != ExitCode.Ok || session.IsDryRun)
            {
                return code != ExitCode.Ok ? code
                    : session.Done($"Would remove the old host of node {name}, and add a new host as {SetupSteps.Describe([node])}. The new host has no quorum vote until it has joined.");
            }

            session.Call.Note(wasWitness ? $"Removed the old host of the witness {name}."
                : $"Removed the old host of node {name}, and with it the node's attributes. {name} is now added again for the new host, which can get resources as soon as it joins. "
                + $"Before the new host joins, update the fence device of {name} in cluster.conf to control the new host, and run 'ha apply'. 'ha apply' also restores the node attributes that cluster.conf sets.");
            return await AddLearner(session, node, old.WantedVotes ?? old.Votes, wasWitness);
        }));
    }

    /// <summary>Builds the <c>ha node tokens</c> command, which lists the usable join tokens of this host.</summary>
    public static Command Tokens() => AdminRelay.Wrap(MemberSession.Run(
        new Command("tokens", "List the unused join tokens (secrets that let a host join the cluster) that this node issued"),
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
        isChange: false));

    /// <summary>Builds the <c>ha node revoke</c> command, which invalidates a node's join tokens.</summary>
    public static Command Revoke()
    {
        var name = Arguments.Name("node", "The node whose join tokens to revoke");
        var command = new Command("revoke", "Revoke a node's join tokens (secrets that let its host join the cluster), whichever node issued them") { name };
        return AdminRelay.Wrap(MemberSession.Run(command, async (session, parsed) =>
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
                    ExitCode.NoQuorum, $"Revoked only the join tokens that this node issued for {node}. This node has no quorum, so to revoke those that other nodes issued, repeat the command on a node with quorum.");
            }

            var code = await RevokeTokens(session, node, $"revoked the join tokens of node {node}");
            return code != ExitCode.Ok ? code
                : session.Done($"{(session.IsDryRun ? "Would revoke" : "Revoked")} the join tokens of {node}.");
        }));
    }

    private static ValueList<string> TextsOf(EngineNode node) =>
        node.Addresses.Select(address => address.ToString()).ToValueList();

    private static async Task<int> Remove(MemberSession session, string node)
    {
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

        return code != ExitCode.Ok || session.IsDryRun ? code
            : !await session.WaitUntil(() => session.Members.Find(node) is not { IsLeaving: true })
            ? session.Call.Fail(ExitCode.TimedOut, $"The removal of {node} was accepted but has not finished yet. Check 'ha status'.")
            : IsListed() ? session.Call.Fail(ExitCode.Refused, $"{node} was not removed, because it has rejoined. Stop ha on it first.")
            : ExitCode.Ok;
    }

    private static async Task<int> MakeWitness(MemberSession session, string name)
    {
        var code = await session.Commit(() => session.Members.Find(name) is { } member
            ? MemberRequestRules.MakeWitness(session.Cib, session.Members, member, session.Reason)
            : new MemberDecision(null, $"Cannot make {name} a witness, because another command has removed {name} from the cluster, or is removing it. Check with 'ha status'."));
        return code != ExitCode.Ok ? code
            : session.Done(session.IsDryRun ? $"Would make {name} a witness. A witness only votes, and runs no resources." : $"{name} is now a witness. It only votes, and runs no resources.");
    }

    private static async Task<int> AddNew(MemberSession session, string text, int? votes, bool isWitness)
    {
        var (node, error) = NodeArgument.Parse(text);
        return node is null ? session.Call.Fail(ExitCode.Usage, error)
            : session.Members.Find(node.Name) is not { } member ? await AddLearner(session, node, votes ?? 1, isWitness)
            : member.Addresses != TextsOf(node) ? session.Call.Fail(
                ExitCode.Usage, $"{node.Name} is already a node, at {string.Join(", ", member.Addresses)}. "
                    + "To change its address, use 'ha node set-address'. To replace its host, use 'ha node replace'.")
            : votes is { } wanted ? await SetVotes(session, node.Name, wanted)
            : AddAgain(session, member);
    }

    private static bool IsNew(MemberSession session, ClusterMember member) =>
        member.IsLearner && !AbsentWitnessRules.HasLostVote(session.Cib, member);

    // The node is already as requested. If it has not joined yet, it gets another token, and its earlier
    // ones stay valid.
    private static int AddAgain(MemberSession session, ClusterMember member)
    {
        var text = $"{member.Name} is already a node of this cluster.";
        if (session.IsDryRun || session.Present.Contains(member.Name) || member.Name == session.Settings.Name
            || (!IsNew(session, member) && session.Cib.Status.Find(member.Name) is not null))
        {
            return ClusterCommands.Unchanged(session.Call, session.NodeList, text);
        }

        session.Call.Note($"{text} Nothing was changed. Its host has not joined yet, so run the join command below on that host.");
        return Invite(session, member.Name, isRepeat: true);
    }

    private static async Task<int> AddLearner(MemberSession session, EngineNode node, int votes, bool isWitness)
    {
        var before = session.NodeList;
        var after =
            before with { LastId = before.LastId + 1, Nodes = before.Nodes.Add(node with { Id = before.LastId + 1 }) };
        if (NodeListChecks.FirstErrorOfNew(after) is { Length: > 0 } listError)
        {
            return session.Call.Fail(ExitCode.Usage, listError);
        }

        if (AddressChecks.WhyNotNodeAddress(session.Cib.Configuration, node.Addresses) is { } virtualAddress)
        {
            return session.Call.Fail(ExitCode.Refused, virtualAddress);
        }

        // The list is checked again for each attempt, because a concurrent request may have taken the address.
        var addresses = TextsOf(node);
        var code =
            await session.Commit(() => session.Members.Members.Any(member => member.Addresses.Any(addresses.Contains))
            || session.Members.Members.Count >= NodeList.MaxNodes
                ? new MemberDecision(null, "The node was not added, because another node was added at the same time. Check 'ha status' and try again.")
                : MemberRequestRules.Add(
                    session.Cib, session.Members, node.Name, addresses, votes, session.Reason, isWitness));
        if (code != ExitCode.Ok || session.IsDryRun)
        {
            return code != ExitCode.Ok ? code
                : session.Done($"Would add {node.Name}. It has no quorum vote until it has joined.");
        }

        session.Call.Note($"Added {node.Name}. It has no quorum vote until it has joined.");
        return Invite(session, node.Name);
    }

    private static async Task<int> SetVotes(MemberSession session, string name, int votes)
    {
        if (session.Members.Find(name) is { IsLeaving: false } same && (same.WantedVotes ?? same.Votes) == votes)
        {
            return AddAgain(session, same);
        }

        if (WatchdogPromise.IsUsable(session.Cib.Configuration) && !WatchdogPromise.ToleratesOneFailure(
            [.. session.Members.Members.Select(one => one.Name == name ? votes : one.WantedVotes ?? one.Votes)]))
        {
            session.Call.Note($"Warning: with {votes} votes for {name}, watchdog fencing is off, because the failure of one node could cost quorum. "
                + "Without a fence device, no resource then fails over.");
        }

        var code = await session.Commit(() => session.Members.Find(name) is { IsLeaving: false } member
            ? MemberRequestRules.SetVotes(session.Cib, session.Members, member, votes, session.Present, session.Reason)
            : new MemberDecision(null, $"Cannot set the quorum votes of {name}, because another command has removed {name} from the cluster, or is removing it. Check with 'ha status'."));
        return code != ExitCode.Ok ? code : session.Done(session.IsDryRun
            ? $"Would set the votes of {name} to {votes}."
            : $"The cluster accepted the request to set the quorum votes of {name} to {votes}, and applies it in the background.{(votes == 0 ? "" : " An increase waits until the node is online.")}");
    }

    // Works without quorum too, because the invited node may be the one that is needed for it.
    private static async Task<int> InviteAgain(MemberSession session, string name)
    {
        if (name == session.Settings.Name)
        {
            return session.Call.Fail(ExitCode.Refused, $"{name} is this host, so it needs no join token.");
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
            : new MemberDecision(null, $"Cannot issue or revoke join tokens for {name}, because another command has removed {name} from the cluster, or is removing it. Check with 'ha status'."));

    private static int Invite(MemberSession session, string name, bool isRepeat = false)
    {
        var list = session.NodeList;
        return session.Members.Find(name) is { } member && list.Nodes.Any(node => node.Name == session.Settings.Name)
            ? ClusterCommands.Invite(
                session.Call, session.Settings, list,
                list.Nodes.Where(node => node.Name == name).Select(node => (node, member.TokenSerial)), isRepeat)
            : session.UnknownNode(name);
    }
}
