using System.CommandLine;
using System.Net;
using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Node.Hosting;
using Ha.Node.Settings;
using Ha.Resources.Agents.Systemd;

namespace Ha.Node.Commands;

/// <summary>The <c>ha cluster make</c> and <c>ha cluster join</c> commands, which set up a new cluster on the embedded
/// engine.</summary>
internal static class ClusterCommands
{
    // Poll for 30 s; the daemon normally starts in about a second.
    private const int MaxAttempts = 150;
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    public static void AddTo(RootCommand root) => root.Add(new Command("cluster", "Make a cluster, or join one")
    {
        Make(), Join(), RecoverCommand.Create(),
    });

    /// <summary>Creates the --config option, the path of node.conf.</summary>
    public static Option<string> Config() =>
        new("--config") { Description = $"The node's file (default: {NodeFile.DefaultPath}, where there is one)" };

    /// <summary>Parses NAME=ADDRESS[,ADDRESS...].</summary>
    /// <returns>The node, without an ID yet, or an error.</returns>
    public static (EngineNode? Node, string Error) ParseNode(string text)
    {
        var cut = text.IndexOf('=', StringComparison.Ordinal);
        var name = cut < 0 ? text : text[..cut];
        if (NameChecks.Problem(name) is { } problem)
        {
            return (null, $"'{NameChecks.ForDisplay(name)}' cannot be a name: {problem}; {NameChecks.Fix}");
        }

        var addresses = cut < 0 ? [] : text[(cut + 1)..].Split(',');
        var read = addresses.Select(ParseAddress).ToList();
        return read.Count == 0 || read.Contains(null)
            ? (null, $"'{UserText.Printable(text)}' is no node; write NAME=ADDRESS, such as n1=10.0.0.11, with an address for each "
                + "network: n1=10.0.0.11,10.1.0.11")
            : (new EngineNode(0, name, 1, read.OfType<IPAddress>().ToValueList()), "");
    }

    /// <summary>Reads node.conf and nodes.conf of a host that is in a cluster on the embedded engine.</summary>
    /// <returns>Both, or the exit code after an error has been printed.</returns>
    public static (int Code, NodeSettings? Settings, NodeList? List) ReadCluster(Invocation call, string? config)
    {
        var (code, settings) = RunCommand.ReadSettings(call, config);
        if (settings is null)
        {
            return (code, null, null);
        }

        if (!settings.IsEmbedded)
        {
            return (call.Fail(
                ExitCode.Refused, "this cluster runs on corosync: change the nodelist of corosync.conf on all hosts, then: corosync-cfgtool -R"),
                null, null);
        }

        var list = EngineFiles.Of(settings).ReadNodes(out var error);
        return list is null ? (call.Fail(ExitCode.Failed, error), null, null)
            : list.Nodes.Any(node => node.Name == settings.Name) ? (ExitCode.Ok, settings, list)
            : (call.Fail(ExitCode.Failed, $"this host, '{settings.Name}', is no node of its own cluster"), null, null);
    }

    // IPAddress.TryParse also accepts octal and short forms of IPv4, and drops a port after a bracketed IPv6 address.
    private static IPAddress? ParseAddress(string text) => IPAddress.TryParse(text, out var address)
        && (address.ToString() == text || (text.Contains(':', StringComparison.Ordinal) && text[0] != '['))
            ? address : null;

    /// <summary>Creates invitations for nodes and prints the join command to run on each.</summary>
    public static int Invite(
        Invocation call, NodeSettings settings, NodeList list, EngineNode here, IEnumerable<EngineNode> invitees,
        int serial = 0)
    {
        using var key = EngineFiles.Of(settings).ReadKey(out var error);
        if (key is null)
        {
            return call.Fail(ExitCode.Failed, error);
        }

        var invited = new List<InvitationReply>();
        foreach (var guest in invitees)
        {
            (var token, error) = EngineFiles.InvitationsOf(settings).Invite(list, guest, here, key, serial);
            if (token is null)
            {
                return call.Fail(ExitCode.Failed, $"{guest.Name} cannot be invited: {error}");
            }

            invited.Add(new InvitationReply(guest.Name, token.ToString()));
        }

        return PrintMembership(call, list, invited);
    }

