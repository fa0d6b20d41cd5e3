namespace Ha.Databases.Server;

/// <summary>What a new client finds.</summary>
public enum ConnectionOutcome
{
    /// <summary>It is served.</summary>
    Served,

    /// <summary>The server responds, but the agent cannot log in.</summary>
    NoLogin,

    /// <summary>The server responds over TCP, but not on the Unix socket that the agent uses.</summary>
    NoSocket,

    /// <summary>The server has reached a limit. Its clients would exhaust another server too.</summary>
    Full,

    /// <summary>The server does not answer new TCP connections.</summary>
    NoAnswer,
}

/// <summary>The result of a new connection to the local server.</summary>
public readonly record struct ConnectionResult(ConnectionOutcome Outcome, string Text);

/// <summary>Decides what a new connection shows about a server that still answers the agent's open one.</summary>
public static class ConnectionRules
{
    // A single attempt can fail during a burst of load.
    private static readonly TimeSpan s_reportAfter = TimeSpan.FromSeconds(5);

    /// <summary>Adds a result to an observation.</summary>
    /// <param name="lasted">How long all attempts have had this outcome.</param>
    public static ServerView Apply(DatabasePolicy policy, ServerView server, ConnectionResult result, TimeSpan lasted)
    {
        if (result.Outcome == ConnectionOutcome.NoLogin)
        {
            return server.WithWarnings(
                $"the resource agent can no longer log in to the database server, so a failover or a restart of the ha daemon can fail ({result.Text}). "
                + "Restore the agent's database account, or update the resource's credentials");
        }

        if (result.Outcome == ConnectionOutcome.Served || lasted < s_reportAfter)
        {
            return server;
        }

        if (result.Outcome == ConnectionOutcome.Full)
        {
            return server.WithWarnings($"the server refuses clients, because {result.Text}. A failover would not help. Reduce the use, or raise that limit");
        }

        if (result.Outcome == ConnectionOutcome.NoSocket)
        {
            return server.WithWarnings($"the resource agent cannot open a new connection to the server's Unix socket ({result.Text}). If the socket was deleted, restart the server");
        }

        var problem = $"the server does not answer new connections ({result.Text})";
        return lasted > policy.SilenceTimeout * (MonitorRules.BusyFactor / 2)
            ? server with { Failure = problem } : server.WithWarnings(problem);
    }
}
