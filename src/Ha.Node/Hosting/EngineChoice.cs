using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Engine;
using Ha.Node.Settings;

namespace Ha.Node.Hosting;

/// <summary>Selects the cluster engine for this node: embedded or corosync.</summary>
internal static class EngineChoice
{
    private const string Group = "ha";

    /// <summary>Creates the link to the configured engine.</summary>
    public static IClusterLink LinkOf(NodeSettings settings, Action<LogLevel, string> log) => settings.IsEmbedded
        ? new EmbeddedLink(settings.Name, EngineFiles.Of(settings))
        {
            OnWarning = text => log(LogLevel.WarningLevel, text),
            OnView = text => log(LogLevel.InfoLevel, text),
        }
        : new CorosyncLink(Group, settings.Name, settings.AllowPlaintextRing);
}
