using System.CommandLine;
using System.Net;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha node set-address</c> command. With quorum it commits the change. Without, as on a host whose
/// address has already changed, it writes a newer nodes.conf, which the cluster imports when the node
/// connects.</summary>
internal static class AddressCommand
{
    private const string Apply = "Finally, run 'ha apply', so that resources such as databases use the new address.";

    public static Command Create()
    {
        var nodes = new Argument<string[]>("node")
        {
            Description = "The node and its new IP address or host name, as NAME=ADDRESS. If the cluster uses several networks, write NAME=ADDRESS,ADDRESS",
            Arity = ArgumentArity.OneOrMore,
        };
        return MemberSession.Run(
            new Command("set-address", "Change the address that a node uses for cluster communication") { nodes },
            async (session, parsed) =>
            {
                var (changed, error) = NodeArgument.ParseAll(parsed.GetValue(nodes) ?? []);
                if (error.Length > 0 || changed.DistinctBy(node => node.Name).Count() < changed.Count)
                {
                    return session.Call.Fail(ExitCode.Usage, error.Length > 0 ? error : "Name each node only once.");
                }

                return changed.Find(node => session.Members.Find(node.Name) is null) is { } unknown
                    ? session.UnknownNode(unknown.Name)
                    : await (session.IsActive ? Commit(session, changed) : WriteFile(session, changed));
            },
            needsDaemon: false);
    }

    /// <summary>Returns the list with the addresses of the given nodes.</summary>
    public static NodeList With(NodeList list, List<EngineNode> changed) => list with
    {
        Nodes = list.Nodes.Select(node => changed.Find(one => one.Name == node.Name) is { } found
            ? node with { Addresses = found.Addresses } : node).ToValueList(),
    };

    private static async Task<int> Commit(MemberSession session, List<EngineNode> changed)
    {
        var (call, hosts) = (session.Call, string.Join(", ", changed.Select(node => node.Name)));
        var text = string.Join(" and ", changed.Select(node => $"of {node.Name} to {string.Join(", ", node.Addresses)}"));
        if (With(session.NodeList, changed) == session.NodeList)
        {
            return ClusterCommands.Unchanged(
                call, session.NodeList,
                string.Join(" ", changed.Select(node => $"{node.Name} already has the {(node.Addresses.Count == 1 ? "address" : "addresses")} {string.Join(", ", node.Addresses)}.")));
        }

        if (NodeListChecks.FirstErrorOfNew(With(session.NodeList, changed)) is { Length: > 0 } error)
        {
            return call.Fail(ExitCode.Usage, error);
        }

        if (AddressChecks.WhyNotNodeAddress(session.Cib.Configuration, changed.SelectMany(node => node.Addresses))
            is { } virtualAddress)
        {
            return call.Fail(ExitCode.Refused, virtualAddress);
        }

        foreach (var node in changed.Where(node => session.Present.Contains(node.Name)))
        {
            if (await WhyUnusable(session, node) is { } refusal)
            {
                return call.Fail(ExitCode.Refused, refusal);
            }
        }

        var offline = changed.Select(node => node.Name).Where(name => !session.Present.Contains(name)).ToList();
        var code = await session.Commit(() =>
            With(session.NodeList, changed) is var next && NodeListChecks.FirstError(next) is { Length: > 0 } taken
                ? new MemberDecision(null, taken)
                : MemberRequestRules.SetAddresses(session.Cib, session.Members, next.ToMembers(), session.Reason));
        return code != ExitCode.Ok ? code : session.Done(session.IsDryRun
            ? $"Would change the address {text}."
            : $"Changed the address {text}. " + (offline.Count > 0
                ? $"{string.Join(", ", offline)} {(offline.Count == 1 ? "is" : "are")} offline and did not receive this change, so run the same command there before you start ha there. {Apply}"
                : $"When 'ha status' shows {hosts} as online, remove the old address from the network interface there. {Apply}"));
    }