    /// <summary>Prints the join commands for the invited nodes. JSON output also includes the node list.</summary>
    public static int PrintMembership(Invocation call, NodeList list, IReadOnlyList<InvitationReply> invited)
    {
        var reply = new MembershipReply { Nodes = [.. list.Nodes.Select(node => node.Name)], Invited = invited };
        call.Print(
            reply, ReplyJson.Default.MembershipReply, membership => string.Concat(membership.Invited.Select(guest =>
            $"# on {guest.Node}, within an hour:\nha cluster join {guest.Token}\n")));
        return ExitCode.Ok;
    }

    private static Command Make()
    {
        var nodes = new Argument<string[]>("node")
        {
            Description = "NAME=ADDRESS of each node, this host among them; with several networks NAME=ADDRESS,ADDRESS",
            Arity = ArgumentArity.OneOrMore,
        };
        var port = new Option<int>("--port")
        {
            Description = $"TCP port of the engine (default: {NodeList.DefaultPort})",
            DefaultValueFactory = _ => NodeList.DefaultPort,
        };
        var config = Config();
        var command = new Command("make", "Make a cluster that begins on this host") { nodes, port, config };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            var read = (parsed.GetValue(nodes) ?? []).Select(ParseNode).ToList();
            if (read.Find(node => node.Node is null) is { Error.Length: > 0 } wrong)
            {
                return call.Fail(ExitCode.Usage, wrong.Error);
            }

            var list = new NodeList
            {
                Port = parsed.GetValue(port),
                LastId = (uint)read.Count,
                Nodes = read.Select((node, index) => node.Node! with { Id = (uint)index + 1 }).ToValueList(),
            };
            return await Make(call, settings, parsed.GetValue(config) ?? NodeFile.DefaultPath, list, cancel);
        });
        return command;
    }

    // Starts ha.service and waits for the daemon, so that it is up when the next node joins. Returns a status message
    // for the user. The service is not started if node.conf has a non-default path, which indicates a test setup.
    private static async Task<string> StartDaemon(Invocation call, string config, CancellationToken cancel)
    {
        if (config != NodeFile.DefaultPath || !await UnitStart.EnableAndRestart(cancel))
        {
            return $"next here: {UnitStart.ManualCommand}";
        }

        using var client = call.Connect();
        using var timer = new PeriodicTimer(s_interval);
        for (var tries = 0; tries < MaxAttempts; tries++)
        {
            await timer.WaitForNextTickAsync(cancel);
            var answer = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
            if (answer.Value is not null)
            {
                return "ha runs, and begins at each boot";
            }
        }

        return "ha was started, and does not answer yet: systemctl status ha";
    }

    private static async Task<int> Make(
        Invocation call, NodeSettings settings, string config, NodeList list, CancellationToken cancel)
    {
        if (NodeListChecks.FirstErrorOfNew(list) is { Length: > 0 } listError)
        {
            return call.Fail(ExitCode.Usage, listError);
        }

        var own = LocalAddresses.All();
        if (list.Nodes.FirstOrDefault(node => node.Addresses.Any(own.Contains)) is not { } here)
        {
            return call.Fail(ExitCode.Usage, "none of these addresses is this host's: run it on one of the nodes");
        }

        var error = Refusal(settings);

        // A log that is kept from an earlier cluster must not override the new list, so the new list continues it.
        if (error.Length == 0 && MemberList.Of(await StoredLog.ReadConfiguration(settings, cancel)) is { } earlier)
        {
            list = list with
            {
                Revision = earlier.Revision + 1,
                LastId = earlier.LastId + list.LastId,
                Nodes = list.Nodes.Select(
                    node => node with { Id = earlier.Find(node.Name)?.Id ?? earlier.LastId + node.Id })
                    .ToValueList(),
            };
            here = list.Nodes.First(node => node.Name == here.Name);
        }

        error = error.Length > 0 ? error : SaveFiles(
            settings, config, here.Name, list, ClusterKey.Write(ClusterKey.Generate()));
        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Refused, error);
        }

        call.Note($"this host is {here.Name} of a cluster of {list.Nodes.Count}; {await StartDaemon(call, config, cancel)}");
        return Invite(call, settings, list, here, list.Nodes.Where(node => node != here));
    }

    private static Command Join()
    {
        var text = new Argument<string>("token") { Description = "What ha cluster make or ha node add printed; - reads it from the standard input" };
        var config = Config();
        var command = new Command("join", "Join a cluster with this host") { text, config };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            var given = parsed.GetRequiredValue(text);
            given = given == "-" ? Console.In.ReadLine() ?? "" : given;
            if (JoinToken.Read(given) is not { } token)
            {
                return call.Fail(ExitCode.Usage, "that is no token: copy the whole line that ha cluster make or ha node add printed");
            }

            var error = Refusal(settings);
            var path = parsed.GetValue(config) ?? NodeFile.DefaultPath;
            var joined = new NodeList();
            var stored = error.Length > 0 ? Configuration.Empty : await StoredLog.ReadConfiguration(settings, cancel);
            string SaveJoinData(JoinData data)
            {
                joined = data.Nodes;
                return PrepareHost(call, settings, stored, data.Nodes, token.Node) is { Length: > 0 } refusal
                    ? refusal : SaveFiles(settings, path, token.Node, data.Nodes, data.Key);
            }

            error = error.Length > 0 ? error : await JoinProtocol.Join(token, SaveJoinData, cancel);
            if (error.Length > 0)
            {
                return call.Fail(ExitCode.Refused, error);
            }

            call.Note($"this host is {token.Node} now; {await StartDaemon(call, path, cancel)}");
            return PrintMembership(call, joined, []);
        });
        return command;
    }

    // Checks that this is the invited host, and moves aside the log of a node that the host was earlier.
    private static string PrepareHost(
        Invocation call, NodeSettings settings, Configuration stored, NodeList list, string name)
    {
        if (list.Nodes.FirstOrDefault(node => node.Name == name) is not { } own)
        {
            return $"{name} has been removed from the cluster. Add it again with ha node add {name}=ADDRESS";
        }

        if (!own.Addresses.Any(address => IPAddress.IsLoopback(address) || LocalAddresses.All().Contains(address)))
        {
            return $"The token is for {name} at {string.Join(", ", own.Addresses)}, but this host does not have that address. "
                + $"The token is now used up. Run ha node add {name} in the cluster, and use the new token on the right host";
        }

        var isOwnLog = MemberList.Of(stored) is { } members
            ? members.Find(name)?.Id == own.Id
            : stored.Nodes.IsEmpty || stored.Nodes.Any(node => node.Name == name);
        if (isOwnLog)
        {
            return "";
        }

        var (directory, error) = StoredLog.SaveCopy(settings, "before-join", isMoved: true);
        call.Note(error.Length > 0 ? "The log of an earlier node cannot be moved aside." : $"Moved the log of an earlier node to {directory}. If ha is running here, restart it.");
        return error;
    }

    private static string Refusal(NodeSettings settings) => settings switch
    {
        { Engine: "corosync" } => "node.conf says engine = corosync: a cluster on corosync is made in corosync.conf; "
            + "for one on the embedded engine write engine = embedded",
        _ when File.Exists(settings.NodesFile) =>
            $"this host is in a cluster already ({settings.NodesFile}): to leave that one, remove the file after: systemctl stop ha",
        _ => "",
    };

    // The node list is written last, because the engine does not start without it and so never sees a partial setup.
    private static string SaveFiles(NodeSettings settings, string config, string name, NodeList list, string key)
    {
        var error = SaveSettings(settings, config, name);
        error = error.Length > 0 ? error : PrivateFile.Write(settings.KeyFile, key);
        return error.Length > 0 ? error : PrivateFile.Write(settings.NodesFile, NodesFile.Write(list));
    }

    // Preserves the existing node.conf and appends only the settings that must change.
    private static string SaveSettings(NodeSettings settings, string config, string name)
    {
        var text = new StringBuilder();
        text.Append(settings.Engine == "embedded" ? "" : "engine = embedded\n");
        text.Append(settings.Name == name ? "" : $"name = {Hocon.HoconWriter.Line(Hocon.HoconWriter.Text(name))}\n");
        if (text.Length == 0)
        {
            return "";
        }

        var directory = Path.GetDirectoryName(Path.GetFullPath(config))!;
        try
        {
            Directory.CreateDirectory(directory);
            var before = File.Exists(config) ? File.ReadAllText(config).TrimEnd() + "\n" : "";
            return PrivateFile.Write(config, before.TrimStart('\n') + text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
