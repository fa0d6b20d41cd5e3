using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using Microsoft.Data.Sqlite;

namespace Ha.History;

/// <summary>Configures and runs the Akka.Persistence actor system of the history writer process.</summary>
internal static class HistorySystem
{
    // Akka's logging is off, because the daemon reports each failure once. The timeouts are long, because the writer
    // runs at low priority and may be delayed on a busy host.
    private const string Fixed =
        """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          actor {
            guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
            serializers.history = "Ha.History.HistorySerializer, Ha.History"
            serialization-bindings { "Ha.History.HistoryItem, Ha.History" = history }
          }
          coordinated-shutdown {
            run-by-clr-shutdown-hook = off
            run-by-actor-system-terminate = off
            exit-clr = off
          }
          persistence {
            journal {
              plugin = "akka.persistence.journal.sql"
              sql {
                connection-string = "given beside this"
                parallelism = 1
                tag-write-mode = Csv
                recovery-event-timeout = 5m
                circuit-breaker.call-timeout = 5m
              }
            }
            snapshot-store.plugin = "akka.persistence.no-snapshot-store"
          }
        }
        """;

    // With synchronous=NORMAL, a host crash can lose the last writes but does not corrupt the file. It needs fewer
    // fsyncs, so the history competes less for the disk with the replicated log.
    private const string SqlitePragmas = "PRAGMA synchronous=NORMAL; PRAGMA cache_size=-256";

    /// <summary>Starts the actor system with a journal in the given database.</summary>
    public static ActorSystem Start(HistoryDatabase database)
    {
        var options = new DataOptions().UseConnectionString(database.Provider, database.Connection);
        if (database.Provider == ProviderName.SQLiteMS)
        {
            options = options.UseAfterConnectionOpened(
                connection =>
                {
                    using var command = connection.CreateCommand();
                    command.CommandText = SqlitePragmas;
                    command.ExecuteNonQuery();
                },
                async (connection, cancel) =>
                {
                    await using var command = connection.CreateCommand();
                    command.CommandText = SqlitePragmas;
                    await command.ExecuteNonQueryAsync(cancel);
                });
        }

        var config = ConfigurationFactory
            .ParseString($"akka.persistence.journal.sql.provider-name = \"{database.Provider}\"")
            .WithFallback(ConfigurationFactory.ParseString(Fixed))
            .WithFallback(SqlPersistence.DefaultConfiguration);
        return ActorSystem.Create(
            "history", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new DataOptionsSetup(options)));
    }

    /// <summary>Terminates the actor system and closes any pooled SQLite connections.</summary>
    public static async Task Stop(ActorSystem system, HistoryDatabase database)
    {
        await system.Terminate();
        if (database.Provider == ProviderName.SQLiteMS)
        {
            SqliteConnection.ClearAllPools();
        }
    }
}
