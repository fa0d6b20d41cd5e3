namespace Ha.Resources.Workload;

/// <summary>The parameters of a failover test (<c>ha test failover</c>).</summary>
public sealed record WorkloadPlan
{
    /// <summary>The maximum number of writers, and of readers.</summary>
    public const int MaxClients = 64;

    /// <summary>How long a reachable primary may take to create the test table.</summary>
    public static readonly TimeSpan PrepareTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The primary's address: either a virtual IP that moves with it, or a comma-separated list of hosts, of
    /// which the writable one is used.</summary>
    public required string Host { get; init; }

    /// <summary>The port of the database servers.</summary>
    public int Port { get; init; } = 5432;

    /// <summary>The database in which the test table is created.</summary>
    public string Database { get; init; } = "postgres";

    /// <summary>The user to connect as, who must be allowed to create a table.</summary>
    public string User { get; init; } = "postgres";

    /// <summary>The user's password; null if none is needed, or if PGPASSWORD or a password file supplies it.</summary>
    public string? Password { get; init; }

    /// <summary>How long the clients write.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The number of writing clients.</summary>
    public int Writers { get; init; } = 8;

    /// <summary>The number of reading clients.</summary>
    public int Readers { get; init; } = 2;

    /// <summary>How long a client tries to connect before it records a failed attempt.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a client waits for the reply to a request before it records the outcome as unknown.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The delay before a client reconnects.</summary>
    public TimeSpan ReconnectDelay { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>A writer's delay after each acknowledged row, which limits the size of the test history.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>How long to wait after the test for a primary that accepts writes.</summary>
    public TimeSpan SettleTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The name of the test table. In PostgreSQL it is created in the first schema of the search
    /// path.</summary>
    public string Table { get; init; } = "ha_test_failover";
}
