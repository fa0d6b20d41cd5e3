using System.Net;
using System.Net.Sockets;
using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Resources.Agents.Systemd;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The steps that the <c>ha cluster</c> commands share.</summary>
internal static class SetupSteps
{
    // Poll for 30 s; the daemon normally starts in about a second.
    private const int MaxAttempts = 150;
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Asks for confirmation. Returns false without a terminal.</summary>
    public static bool IsConfirmed(Invocation call, string effect)
    {
        if (call.Interactive)
        {
            call.Error.Write($"{effect} Type yes to continue: ");
        }

        return call.Interactive && Console.ReadLine()?.Trim() == "yes";
    }

    /// <summary>Returns the error for a command that was not confirmed.</summary>
    public static int NotConfirmed(Invocation call, string effect) =>
        call.Fail(Ha.Api.ExitCode.Refused, $"Nothing was changed yet, because the command needs confirmation. {effect} To confirm, add --yes.");

    /// <summary>True if this host's daemon accepts connections.</summary>
    public static Task<bool> IsDaemonRunning(Invocation call, NodeSettings settings, CancellationToken cancel) =>
        IsListening(new UnixDomainSocketEndPoint(call.IsSocketGiven ? call.Socket : settings.Socket), cancel);

    /// <summary>Returns the names of the nodes whose engine port accepts connections.</summary>
    public static async Task<List<string>> Listening(
        NodeList list, IEnumerable<EngineNode> nodes, CancellationToken cancel)
    {
        var answers = await Task.WhenAll(nodes.SelectMany(node => node.Addresses.Select(async address =>
            await IsListening(new IPEndPoint(address, list.Port), cancel) ? node.Name : null)));
        return [.. answers.OfType<string>().Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Polls until a condition holds. Returns false after the timeout.</summary>
    public static async Task<bool> WaitUntil(Func<Task<bool>> isReached, TimeSpan timeout, CancellationToken cancel)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (!await isReached())
        {
            if (TimeProvider.System.GetElapsedTime(began) > timeout)
            {
                return false;
            }

            await Task.Delay(s_interval, TimeProvider.System, cancel);
        }

        return true;
    }

    /// <summary>Starts ha.service and waits for the daemon, so that it is up when the next node joins. The service is
    /// not started if node.conf has a non-default path, which indicates a test setup.</summary>
    /// <returns>A sentence for the user.</returns>
    public static async Task<string> StartDaemon(Invocation call, string config, CancellationToken cancel)
    {
        if (config != NodeFile.DefaultPath || !await UnitStart.EnableAndRestart(cancel))
        {
            return $"Now run '{UnitStart.ManualCommand}' on this host.";
        }

        using var client = call.Connect();
        return await WaitUntil(
            async () => (await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel)).Value is not null,
            s_interval * MaxAttempts, cancel)
            ? "ha.service is started and enabled."
            : "ha.service was started but is not responding yet. Check 'systemctl status ha'.";
    }

    /// <summary>Returns why this host cannot become a node of a new cluster; empty if it can.</summary>
    public static string Refusal(NodeSettings settings) => settings switch
    {
        { Engine: "corosync" } => "node.conf sets engine = corosync, so the nodes are defined in corosync.conf. "
            + "To use this command, set engine = embedded, which replaces corosync with ha's built-in cluster communication.",
        _ when File.Exists(settings.NodesFile) =>
            $"This host is already in a cluster (see {settings.NodesFile}). To leave that cluster, run 'ha cluster leave'.",
        _ => "",
    };

    /// <summary>Writes the files that make this host a node. The node list is written last, because the engine does not
    /// start without it and so never sees a partial setup.</summary>
    /// <returns>An error message; empty on success.</returns>
    public static string SaveFiles(NodeSettings settings, string config, string name, NodeList list, string key)
    {
        var error = SaveSettings(settings, config, name, isEmbedded: true);
        error = error.Length > 0 ? error : PrivateFile.Write(settings.KeyFile, key);
        return error.Length > 0 ? error : SettingsFile.Write(settings.NodesFile, NodesFile.Write(list));
    }

    /// <summary>Returns the nodes with their addresses, for a message.</summary>
    public static string Describe(IEnumerable<EngineNode> nodes) =>
        string.Join(", ", nodes.Select(node => $"{node.Name} ({string.Join(", ", node.Addresses)})"));

    /// <summary>Preserves the existing node.conf and appends only the settings that must change.</summary>
    public static string SaveSettings(
        NodeSettings settings, string config, string name, bool isEmbedded, string otherLines = "")
    {
        var text = new StringBuilder(otherLines);
        text.Append(settings.Engine == "embedded" || !isEmbedded ? "" : "engine = embedded\n");
        text.Append(settings.Name == name ? "" : $"name = {Hocon.HoconWriter.Line(Hocon.HoconWriter.Text(name))}\n");
        if (text.Length == 0)
        {
            return "";
        }

        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(config))!);
            var before = File.Exists(config) ? File.ReadAllText(config).TrimEnd() + "\n" : "";
            return SettingsFile.Write(config, before.TrimStart('\n') + text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private static async Task<bool> IsListening(EndPoint endpoint, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_connectTimeout);
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(endpoint, limit.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return false;
        }
    }
}
