using System.CommandLine;
using System.Net;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Changes;
using Ha.Cli.Commands.Service;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster make</c> and <c>ha cluster join</c> commands, which set up a new cluster on the embedded
/// engine. Both can be repeated with the same arguments.</summary>
internal static class ClusterCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("cluster", "Create, join, change, stop, restore or dissolve a cluster")
    {
        Make(), Join(), StopCommands.Stop(), RotateKeyCommand.Create(), LeaveCommand.Create(), StopCommands.Dissolve(),
        RecoverCommand.Create(), ClusterRestoreCommand.Create(), LostAfterSetting.Set(), ClockCommand.Create(),
    });

    /// <summary>Creates the --config option, the path of node.conf.</summary>
    public static Option<string> Config() =>
        new("--config") { Description = $"Use this node.conf (default: {NodeFile.DefaultPath}, if it exists)" };

    /// <summary>Reads node.conf and nodes.conf of a host that is in a cluster on the embedded engine.</summary>
    /// <param name="call">The command.</param>
    /// <param name="config">The path of node.conf; null for the default.</param>
    /// <param name="allowsCorosync">True to return an empty list with corosync, instead of an error.</param>
    /// <returns>Both, or the exit code after an error has been printed.</returns>
    public static (int Code, NodeSettings? Settings, NodeList? List) ReadCluster(
        Invocation call, string? config, bool allowsCorosync = false)
    {
        var (code, settings) = RunCommand.ReadSettings(call, config);
        if (settings is null)
        {
            return (code, null, null);
        }

        if (!settings.IsEmbedded)
        {
            return allowsCorosync ? (ExitCode.Ok, settings, new NodeList()) : (call.Fail(
                ExitCode.Refused, "This command needs ha's built-in cluster communication, but this host uses corosync instead. "
                    + "With corosync, the nodes are defined in corosync.conf and the key is in corosync's authkey. To change them, update those files on all hosts, then run 'corosync-cfgtool -R'. "
                    + "To switch to the built-in communication, create a new cluster with 'ha cluster make'."),
                null, null);
        }

        var list = EngineFiles.Of(settings).ReadNodes(out var error);
        return list is null ? (call.Fail(ExitCode.Failed, error), null, null)
            : list.Nodes.Any(node => node.Name == settings.Name) ? (ExitCode.Ok, settings, list)
            : (call.Fail(ExitCode.Failed, $"This host's node name '{settings.Name}' is not in {settings.NodesFile}. "
                + "If the node was removed, run 'ha cluster leave'. Otherwise, correct 'name' in node.conf."), null, null);
    }

    /// <summary>Creates invitations for nodes and prints the join command to run on each.</summary>
    /// <param name="call">The command.</param>
    /// <param name="settings">This node's settings.</param>
    /// <param name="list">The nodes.</param>
    /// <param name="invitees">The invited nodes, each with its <see cref="ClusterMember.TokenSerial"/>.</param>
    /// <param name="isRepeat">True if the command changed nothing. Earlier tokens then stay valid.</param>
    public static int Invite(
        Invocation call, NodeSettings settings, NodeList list, IEnumerable<(EngineNode Node, int Serial)> invitees,
        bool isRepeat = false)
    {
        using var key = EngineFiles.Of(settings).ReadKey(out var error);
        if (key is null)
        {
            return call.Fail(ExitCode.Failed, error);
        }

        var invited = new List<InvitationReply>();
        var here = list.Nodes.First(node => node.Name == settings.Name);
        foreach (var (guest, serial) in invitees)
        {
            (var token, error) = EngineFiles.InvitationsOf(settings).Invite(list, guest, here, key, serial, isRepeat);
            if (token is null)
            {
                return call.Fail(ExitCode.Failed, $"Cannot create a join token for {guest.Name}: {error}");
            }

            invited.Add(new InvitationReply(guest.Name, token.ToString()));
        }

        return PrintMembership(call, list, invited, !isRepeat);
    }

    /// <summary>Prints the join commands for the invited nodes. JSON output also includes the node list.</summary>
    public static int PrintMembership(
        Invocation call, NodeList list, IReadOnlyList<InvitationReply> invited, bool isChanged = true)
    {
        var reply = new MembershipReply
        {
            Nodes = [.. list.Nodes.Select(node => node.Name)],
            Invited = invited,
            Changed = isChanged,
        };
        call.Print(
            reply, ReplyJson.Default.MembershipReply, membership => string.Concat(membership.Invited.Select(guest =>
            $"# Run this on {guest.Node} within an hour:\nha cluster join {guest.Token}\n")));
        return ExitCode.Ok;
    }

    /// <summary>Prints the outcome of a dry run, or of a command that had nothing to do.</summary>
    public static int Unchanged(Invocation call, NodeList list, string text)
    {
        call.Note($"{text} Nothing was changed.");
        return PrintMembership(call, list, [], isChanged: false);
    }

    private static Command Make()
    {
        var nodes = new Argument<string[]>("node")
        {
            Description = "Each node, including this host, as a host name or NAME=ADDRESS. If the nodes have several networks, use NAME=ADDRESS,ADDRESS",
            Arity = ArgumentArity.OneOrMore,
        };
        var port = new Option<int>("--port")
        {
            Description = $"Use this TCP port between the nodes (default: {NodeList.DefaultPort})",
            DefaultValueFactory = _ => NodeList.DefaultPort,
        };
        var (lostAfter, config, dryRun) = (LostAfterSetting.Option(), Config(), Arguments.DryRun());
        var command = new Command("make", "Create a cluster on this host, and print the join commands for the others")
        {
            nodes, port, lostAfter, config, dryRun,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            var (read, error) = NodeArgument.ParseAll(parsed.GetValue(nodes) ?? []);
            var (silence, note) = LostAfterSetting.ForNewCluster(
                parsed.GetValue(lostAfter), new HostReader().Read(NodeSettings.CorosyncFile), read.Count);
            var list = new NodeList
            {
                Port = parsed.GetValue(port),
                LastId = (uint)read.Count,
                Nodes = read.Select((node, index) => node with { Id = (uint)index + 1 }).ToValueList(),
            }.WithLostAfter(silence ?? LostAfterOption.Default);
            error = error.Length > 0 ? error : silence is null ? note : NodeListChecks.FirstErrorOfNew(list);
            if (error.Length > 0)
            {
                return call.Fail(ExitCode.Usage, error);
            }

            if (new PeerClient(settings).ReadNodes() is not { } existing || !IsSame(existing, list)
                || existing.Nodes.All(node => node.Name != settings.Name))
            {
                return await Make(
                    call, settings, parsed.GetValue(config) ?? NodeFile.DefaultPath, (list, note),
                    parsed.GetValue(dryRun), cancel);
            }

            return parsed.GetValue(lostAfter) is { } asked && existing.LostAfter != list.LostAfter
                ? call.Fail(ExitCode.Refused, $"This cluster already exists, with another lost-after. To change that, run 'ha cluster set lost-after {asked}'.")
                : await MakeAgain(call, settings, existing, parsed.GetValue(dryRun), cancel);
        });
        return command;
    }

    private static bool IsSame(NodeList one, NodeList other) => one.Port == other.Port
        && one.Nodes.Select(node => (node.Name, node.Addresses)).ToHashSet()
            .SetEquals(other.Nodes.Select(node => (node.Name, node.Addresses)));

    // Prints new tokens for the nodes that have never joined, so that an interrupted setup can continue.
    private static async Task<int> MakeAgain(
        Invocation call, NodeSettings settings, NodeList list, bool isDryRun, CancellationToken cancel)
    {
        if (isDryRun)
        {
            return Unchanged(call, list, $"A cluster of {SetupSteps.Describe(list.Nodes)} already exists, and this host is a member.");
        }

        using var client = call.Connect();
        var cib = (await client.ReadCib(cancel)).Cib;
        var members = cib is null ? null : MemberList.Of(cib.Configuration);
        call.Note($"A cluster of {SetupSteps.Describe(list.Nodes)} already exists, and this host is a member. Nothing was changed."
            + (cib is null ? " ha is not running on this host. Run 'systemctl enable --now ha', and repeat this command to get the join tokens." : ""));
        return Invite(
            call, settings, list,
            list.Nodes.Where(
                node => node.Name != settings.Name && cib is not null && cib.Status.Find(node.Name) is null)
                .Select(node => (node, members?.Find(node.Name)?.TokenSerial ?? 0)),
            isRepeat: true);
    }

    private static async Task<int> Make(
        Invocation call, NodeSettings settings, string config, (NodeList List, string Note) wanted, bool isDryRun,
        CancellationToken cancel)
    {
        var (list, note) = wanted;
        var own = LocalAddresses.All();
        if (list.Nodes.FirstOrDefault(node => node.Addresses.Any(own.Contains))?.Name is not { } self)
        {
            return call.Fail(ExitCode.Usage, "This host has none of the addresses of the nodes that you listed. Run the command on one of those nodes.");
        }

        if (SetupSteps.Refusal(settings) is { Length: > 0 } refusal)
        {
            return call.Fail(ExitCode.Refused, refusal);
        }

        if (isDryRun)
        {
            return Unchanged(call, list, $"Would create a cluster of {SetupSteps.Describe(list.Nodes)}, with this host as {self}. {note}");
        }

        // A log that is kept from an earlier cluster must not override the new list, so the new list continues it.
        if (MemberList.Of(await StoredLog.ReadConfiguration(settings, cancel)) is { } earlier)
        {
            list = list with
            {
                Revision = earlier.Revision + 1,
                LastId = earlier.LastId + list.LastId,
                Nodes = list.Nodes.Select(
                    node => node with { Id = earlier.Find(node.Name)?.Id ?? earlier.LastId + node.Id })
                    .ToValueList(),
            };
        }

        // Each other node gets its key into the list when it joins, so the shared key never suffices.
        var (key, error) = NodeKeyFile.Ensure(settings with { Name = self });
        list = list with { Nodes = [.. list.Nodes.Select(node => node.Name == self ? node with { Key = key } : node)] };
        error = error.Length > 0 ? error
            : SetupSteps.SaveFiles(settings, config, self, list, ClusterKey.Write(ClusterKey.Generate()));
        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Refused, error);
        }

        call.Note($"Created a cluster of {SetupSteps.Describe(list.Nodes)}. This host is {self}. {await SetupSteps.StartDaemon(call, config, cancel)}");
        call.Note(note);
        await WarnAboutFirewall(call, list, self, cancel);
        return Invite(
            call, settings with { Name = self }, list,
            list.Nodes.Where(node => node.Name != self).Select(node => (node, 0)));
    }

    private static Command Join()
    {
        var text = new Argument<string>("token")
        {
            Description = "The join token that 'ha cluster make' or 'ha node add' printed, or - to read it from standard input",
        };
        var (config, dryRun) = (Config(), Arguments.DryRun());
        var command = new Command("join", "Join this host to a cluster") { text, config, dryRun };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            var given = parsed.GetRequiredValue(text);
            if (JoinToken.Read(given == "-" ? Console.In.ReadLine() ?? "" : given) is not { } token)
            {
                return call.Fail(ExitCode.Usage, "The text that you entered is not a join token. Copy the whole line that 'ha cluster make' or 'ha node add' printed.");
            }

            var standing = await JoinStanding.Of(settings, token, cancel);
            return standing.JoinedList is { } list
                ? Unchanged(call, list, $"This host is already {token.Node} in this cluster.{(File.Exists(call.Socket) ? "" : " If ha is not running here, run 'systemctl enable --now ha'.")}")
                : SetupSteps.Refusal(settings) is { Length: > 0 } refusal && !standing.NeedsKeys
                ? call.Fail(ExitCode.Refused, refusal)
                : parsed.GetValue(dryRun) ? Unchanged(
                    call, new NodeList(),
                    $"Would join the cluster at {token.Endpoints[0]} as {token.Node}. The join token was not tested, because it works only once.")
                : await Join(call, settings, parsed.GetValue(config) ?? NodeFile.DefaultPath, token, cancel);
        });
        return command;
    }

    private static async Task<int> Join(
        Invocation call, NodeSettings settings, string config, JoinToken token, CancellationToken cancel)
    {
        var (joined, ownKey) = (new NodeList(), "");
        var stored = await StoredLog.ReadConfiguration(settings, cancel);
        string SaveJoinData(JoinData data)
        {
            if (PrepareHost(call, settings, stored, data.Nodes, token.Node) is { Length: > 0 } refusal)
            {
                return refusal;
            }

            (ownKey, var keyError) = data.Nodes.HasKeys ? NodeKeyFile.Ensure(settings with { Name = token.Node }) : ("", "");
            joined = data.Nodes with
            {
                Nodes = [.. data.Nodes.Nodes.Select(one => one.Name == token.Node ? one with { Key = ownKey } : one)],
            };
            return keyError.Length > 0
                ? keyError : SetupSteps.SaveFiles(settings, config, token.Node, joined, data.Key);
        }

        if (await JoinProtocol.Join(token, SaveJoinData, () => ownKey, cancel) is { Length: > 0 } error)
        {
            return call.Fail(ExitCode.Refused, error);
        }

        call.Note($"This host has joined the cluster as {token.Node}. {await SetupSteps.StartDaemon(call, config, cancel)}");
        await WarnAboutFirewall(call, joined, token.Node, cancel);
        return PrintMembership(call, joined, []);
    }

    private static async Task WarnAboutFirewall(Invocation call, NodeList list, string self, CancellationToken cancel)
    {
        if (await FirewalldInspection.OfEngine(list, self, cancel) is [_, ..] warning)
        {
            call.Note(warning);
        }
    }

    // Checks that this is the invited host, and moves aside the log of a node that the host was earlier.
    private static string PrepareHost(
        Invocation call, NodeSettings settings, Configuration stored, NodeList list, string name)
    {
        if (list.Nodes.FirstOrDefault(node => node.Name == name) is not { } own)
        {
            return $"{name} has been removed from the cluster. Add it again with 'ha node add {name}=ADDRESS' on a cluster node, then run the new join command here.";
        }

        if (!own.Addresses.Any(address => IPAddress.IsLoopback(address) || LocalAddresses.All().Contains(address)))
        {
            return $"The join token is for {name} at {string.Join(", ", own.Addresses)}, but this host does not have that address. "
                + $"The token is now used up. Run 'ha node add {name}' on a cluster node, and use the new token on the right host. "
                + $"If the address is wrong, first correct it there with 'ha node set-address {name}=ADDRESS'.";
        }

        var isOwnLog = MemberList.Of(stored) is { } members
            ? members.Find(name)?.Id == own.Id
            : stored.Nodes.IsEmpty || stored.Nodes.Any(node => node.Name == name);
        if (isOwnLog)
        {
            return "";
        }

        var (directory, error) = StoredLog.SaveCopy(settings, "before-join", isMoved: true);
        if (error.Length == 0)
        {
            ClusterState.ForgetResources(settings);
        }

        call.Note(error.Length > 0
            ? $"This host cannot join, because it still has the state (CIB) from when it was last in a cluster, and moving that state to {directory} failed. "
                + $"Fix the error below, then run 'ha node add {name}' on a cluster node to get a new join command."
            : $"This host still had the state (CIB) from when it was last in a cluster. That state was moved to {directory}. If ha is running here, restart it.");
        return error;
    }
}
