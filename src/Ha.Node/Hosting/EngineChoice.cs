using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Engine;
using Ha.Node.Settings;

namespace Ha.Node.Hosting;

/// <summary>Which engine carries this node.</summary>
internal static class EngineChoice
{
    private const string Group = "ha";

    /// <summary>The link to it.</summary>
    /// <param name="settings">What is set for this node.</param>
    /// <param name="say">Writes to the log.</param>
    public static IClusterLink LinkOf(NodeSettings settings, Action<LogLevel, string> say) => settings.IsEmbedded
        ? new EmbeddedLink(settings.Name, EngineFiles.Of(settings))
        {
            OnTrouble = text => say(LogLevel.WarningLevel, text),
            OnView = text => say(LogLevel.InfoLevel, text),
        }
        : new CorosyncLink(Group, settings.Name, settings.AllowPlaintextRing);
}
