using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.Node.Hosting;
using Ha.Node.Settings;

namespace Ha.Node.Commands;

/// <summary>The <c>ha node add</c> and <c>ha node remove</c> commands. They edit the local node list, which the
/// embedded engine then propagates to the other nodes.</summary>
internal static class MembershipCommands
{
    /// <summary>Builds the <c>ha node add</c> command, which adds a node to the node list and prints its join
    /// token.</summary>
    public static Command Add()
    {
        var node = new Argument<string>("node") { Description = "NAME=ADDRESS; the name alone invites a node of the cluster once more" };
        var votes = new Option<int>("--votes") { Description = "Its votes (default: 1)", DefaultValueFactory = _ => 1 };
        var config = ClusterCommands.Config();
        var command = new Command("add", "Add a node to the cluster, and print what to type on its host") { node, votes, config };
        command.SetAction((parsed, cancel) => Change(parsed, config, (call, settings, list, here, status) =>
        {
            var text = parsed.GetRequiredValue(node);
            if (list.Nodes.FirstOrDefault(known => known.Name == text) is { } again)
            {
                return again == here ? call.Fail(ExitCode.Refused, $"{text} is this host")
                    : ClusterCommands.Invite(call, settings, list, here, [again]);
            }

            var (added, error) = ClusterCommands.ParseNode(text);
            if (added is null)
            {
                return call.Fail(ExitCode.Usage, error);
            }

            var guest = added with { Id = list.LastId + 1, Votes = parsed.GetValue(votes) };
            var next = list with { Revision = list.Revision + 1, LastId = guest.Id, Nodes = list.Nodes.Add(guest) };
            var code = SaveNodeList(call, settings, next, status);
            return code == ExitCode.Ok ? ClusterCommands.Invite(call, settings, next, here, [guest]) : code;
        }, cancel));
        return command;
    }

    /// <summary>Builds the <c>ha node remove</c> command, which removes a node permanently.</summary>
    public static Command Remove()
    {
        var name = Arguments.Name("node", "The node");
        var config = ClusterCommands.Config();
        var command = new Command("remove", "Remove a node from the cluster for good; its ha is stopped before") { name, config };
        command.SetAction((parsed, cancel) => Change(parsed, config, (call, settings, list, here, status) =>
        {
            var gone = parsed.GetRequiredValue(name);
            if (list.Nodes.All(node => node.Name != gone))
            {
                return call.Fail(ExitCode.NoSuchObject, $"there is no node '{gone}'; there are {string.Join(", ", list.Nodes.Select(node => node.Name))}");
            }

            // Only a stopped node may be removed. Otherwise its resources would keep running unmanaged and also be
            // started elsewhere.
            if (gone == here.Name || status.Nodes.FirstOrDefault(node => node.Name == gone) is { State: not ("offline" or "unseen") })
            {
                return call.Fail(
                    ExitCode.Refused, $"{gone} is at work, or nobody knows what runs there; first, there: systemctl disable --now ha; "
                        + "then, on another node: ha node remove " + gone);
            }

            var next = list with
            {
                Revision = list.Revision + 1,
                Nodes = list.Nodes.Where(node => node.Name != gone).ToValueList(),
            };
            var code = SaveNodeList(call, settings, next, status);
            if (code != ExitCode.Ok)
            {
                return code;
            }

            call.Note($"{gone} is removed; where cluster.conf names it, take it out there, too, and run ha apply");
            return ClusterCommands.PrintMembership(call, next, []);
        }, cancel));
        return command;
    }

    private static async Task<int> Change(
        ParseResult parsed, Option<string> config,
        Func<Invocation, NodeSettings, NodeList, EngineNode, StatusReply, int> change, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
        if (settings is null)
        {
            return code;
        }

        if (!settings.IsEmbedded)
        {
            return call.Fail(
                ExitCode.Refused, "this cluster runs on corosync: change the nodelist of corosync.conf on all hosts, then: corosync-cfgtool -R");
        }

        if (EngineFiles.Of(settings).ReadNodes(out var error) is not { } list)
        {
            return call.Fail(ExitCode.Failed, error);
        }

        if (list.Nodes.FirstOrDefault(node => node.Name == settings.Name) is not { } here)
        {
            return call.Fail(ExitCode.Failed, $"this host, '{settings.Name}', is no node of its own cluster");
        }

        using var client = call.Connect();
        var answer = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
        return answer.Value is { } status ? change(call, settings, list, here, status)
            : call.Fail(answer.Error ?? new ErrorReply { Code = ExitCode.Failed, Text = "the node does not answer" });
    }

    // Saves the node list, which requires quorum. Changing one node at a time makes the old and new majorities overlap,
    // which prevents split brain.
    private static int SaveNodeList(Invocation call, NodeSettings settings, NodeList list, StatusReply status)
    {
        if (NodeListChecks.FirstError(list) is { Length: > 0 } listError)
        {
            return call.Fail(ExitCode.Usage, listError);
        }

        if (!status.Quorate || status.Epoch == 0)
        {
            return call.Fail(ExitCode.NoQuorum, "this node is not with the majority: nodes are added and removed by those who are");
        }

        var error = EngineFiles.Of(settings).WriteNodes(list);
        return error.Length == 0 ? ExitCode.Ok : call.Fail(ExitCode.Failed, error);
    }
}
