using Akka.Actor;
using Akka.Configuration;
using Ha.Daemon.Settings;

namespace Ha.Daemon.Hosting;

/// <summary>Configures the node's Akka actor system. In order of precedence: the settings that the daemon depends on,
/// the akka section of node.conf, ha's defaults, Akka's defaults.</summary>
internal static class ActorSettings
{
    // Settings that cannot be overridden. With them, Akka uses only the .NET thread pool and keeps no idle threads of
    // its own.
    private const string Fixed =
        """
        akka {
          loggers = ["Ha.Daemon.Hosting.JournalLogger, Ha.Daemon"]
          stdout-logger-class = "Ha.Daemon.Hosting.JournalLogger, Ha.Daemon"
          scheduler.implementation = "Ha.Actors.Runtime.ClockScheduler, Ha.Actors"
          actor {
            provider = local
            serializers.json = "Ha.Actors.Runtime.RefusingSerializer, Ha.Actors"
            guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
            default-mailbox.mailbox-type = "Ha.Actors.Runtime.UrgentFirstMailbox, Ha.Actors"
          }
          coordinated-shutdown {
            run-by-clr-shutdown-hook = off
            run-by-actor-system-terminate = off
            terminate-actor-system = on
            exit-clr = off
          }
        }
        """;

    // Dead-letter logging is off, because an undelivered message may contain a secret.
    private const string Defaults =
        """
        akka {
          log-dead-letters = off
          actor.default-mailbox.mailbox-capacity = 65536
          coordinated-shutdown.default-phase-timeout = 10s
        }
        """;

    /// <summary>Starts a node's actor system.</summary>
    public static ActorSystem Start(NodeSettings settings)
    {
        var level = settings.Debug ? "DEBUG" : "INFO";
        return ActorSystem.Create("ha", ConfigurationFactory
            .ParseString($"akka {{ loglevel = {level}, stdout-loglevel = {level} }}")
            .WithFallback(ConfigurationFactory.ParseString(Fixed))
            .WithFallback(ConfigurationFactory.ParseString(settings.Akka))
            .WithFallback(ConfigurationFactory.ParseString(Defaults)));
    }
}
