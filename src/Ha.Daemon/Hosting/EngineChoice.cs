using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>Selects the cluster engine for this node: embedded or corosync.</summary>
internal static class EngineChoice
{
    private const string Group = "ha";

    private static readonly TimeSpan s_eventDeadline = TimeSpan.FromSeconds(10);

    /// <summary>Creates the link to the configured engine.</summary>
    public static IClusterLink LinkOf(
        NodeSettings settings, INodeGateway node, Action<LogLevel, string> log) => settings.IsEmbedded
        ? new EmbeddedLink(settings.Name, FilesOf(settings, node, log))
        {
            Host = ThisHost.Of(settings),
            OnWarning = text => log(LogLevel.WarningLevel, text),
            OnView = text =>
            {
                log(LogLevel.InfoLevel, text);
                node.HostService?.Secrets.Wake();
            },
            OnRequest = node.HostService is { } hosts ? hosts.FromPeer : null,
        }
        : new CorosyncLink(Group, settings.Name, settings.AllowPlaintextRing) { Host = ThisHost.Of(settings) };

    private static EngineFiles FilesOf(NodeSettings settings, INodeGateway node, Action<LogLevel, string> log) =>
        new(settings.NodesFile, settings.KeyFile, NodeKeyFile.PathOf(settings), EngineFiles.InvitationsOf(settings))
        {
            JoinedKeys = new JoinedKeys(settings, node),
            Committed = () => MemberList.Of(node.View.Cib.Configuration),
            OnTokenUsed = (name, from) =>
            {
                var text = $"sent the cluster key to {from}, which used the join token that 'ha node add' created for node {name}";
                log(LogLevel.InfoLevel, text);

                // Committing the unchanged list records the event on every node.
                if (node.View is { IsActive: true, Cib.Configuration: var seen } && MemberList.Of(seen) is { } list)
                {
                    _ = node.Propose(
                        list.Replacing(seen, text), settings.Name, s_eventDeadline, CancellationToken.None);
                }
            },
        };
}