    // An online node whose new address does not work would lose contact and be fenced.
    private static async Task<string?> WhyUnusable(MemberSession session, EngineNode node)
    {
        var check = new HostRequest(HostRequestKind.CheckAddresses)
        {
            Nodes = [node.Name],
            Words = [.. node.Addresses.Select(address => address.ToString())],
        };
        var answers = await session.Ask(check);
        if (HostAnswer.Problems(answers) is { Length: > 0 } problem)
        {
            return $"{problem} Add the new address to a network interface of {node.Name} first, and repeat the command. Keep the old address until the change is complete. "
                + $"If the host cannot have both addresses at once, take these steps on {node.Name} instead: run 'systemctl stop ha', change the host's address, run this command, and run 'systemctl start ha'.";
        }

        if (answers.SelectMany(answer => answer.Words ?? []).FirstOrDefault() is { } secondary)
        {
            return $"The kernel of {node.Name} would remove {secondary} together with the old address. Run 'sysctl net.ipv4.conf.all.promote_secondaries=1' there, and repeat the command.";
        }

        var reach =
            check with { Kind = HostRequestKind.ReachAddresses, Nodes = [.. session.Present.Except([node.Name])] };
        return (await session.Ask(reach)).FirstOrDefault(answer => answer.State == HostAnswer.Failed) is { } failed
            ? $"Not all nodes can reach the new address of {node.Name}. {failed.Problem()} Correct the routes or the firewall, and repeat the command." : null;
    }

    // A daemon refuses a request in its own name, but only after it has proven that it has the node's key.
    private static async Task<bool> IsRunningElsewhere(MemberSession session)
    {
        var name = session.Settings.Name;
        if (session.File.Nodes.Any(node => node.Name == name && node.Addresses.Any(LocalAddresses.All().Contains)))
        {
            return false;
        }

        var ping = new HostRequest(HostRequestKind.Ping);
        return await new PeerClient(session.Settings).Ask([name], ping, session.Cancel)
            is [{ State: HostAnswer.NotMember }];
    }

    private static async Task<int> WriteFile(MemberSession session, List<EngineNode> changed)
    {
        var (call, settings) = (session.Call, session.Settings);

        // Start from the newest list, or the change would be lost or would undo another one.
        var answers = await new PeerClient(settings).AskAll(new HostRequest(HostRequestKind.ReadNodes), session.Cancel);
        var newest = answers.Where(answer => !new PeerClient(settings).IsRestricted(answer.Node))
            .Select(answer => answer.Data is null ? null : NodesFile.Read("nodes.conf", answer.Data).List)
            .OfType<NodeList>().Append(session.File).MaxBy(list => list.Revision)!;
        var next = With(newest, changed);
        var isNew = next != newest;
        next = isNew ? next with { Revision = newest.Revision + 1 } : next;
        if (next == session.File)
        {
            return ClusterCommands.Unchanged(call, next, $"nodes.conf already lists {SetupSteps.Describe(changed)}.");
        }

        var own = changed.Find(node => node.Name == settings.Name);
        if (own is not null && await IsRunningElsewhere(session))
        {
            return call.Fail(
                ExitCode.Refused,
                $"Nothing was changed. Another host answers as {own.Name} at that node's address, so this host is a copy. With a new address, the running {own.Name} would lose contact and be fenced. "
                + $"Power this host off. If it is to replace {own.Name}, shut the other host down first, and repeat the command.");
        }

        var isAlone = answers.All(answer => answer.State == HostAnswer.Unreachable);
        var refusal = NodeListChecks.FirstErrorOfNew(next) is { Length: > 0 } error ? error
            : isNew && !isAlone && new PeerClient(settings).IsRestricted(settings.Name)
            ? $"{WitnessRules.NotPermitted(settings.Name)} first, and then repeat it here."
            : answers.FirstOrDefault(answer => answer.State == HostAnswer.NotMember) is { } removed ? removed.Problem()
            : own?.Addresses.FirstOrDefault(address =>
                !IPAddress.IsLoopback(address) && !LocalAddresses.All().Contains(address)) is { } missing
            ? $"This host does not have the address {missing}. Configure it on a network interface first."
            : !isAlone && With(newest, changed.FindAll(node => node != own)) != newest
            ? "Nothing was changed. ha is running on at least one other node, so changing the address of a node other than this one needs quorum. "
                + "On this host, ha is stopped or has no quorum. Run the command on a node with quorum."
            : "";
        if (refusal.Length > 0)
        {
            return call.Fail(ExitCode.Refused, refusal);
        }

        if (session.IsDryRun)
        {
            return session.Done($"Would write {SetupSteps.Describe(changed)} to {settings.NodesFile}.");
        }

        if (EngineFiles.Of(settings).WriteNodes(next) is { Length: > 0 } unwritten)
        {
            return call.Fail(ExitCode.Failed, $"Cannot write {settings.NodesFile}: {unwritten}");
        }

        return session.Done($"{settings.NodesFile} now lists {SetupSteps.Describe(changed)}. "
            + (isAlone ? "No other node is reachable, so run the same command on every other node. " : "")
            + $"Start ha on this host if it is stopped. {Apply}");
    }
}
